/** The checks of lab 16, in the order of the text. Each unit check needs only gaps up to its own. */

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
import { NotedHistory, planFor, SYNC_GAME } from './grade-calls.js';
import { CASES, failSomewhere } from './grade-power-cuts.js';
import { at, learnerText, Meeting, nameOf, namesOf, say } from './grade-servers.js';

const AS_PROMISED = 'Each function does what the comment above it says.';
const ONE_HISTORY = 'All servers have the same transactions in the same order.';
const NO_MORE = 'Nobody is sent what it has, as far as that can be known.';
const COMMITTED = 'What takes effect on one server takes effect on all.';
const ON_DISK = 'What a server says that it has is on its disk.';

// ---------------------------------------------------------------------------------- 16.1 what a learner lacks

const plan = (name: string, learner: string, leader: string, expected: string, invariant: string): void =>
  unit({ gap: '16.1', name, invariant }, (attempt) => {
    attempt.equal(planFor(attempt, { planSync }, learner, leader), expected);
  });

plan('who lacks the end is sent the end', '1.2', '1.1 1.2 1.3 2.1', 'DIFF, then 1.3 2.1', NO_MORE);
plan('who has too much goes back', '1.5', '1.1 1.2 1.3', 'TRUNC to 1.3', ONE_HISTORY);
plan('who was away for too long is sent everything', '1.1', '1.8 1.9', 'SNAP', ONE_HISTORY);

// ------------------------------------------------------------------------------------ 16.2 the leader sends it

unit(
  { gap: '16.2', name: 'what is missing comes as if it had just been made', invariant: COMMITTED },
  async (attempt) => {
    const meeting = await Meeting.begin();
    const database = await meeting.open('leader', '1.1 1.2 1.3');
    attempt.record('a learner comes whose last one is 1.2');
    attempt.function('syncFollower', syncFollower)(meeting.leader, database, at('1.2'));
    await meeting.simulation.runFor(10);
    attempt.equal(meeting.sent, ['DIFF 1.3', 'PROPOSAL 1.3', 'COMMIT 1.3'], 'what the learner is sent');
  },
);

// ------------------------------------------------------------------------------- 16.3 what the learner keeps

unit({ gap: '16.3', name: 'a learner goes back as far as it is told', invariant: ONE_HISTORY }, async (attempt) => {
  const meeting = await Meeting.begin();
  const learner = await meeting.openLearner('1.1 1.2 1.3');
  attempt.record('the leader says TRUNC 1.2');
  await say(meeting.leader, 'TRUNC 1.2');
  const common = attempt.function('beginSync', beginSync);
  const history = await meeting.simulation.settle(common(meeting.learner, learner));
  attempt.equal(history && nameOf(history.lastZxid), '1.2', 'the last transaction that it keeps');
  attempt.equal(learnerText(learner), '1.1 1.2, in epoch 1', 'what it has');
});

// -------------------------------------------------------------------------------- 16.4 what the leader commits

unit(
  { gap: '16.4', name: 'what is committed is added, and what is proposed is kept', invariant: COMMITTED },
  async (attempt) => {
    const meeting = await Meeting.begin();
    const history = new NotedHistory();
    const proposed = new PendingTxns(history.lastZxid);
    for (const words of ['PROPOSAL 1.4', 'COMMIT 1.4', 'PROPOSAL 1.5', 'NEWLEADER']) {
      attempt.record(`the leader says ${words}`);
      await say(meeting.leader, words);
    }
    const follow = attempt.function('receiveTxnsUntil', receiveTxnsUntil);
    await meeting.simulation.settle(follow(meeting.learner, PacketType.newLeader, proposed, history));
    attempt.equal(history.added, ['1.4'], 'what was added to the history');
    attempt.equal(namesOf(proposed.uncommitted), '1.5', 'what waits for its COMMIT');
  },
);

// ------------------------------------------------------------------------------------ 16.5 it is on the disk

unit({ gap: '16.5', name: 'a learner makes the history its own', invariant: ON_DISK }, async (attempt) => {
  const meeting = await Meeting.begin();
  const { simulation, leader } = meeting;
  const learner = await meeting.openLearner('1.1 1.2');
  const words = ['DIFF 2.1', 'PROPOSAL 2.1', 'COMMIT 2.1', 'NEWLEADER', 'UPTODATE'];
  attempt.record(`the leader says ${words.join(', ')}`);
  for (const each of words) await say(leader, each);
  const proposed = await simulation.settle(
    attempt.function('syncWithLeader', syncWithLeader)(meeting.learner, learner, 2n),
  );
  attempt.equal(proposed && namesOf(proposed.uncommitted), '', 'what waits for its COMMIT');
  attempt.equal(learnerText(learner), '1.1 1.2 2.1, in epoch 2', 'what it has');
  const answers = [await simulation.settle(leader.readPacket()), await simulation.settle(leader.readPacket())];
  const texts = answers.map(({ type, zxid }) => (type === PacketType.ack ? `ACK ${nameOf(zxid)}` : `type ${type}`));
  attempt.equal(texts, ['ACK 2.0', 'ACK 2.0'], 'its answers');
});

// ------------------------------------------------------------------------------------ an ensemble, simulated

simulated(
  { gap: '16.1', name: 'who has led alone gives up what nobody else has', invariant: ONE_HISTORY, points: 2, seeds: 3 },
  async (attempt) => {
    // Server 3 leads, and writes down what nobody else hears of.
    const script = [1, 2].map((to) => ({ kind: 'one-way partition', from: 3, to, atMs: 2000, forMs: 5000 }) as const);
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, observers: 1, script }));
  },
);

simulated(
  { gap: '16.3', name: 'who has lost its disk gets everything, and keeps it', invariant: ON_DISK, points: 2, seeds: 3 },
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
    name: 'whenever the power fails, the disk tells the truth',
    invariant: ON_DISK,
    points: 4,
    seeds: CASES,
  },
  failSomewhere,
);

simulated(
  { gap: '16.5', name: 'the power fails while servers come back', invariant: ON_DISK, points: 2, seeds: 4 },
  async (attempt) => {
    const faults = ['interrupted start', 'crash', 'power loss'] as const;
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, faults }));
  },
);

compared({ gap: '16.5', name: 'whatever both have been through', invariant: AS_PROMISED, points: 4 }, SYNC_GAME);
