/** The checks of lab 16, in gap order. A unit check needs only its own gap and earlier ones. */

import {
  beginSync,
  planSync,
  receiveTxnsUntil,
  syncFollower,
  syncWithLeader,
} from '#16-leader-follower-sync/synchronization.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { budget, compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { expectGuaranteesHold } from '../runner/checks/ensemble-checks.js';
import { EVEN_RUNS, withEvenEnsembles } from '../runner/checks/even-ensembles.js';
import { countFsyncs } from './grade-budget.js';
import { COMPARISON_SITUATIONS, RecordingTarget, SYNC_COMPARISON } from './grade-calls.js';
import { checkDiskError, DISK_ERROR_SITUATIONS, MAX_FSYNCS } from './grade-disk-errors.js';
import { sendPacket } from './grade-packets.js';
import { planFor } from './grade-plans.js';
import { CASES, checkPowerLoss, POWER_LOSS_SITUATIONS } from './grade-power-loss.js';
import { REJOIN_CASES, rejoinUnderLoad, settleAfter } from './grade-progress.js';
import { SEARCH_SITUATIONS, SYNC_SEARCH } from './grade-search.js';
import { at, formatLearner, nameOf, namesOf, SyncPair } from './grade-servers.js';

const CONTRACT = 'Each function meets the contract in its doc comment.';
const ONE_HISTORY = 'All servers have the same transactions in the same order.';
const MINIMAL_TRANSFER = 'A learner is not sent transactions that it is known to have.';
const COMMITTED = 'A transaction that one server applies is applied by all.';
const DURABLE = 'A learner acknowledges only what is durable on its disk.';

// ---------------------------------------------------------------------------------- 16.1 DIFF, TRUNC or SNAP

const plan = (name: string, learner: string, leader: string, expected: string, invariant: string): void =>
  unit({ gap: '16.1', name, invariant }, (attempt) => {
    attempt.equal(planFor(attempt, { planSync }, learner, leader), expected);
  });

plan('a learner that is behind gets a DIFF', '1.2', '1.1 1.2 1.3 2.1', 'DIFF, then 1.3 2.1', MINIMAL_TRANSFER);
plan('a learner that is ahead gets a TRUNC', '1.5', '1.1 1.2 1.3', 'TRUNC to 1.3', ONE_HISTORY);
plan('a learner that is too far behind gets a SNAP', '1.1', '1.8 1.9', 'SNAP', ONE_HISTORY);

// ------------------------------------------------------------------------------------ 16.2 the leader's side

unit(
  { gap: '16.2', name: 'each missing transaction is sent as a PROPOSAL and a COMMIT', invariant: COMMITTED },
  async (attempt) => {
    const pair = await SyncPair.create();
    const database = await pair.open('leader', '1.1 1.2 1.3');
    attempt.record('a learner connects with last zxid 1.2');
    attempt.function('syncFollower', syncFollower)(pair.leader, database, at('1.2'));
    await pair.simulation.runFor(10);
    attempt.equal(pair.sentBy('leader'), ['DIFF 1.3', 'PROPOSAL 1.3', 'COMMIT 1.3'], 'the packets sent to the learner');
  },
);

// ------------------------------------------------------------------------------- 16.3 the common history

const INVALID_STARTS = [
  ...['PROPOSAL', 'COMMIT', 'COMMITANDACTIVATE', 'INFORM', 'INFORMANDACTIVATE'].map((type) => `${type} 1.2`),
  ...['LEADERINFO', 'NEWLEADER', 'UPTODATE', 'PING', 'REVALIDATE', 'SYNC'],
];

async function expectChannelError(attempt: Attempt, packet: string, { closes = false } = {}): Promise<void> {
  const pair = await SyncPair.create();
  const learner = await pair.openLearner('1.1');
  attempt.record(`another leader starts with ${packet}${closes ? ', and closes the connection' : ''}`);
  await sendPacket(pair.leader, packet);
  if (closes) learner.world.clock.schedule(100, () => pair.leader.close());
  const outcome = beginSync(pair.learner, learner).then(
    (target) => `it returns ${target && 'a target'}`,
    (error: unknown) => (error instanceof ChannelError ? 'it rejects with a ChannelError' : Promise.reject(error)),
  );
  attempt.equal(
    await settleAfter(attempt, pair, 'beginSync', outcome, packet),
    'it rejects with a ChannelError',
    'beginSync',
  );
}

unit(
  { gap: '16.3', name: 'a learner truncates its log for TRUNC, and rejects an invalid start', invariant: ONE_HISTORY },
  async (attempt) => {
    const pair = await SyncPair.create();
    const learner = await pair.openLearner('1.1 1.2 1.3');
    attempt.record('the leader sends TRUNC 1.2');
    await sendPacket(pair.leader, 'TRUNC 1.2');
    const target = await pair.simulation.settle(attempt.function('beginSync', beginSync)(pair.learner, learner));
    attempt.equal(target && nameOf(target.lastZxid), '1.2', 'its last zxid');
    attempt.equal(formatLearner(learner), '1.1 1.2, in epoch 1', 'its state');
    for (const packet of INVALID_STARTS) await expectChannelError(attempt, packet);
    await expectChannelError(attempt, 'SNAP 1.2', { closes: true });
  },
);

// -------------------------------------------------------------------------------- 16.4 the missing transactions

unit(
  { gap: '16.4', name: 'commits are applied, and uncommitted proposals stay pending', invariant: COMMITTED },
  async (attempt) => {
    const pair = await SyncPair.create();
    const target = new RecordingTarget();
    const pendingTxns = new PendingTxns(target.lastZxid);
    for (const packet of ['PROPOSAL 1.4', 'COMMIT 1.4', 'PROPOSAL 1.5', 'NEWLEADER']) {
      attempt.record(`the leader sends ${packet}`);
      await sendPacket(pair.leader, packet);
    }
    const receive = attempt.function('receiveTxnsUntil', receiveTxnsUntil);
    await settleAfter(
      attempt,
      pair,
      'receiveTxnsUntil',
      receive(pair.learner, PacketType.newLeader, pendingTxns, target),
      'NEWLEADER',
    );
    attempt.equal(target.added, ['1.4'], 'the applied transactions');
    attempt.equal(namesOf(pendingTxns.uncommitted), '1.5', 'the uncommitted proposals');
  },
);

// ------------------------------------------------------------------------------------ 16.5 NEWLEADER and durability

unit({ gap: '16.5', name: "a learner adopts the leader's history and epoch", invariant: DURABLE }, async (attempt) => {
  const pair = await SyncPair.create();
  const { simulation, leader } = pair;
  const learner = await pair.openLearner('1.1 1.2');
  const packets = ['DIFF 2.1', 'PROPOSAL 2.1', 'COMMIT 2.1', 'NEWLEADER', 'UPTODATE'];
  attempt.record(`the leader sends ${packets.join(', ')}`);
  for (const each of packets) await sendPacket(leader, each);
  const proposed = await settleAfter(
    attempt,
    pair,
    'syncWithLeader',
    attempt.function('syncWithLeader', syncWithLeader)(pair.learner, learner, 2n),
    'UPTODATE',
  );
  attempt.equal(proposed && namesOf(proposed.uncommitted), '', 'the uncommitted proposals');
  attempt.equal(formatLearner(learner), '1.1 1.2 2.1, in epoch 2', 'its state');
  const replies = [await simulation.settle(leader.readPacket()), await simulation.settle(leader.readPacket())];
  const texts = replies.map(({ type, zxid }) => (type === PacketType.ack ? `ACK ${nameOf(zxid)}` : `type ${type}`));
  attempt.equal(texts, ['ACK 2.0', 'ACK 2.0'], 'its replies');
});

// ------------------------------------------------------------------------------------ simulated ensembles

simulated(
  {
    gap: '16.1',
    name: 'a former leader discards its uncommitted proposals',
    invariant: ONE_HISTORY,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    // Leader 3 logs proposals that reach no follower.
    const script = [1, 2].map((to) => ({ kind: 'one-way partition', from: 3, to, atMs: 2000, forMs: 5000 }) as const);
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, observers: 1, script }));
  },
);

simulated(
  { gap: '16.3', name: 'a learner with an empty disk persists the snapshot', invariant: DURABLE, points: 2, seeds: 3 },
  async (attempt) => {
    const script = [
      { kind: 'wiped disk', server: 1, atMs: 2000, forMs: 500 },
      { kind: 'power loss', atMs: 6000, forMs: 500 },
      { kind: 'power loss', atMs: 10_000, forMs: 500 },
    ] as const;
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, observers: 0, script }));
  },
);

simulated(
  {
    gap: '16.5',
    name: 'after any power loss, the epoch matches the history on disk',
    invariant: "A learner's current epoch never claims more history than is durable on its disk.",
    points: 3,
    seeds: CASES,
    situations: Object.values(POWER_LOSS_SITUATIONS),
  },
  checkPowerLoss,
);

simulated(
  { gap: '16.5', name: 'power fails while servers rejoin', invariant: DURABLE, points: 2, seeds: 4 + EVEN_RUNS },
  async (attempt) => {
    const faults = ['interrupted start', 'crash', 'power loss'] as const;
    const options = withEvenEnsembles(attempt.seed, 4, { participants: 3, faults });
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, options));
  },
);

simulated(
  {
    gap: '16.5',
    name: 'any failed fsync ends the synchronization',
    invariant: DURABLE,
    points: 1,
    seeds: MAX_FSYNCS,
    situations: Object.values(DISK_ERROR_SITUATIONS),
  },
  checkDiskError,
);

simulated(
  {
    gap: '16.5',
    name: 'a learner whose connection broke synchronizes again, under load',
    invariant: 'Synchronization ends, wherever an earlier one was interrupted and however busy the leader is.',
    seeds: REJOIN_CASES,
  },
  rejoinUnderLoad,
);

compared(
  { gap: '16.5', name: 'any pair of histories', invariant: CONTRACT, points: 3, situations: COMPARISON_SITUATIONS },
  SYNC_COMPARISON,
);

explored(
  {
    gap: '16.5',
    name: 'no power loss or disk error, at any point, loses what the learner has claimed',
    invariant: `${DURABLE} Its current epoch claims no more, and it can always restart.`,
    points: 4,
    situations: Object.values(SEARCH_SITUATIONS),
  },
  SYNC_SEARCH,
);

budget(
  {
    gap: '16.5',
    name: 'a DIFF of 1,200 transactions is persisted as a batch',
    invariant: 'The number of fsyncs does not grow with the number of transactions.',
    unit: 'fsyncs',
    reference: 6,
    limit: 10,
  },
  countFsyncs,
);
