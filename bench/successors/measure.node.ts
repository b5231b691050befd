/**
 * The successor benchmark: compares ZooKeeper with etcd on throughput with three servers, memory use and failover time.
 * It produces the table in chapter 33. ClickHouse Keeper and Consul are omitted because no recent package is available.
 */
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { apacheVersion, assertInstalled, etcdVersion, peers } from '#tests/peers/peers.node.js';
import { measureLoadRound, type Progress } from '../interleave.node.js';
import { parseLoad } from '../load/load-plan.js';
import { steadyRssBytes } from '../memory/measure.node.js';
import type { Settings, SuccessorsResult } from '../results.js';
import { repeatRounds } from '../rounds.node.js';
import { startServer } from '../servers/bench-server.node.js';
import { measureFailover } from '../servers/failover.node.js';
import { type EtcdWorkload, fillEtcd, loadEtcd, measureEtcdFailover, startEtcd, VALUE } from './etcd.node.js';

const VOTERS = 3;
const KEYS = 100_000;
const MAX_OUTSTANDING_CREATES = 100;
/** etcd is compiled ahead of time, so only its caches need this. */
const ETCD_WARM_UP_MS = 5000;

const LOADS: readonly { readonly row: string; readonly workload: EtcdWorkload; readonly load: string }[] = [
  { row: 'writes/s, 1 in flight', workload: 'set', load: '1:1' },
  { row: 'writes/s, 150 in flight', workload: 'set', load: '15:10' },
  { row: 'reads/s, possibly stale', workload: 'get', load: '15:10' },
  { row: 'reads/s, up to date', workload: 'latest', load: '15:10' },
];

/** Returns one system's values, in row order. */
type Measure = (settings: Settings) => Promise<readonly number[]>;

/** The row labels of the table in chapter 33. */
export const successorRows: readonly string[] = [
  ...LOADS.map(({ row }) => row),
  'server memory with 100,000 keys of 100 bytes, MB',
  'failover after a leader crash, ms',
  'failover after a leader pause, ms',
];

/** @throws {Error} (as a rejection) if a system is not installed or fails during the run */
export async function measureSuccessors(settings: Settings, progress: Progress): Promise<SuccessorsResult> {
  for (const peer of [peers.apacheServer, peers.etcd, peers.h2load]) assertInstalled(peer);
  const programs: Readonly<Record<string, Measure>> = {
    [`Apache ZooKeeper ${apacheVersion()}`]: measureZooKeeper,
    [`etcd ${etcdVersion()}`]: measureEtcd,
  };
  const rounds = await repeatRounds(settings.rounds, Object.entries(programs), ([title, measure], round) => {
    progress(`successors: round ${round} of ${settings.rounds}, ${title}`);
    return measure(settings);
  });
  const figures = successorRows.map((name, row) => ({
    name,
    rounds: rounds.map((results) => results.map((values) => values[row] ?? Number.NaN)),
  }));
  return { titles: Object.keys(programs), figures };
}

async function measureZooKeeper(settings: Settings): Promise<readonly number[]> {
  const cases = LOADS.map(({ workload, load }) => ({ workload, load: parseLoad(load) }));
  // It warms the JVMs up until they have stopped compiling.
  const results = await measureLoadRound(1, cases, { voters: VOTERS, observers: 0 }, ['apache'], settings, () => {});
  // An up-to-date read takes two operations: a sync and a read.
  const throughputs = cases.map(
    ({ workload }, i) => (results[i]?.[0]?.opsPerSecond ?? Number.NaN) / (workload === 'latest' ? 2 : 1),
  );
  const standalone = await startServer('apache');
  await fillZooKeeper(standalone.members[0]?.port ?? 0, KEYS);
  const rssBytes = await steadyRssBytes(standalone.members[0]?.pid ?? 0);
  await standalone.stop();
  const crash = await measureFailover('apache', VOTERS, 'crash');
  const pause = await measureFailover('apache', VOTERS, 'pause');
  if (crash.isTimedOut || pause.isTimedOut) throw new Error("Apache's ensemble accepted no write after a failover");
  return [...throughputs, rssBytes / 1e6, crash.failoverMs, pause.failoverMs];
}

async function measureEtcd({ measuredSeconds }: Settings): Promise<readonly number[]> {
  const throughputs: number[] = [];
  const cluster = await startEtcd(VOTERS);
  for (const { workload, load } of LOADS) {
    throughputs.push(await loadEtcd(cluster, workload, parseLoad(load), ETCD_WARM_UP_MS, measuredSeconds * 1000));
  }
  await cluster.stop();
  const standalone = await startEtcd();
  await fillEtcd(standalone, KEYS);
  const rssBytes = await steadyRssBytes(standalone.members[0]?.pid ?? 0);
  await standalone.stop();
  const crashFailoverMs = await measureEtcdFailover(VOTERS, 'crash');
  return [...throughputs, rssBytes / 1e6, crashFailoverMs, await measureEtcdFailover(VOTERS, 'pause')];
}

async function fillZooKeeper(port: number, count: number): Promise<void> {
  const client = await connect(`127.0.0.1:${port}`);
  await client.create('/keys');
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await client.create(`/keys/${next++}`, VALUE);
  };
  await Promise.all(Array.from({ length: MAX_OUTSTANDING_CREATES }, worker));
  await client.close();
}
