/** The checks of lab 16, in gap order. A unit check needs only its own gap and earlier ones. */

import {
  beginSync,
  planSync,
  receiveTxnsUntil,
  syncFollower,
  syncWithLeader,
} from '#16-leader-follower-sync/synchronization.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { expectGuaranteesHold } from '../runner/checks/ensemble-checks.js';
import { planFor, RecordingTarget, SYNC_COMPARISON } from './grade-calls.js';
import { CASES, checkPowerLoss } from './grade-power-loss.js';
import { at, formatLearner, nameOf, namesOf, SyncPair, sendPacket } from './grade-servers.js';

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
    attempt.equal(pair.sent, ['DIFF 1.3', 'PROPOSAL 1.3', 'COMMIT 1.3'], 'the packets sent to the learner');
  },
);

// ------------------------------------------------------------------------------- 16.3 the common history

unit(
  { gap: '16.3', name: 'a learner truncates its log to the zxid in TRUNC', invariant: ONE_HISTORY },
  async (attempt) => {
    const pair = await SyncPair.create();
    const learner = await pair.openLearner('1.1 1.2 1.3');
    attempt.record('the leader sends TRUNC 1.2');
    await sendPacket(pair.leader, 'TRUNC 1.2');
    const common = attempt.function('beginSync', beginSync);
    const history = await pair.simulation.settle(common(pair.learner, learner));
    attempt.equal(history && nameOf(history.lastZxid), '1.2', 'its last zxid');
    attempt.equal(formatLearner(learner), '1.1 1.2, in epoch 1', 'its state');
  },
);

// -------------------------------------------------------------------------------- 16.4 the missing transactions

unit(
  { gap: '16.4', name: 'commits are applied, and uncommitted proposals stay pending', invariant: COMMITTED },
  async (attempt) => {
    const pair = await SyncPair.create();
    const history = new RecordingTarget();
    const proposed = new PendingTxns(history.lastZxid);
    for (const packets of ['PROPOSAL 1.4', 'COMMIT 1.4', 'PROPOSAL 1.5', 'NEWLEADER']) {
      attempt.record(`the leader sends ${packets}`);
      await sendPacket(pair.leader, packets);
    }
    const follow = attempt.function('receiveTxnsUntil', receiveTxnsUntil);
    await pair.simulation.settle(follow(pair.learner, PacketType.newLeader, proposed, history));
    attempt.equal(history.added, ['1.4'], 'the applied transactions');
    attempt.equal(namesOf(proposed.uncommitted), '1.5', 'the uncommitted proposals');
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
  const proposed = await simulation.settle(
    attempt.function('syncWithLeader', syncWithLeader)(pair.learner, learner, 2n),
  );
  attempt.equal(proposed && namesOf(proposed.uncommitted), '', 'the uncommitted proposals');
  attempt.equal(formatLearner(learner), '1.1 1.2 2.1, in epoch 2', 'its state');
  const answers = [await simulation.settle(leader.readPacket()), await simulation.settle(leader.readPacket())];
  const texts = answers.map(({ type, zxid }) => (type === PacketType.ack ? `ACK ${nameOf(zxid)}` : `type ${type}`));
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
    invariant: DURABLE,
    points: 4,
    seeds: CASES,
  },
  checkPowerLoss,
);

simulated(
  { gap: '16.5', name: 'power fails while servers rejoin', invariant: DURABLE, points: 2, seeds: 4 },
  async (attempt) => {
    const faults = ['interrupted start', 'crash', 'power loss'] as const;
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, faults }));
  },
);

compared({ gap: '16.5', name: 'any pair of histories', invariant: CONTRACT, points: 4 }, SYNC_COMPARISON);
