/** Checks the chapter's figures against the simulated runs that they describe. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { Proposals } from '#17-leader/proposals.js';
import { unanimousRoles } from '#simulator/scenarios/31-two-phase-commit-in-zookeeper/quorum-versus-unanimity.js';
import { SimulationError } from '#simulator/world/simulation.js';
import { median, RecordedEnsemble } from '#tests/fixtures/recorded-ensemble.js';
import { chapterText, formatRoundedMs } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('31-two-phase-commit-in-zookeeper');

test('unanimity blocks where a quorum does not', async () => {
  const rows: string[][] = [];
  for (const [who, roles] of [
    ['a quorum', createServerRoles],
    ['all three', unanimousRoles],
  ] as const) {
    const serving = await RecordedEnsemble.start({ roles });
    const { zoo } = serving;
    const w1 = await serving.client('w1', 3);
    const write = (): Promise<number> => serving.measureMs(() => w1.setData('/payout', 'batch=8'));
    const times: number[] = [];
    for (let i = 0; i < 50; i++) times.push(await write());
    zoo.member(2).machine.freeze(5000);
    const frozenMs = await write();
    await zoo.simulation.runFor(10_000);
    zoo.member(1).crash();
    const withDead = await serving
      .measureMs(() => untilWritten(serving, w1))
      .then(
        (ms) => `${Math.round(ms)} ms`,
        (error: unknown) => {
          expect(error).toBeInstanceOf(SimulationError);
          return 'never completes';
        },
      );
    rows.push([who, `${median(times).toFixed(1)} ms`, `${formatRoundedMs(frozenMs)} ms`, withDead]);
  }
  const header =
    '| A commit needs | Median write latency | With one follower paused for five seconds | With one follower crashed |';
  TEXT.hasTable(header, rows);
});

/** Retries until the write succeeds. */
async function untilWritten({ zoo }: RecordedEnsemble, client: ZooKeeper): Promise<void> {
  const tryWrite = (): Promise<boolean> =>
    client.setData('/payout', 'batch=9').then(
      () => true,
      () => false,
    );
  while (!(await tryWrite())) await new Promise<void>((resolve) => zoo.simulation.schedule(100, resolve));
}

test('the table of three outstanding proposals', () => {
  const servers = [1, 2, 3].map((id) => `server.${id}=zoo${id}:2888:3888;2181`);
  const committed: string[] = [];
  const leader = { id: serverId(3n), verifier: parseQuorum(servers.join('\n'), 'the text') };
  const proposals = new Proposals(leader, 0n, {
    sendToFollowers: () => {},
    sendToObservers: () => {},
    log: () => {},
    apply: (txn) => committed.push(`${txn.zxid}`),
  });
  for (const number of [1n, 2n, 3n]) proposals.propose({ zxid: zxid(number), bytes: Buffer.alloc(0) });
  const rows = [
    [3, 1],
    [2, 1],
    [3, 2],
    [3, 3],
    [1, 1],
    [1, 2],
    [1, 3],
  ].map(([server = 0, number = 0]) => {
    proposals.processAck(serverId(BigInt(server)), zxid(BigInt(number)));
    return [`\`zoo${server}\` acknowledges ${number}`, committed.splice(0).join(' and ') || 'none'];
  });
  TEXT.hasTable('| ACK received by the leader | Transactions committed |', rows);
});
