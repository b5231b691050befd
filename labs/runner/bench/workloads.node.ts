/** For each lab, the workload that spends its time in the lab's file. */
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { runLoad } from '../../../bench/load/load-generator.node.js';
import { timeFailover } from '../../../bench/servers/failover.node.js';
import { workloads } from '../../../bench/workloads.js';
import type { ClientWorkloadName } from './client-workloads.js';
import type { Contender, Deployment } from './contender.node.js';
import { type Measurement, Stopwatch } from './measurement.js';

export interface LabWorkload {
  /** What one operation is. */
  readonly summary: string;
  readonly deployment: Deployment;
  /** Whether a round is a single operation, so that it has a latency but no throughput. */
  readonly isSingleShot?: true;
  /** Whether the learner's file runs in the client. */
  readonly isOnClient?: true;
  run(contender: Contender, durationMs: number): Promise<Measurement>;
}

const STANDALONE: Deployment = { voters: 1 };
const ENSEMBLE: Deployment = { voters: 3 };
const LOAD = { sessions: 10, outstanding: 16 };
const MISSED_WRITES = 10_000;

/** One of the workloads of `npm run bench`. */
function load(
  workload: string,
  deployment = STANDALONE,
  role: Parameters<Contender['find']>[0] = 'leader',
): LabWorkload {
  const where = deployment === STANDALONE ? '' : `, through ${role === 'observer' ? 'an' : 'a'} ${role}`;
  return {
    summary: `${workloads.get(workload)?.summary}${where}`,
    deployment,
    async run(contender, measuredMs) {
      const ports = [contender.portOf(await contender.find(role))];
      return runLoad({ ...LOAD, workload, ports, warmUpMs: measuredMs / 5, measuredMs });
    },
  };
}

function client(name: ClientWorkloadName, summary: string, deployment = STANDALONE): LabWorkload {
  return {
    summary,
    deployment,
    isOnClient: true,
    run: (contender, durationMs) => contender.runClient(name, durationMs),
  };
}

/** @param measure returns milliseconds */
function singleShot(
  summary: string,
  deployment: Deployment,
  measure: (contender: Contender) => Promise<number>,
): LabWorkload {
  return {
    summary,
    deployment,
    isSingleShot: true,
    async run(contender) {
      const stopwatch = new Stopwatch();
      const elapsedMs = await measure(contender);
      stopwatch.record(elapsedMs);
      return stopwatch.toMeasurement(elapsedMs);
    },
  };
}

async function write(contender: Contender, id: number): Promise<void> {
  const zooKeeper = await connect(`127.0.0.1:${contender.portOf(id)}`);
  const path = await zooKeeper.create(`/written-${performance.now()}`);
  await Promise.all(Array.from({ length: MISSED_WRITES }, () => zooKeeper.setData(path, 'x'.repeat(100))));
  await zooKeeper.close();
}

async function timeStart(contender: Contender, id: number): Promise<number> {
  const startMs = performance.now();
  await contender.start([id]);
  return performance.now() - startMs;
}

const failover = singleShot(
  'kill the leader, and wait for the next acknowledged write',
  ENSEMBLE,
  async (contender) => {
    const leader = await contender.find('leader');
    const elapsedMs = await timeFailover(contender.ensemble, leader);
    await contender.start([leader]);
    return elapsedMs;
  },
);

const catchUp = singleShot('start a follower that has missed 10,000 writes', ENSEMBLE, async (contender) => {
  const [leader, follower] = [await contender.find('leader'), await contender.find('follower')];
  await contender.ensemble.kill(follower);
  await write(contender, leader);
  return timeStart(contender, follower);
});

const restart = (detail = '', config = {}): LabWorkload =>
  singleShot(
    `restart a server that was killed after 10,000 writes${detail}`,
    { voters: 1, config },
    async (contender) => {
      await write(contender, 1);
      await contender.ensemble.kill(1);
      return timeStart(contender, 1);
    },
  );

/** By lab number. No server runs the protocols of labs 28 and 30. */
export const LAB_WORKLOADS: Readonly<Record<string, LabWorkload>> = {
  '00': client('leadership', 'the leader closes its session, and a new worker takes over'),
  '01': load('create'),
  '02': client('watches', '10 sessions watch a znode, and a write notifies them all'),
  '03': client('acl', 'getData on a znode whose ACL has 20 entries'),
  '04': load('children'),
  '05': load('children'),
  '06': load('get'),
  '07': load('set'),
  '08': failover,
  '09': load('churn'),
  '10': client('pipeline', 'getData, with 100 requests outstanding on one connection'),
  '11': load('churn'),
  '12': load('multi'),
  '13': client('cache', 'a write to one of 1,000 znodes, until the cache reports it'),
  '14': load('set', ENSEMBLE),
  '15': failover,
  '16': catchUp,
  '17': load('set', ENSEMBLE),
  '18': load('mixed', ENSEMBLE, 'follower'),
  '19': load('mixed', { voters: 3, observers: 1 }, 'observer'),
  '20': restart(),
  '21': client('lock', 'acquire and release a lock for which 10 sessions compete'),
  '22': client('ids', 'take the next ID of a sequence that 4 sessions share'),
  '23': client('balancer', 'route a call to one of 50 instances'),
  '25': client('reconfiguration', 'add an observer to the ensemble, and remove it', {
    voters: 3,
    config: { reconfigEnabled: 'true', skipACL: 'yes' },
  }),
  '27': restart(', and purges its files at startup', { snapCount: '200', 'autopurge.purgeInterval': '1' }),
  '29': failover,
  '32': restart(),
  '33': load('set', ENSEMBLE),
};
