/**
 * Checks this chapter's figures against simulated runs. Those about reconfiguration are in
 * reconfiguration-figures.test.ts.
 */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { readConfiguration } from '#08-cluster-startup/config/configuration.js';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { Simulation } from '#simulator/world/simulation.js';
import { median, RecordedEnsemble } from '#tests/fixtures/recorded-ensemble.js';
import { chapterText, siteText } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('25-production-ensemble');

const untilAllServing = ({ simulation, members }: SimulatedEnsemble): Promise<void> =>
  simulation.runUntil(() => members.every(({ peer }) => peer?.report.isServing === true));

/** An ensemble with a client that writes about thirty times a second and ignores failures. */
class EnsembleUnderLoad {
  readonly zoo: SimulatedEnsemble;
  private longestPauseMs = 0;
  private isStopped = false;
  private writes: Promise<void> = Promise.resolve();

  private constructor(options: Partial<SimulatedEnsembleOptions>) {
    this.zoo = new SimulatedEnsemble({ seed: 7, ...options });
  }

  static async start(options: Partial<SimulatedEnsembleOptions> = {}): Promise<EnsembleUnderLoad> {
    const loaded = new EnsembleUnderLoad(options);
    const { zoo } = loaded;
    await zoo.settle(zoo.startAll());
    await untilAllServing(zoo);
    loaded.writes = loaded.write();
    await zoo.simulation.runFor(1000);
    return loaded;
  }

  /** @returns the longest gap between two successful writes, in seconds */
  async stop(): Promise<string> {
    this.isStopped = true;
    await this.zoo.settle(this.writes);
    return (this.longestPauseMs / 1000).toFixed(1);
  }

  private async write(): Promise<void> {
    const { clock } = this.zoo.simulation.machine('w1').world;
    const client = await this.zoo.connect('w1', { sessionTimeoutMs: 20_000 });
    await client.create('/payout');
    let lastMs = clock.monotonicMs();
    while (!this.isStopped) {
      try {
        await client.setData('/payout', 'batch=8');
        const pauseMs = clock.monotonicMs() - lastMs;
        this.longestPauseMs = Math.max(this.longestPauseMs, pauseMs);
        lastMs += pauseMs;
      } catch (error) {
        if (!(error instanceof KeeperException)) throw error;
      }
      await new Promise<void>((resolve) => clock.schedule(30, resolve));
    }
  }
}

test.each([1n, 2n, 3n])('the complete zoo.cfg configures server %s of three without warnings', (myId) => {
  const { disk } = new Simulation({ seed: 1 }).machine('server').world;
  const manual = siteText('operations/ensemble.md');
  const [, path = ''] = /^echo 1 > (\S+)$/m.exec(manual.source) ?? [];
  disk.makeDirectories(path.slice(0, path.lastIndexOf('/')));
  const file = disk.open(path, 'create');
  file.writeNow(Buffer.from(`${myId}\n`), 0);
  file.close();
  const text = manual.fenceAfter('Save this complete `zoo.cfg`', 'properties').join('\n');
  const configuration = readConfiguration(
    { file: { name: '/etc/zookeeper/zoo.cfg', text } },
    { disk, absolutePath: (name) => name },
  );
  if (configuration.kind !== 'peer') throw new Error('expected the configuration of an ensemble member');
  expect(configuration).toMatchObject({ myId, warnings: [], peer: { reconfigEnabled: true } });
  expect(configuration.quorum.toText().match(/^server.*/gm)).toEqual(
    [1, 2, 3].map((id) => `server.${id}=zoo${id}:2888:3888:participant;0.0.0.0:2181`),
  );
});

test('write latency with a distant follower and with a distant leader', async () => {
  const mediansMs: number[] = [];
  for (const distant of [1, 3]) {
    const serving = await RecordedEnsemble.start({ network: { latencyMs: [0.2, 0.2] } });
    const { network } = serving.zoo.simulation;
    for (const other of [1, 2, 3].filter((id) => id !== distant)) {
      network.setLatency(`zoo${distant}`, `zoo${other}`, [40.2, 40.2]);
      network.setLatency(`zoo${other}`, `zoo${distant}`, [40.2, 40.2]);
    }
    const client = await serving.client('w1', 3);
    const writes: number[] = [];
    for (let i = 0; i < 15; i++) writes.push(await serving.measureMs(() => client.setData('/payout', 'batch=8')));
    mediansMs.push(Math.round(median(writes)));
  }
  TEXT.says`a write at the leader takes ${mediansMs[0]} ms in the upper case and ${mediansMs[1]} ms in the lower`;
});

test('write downtime when the leader becomes unreachable', async () => {
  const pauses: string[] = [];
  for (const tickTimeMs of [2000, 500]) {
    const server = { tickTimeMs, maxSessionTimeoutMs: 20_000 };
    const loaded = await EnsembleUnderLoad.start({ server, peer: { syncLimitTicks: 5, initLimitTicks: 10 } });
    const { leader, simulation } = loaded.zoo;
    simulation.network.isolate(leader?.machine.name ?? '');
    await simulation.runFor(20_000);
    pauses.push(await loaded.stop());
  }
  TEXT.says`a simulated client's writes for ${pauses[0]} s. A \`tickTime\` of 500 cut that to ${pauses[1]} s.`;
});

test('the number of failovers by restart order', async () => {
  const newLeaders: number[] = [];
  for (const order of [
    [1, 2, 3],
    [3, 2, 1],
  ]) {
    const { zoo } = await RecordedEnsemble.start();
    const leaders = [zoo.leader];
    for (const id of order) {
      await zoo.settle(zoo.member(id).stop());
      await zoo.simulation.runFor(2000);
      await zoo.settle(zoo.member(id).start());
      await untilAllServing(zoo);
      if (zoo.leader !== leaders.at(-1)) leaders.push(zoo.leader);
    }
    newLeaders.push(leaders.length - 1);
  }
  expect(newLeaders).toEqual([1, 2]);
});

/** `zoo1` stops after batch 7, batch 8 is committed without it, and then `zoo2` loses its disk. */
async function loseFollowerDisk(): Promise<{
  zoo: SimulatedEnsemble;
  batchAt: (id: number) => Promise<string | undefined>;
}> {
  const serving = await RecordedEnsemble.start();
  const { zoo } = serving;
  const w1 = await serving.client('w1', 3);
  await zoo.settle(zoo.member(1).stop());
  await zoo.settle(w1.setData('/payout', 'batch=8'));
  await zoo.settle(w1.close());
  zoo.member(2).crash();
  zoo.member(2).machine.disk.replace();
  let readers = 0;
  const batchAt = async (id: number): Promise<string | undefined> => {
    const reader = await zoo.settle(zoo.connect(`reader-${++readers}`, { to: id }));
    return (await zoo.settle(reader.getData('/payout'))).data?.toString();
  };
  return { zoo, batchAt };
}

const startTogether = async (zoo: SimulatedEnsemble, ...ids: number[]): Promise<void> => {
  const members = ids.map((id) => zoo.member(id));
  await zoo.settle(Promise.all(members.map((member: SimulatedMember) => member.start())));
  await zoo.simulation.runUntil(() => members.every(({ peer }) => peer?.report.isServing === true));
};

test('a server with an empty disk forms a quorum with a stale one and loses a write', async () => {
  const { zoo, batchAt } = await loseFollowerDisk();
  zoo.member(3).crash();
  // With this, it votes as Apache's server does.
  zoo.member(2).initialize();
  await startTogether(zoo, 1, 2);
  expect(await batchAt(1)).toBe('batch=7');
  await startTogether(zoo, 3);
  expect(await batchAt(3)).toBe('batch=7');
  expect(TEXT.answerTo('What does /payout contain in the end?')).toBe('batch=7 on all three');
});

test('no write is lost if the most up-to-date server is in the first quorum', async () => {
  const { zoo, batchAt } = await loseFollowerDisk();
  await zoo.simulation.runUntil(() => zoo.member(3).state === 'looking');
  zoo.member(2).initialize();
  await startTogether(zoo, 2);
  await startTogether(zoo, 1);
  for (const id of [1, 2, 3]) expect(await batchAt(id)).toBe('batch=8');
});
