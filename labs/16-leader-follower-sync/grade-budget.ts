/** The workloads of the budget: many transactions reach a learner in each of the ways in which they can. */
import { syncWithLeader } from '#16-leader-follower-sync/synchronization.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { sendPacket } from './grade-packets.js';
import { EPOCH, nameOf, SyncPair } from './grade-servers.js';

const FEW = 2;
/** More than a typical batch, such as Apache's 1,000. */
const MANY = 1200;

const broadcast = (names: readonly string[]): string[] =>
  names.flatMap((name) => [`PROPOSAL ${name}`, `COMMIT ${name}`]);
type Workload = (names: readonly string[]) => string[];
const WORKLOADS: Record<string, Workload> = {
  'before NEWLEADER': (names) => [`DIFF ${names.at(-1)}`, ...broadcast(names), 'NEWLEADER'],
  'after NEWLEADER': (names) => ['DIFF 1.1', 'NEWLEADER', ...broadcast(names)],
  'as INFORMs': (names) => [`DIFF ${names.at(-1)}`, ...names.map((name) => `INFORM ${name}`), 'NEWLEADER'],
};

/** @returns the learner's fsyncs in the most expensive workload */
export async function countFsyncs(attempt: SimulatedAttempt): Promise<number> {
  const counts: number[] = [];
  for (const [name, workload] of Object.entries(WORKLOADS)) {
    const [few, many] = [await fsyncsFor(attempt, workload, FEW), await fsyncsFor(attempt, workload, MANY)];
    const subject = `${MANY} transactions that arrive ${name}`;
    attempt.record(`${subject} take ${many} fsyncs`);
    if (many > few) attempt.fail(`${few} fsyncs, as for ${FEW} transactions`, `${many}`, subject);
    counts.push(many);
  }
  return Math.max(...counts);
}

async function fsyncsFor(attempt: SimulatedAttempt, workload: Workload, count: number): Promise<number> {
  const pair = await SyncPair.create();
  const learner = await pair.openLearner('1.1');
  let fsyncs = 0;
  const stopCounting = pair.simulation.onEvent(({ kind }) => {
    if (kind === 'sync') fsyncs++;
  });
  const names = Array.from({ length: count }, (_, index) => `2.${index + 1}`);
  for (const packet of [...workload(names), 'UPTODATE']) await sendPacket(pair.leader, packet);
  await pair.simulation.settle(syncWithLeader(pair.learner, learner, EPOCH));
  stopCounting();
  const { database } = await pair.restartAfterPowerLoss();
  attempt.equal(nameOf(database.lastAppendedZxid), `2.${count}`, 'the last zxid after a power loss');
  return fsyncs;
}
