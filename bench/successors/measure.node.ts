/**
 * ZooKeeper beside etcd, which came after it: the same loads on three servers of each, memory, and the loss of a leader. The result is the
 * table of the last chapter. ClickHouse Keeper and Consul are in no recent package.
 */
import { connect } from '#10-client-cnxn/connect.node.js';
import { EtcdUnderTest } from '#testing/peers/etcd.node.js';
import { apacheVersion, assertInstalled, etcdVersion, peers } from '#testing/peers/peers.node.js';
import { loadServer, type Progress } from '../interleave.node.js';
import { parseLoad } from '../load/load-plan.js';
import { sampleMemory, steadyRssBytes } from '../memory/measure.node.js';
import type { Settings, SuccessorsResult } from '../results.js';
import { startServer } from '../servers/bench-server.node.js';
import { measureFailover, startEnsemble } from '../servers/ensemble.node.js';
import { type EtcdWorkload, fillEtcd, loadEtcd, measureEtcdFailover, VALUE } from './etcd.node.js';

const VOTERS = 3;
const KEYS = 100_000;
const MAX_OUTSTANDING_CREATES = 100;
/** As long as a server that has just been started needs: its compiler has to see the code. */
const WARM_UP_MS = 5000;

const LOADS: readonly { readonly row: string; readonly workload: EtcdWorkload; readonly load: string }[] = [
  { row: 'writes a second, one at a time', workload: 'set', load: '1:1' },
  { row: 'writes a second, 150 under way', workload: 'set', load: '15:10' },
  { row: 'reads a second, perhaps old', workload: 'get', load: '15:10' },
  { row: 'reads a second, never old', workload: 'latest', load: '15:10' },
];

/** One program's figures, in the order of the rows. */
type Measure = (settings: Settings) => Promise<readonly number[]>;

/** As the table calls them. */
export const successorRows: readonly string[] = [
  ...LOADS.map(({ row }) => row),
  'memory of a server with 100 000 keys of 100 bytes, MB',
  'the leader’s process is killed: until the next write, ms',
  'the leader says nothing more: until the next write, ms',
];

/** @throws {Error} (as a rejection) when one of them does not play its part */
export async function measureSuccessors(settings: Settings, progress: Progress): Promise<SuccessorsResult> {
  for (const peer of [peers.apacheServer, peers.etcd, peers.h2load]) assertInstalled(peer);
  const programs: Readonly<Record<string, Measure>> = {
    [`Apache ZooKeeper ${apacheVersion()}`]: measureZooKeeper,
    [`etcd ${etcdVersion()}`]: measureEtcd,
  };
  const rounds: (readonly number[])[][] = [];
  for (let round = 1; round <= settings.rounds; round++) {
    const results: (readonly number[])[] = [];
    for (const [title, measure] of Object.entries(programs)) {
      progress(`successors: round ${round} of ${settings.rounds}, ${title}`);
      results.push(await measure(settings));
    }
    rounds.push(results);
  }
  const figures = successorRows.map((name, row) => ({
    name,
    rounds: rounds.map((results) => results.map((values) => values[row] ?? Number.NaN)),
  }));
  return { titles: Object.keys(programs), figures };
}

async function measureZooKeeper({ measuredSeconds }: Settings): Promise<readonly number[]> {
  const throughputs: number[] = [];
  const ensemble = await startEnsemble('apache', { voters: VOTERS, observers: 0 });
  for (const { workload, load } of LOADS) {
    const result = await loadServer(ensemble, workload, parseLoad(load), WARM_UP_MS, measuredSeconds * 1000);
    // A client that wants no old answer asks for a sync, and then reads.
    throughputs.push(result.opsPerSecond / (workload === 'latest' ? 2 : 1));
  }
  await ensemble.stop();
  const standalone = await startServer('apache');
  await fillZooKeeper(standalone.members[0]?.port ?? 0, KEYS);
  const { rssBytes } = await sampleMemory(standalone);
  await standalone.stop();
  const crashFailoverMs = await measureFailover('apache', VOTERS, 'dies');
  return [...throughputs, rssBytes / 1e6, crashFailoverMs, await measureFailover('apache', VOTERS, 'falls silent')];
}

async function measureEtcd({ measuredSeconds }: Settings): Promise<readonly number[]> {
  const throughputs: number[] = [];
  const cluster = await EtcdUnderTest.start(VOTERS);
  for (const { workload, load } of LOADS) {
    throughputs.push(await loadEtcd(cluster, workload, parseLoad(load), WARM_UP_MS, measuredSeconds * 1000));
  }
  await cluster.stop();
  const standalone = await EtcdUnderTest.start();
  await fillEtcd(standalone, KEYS);
  const rssBytes = await steadyRssBytes(standalone.members[0]?.pid ?? 0);
  await standalone.stop();
  const crashFailoverMs = await measureEtcdFailover(VOTERS, 'dies');
  return [...throughputs, rssBytes / 1e6, crashFailoverMs, await measureEtcdFailover(VOTERS, 'falls silent')];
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
