/** Random leader and learner histories, and the packets that synchronize them. */

import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import type { SyncTarget } from '#16-leader-follower-sync/synchronization.js';
import { epochOf } from '#29-zab/epochs.js';
import { PacketType, packetName } from '#29-zab/quorum-packets.js';
import { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { sendPacket } from './grade-packets.js';
import { comparablePlan, PLAN_SITUATIONS, randomHistories } from './grade-plans.js';
import { settleAfter } from './grade-progress.js';
import { at, EPOCH, formatLearner, nameOf, namesOf, SyncPair, txn } from './grade-servers.js';

type SyncModule = typeof import('#16-leader-follower-sync/synchronization.js');

const SITUATIONS = {
  packetBehindSnapshot: 'a packet is sent while a snapshot is being streamed',
  cannotTruncate: 'the learner cannot truncate its log',
  repeated: 'the leader repeats a transaction',
  ping: 'a PING arrives between a proposal and its commit',
  skipped: 'the leader skips a transaction',
  skippedInSync: 'the leader skips a transaction in a whole synchronization',
  commitAndActivate: 'a COMMITANDACTIVATE commits a transaction',
  informAndActivate: 'an INFORMANDACTIVATE carries a transaction',
  behindOldLog: "a snapshot lacks a transaction of the learner's old log, which the leader then sends",
  pendingAtEnd: 'proposals are still uncommitted at UPTODATE',
} as const;
export const COMPARISON_SITUATIONS = [...Object.values(PLAN_SITUATIONS), ...Object.values(SITUATIONS)];

const GAPS = {
  planSync: '16.1',
  syncFollower: '16.2',
  beginSync: '16.3',
  receiveTxnsUntil: '16.4',
  syncWithLeader: '16.5',
} as const;
type Call = keyof typeof GAPS;
/** The calls that a sequence draws from. Most sequences use only `planSync`, which is cheap. */
const CALL_SETS: readonly (readonly Call[])[] = [
  ['planSync'],
  ['planSync'],
  ['syncFollower', 'beginSync', 'receiveTxnsUntil', 'receiveTxnsUntil', 'syncWithLeader', 'syncWithLeader'],
];

const LEARNER_HISTORY = '1.1 1.2 1.3';
/** The leader's first packet. A snapshot is fuzzy, so it may contain transactions after its zxid. */
const FIRST_PACKETS = [
  'DIFF 2.2',
  'TRUNC 1.2',
  'TRUNC 1.9',
  'SNAP 1.3 with 1.1 1.2 1.3',
  'SNAP 1.2 with 1.1 1.2',
  'SNAP 1.2 with 1.1 1.2 1.3',
  'PING',
];
const IGNORED_PACKETS = ['SYNC', 'REVALIDATE', 'LEADERINFO', 'DIFF 1.3', 'TRUNC 1.2', 'SNAP 1.3'];

interface Step {
  readonly call: Call;
  readonly leader: string;
  readonly learner: string;
  readonly firstPacket: string;
  /** How many transactions are proposed before NEWLEADER, and how many of them are committed by then. */
  readonly proposed: number;
  readonly committed: number;
  /** How many are proposed after NEWLEADER. */
  readonly later: number;
  /** The leader starts with 1.3, which the learner may already have. */
  readonly isRepeated: boolean;
  /** The leader's history is unavailable, so it has only its tree. */
  readonly isHistoryPurged: boolean;
  readonly isObserver: boolean;
  /** The transactions are committed as reconfigurations. */
  readonly isReconfig: boolean;
  /** All proposals precede the first commit. */
  readonly isPipelined: boolean;
  /** A PING precedes each commit. */
  readonly hasPings: boolean;
  /** The packet that carries 2.2 is missing. */
  readonly skips: boolean;
}

interface Fixture {
  readonly module: SyncModule;
  readonly attempt: Attempt;
}

export const SYNC_COMPARISON: ComparisonSpec<SyncModule, Fixture, Step, readonly Call[]> = {
  configurations: CALL_SETS,
  setup: (module, attempt) => ({ module, attempt }),
  generate,
  sequences: 200,
  maxSteps: 10,
  gapOf: ({ call }) => GAPS[call],
  apply: ({ module, attempt }, step) => OPERATIONS[step.call](module, attempt, step),
  simplify: simplifyToward<Step>({
    isRepeated: false,
    isReconfig: false,
    isPipelined: false,
    hasPings: false,
    skips: false,
    later: 0,
  }),
};

function generate(random: SeededRandom, _index: number, calls: readonly Call[]): Step {
  const proposed = random.integer(4);
  return {
    call: oneOf(random, calls),
    ...randomHistories(random),
    firstPacket: oneOf(random, FIRST_PACKETS),
    proposed,
    committed: random.integer(proposed + 1),
    later: random.integer(3),
    isRepeated: random.integer(2) === 0,
    isHistoryPurged: random.integer(5) === 0,
    isObserver: random.integer(3) === 0,
    isPipelined: random.integer(2) === 0,
    hasPings: random.integer(2) === 0,
    skips: random.integer(4) === 0,
    isReconfig: random.integer(2) === 0,
  };
}

const OPERATIONS: Record<Call, (module: SyncModule, attempt: Attempt, step: Step) => unknown> = {
  planSync: (module, attempt, step) => comparablePlan(attempt, module, step),

  syncFollower: async (module, attempt, { leader, learner }) => {
    const pair = await SyncPair.create();
    const database = await pair.open('leader', leader);
    // Logged but not committed, so it must not be sent as history.
    const uncommitted = `${epochOf(database.lastAppendedZxid) + 2n}.1`;
    database.appendSerialized(txn(uncommitted));
    attempt.record(`a learner connects with last zxid ${learner}`);
    const syncFollower = attempt.function('syncFollower', module.syncFollower);
    const { description, sent } = syncFollower(pair.leader, database, at(learner));
    attempt.assert(description !== '', 'a description of what was sent', 'an empty one');
    attempt.record(`the caller sends PROPOSAL ${uncommitted} at once`);
    if (pair.leader.isStreaming) reach(SITUATIONS.packetBehindSnapshot);
    void sendPacket(pair.leader, `PROPOSAL ${uncommitted}`);
    const isStillStreaming = await pair.simulation.settle(sent.then(() => pair.leader.isStreaming));
    attempt.equal(isStillStreaming, false, 'whether the snapshot is still being sent when `sent` resolves');
    await pair.simulation.runFor(10);
    return pair.sentBy('leader');
  },

  beginSync: async (module, attempt, { firstPacket }) => {
    const pair = await SyncPair.create();
    const learner = await pair.openLearner(LEARNER_HISTORY);
    sendAll(attempt, pair, [firstPacket]);
    const target = await pair.simulation.settle(attempt.function('beginSync', module.beginSync)(pair.learner, learner));
    if (target === null) reach(SITUATIONS.cannotTruncate);
    return `continues after ${target && nameOf(target.lastZxid)}; has ${formatLearner(learner)}`;
  },

  receiveTxnsUntil: async (module, attempt, step) => {
    const pair = await SyncPair.create();
    const target = new RecordingTarget();
    const pendingTxns = new PendingTxns(target.lastZxid);
    const complete = packetsBeforeNewLeader(step);
    const packets = withoutSkipped(step, complete);
    const [last, untilType] = step.later > 0 ? ['UPTODATE', PacketType.upToDate] : ['NEWLEADER', PacketType.newLeader];
    if (step.isRepeated) reach(SITUATIONS.repeated);
    if (packets.length < complete.length) reach(SITUATIONS.skipped);
    if (step.hasPings && step.committed > 0 && !step.isObserver) reach(SITUATIONS.ping);
    if (step.isReconfig && step.committed > 0)
      reach(step.isObserver ? SITUATIONS.informAndActivate : SITUATIONS.commitAndActivate);
    const ignored = step.hasPings ? [...IGNORED_PACKETS, last === 'UPTODATE' ? 'NEWLEADER' : 'UPTODATE'] : [];
    sendAll(attempt, pair, [...ignored, ...packets, last, 'PING']);
    const receiveTxnsUntil = attempt.function('receiveTxnsUntil', module.receiveTxnsUntil);
    await settleAfter(
      attempt,
      pair,
      'receiveTxnsUntil',
      receiveTxnsUntil(pair.learner, untilType, pendingTxns, target),
      last,
    );
    attempt.equal(pair.learner.packetsSent, 0, 'the number of packets that it sent');
    const next = await pair.simulation.settle(pair.learner.readPacket());
    // The caller continues with `pendingTxns`, which must know where the history ends.
    const lastAdded = `2.${step.committed}`;
    if (target.added.includes(lastAdded) && pendingTxns.propose(txn(lastAdded)))
      attempt.fail(`it has seen ${lastAdded}`, 'it takes that transaction for a new one', 'pendingTxns');
    return { added: target.added, pending: namesOf(pendingTxns.uncommitted), 'the next packet': packetName(next.type) };
  },

  syncWithLeader: async (module, attempt, step) => {
    const pair = await SyncPair.create();
    const learner = await pair.openLearner(LEARNER_HISTORY);
    const send = (complete: readonly string[]): void => {
      const packets = withoutSkipped(step, complete);
      if (packets.length < complete.length) reach(SITUATIONS.skippedInSync);
      sendAll(attempt, pair, packets);
    };
    const lead = async (): Promise<void> => {
      send([step.firstPacket, ...packetsBeforeNewLeader(step), 'NEWLEADER']);
      await pair.leader.readPacket();
      send([...packetsAfterNewLeader(step), 'UPTODATE']);
    };
    // The connection ends if the learner rejects a packet.
    lead().catch(() => {});
    const syncWithLeader = attempt.function('syncWithLeader', module.syncWithLeader);
    const pendingTxns = await settleAfter(
      attempt,
      pair,
      'syncWithLeader',
      syncWithLeader(pair.learner, learner, EPOCH),
      'UPTODATE, which the leader sends once it has the ACK of NEWLEADER',
    );
    if (step.isRepeated && step.firstPacket.endsWith('1.1 1.2')) reach(SITUATIONS.behindOldLog);
    if (pendingTxns?.uncommitted.length) reach(SITUATIONS.pendingAtEnd);
    await pair.simulation.runFor(10);
    const pending = pendingTxns && namesOf(pendingTxns.uncommitted);
    return { replies: pair.sentBy('learner'), pending, state: formatLearner(learner) };
  },
};

/** Does not wait for a snapshot to be sent, because the channel queues later packets behind it. */
function sendAll(attempt: Attempt, { leader }: SyncPair, packets: readonly string[]): void {
  for (const packet of packets) {
    attempt.record(`the leader sends ${packet}`);
    sendPacket(leader, packet).catch(() => {});
  }
}

function packetsBeforeNewLeader(step: Step): string[] {
  const { proposed, committed, isRepeated, isObserver, isPipelined, hasPings } = step;
  const names = numbered(1, proposed);
  const committedNames = [...(isRepeated ? ['1.3'] : []), ...names.slice(0, committed)];
  const commit = (name: string): string[] => [...(hasPings ? ['PING'] : []), commitOf(step, name)];
  if (isObserver) return committedNames.flatMap(commit);
  const outstanding = names.slice(committed).map(proposalOf);
  if (isPipelined) return [...committedNames.map(proposalOf), ...outstanding, ...committedNames.flatMap(commit)];
  return [...committedNames.flatMap((name) => [proposalOf(name), ...commit(name)]), ...outstanding];
}

/** Commits for the pending proposals, and new proposals. */
function packetsAfterNewLeader(step: Step): string[] {
  const { proposed, committed, later, isObserver } = step;
  const commits = numbered(committed + 1, isObserver ? later : proposed - committed).map((name) =>
    commitOf(step, name),
  );
  if (isObserver) return commits;
  const proposals = numbered(proposed + 1, later).map(proposalOf);
  return [...commits, ...proposals, ...(later > 1 ? [`COMMIT 2.${proposed + 1}`] : [])];
}

const withoutSkipped = ({ skips }: Step, packets: readonly string[]): string[] =>
  packets.filter((packet) => !(skips && /^(PROPOSAL|INFORM\w*) 2\.2/.test(packet)));

const commitOf = ({ isObserver, isReconfig }: Step, name: string): string =>
  `${isObserver ? 'INFORM' : 'COMMIT'}${isReconfig ? 'ANDACTIVATE' : ''} ${name}`;
const proposalOf = (name: string): string => `PROPOSAL ${name}`;
const numbered = (from: number, count: number): string[] => Array.from({ length: count }, (_, i) => `2.${from + i}`);

/** Records the transactions that are added to it. */
export class RecordingTarget implements SyncTarget {
  readonly lastZxid = at('1.3');
  readonly added: string[] = [];

  add({ zxid }: LoggedTxn, { header }: Transaction): void {
    this.added.push(
      zxid === header.zxid ? nameOf(zxid) : `${nameOf(zxid)} with the contents of ${nameOf(header.zxid)}`,
    );
  }

  persist(): Promise<void> {
    return Promise.resolve();
  }
}
