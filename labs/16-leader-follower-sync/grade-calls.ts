/** Random leader and learner histories, and the packets that synchronize them. */

import type { Zxid } from '#06-network-protocol/ids.js';
import type { SyncPlan, SyncTarget } from '#16-leader-follower-sync/synchronization.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { at, learnerText, Meeting, nameOf, namesOf, say, txn } from './grade-servers.js';

type SyncModule = typeof import('#16-leader-follower-sync/synchronization.js');

const GAPS = {
  planSync: '16.1',
  syncFollower: '16.2',
  beginSync: '16.3',
  receiveTxnsUntil: '16.4',
  syncWithLeader: '16.5',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];
/** Weighted: `syncWithLeader` exercises the most, and `planSync` is cheap. */
const DRAWN: readonly (keyof typeof GAPS)[] = [
  ...CALLS,
  'planSync',
  'planSync',
  'planSync',
  'syncWithLeader',
  'syncWithLeader',
];

const LEADERS = [
  '1.1 1.2 1.3',
  '1.1 1.2 1.3 1.4 2.1 2.2',
  '1.1 1.2 2.1',
  '1.1 1.2 1.3 1.4 1.5',
  '1.3 1.4 2.1 3.1',
  // Our leader never skips a zxid, but the plan must handle a gap too.
  '1.1 1.3 1.5',
];
const LEARNERS = ['0.0', '1.1', '1.2', '1.3', '1.4', '1.5', '1.6', '2.0', '2.1', '2.2', '2.3', '3.0', '9.1'];
const OWN = '1.1 1.2 1.3';
/** The leader's first packet. A snapshot is fuzzy, so it may contain transactions after its zxid. */
const BEGINNINGS = [
  'DIFF 2.2',
  'TRUNC 1.3',
  'TRUNC 1.2',
  'TRUNC 1.9',
  'SNAP 1.3 with 1.1 1.2 1.3',
  'SNAP 1.2 with 1.1 1.2',
  'SNAP 1.2 with 1.1 1.2 2.1',
  'PING',
];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly leader: string;
  readonly learner: string;
  readonly beginning: string;
  /** How many transactions are proposed before NEWLEADER, and how many of them are committed by then. */
  readonly proposed: number;
  readonly committed: number;
  /** How many are proposed after NEWLEADER. */
  readonly later: number;
  /** The leader starts with a transaction that the learner already has. */
  readonly isRepeated: boolean;
  /** The leader's history is unavailable, so it has only its tree. */
  readonly isForgotten: boolean;
  readonly isObserver: boolean;
  /** The learner loses power when the leader has received this many ACKs; 0 for never. */
  readonly failsAfter: 0 | 1 | 2;
}

interface Table {
  readonly module: SyncModule;
  readonly attempt: Attempt;
}

export const SYNC_GAME: ComparisonSpec<SyncModule, Table, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate,
  sequences: 60,
  gapOf: ({ call }) => GAPS[call],
  apply: ({ module, attempt }, step) => PLAY[step.call](module, attempt, step),
};

function generate(random: SeededRandom): Step {
  const proposed = random.integer(4);
  return {
    call: oneOf(random, DRAWN),
    leader: oneOf(random, LEADERS),
    learner: oneOf(random, LEARNERS),
    beginning: oneOf(random, BEGINNINGS),
    proposed,
    committed: random.integer(proposed + 1),
    later: random.integer(3),
    isRepeated: random.integer(3) === 0,
    isForgotten: random.integer(8) === 0,
    isObserver: random.integer(4) === 0,
    failsAfter: oneOf(random, [0, 1, 2]),
  };
}

const PLAY: Record<keyof typeof GAPS, (module: SyncModule, attempt: Attempt, step: Step) => unknown> = {
  planSync: (module, attempt, { leader, learner, isForgotten }) =>
    planFor(attempt, module, learner, leader, isForgotten),

  syncFollower: async (module, attempt, { leader, learner }) => {
    const meeting = await Meeting.begin();
    const database = await meeting.open('leader', leader);
    // Logged but not committed, so it must not be sent as history.
    database.appendSerialized(txn('4.1'));
    attempt.record(`a learner connects with last zxid ${learner}`);
    const { sent } = attempt.function('syncFollower', module.syncFollower)(meeting.leader, database, at(learner));
    await meeting.simulation.settle(sent);
    await meeting.simulation.runFor(10);
    return meeting.sent;
  },

  beginSync: async (module, attempt, { beginning }) => {
    const meeting = await Meeting.begin();
    const learner = await meeting.openLearner(OWN);
    attempt.record(`the leader sends ${beginning}`);
    void say(meeting.leader, beginning);
    const commonHistory = attempt.function('beginSync', module.beginSync);
    const history = await meeting.simulation.settle(commonHistory(meeting.learner, learner));
    return `continues after ${history && nameOf(history.lastZxid)}; has ${learnerText(learner)}`;
  },

  receiveTxnsUntil: async (module, attempt, step) => {
    const meeting = await Meeting.begin();
    const history = new NotedHistory();
    const proposed = new PendingTxns(history.lastZxid);
    for (const words of ['PING', ...past(step), 'NEWLEADER', 'PING']) {
      attempt.record(`the leader sends ${words}`);
      void say(meeting.leader, words);
    }
    const followUntil = attempt.function('receiveTxnsUntil', module.receiveTxnsUntil);
    await meeting.simulation.settle(followUntil(meeting.learner, PacketType.newLeader, proposed, history));
    const next = await meeting.simulation.settle(meeting.learner.readPacket());
    return { added: history.added, pending: namesOf(proposed.uncommitted), 'the next packet': next.type };
  },

  syncWithLeader: async (module, attempt, step) => {
    const meeting = await Meeting.begin();
    const learner = await meeting.openLearner(OWN);
    const catchUp = attempt.function('syncWithLeader', module.syncWithLeader);
    const heard: string[] = [];
    const speak = async (...all: string[]): Promise<void> => {
      for (const words of all) {
        attempt.record(`the leader sends ${words}`);
        await say(meeting.leader, words);
      }
    };
    const hear = async (): Promise<void> => {
      const { type, zxid } = await meeting.leader.readPacket();
      heard.push(`type ${type}, ${nameOf(zxid)}`);
      attempt.record('the leader receives a reply');
    };
    const leading = (async (): Promise<void> => {
      await speak(step.beginning, ...past(step), 'NEWLEADER');
      await hear();
      if (step.failsAfter === 1) return;
      await speak(...present(step), 'UPTODATE');
      await hear();
    })();
    const learning = catchUp(meeting.learner, learner, 2n).then(
      (proposed) => proposed && namesOf(proposed.uncommitted),
    );
    const ended = learning.then(() => {});
    await meeting.simulation.settle(Promise.race([leading, ended]));
    if (step.failsAfter > 0 && heard.length === step.failsAfter) {
      attempt.record('the learner loses power and restarts');
      return { replies: heard, state: learnerText(await meeting.afterPowerCut()) };
    }
    const pending = await meeting.simulation.settle(learning);
    return { replies: heard, pending, state: learnerText(learner) };
  },
};

/** The packets before NEWLEADER. */
function past({ proposed, committed, isRepeated, isObserver }: Step): string[] {
  const names = numbered(1, proposed);
  const done = [...(isRepeated ? ['1.3'] : []), ...names.slice(0, committed)];
  if (isObserver) return done.map((name) => `INFORM ${name}`);
  const both = done.flatMap((name) => [`PROPOSAL ${name}`, `COMMIT ${name}`]);
  return [...both, ...names.slice(committed).map((name) => `PROPOSAL ${name}`)];
}

/** The packets after NEWLEADER: commits for the pending proposals, and new proposals. */
function present({ proposed, committed, later, isObserver }: Step): string[] {
  if (isObserver) return numbered(committed + 1, later).map((name) => `INFORM ${name}`);
  const commits = numbered(committed + 1, proposed - committed).map((name) => `COMMIT ${name}`);
  const more = numbered(proposed + 1, later).map((name) => `PROPOSAL ${name}`);
  return [...commits, ...more, ...(later > 1 ? [`COMMIT 2.${proposed + 1}`] : [])];
}

const numbered = (from: number, count: number): string[] => Array.from({ length: count }, (_, i) => `2.${from + i}`);

/** @returns the plan for a learner with this last zxid, such as `TRUNC to 1.4, then 1.6` */
export function planFor(
  attempt: Attempt,
  { planSync }: Pick<SyncModule, 'planSync'>,
  learner: string,
  leader: string,
  isForgotten = false,
): string {
  const history = leader.split(' ').map(txn);
  const historyFrom = (from: Zxid): readonly LoggedTxn[] | null => {
    const index = isForgotten ? -1 : history.findLastIndex(({ zxid }) => zxid <= from);
    return index < 0 ? null : history.slice(index);
  };
  attempt.record(
    `planSync(learner's last zxid ${learner}, leader's history ${leader}${isForgotten ? ', of which only the tree is left' : ''})`,
  );
  return planText(planSync(at(learner), history.at(-1)?.zxid ?? at('0.0'), historyFrom));
}

function planText(plan: SyncPlan): string {
  if (plan.kind === 'snap') return 'SNAP';
  const how = plan.kind === 'diff' ? 'DIFF' : `TRUNC to ${nameOf(plan.truncZxid)}`;
  return plan.missing.length === 0 ? how : `${how}, then ${namesOf(plan.missing)}`;
}

/** Records the transactions that are added to it. */
export class NotedHistory implements SyncTarget {
  readonly lastZxid = at('1.3');
  readonly added: string[] = [];

  add({ zxid }: LoggedTxn): void {
    this.added.push(nameOf(zxid));
  }

  persist(): Promise<void> {
    return Promise.resolve();
  }
}
