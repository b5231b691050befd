/** Pairs of histories for `planSync`. */
import type { Zxid } from '#06-network-protocol/ids.js';
import type { SyncPlan } from '#16-leader-follower-sync/synchronization.js';
import { epochOf } from '#29-zab/epochs.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { at, nameOf, namesOf, txn } from './grade-servers.js';

type Planner = Pick<typeof import('#16-leader-follower-sync/synchronization.js'), 'planSync'>;

export const PLAN_SITUATIONS = {
  equalWithoutHistory: 'the zxids are equal, and the history is unavailable',
  bothEmpty: 'neither server has any transaction',
  aheadWithoutHistory: 'the learner is ahead, and the history is unavailable',
  epochStart: 'the learner is at the start of an epoch',
  laterEpoch: 'the learner is in a later epoch than the leader',
  diverged: 'the histories diverge across epochs',
  roundCounter: "the lower 16 bits of the learner's counter are 0",
} as const;

const LEADERS = [
  '1.1 1.2 1.3',
  '1.1 1.2 1.3 1.4 2.1 2.2',
  '1.3 1.4 2.1 4.1',
  '1.8 1.9 1.10 1.11',
  '9.1 9.2 10.1',
  '1.65534 1.65535',
  // Its zxids are too large for a `number`, and the next counter is 2^31.
  '9000000.2147483646 9000000.2147483647',
  '1.65535 1.65536 3.1',
];

/** @returns a leader's history, and a learner's last zxid that is in it or close to it */
export function randomHistories(random: SeededRandom): { leader: string; learner: string } {
  const leader = oneOf(random, LEADERS);
  const [epoch = 0, counter = 0] = oneOf(random, leader.split(' ')).split('.').map(Number);
  const nearby = [`${epoch}.${counter}`, `${epoch}.${counter + 1}`, `${epoch + 1}.1`];
  return { leader, learner: oneOf(random, [...nearby, ...nearby, `${epoch}.0`, `${epoch + 1}.0`, '0.0']) };
}

/** @returns the plan for a learner with this last zxid, such as `DIFF, then 1.5 1.6` */
export function planFor(
  attempt: Attempt,
  { planSync }: Planner,
  learner: string,
  leader: string,
  isHistoryPurged = false,
): string {
  const history = leader.split(' ').map(txn);
  const historyFrom = (from: Zxid): readonly LoggedTxn[] | null => {
    const index = isHistoryPurged ? -1 : history.findLastIndex(({ zxid }) => zxid <= from);
    return index < 0 ? null : history.slice(index);
  };
  attempt.record(
    `planSync(learner's last zxid ${learner}, leader's history ${leader}${isHistoryPurged ? ', of which only the tree is left' : ''})`,
  );
  return formatPlan(planSync(at(learner), history.at(-1)?.zxid ?? at('0.0'), historyFrom));
}

/** Like `planFor`, but returns null where the contract allows two plans, after checking that this is one of them. */
export function comparablePlan(
  attempt: Attempt,
  planner: Planner,
  { learner, leader, isHistoryPurged }: { learner: string; leader: string; isHistoryPurged: boolean },
): string | null {
  if (isHistoryPurged && learner === '0.0') {
    reach(PLAN_SITUATIONS.bothEmpty);
    attempt.equal(planFor(attempt, planner, learner, learner, true), 'DIFF');
  }
  const plan = planFor(attempt, planner, learner, leader, isHistoryPurged);
  const names = leader.split(' ');
  const last = names.at(-1) as string;
  const isEpochStart = learner.endsWith('.0');
  if (isHistoryPurged && at(learner) > at(last)) {
    reach(PLAN_SITUATIONS.aheadWithoutHistory);
    const cheaper = isEpochStart ? 'DIFF' : `TRUNC to ${last}`;
    attempt.assert(plan === 'SNAP' || plan === cheaper, `${cheaper} or SNAP`, plan);
    return null;
  }
  if (isHistoryPurged && learner === last) reach(PLAN_SITUATIONS.equalWithoutHistory);
  if (isHistoryPurged || at(learner) < at(names[0] as string)) return plan;
  if (isEpochStart) reach(PLAN_SITUATIONS.epochStart);
  else if (plan === 'SNAP') reach(PLAN_SITUATIONS.diverged);
  else if (epochOf(at(learner)) > epochOf(at(last))) reach(PLAN_SITUATIONS.laterEpoch);
  if (learner.endsWith('.65536') && !names.includes(learner)) reach(PLAN_SITUATIONS.roundCounter);
  return plan;
}

function formatPlan(plan: SyncPlan): string {
  if (plan.kind === 'snap') return 'SNAP';
  const mode = plan.kind === 'diff' ? 'DIFF' : `TRUNC to ${nameOf(plan.truncZxid)}`;
  return plan.missing.length === 0 ? mode : `${mode}, then ${namesOf(plan.missing)}`;
}
