/** The checks of lab 29, in gap order. A unit check needs only its own gap and earlier ones. */

import { acceptEpoch, NewEpoch, QuorumBarrier } from '#29-zab/new-epoch.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { budget, compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { expectGuaranteesHold } from '../runner/checks/ensemble-checks.js';
import { EVEN_RUNS, withEvenEnsembles } from '../runner/checks/even-ensembles.js';
import { sid, THREE_VOTERS } from '../runner/checks/quorum-kinds.js';
import { countEpochWrites } from './grade-budget.js';
import { EPOCH_COMPARISON, SITUATIONS } from './grade-calls.js';
import {
  ackEpoch,
  EpochFiles,
  expectRejected,
  leaderInfo,
  PENDING,
  peek,
  ScriptedPeer,
  startLeading,
  stateOf,
} from './grade-epochs.js';
import { discoverWithReconnects } from './grade-reconnects.js';
import { DISCOVERY_SEARCH, SEARCH_SITUATIONS } from './grade-search.js';

const CONTRACT = 'Each function meets the contract in its doc comment.';
const TWO_QUORUMS = 'Any two quorums intersect, so only one leader can have a quorum.';
const ONE_LEADER = 'An epoch has one leader.';
const NOTHING_LOST = 'A new leader has every acknowledged write.';
const EPOCHS_ADVANCE = 'A server that has accepted an epoch never takes part in an earlier one, even after a crash.';
const ALL_JOIN = 'Every reachable server eventually joins.';

/** The leader's state in the unit checks. It has accepted epoch 5. */
const LEADER_STATE = stateOf(4, 7);

// -------------------------------------------------------------------------- 29.1 the quorum barrier

unit(
  { gap: '29.1', name: 'the barrier completes with a quorum, and not before', invariant: TWO_QUORUMS },
  async (attempt) => {
    const barrier = attempt.construct('barrier', QuorumBarrier, THREE_VOTERS);
    barrier.add(sid(1));
    barrier.add(sid(1));
    barrier.add(sid(4));
    attempt.equal(barrier.isComplete, false, 'barrier.isComplete');
    barrier.add(sid(3));
    attempt.equal(barrier.isComplete, true, 'barrier.isComplete');
    attempt.equal(await peek(barrier.complete), undefined, 'barrier.complete');
  },
);

unit({ gap: '29.1', name: 'onQuorum runs once, when the quorum forms', invariant: TWO_QUORUMS }, (attempt) => {
  const barrier = attempt.construct('barrier', QuorumBarrier, THREE_VOTERS);
  const decided: number[] = [];
  for (const id of [1, 2, 3]) barrier.add(sid(id), () => decided.push(id));
  attempt.equal(decided, [2], 'the servers whose onQuorum ran');
});

// ------------------------------------------------------------------------ 29.2 choose the epoch

unit({ gap: '29.2', name: 'the new epoch exceeds every accepted epoch', invariant: ONE_LEADER }, async (attempt) => {
  const epochs = new EpochFiles(5, 4);
  const newEpoch = startLeading(attempt, NewEpoch, epochs, LEADER_STATE);
  const leader = newEpoch.getEpochToPropose(sid(1), 5n);
  attempt.equal(await peek(leader), PENDING);
  attempt.equal(await peek(newEpoch.getEpochToPropose(sid(2), 8n)), 9n);
  attempt.equal(await peek(leader), 9n, "the leader's result");
  attempt.equal(epochs.text, 'accepted 9, current 4', 'the epochs on its disk');
});

unit({ gap: '29.2', name: 'a late learner gets the same epoch', invariant: ONE_LEADER }, async (attempt) => {
  const newEpoch = startLeading(attempt, NewEpoch, new EpochFiles(5, 4), LEADER_STATE);
  await Promise.all([newEpoch.getEpochToPropose(sid(1), 5n), newEpoch.getEpochToPropose(sid(2), 5n)]);
  attempt.equal(await peek(newEpoch.getEpochToPropose(sid(3), 8n)), 6n);
});

// --------------------------------------------------------------------------------------- 29.3 collect ACKEPOCHs

unit(
  { gap: '29.3', name: "a quorum of ACKEPOCHs sets the leader's current epoch", invariant: NOTHING_LOST },
  async (attempt) => {
    const epochs = new EpochFiles(5, 4);
    const newEpoch = startLeading(attempt, NewEpoch, epochs, LEADER_STATE);
    await Promise.all([newEpoch.getEpochToPropose(sid(1), 5n), newEpoch.getEpochToPropose(sid(2), 5n)]);
    const leader = newEpoch.waitForEpochAck(sid(1), LEADER_STATE);
    attempt.equal(await peek(leader), PENDING);
    attempt.equal(epochs.text, 'accepted 6, current 4', 'the epochs on its disk');
    attempt.equal(await peek(newEpoch.waitForEpochAck(sid(2), stateOf(4, 3))), undefined);
    attempt.equal(await peek(leader), undefined, "the leader's result");
    attempt.equal(epochs.text, 'accepted 6, current 6', 'the epochs on its disk');
  },
);

unit(
  { gap: '29.3', name: 'a learner that is ahead of the leader is rejected', invariant: NOTHING_LOST },
  async (attempt) => {
    const newEpoch = startLeading(attempt, NewEpoch, new EpochFiles(5, 4), LEADER_STATE);
    await Promise.all([newEpoch.getEpochToPropose(sid(1), 5n), newEpoch.getEpochToPropose(sid(2), 5n)]);
    const leader = newEpoch.waitForEpochAck(sid(1), LEADER_STATE);
    await expectRejected(attempt, newEpoch.waitForEpochAck(sid(2), stateOf(4, 8)));
    attempt.equal(await peek(leader), PENDING, 'the leader');
  },
);

// -------------------------------------------------------------------------- 29.4 the leader's side

unit(
  { gap: '29.4', name: 'a learner gets LEADERINFO, and its ACKEPOCH counts', invariant: CONTRACT },
  async (attempt) => {
    const newEpoch = startLeading(attempt, NewEpoch, new EpochFiles(5, 4), LEADER_STATE);
    const learner = new ScriptedPeer(attempt, 'server 2');
    const negotiation = newEpoch.negotiateEpoch(learner.channel, sid(2), 5n);
    attempt.equal(await peek(negotiation), PENDING);
    attempt.equal(learner.received, [], 'the packets it received before a quorum connected');
    await newEpoch.getEpochToPropose(sid(1), 5n);
    attempt.equal(await peek(negotiation), PENDING, 'the result before the learner has replied');
    attempt.equal(learner.received, ['LEADERINFO epoch 6, data 65536'], 'the packets it received');
    learner.send(ackEpoch(stateOf(4, 3).zxid, 4));
    attempt.equal(await peek(negotiation), PENDING, 'the result before a quorum has accepted the epoch');
    await newEpoch.waitForEpochAck(sid(1), LEADER_STATE);
    attempt.equal(
      await peek(negotiation),
      { epoch: 6n, lastZxid: stateOf(4, 3).zxid },
      'the result after a quorum has accepted the epoch',
    );
  },
);

// ---------------------------------------------------------------------------------- 29.5 the learner's side

unit(
  { gap: '29.5', name: 'a learner accepts the epoch and reports its state', invariant: EPOCHS_ADVANCE },
  async (attempt) => {
    const epochs = new EpochFiles(5, 4);
    const leader = new ScriptedPeer(attempt, 'the leader');
    leader.send(leaderInfo(6));
    const accept = attempt.function('acceptEpoch', acceptEpoch);
    attempt.equal(await peek(accept(leader.channel, epochs, stateOf(4, 3).zxid)), 6n, 'the result of acceptEpoch');
    attempt.equal(leader.received, ['ACKEPOCH 0x400000003, data 4'], 'the packets that the leader received');
    attempt.equal(epochs.accepted, 6n, 'the accepted epoch on its disk');
  },
);

unit({ gap: '29.5', name: 'a leader of an earlier epoch is rejected', invariant: EPOCHS_ADVANCE }, async (attempt) => {
  const epochs = new EpochFiles(5, 4);
  const leader = new ScriptedPeer(attempt, 'the leader');
  leader.send(leaderInfo(4));
  const accept = attempt.function('acceptEpoch', acceptEpoch);
  await expectRejected(attempt, accept(leader.channel, epochs, stateOf(4, 3).zxid));
  attempt.equal(leader.received, [], 'the packets that the leader received');
});

// ------------------------------------------------------------------------------------ simulated ensembles

simulated(
  { gap: '29.5', name: 'a restarted follower rejoins the same leader', invariant: ALL_JOIN, seeds: 2 },
  async (attempt) => {
    const script = [{ kind: 'crash', server: 1, atMs: 3000, forMs: 300 }] as const;
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, observers: 0, script }));
  },
);

simulated(
  {
    gap: '29.3',
    name: 'an elected leader may be behind its followers',
    invariant: NOTHING_LOST,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    const script = [
      // The followers log proposals before the leader does, and it restarts before they notice its crash.
      { kind: 'slow disk', server: 3, atMs: 1000, forMs: 18_000 } as const,
      ...[3, 6, 9, 12, 15].map((s) => ({ kind: 'crash the leader' as const, atMs: 1000 * s, forMs: 20 })),
    ];
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, observers: 0, script }));
  },
);

simulated(
  { gap: '29.5', name: 'accepting an epoch does not make it current', invariant: NOTHING_LOST, points: 2, seeds: 3 },
  async (attempt) => {
    const script = [
      // Server 1 misses what the others commit …
      { kind: 'crash', server: 1, atMs: 1000, forMs: 8000 },
      { kind: 'crash', server: 2, atMs: 4500, forMs: 6500 },
      // … accepts the next epoch, but crashes before it has synchronized …
      { kind: 'interrupted start', server: 1, afterSteps: 13, atMs: 7500, forMs: 3500 },
      // … and then has the highest accepted epoch of the remaining servers.
      { kind: 'crash', server: 3, atMs: 9000, forMs: 15_000 },
    ] as const;
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, observers: 0, script }));
  },
);

simulated(
  {
    gap: '29.5',
    name: 'all guarantees hold under random faults',
    invariant:
      'Despite power loss, partitions and full disks, no acknowledged write is lost, and the ensemble recovers.',
    points: 3,
    seeds: 8 + EVEN_RUNS,
  },
  async (attempt) => {
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, withEvenEnsembles(attempt.seed, 8, {})));
  },
);

simulated(
  { gap: '29.4', name: 'discovery completes although a learner keeps reconnecting', invariant: ALL_JOIN, seeds: 12 },
  discoverWithReconnects,
);

compared(
  {
    gap: '29.5',
    name: 'any order of learners and packets',
    invariant: CONTRACT,
    points: 4,
    situations: Object.values(SITUATIONS),
  },
  EPOCH_COMPARISON,
);

explored(
  {
    gap: '29.3',
    name: 'every order of connections, packets and power losses, with rival leaders',
    invariant: `${ONE_LEADER} ${NOTHING_LOST} ${EPOCHS_ADVANCE}`,
    points: 2,
    situations: Object.values(SEARCH_SITUATIONS),
  },
  DISCOVERY_SEARCH,
);

budget(
  {
    gap: '29.5',
    name: 'five servers establish an epoch, and every follower reconnects twice',
    invariant: 'Writing an epoch file blocks the server for two fsyncs, so it is written only to change it.',
    unit: 'epoch files written',
    reference: 6,
    limit: 7,
  },
  countEpochWrites,
);
