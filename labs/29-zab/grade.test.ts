/** The checks of lab 29, in the order of the text. Each unit check needs only gaps up to its own. */

import { acceptEpoch, NewEpoch, QuorumBarrier } from '#29-zab/new-epoch.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { expectGuaranteesHold } from '../runner/checks/ensemble-checks.js';
import { EPOCH_GAME } from './grade-calls.js';
import {
  ackEpoch,
  byNow,
  ENSEMBLE,
  expectRefused,
  knows,
  leaderInfo,
  OtherSide,
  ServerUnderTest,
  STILL_WAITS,
  sid,
} from './grade-epochs.js';

const AS_PROMISED = 'Each function does what the comment above it says.';
const TWO_QUORUMS = 'Two quorums have a server in common, so no two leaders can both have one.';
const ONE_LEADER = 'An epoch has one leader.';
const NOTHING_LOST = 'Who begins to lead has all that was ever acknowledged.';
const NEVER_BACK = 'Who has promised an epoch takes part in no earlier one, whatever happens to it.';
const ALL_COME = 'Whoever can be reached takes part in the end.';

/** What the leader of the unit checks knows. It has promised epoch 5. */
const OWN = knows(4, 7);

// -------------------------------------------------------------------------- 29.1 when a quorum has done it

unit({ gap: '29.1', name: 'a quorum is enough, and less is not', invariant: TWO_QUORUMS }, async (attempt) => {
  const gathering = attempt.construct('gathering', QuorumBarrier, ENSEMBLE);
  gathering.add(sid(1));
  gathering.add(sid(1));
  gathering.add(sid(4));
  attempt.equal(gathering.isComplete, false, 'gathering.isComplete');
  gathering.add(sid(3));
  attempt.equal(gathering.isComplete, true, 'gathering.isComplete');
  attempt.equal(await byNow(gathering.complete), undefined, 'gathering.complete');
});

unit({ gap: '29.1', name: 'it is decided once, and then', invariant: TWO_QUORUMS }, (attempt) => {
  const gathering = attempt.construct('gathering', QuorumBarrier, ENSEMBLE);
  const decided: number[] = [];
  for (const id of [1, 2, 3]) gathering.add(sid(id), () => decided.push(id));
  attempt.equal(decided, [2], 'the servers with which it was decided');
});

// ------------------------------------------------------------------------ 29.2 the number of the new epoch

unit(
  { gap: '29.2', name: 'the new epoch is later than all that were promised', invariant: ONE_LEADER },
  async (attempt) => {
    const server = new ServerUnderTest(5, 4);
    const newEpoch = server.lead(attempt, NewEpoch, OWN);
    const leader = newEpoch.getEpochToPropose(sid(1), 5n);
    attempt.equal(await byNow(leader), STILL_WAITS);
    attempt.equal(await byNow(newEpoch.getEpochToPropose(sid(2), 8n)), 9n);
    attempt.equal(await byNow(leader), 9n, 'what the leader has waited for');
    attempt.equal(server.epochsText, 'accepted 9, current 4', 'the epochs on its disk');
  },
);

unit({ gap: '29.2', name: 'who comes later hears of the same epoch', invariant: ONE_LEADER }, async (attempt) => {
  const newEpoch = new ServerUnderTest(5, 4).lead(attempt, NewEpoch, OWN);
  await Promise.all([newEpoch.getEpochToPropose(sid(1), 5n), newEpoch.getEpochToPropose(sid(2), 5n)]);
  attempt.equal(await byNow(newEpoch.getEpochToPropose(sid(3), 8n)), 6n);
});

// --------------------------------------------------------------------------------------- 29.3 who may follow

unit(
  { gap: '29.3', name: 'a quorum of promises makes the epoch the leader’s', invariant: NOTHING_LOST },
  async (attempt) => {
    const server = new ServerUnderTest(5, 4);
    const newEpoch = server.lead(attempt, NewEpoch, OWN);
    await Promise.all([newEpoch.getEpochToPropose(sid(1), 5n), newEpoch.getEpochToPropose(sid(2), 5n)]);
    const leader = newEpoch.waitForEpochAck(sid(1), OWN);
    attempt.equal(await byNow(leader), STILL_WAITS);
    attempt.equal(server.epochsText, 'accepted 6, current 4', 'the epochs on its disk');
    attempt.equal(await byNow(newEpoch.waitForEpochAck(sid(2), knows(4, 3))), undefined);
    attempt.equal(await byNow(leader), undefined, 'what the leader has waited for');
    attempt.equal(server.epochsText, 'accepted 6, current 6', 'the epochs on its disk');
  },
);

unit({ gap: '29.3', name: 'who knows more does not follow', invariant: NOTHING_LOST }, async (attempt) => {
  const newEpoch = new ServerUnderTest(5, 4).lead(attempt, NewEpoch, OWN);
  await Promise.all([newEpoch.getEpochToPropose(sid(1), 5n), newEpoch.getEpochToPropose(sid(2), 5n)]);
  const leader = newEpoch.waitForEpochAck(sid(1), OWN);
  await expectRefused(attempt, newEpoch.waitForEpochAck(sid(2), knows(4, 8)));
  attempt.equal(await byNow(leader), STILL_WAITS, 'the leader');
});

// -------------------------------------------------------------------------- 29.4 the leader asks for a promise

unit(
  { gap: '29.4', name: 'a learner is told the epoch, and its promise counts', invariant: AS_PROMISED },
  async (attempt) => {
    const newEpoch = new ServerUnderTest(5, 4).lead(attempt, NewEpoch, OWN);
    const learner = new OtherSide(attempt, 'server 2', ackEpoch(knows(4, 3).zxid, 4));
    const way = newEpoch.negotiateEpoch(learner.channel, sid(2), 5n);
    attempt.equal(await byNow(way), STILL_WAITS);
    attempt.equal(learner.heard, [], 'what it has heard before a quorum has come');
    await newEpoch.getEpochToPropose(sid(1), 5n);
    attempt.equal(await byNow(way), STILL_WAITS, 'its way, before a quorum has promised');
    attempt.equal(learner.heard, ['LEADERINFO epoch 6, data 65536'], 'what it has heard');
    await newEpoch.waitForEpochAck(sid(1), OWN);
    attempt.equal(await byNow(way), { epoch: 6n, lastZxid: knows(4, 3).zxid }, 'its way, when a quorum has promised');
  },
);

// ---------------------------------------------------------------------------------- 29.5 the learner promises

unit({ gap: '29.5', name: 'a learner promises, and says what it knows', invariant: NEVER_BACK }, async (attempt) => {
  const server = new ServerUnderTest(5, 4);
  const leader = new OtherSide(attempt, 'the leader', leaderInfo(6));
  const promise = attempt.function('acceptEpoch', acceptEpoch);
  attempt.equal(await byNow(promise(leader.channel, server.epochs, knows(4, 3).zxid)), 6n);
  attempt.equal(leader.heard, ['ACKEPOCH 0x400000003, data 4'], 'what the leader has heard');
  attempt.equal(server.epochsText.split(',')[0], 'accepted 6', 'the epoch on its disk');
});

unit({ gap: '29.5', name: 'a leader of an earlier epoch is refused', invariant: NEVER_BACK }, async (attempt) => {
  const { epochs } = new ServerUnderTest(5, 4);
  const leader = new OtherSide(attempt, 'the leader', leaderInfo(4));
  const promise = attempt.function('acceptEpoch', acceptEpoch);
  await expectRefused(attempt, promise(leader.channel, epochs, knows(4, 3).zxid));
  attempt.equal(leader.heard, [], 'what the leader has heard');
});

// ------------------------------------------------------------------------------------ an ensemble, simulated

simulated(
  { gap: '29.5', name: 'who was away for a moment comes back to the same leader', invariant: ALL_COME, seeds: 2 },
  async (attempt) => {
    const script = [{ kind: 'crash', server: 1, atMs: 3000, forMs: 300 }] as const;
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, observers: 0, script }));
  },
);

simulated(
  {
    gap: '29.3',
    name: 'who was elected may know less than its followers',
    invariant: NOTHING_LOST,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    const script = [
      // The others have on their disks what the leader has not yet; and it is back before they have missed it.
      { kind: 'slow disk', server: 3, atMs: 1000, forMs: 18_000 } as const,
      ...[3, 6, 9, 12, 15].map((s) => ({ kind: 'crash the leader' as const, atMs: 1000 * s, forMs: 20 })),
    ];
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, observers: 0, script }));
  },
);

simulated(
  { gap: '29.5', name: 'a promise is no history', invariant: NOTHING_LOST, points: 2, seeds: 3 },
  async (attempt) => {
    const script = [
      // Server 1 misses what the others commit …
      { kind: 'crash', server: 1, atMs: 1000, forMs: 8000 },
      { kind: 'crash', server: 2, atMs: 4500, forMs: 6500 },
      // … comes into the next epoch, and not to the end of its history …
      { kind: 'interrupted start', server: 1, afterSteps: 13, atMs: 7500, forMs: 3500 },
      // … and has the latest epoch of those who are left.
      { kind: 'crash', server: 3, atMs: 9000, forMs: 15_000 },
    ] as const;
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed, { participants: 3, observers: 0, script }));
  },
);

simulated(
  {
    gap: '29.5',
    name: 'whatever goes wrong, every promise is kept',
    invariant:
      'Power cuts, partitions, full disks: nothing that was acknowledged is lost, and all come together again.',
    points: 4,
    seeds: 8,
  },
  async (attempt) => {
    await expectGuaranteesHold(attempt, createEnsemblePlan(attempt.seed));
  },
);

compared({ gap: '29.5', name: 'whoever comes, in whatever order', invariant: AS_PROMISED, points: 4 }, EPOCH_GAME);
