/** Checks the figures in this chapter's text against the simulated runs that they come from. */
import { expect, test } from 'vitest';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { metrics } from '#26-monitoring/metrics.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { chapterText, formatThousands } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('26-monitoring');

/** A fault or a misbehaving client, injected when the workload starts. */
type Fault = (zoo: SimulatedEnsemble) => void;

/** A server's metrics, rounded and formatted as in the text. */
type MetricValues = ReadonlyMap<string, string>;

const WORK_MS = 3000;

/** Starts the specified servers and waits until they are serving. */
async function ensemble(ids: readonly number[]): Promise<SimulatedEnsemble> {
  const zoo = new SimulatedEnsemble({ seed: 7 });
  await zoo.settle(Promise.all(ids.map((id) => zoo.member(id).start())));
  await zoo.simulation.runFor(3000 - zoo.simulation.nowMs);
  const first = await zoo.settle(zoo.connect('first', { to: 3 }));
  await zoo.settle(first.create('/payout', 'batch=7'));
  return zoo;
}

/**
 * Runs a three-second workload in which two clients per server read and write.
 * @param ids the servers to start
 * @returns the metrics of each server, empty for one that is down
 */
async function measure(injectFault: Fault = () => {}, ids: readonly number[] = [1, 2, 3]): Promise<MetricValues[]> {
  const zoo = await ensemble(ids);
  const untilMs = zoo.simulation.nowMs + WORK_MS;
  for (let index = 0; index < 6; index++) {
    const to = 1 + (index % 3);
    if (!ids.includes(to)) continue;
    const name = `w${index + 1}`;
    const client = await zoo.settle(zoo.connect(name, { to }));
    await zoo.settle(client.create(`/payout/${name}`));
    void work(zoo, client, `/payout/${name}`, untilMs);
  }
  injectFault(zoo);
  await zoo.simulation.runFor(WORK_MS);
  return zoo.members.map(({ peer }) => {
    const server = peer?.server;
    if (!server) return new Map();
    const rounded = metrics(server).map(([name, value]) => [name, formatThousands(Math.round(Number(value)))] as const);
    return new Map([...rounded, ['Zxid', `0x${server.tree.lastProcessedZxid.toString(16)}`]]);
  });
}

async function work(zoo: SimulatedEnsemble, client: ZooKeeper, path: string, untilMs: number): Promise<void> {
  while (zoo.simulation.nowMs < untilMs) {
    await client.setData(path, 'x').catch(() => {});
    await client.getData('/payout').catch(() => {});
  }
}

/** Formats table rows as in the text: the metric name, then its value in each column. */
const rowsOf = (names: readonly string[], columns: readonly (MetricValues | undefined)[]): string[][] =>
  names.map((name) => [`\`${name}\``, ...columns.map((values) => values?.get(name) ?? '–')]);

// ---------------------------------------------------------------------------------------------- faults

const slowDisks =
  (...ids: readonly number[]): Fault =>
  (zoo) => {
    for (const id of ids) zoo.member(id).machine.disk.faults.syncMs = [30, 90];
  };

const distantLeader: Fault = ({ simulation: { network } }) => {
  for (const other of ['zoo1', 'zoo2']) {
    network.setLatency('zoo3', other, [25, 35]);
    network.setLatency(other, 'zoo3', [25, 35]);
  }
};

/** A client that runs an endless loop against zoo1. */
const clientLoop =
  (name: string, loop: (connect: () => Promise<ZooKeeper>) => Promise<void>): Fault =>
  (zoo) => {
    loop(() => zoo.connect(name, { to: 1 })).catch(() => {});
  };

const reconnectingClient = clientLoop('hasty', async (connect) => {
  for (;;) {
    const client = await connect();
    await client.getData('/payout');
    await client.close();
  }
});

const nodeLeakingClient = clientLoop('untidy', async (connect) => {
  const client = await connect();
  for (let message = 0; ; message++) await client.create(`/payout/message${message}`);
});

const watchLeakingClient = clientLoop('waiting', async (connect) => {
  const client = await connect();
  for (let job = 0; ; job++) await client.exists(`/payout/job${job}`, { watch: () => {} });
});

/** Partitions zoo1 from the leader after one second. */
const partitionFollower: Fault = (zoo) => {
  const { clock } = zoo.member(3).machine.world;
  clock.schedule(1000, () => zoo.simulation.network.partition('zoo1', 'zoo3'));
};

// ------------------------------------------------------------------------------------------------ runs

test('one server’s metrics under five different faults', async () => {
  const runs = [
    await measure(),
    await measure(slowDisks(1, 2)),
    await measure(distantLeader),
    await measure(reconnectingClient),
    await measure(nodeLeakingClient),
    await measure(watchLeakingClient),
  ];
  const names = ['avg_updatelatency', 'avg_fsynctime', 'cnt_updatelatency', 'connection_request_count'];
  const rows = rowsOf(
    [...names, 'znode_count', 'watch_count'],
    runs.map(([zoo1]) => zoo1),
  );
  TEXT.hasTable('| Metric on `zoo1` | Healthy | A | B | C | D | E |', rows);
});

test('the metrics of a follower that is partitioned from the leader', async () => {
  const servers = await measure(partitionFollower);
  const rows = rowsOf(['avg_updatelatency', 'avg_readlatency', 'outstanding_requests', 'Zxid'], servers);
  TEXT.hasTable('| Metric | `zoo1` | `zoo2` | `zoo3` (leader) |', rows);
  const [zxid = 0, , leaders = 0] = servers.map((values) => Number(values.get('Zxid')));
  TEXT.says`and is ${leaders - zxid} transactions behind`;
});

test('write latency with one slow disk, with all servers up and with one down', async () => {
  const leaders = [await measure(slowDisks(1)), await measure(slowDisks(1), [1, 3])].map(([, , zoo3]) => zoo3);
  const ackLatencyOf = (id: number): number => Number(leaders[0]?.get(`avg_${id}_ack_latency`));
  expect(ackLatencyOf(1)).toBeGreaterThan(5 * ackLatencyOf(2));
  const [three, two] = leaders.map((values) => values?.get('avg_updatelatency'));
  expect(TEXT.answerTo('What is the average write latency at the leader')).toBe(`${three} ms, and then ${two} ms`);
});
