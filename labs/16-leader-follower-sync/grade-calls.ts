/** Random leader and learner histories, and the packets that synchronize them. */

import type { Zxid } from '#06-network-protocol/ids.js';
import type { SyncPlan, SyncTarget } from '#16-leader-follower-sync/synchronization.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { at, formatLearner, nameOf, namesOf, SyncPair, sendPacket, txn } from './grade-servers.js';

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
const WEIGHTED_CALLS: readonly (keyof typeof GAPS)[] = [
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
const LEARNER_HISTORY = '1.1 1.2 1.3';
/** The leader's first packet. A snapshot is fuzzy, so it may contain transactions after its zxid. */
const FIRST_PACKETS = [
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
  readonly firstPacket: string;
  /** How many transactions are proposed before NEWLEADER, and how many of them are committed by then. */
  readonly proposed: number;
  readonly committed: number;
  /** How many are proposed after NEWLEADER. */
  readonly later: number;
  /** The leader starts with a transaction that the learner already has. */
  readonly isRepeated: boolean;
  /** The leader's history is unavailable, so it has only its tree. */
  readonly isHistoryPurged: boolean;
  readonly isObserver: boolean;
  /** The learner loses power when the leader has received this many ACKs; 0 for never. */
  readonly failsAfter: 0 | 1 | 2;
}

interface Fixture {
  readonly module: SyncModule;
  readonly attempt: Attempt;
}

export const SYNC_COMPARISON: ComparisonSpec<SyncModule, Fixture, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate,
  sequences: 60,
  gapOf: ({ call }) => GAPS[call],
  apply: ({ module, attempt }, step) => OPERATIONS[step.call](module, attempt, step),
};

function generate(random: SeededRandom): Step {
  const proposed = random.integer(4);
  return {
    call: oneOf(random, WEIGHTED_CALLS),
    leader: oneOf(random, LEADERS),
    learner: oneOf(random, LEARNERS),
    firstPacket: oneOf(random, FIRST_PACKETS),
    proposed,
    committed: random.integer(proposed + 1),
    later: random.integer(3),
    isRepeated: random.integer(3) === 0,
    isHistoryPurged: random.integer(8) === 0,
    isObserver: random.integer(4) === 0,
    failsAfter: oneOf(random, [0, 1, 2]),
  };
}

const OPERATIONS: Record<keyof typeof GAPS, (module: SyncModule, attempt: Attempt, step: Step) => unknown> = {
  planSync: (module, attempt, { leader, learner, isHistoryPurged }) =>
    planFor(attempt, module, learner, leader, isHistoryPurged),

  syncFollower: async (module, attempt, { leader, learner }) => {
    const pair = await SyncPair.create();
    const database = await pair.open('leader', leader);
    // Logged but not committed, so it must not be sent as history.
    database.appendSerialized(txn('4.1'));
    attempt.record(`a learner connects with last zxid ${learner}`);
    const { sent } = attempt.function('syncFollower', module.syncFollower)(pair.leader, database, at(learner));
    await pair.simulation.settle(sent);
    await pair.simulation.runFor(10);
    return pair.sent;
  },

  beginSync: async (module, attempt, { firstPacket }) => {
    const pair = await SyncPair.create();
    const learner = await pair.openLearner(LEARNER_HISTORY);
    attempt.record(`the leader sends ${firstPacket}`);
    void sendPacket(pair.leader, firstPacket);
    const commonHistory = attempt.function('beginSync', module.beginSync);
    const history = await pair.simulation.settle(commonHistory(pair.learner, learner));
    return `continues after ${history && nameOf(history.lastZxid)}; has ${formatLearner(learner)}`;
  },

  receiveTxnsUntil: async (module, attempt, step) => {
    const pair = await SyncPair.create();
    const history = new RecordingTarget();
    const proposed = new PendingTxns(history.lastZxid);
    for (const packet of ['PING', ...packetsBeforeNewLeader(step), 'NEWLEADER', 'PING']) {
      attempt.record(`the leader sends ${packet}`);
      void sendPacket(pair.leader, packet);
    }
    const followUntil = attempt.function('receiveTxnsUntil', module.receiveTxnsUntil);
    await pair.simulation.settle(followUntil(pair.learner, PacketType.newLeader, proposed, history));
    const next = await pair.simulation.settle(pair.learner.readPacket());
    return { added: history.added, pending: namesOf(proposed.uncommitted), 'the next packet': next.type };
  },

  syncWithLeader: async (module, attempt, step) => {
    const pair = await SyncPair.create();
    const learner = await pair.openLearner(LEARNER_HISTORY);
    const catchUp = attempt.function('syncWithLeader', module.syncWithLeader);
    const replies: string[] = [];
    const sendAll = async (...all: string[]): Promise<void> => {
      for (const packet of all) {
        attempt.record(`the leader sends ${packet}`);
        await sendPacket(pair.leader, packet);
      }
    };
    const readReply = async (): Promise<void> => {
      const { type, zxid } = await pair.leader.readPacket();
      replies.push(`type ${type}, ${nameOf(zxid)}`);
      attempt.record('the leader receives a reply');
    };
    const leading = (async (): Promise<void> => {
      await sendAll(step.firstPacket, ...packetsBeforeNewLeader(step), 'NEWLEADER');
      await readReply();
      if (step.failsAfter === 1) return;
      await sendAll(...packetsAfterNewLeader(step), 'UPTODATE');
      await readReply();
    })();
    const learning = catchUp(pair.learner, learner, 2n).then((proposed) => proposed && namesOf(proposed.uncommitted));
    const ended = learning.then(() => {});
    await pair.simulation.settle(Promise.race([leading, ended]));
    if (step.failsAfter > 0 && replies.length === step.failsAfter) {
      attempt.record('the learner loses power and restarts');
      return { replies, state: formatLearner(await pair.restartAfterPowerLoss()) };
    }
    const pending = await pair.simulation.settle(learning);
    return { replies, pending, state: formatLearner(learner) };
  },
};

/** The packets before NEWLEADER. */
function packetsBeforeNewLeader({ proposed, committed, isRepeated, isObserver }: Step): string[] {
  const names = numbered(1, proposed);
  const done = [...(isRepeated ? ['1.3'] : []), ...names.slice(0, committed)];
  if (isObserver) return done.map((name) => `INFORM ${name}`);
  const both = done.flatMap((name) => [`PROPOSAL ${name}`, `COMMIT ${name}`]);
  return [...both, ...names.slice(committed).map((name) => `PROPOSAL ${name}`)];
}

/** The packets after NEWLEADER: commits for the pending proposals, and new proposals. */
function packetsAfterNewLeader({ proposed, committed, later, isObserver }: Step): string[] {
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
  return planText(planSync(at(learner), history.at(-1)?.zxid ?? at('0.0'), historyFrom));
}

function planText(plan: SyncPlan): string {
  if (plan.kind === 'snap') return 'SNAP';
  const how = plan.kind === 'diff' ? 'DIFF' : `TRUNC to ${nameOf(plan.truncZxid)}`;
  return plan.missing.length === 0 ? how : `${how}, then ${namesOf(plan.missing)}`;
}

/** Records the transactions that are added to it. */
export class RecordingTarget implements SyncTarget {
  readonly lastZxid = at('1.3');
  readonly added: string[] = [];

  add({ zxid }: LoggedTxn): void {
    this.added.push(nameOf(zxid));
  }

  persist(): Promise<void> {
    return Promise.resolve();
  }
}
