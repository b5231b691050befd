/** The checks of lab 17, in the order of the text. Each unit check needs only gaps up to its own. */

import * as learners from '#17-leader/proposals.js';
import type { EnsembleFault } from '#simulator/cluster/ensemble/ensemble-plan.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { expectGuaranteesHoldInShortRun } from '../runner/checks/ensemble-checks.js';
import { PROPOSALS_GAME } from './grade-calls.js';
import { committed, LAST, LeaderUnderTest } from './grade-leader.js';

const AS_PROMISED = 'Each method does what the comment above it says.';
const ALL_HEAR = 'Whoever is to remember a transaction has been sent it.';
const ONE_OWNER = 'A number is given once: later ones belong to the next epoch, and so to its leader.';
const ON_DISK = 'What is committed a quorum has on disk.';
const IN_ORDER = 'Transactions are committed in their order, without a gap.';
const UP_TO_DATE = 'Who is told that it knows everything does know everything.';

const leaderOf = (attempt: Attempt, voters?: number) => new LeaderUnderTest(attempt, learners, voters);

// ------------------------------------------------------------------------------------------ 17.1 a proposal

unit({ gap: '17.1', name: 'the followers hear of it, then this server logs it', invariant: ALL_HEAR }, (attempt) => {
  const leader = leaderOf(attempt);
  attempt.equal(leader.propose(1), true);
  leader.expectDone('followers are sent PROPOSAL 1 with its bytes', 'begins to log 1');
});

unit({ gap: '17.1', name: 'what is proposed is outstanding, and a PING names it', invariant: ALL_HEAR }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const counter of [1, 2]) leader.propose(counter);
  attempt.equal(leader.pending, [1, 2], 'what is outstanding');
  attempt.equal(leader.proposals.pingZxid, 0x1_0000_0002n, 'what a PING says');
});

unit(
  { gap: '17.1', name: 'after the last number of an epoch nothing is proposed', invariant: ONE_OWNER },
  (attempt) => {
    const leader = leaderOf(attempt);
    attempt.equal(leader.propose(LAST), true);
    leader.take();
    for (const beyond of [LAST + 1, LAST + 2]) attempt.equal(leader.propose(beyond), false);
    leader.expectDone();
    attempt.equal(leader.pending, [LAST], 'what is outstanding');
  },
);

// ----------------------------------------------------------------------------- 17.2 what a quorum has on disk

unit({ gap: '17.2', name: 'who has a transaction on disk has those before it', invariant: ON_DISK }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.noteDurable(2, 5);
  attempt.equal(leader.isDurable(1), false);
  leader.noteDurable(3, 3);
  attempt.equal(leader.isDurable(3), true);
  attempt.equal(leader.isDurable(4), false);
});

unit({ gap: '17.2', name: 'a word that comes late takes nothing back', invariant: ON_DISK }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const counter of [5, 3]) leader.noteDurable(2, counter);
  leader.noteDurable(1, 5);
  attempt.equal(leader.isDurable(5), true);
});

unit({ gap: '17.2', name: 'only servers with a vote count', invariant: ON_DISK }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const server of [1, 4, 5]) leader.noteDurable(server, 1);
  attempt.equal(leader.isDurable(1), false);
});

// ------------------------------------------------------------------------------------------------ 17.3 commit

unit({ gap: '17.3', name: 'with the ACK that makes a quorum all are told', invariant: ON_DISK }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.propose(1);
  leader.take();
  leader.acknowledged(1, 1);
  leader.expectDone();
  leader.acknowledged(3, 1);
  leader.expectDone(...committed(1));
  attempt.equal(leader.pending, [], 'what is outstanding');
});

unit({ gap: '17.3', name: 'one ACK may commit several', invariant: IN_ORDER }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const counter of [1, 2, 3]) leader.propose(counter);
  leader.take();
  leader.acknowledged(1, 3);
  leader.acknowledged(2, 2);
  leader.expectDone(...committed(1, 2));
  attempt.equal(leader.pending, [3], 'what is outstanding');
});

unit({ gap: '17.3', name: 'nothing is committed twice', invariant: IN_ORDER }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.propose(1);
  for (const server of [1, 2]) leader.acknowledged(server, 1);
  leader.take();
  for (const server of [3, 2]) leader.acknowledged(server, 1);
  leader.expectDone();
});

// ---------------------------------------------------------------------------------- 17.4 those who come and go

unit({ gap: '17.4', name: 'who comes is sent what is outstanding', invariant: ALL_HEAR }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const counter of [1, 2, 3]) leader.propose(counter);
  for (const server of [1, 2]) leader.acknowledged(server, 1);
  leader.take();
  leader.proposeTo();
  leader.expectDone('it is sent PROPOSAL 2 with its bytes', 'it is sent PROPOSAL 3 with its bytes');
});

unit({ gap: '17.4', name: 'what a server had before it went does not count', invariant: ON_DISK }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.propose(1);
  leader.acknowledged(2, 1);
  leader.take();
  leader.forget(2);
  leader.acknowledged(1, 1);
  leader.expectDone();
  leader.acknowledged(2, 1);
  leader.expectDone(...committed(1));
});

// -------------------------------------------------------------------------------- 17.5 who knows everything?

unit({ gap: '17.5', name: 'the followers are asked, and a quorum has to answer', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt, 5);
  leader.whenInStep('alice');
  leader.expectDone('followers are sent PING call 1');
  leader.answered(2, 1);
  leader.expectDone();
  leader.answered(3, 1);
  leader.expectDone('alice is told');
});

unit({ gap: '17.5', name: 'an answer to an earlier call is too old', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const name of ['alice', 'bob']) leader.whenInStep(name);
  leader.take();
  leader.answered(2, 1);
  leader.expectDone('alice is told');
  leader.answered(2, 2);
  leader.expectDone('bob is told');
});

unit({ gap: '17.5', name: 'what is under way has to be committed, too', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.propose(1);
  leader.whenInStep('alice');
  leader.take();
  leader.answered(2, 1);
  leader.expectDone();
  for (const server of [1, 2]) leader.acknowledged(server, 1);
  leader.expectDone(...committed(1), 'alice is told');
});

unit({ gap: '17.5', name: 'who leads nobody needs no answer', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt, 1);
  leader.whenInStep('alice');
  leader.expectDone('followers are sent PING call 1', 'alice is told');
});

unit({ gap: '17.5', name: 'a PING that only says that you live is no answer', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.whenInStep('alice');
  leader.take();
  leader.pinged(2, 0);
  leader.expectDone();
});

// ----------------------------------------------------------------------------------- an ensemble, simulated

simulated(
  { gap: '17.3', name: 'where nothing goes wrong all servers have the same', invariant: IN_ORDER, points: 2, seeds: 3 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { participants: 3, observers: 1, clients: 2, script: [] }),
);

simulated(
  { gap: '17.2', name: 'what was acknowledged outlives its leader', invariant: ON_DISK, points: 2, seeds: 6 },
  (attempt) =>
    expectGuaranteesHoldInShortRun(attempt, { faults: ['crash the leader', 'isolate the leader', 'power loss'] }),
);

simulated(
  { gap: '17.4', name: 'followers come and go while clients write', invariant: ALL_HEAR, points: 2, seeds: 6 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { faults: ['crash', 'break connections', 'slow disk'] }),
);

/** A server that finds another leader than server 5, which learns of it late. */
function hearsNothingAndIsHeardLate(server: number): EnsembleFault[] {
  return [
    { kind: 'slow link', from: server, to: 5, latencyMs: 1100, atMs: 2000, forMs: 6000 },
    { kind: 'one-way partition', from: 5, to: server, atMs: 2500, forMs: 5500 },
  ];
}

simulated(
  {
    gap: '17.5',
    name: 'a leader that has been replaced does not say that it knows all',
    invariant: UP_TO_DATE,
    points: 2,
    seeds: 4,
  },
  (attempt) => {
    const script = [2, 3, 4].flatMap(hearsNothingAndIsHeardLate);
    return expectGuaranteesHoldInShortRun(attempt, { participants: 5, observers: 0, clients: 2, script });
  },
);

simulated(
  {
    gap: '17.3',
    name: 'whatever goes wrong, no promise is broken',
    invariant: 'Crashes, partitions, broken disks: what was acknowledged is there, in one order, on all servers.',
    points: 3,
    seeds: 10,
  },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, {}),
);

compared(
  { gap: '17.5', name: 'whatever a leader hears, in whatever order', invariant: AS_PROMISED, points: 2 },
  PROPOSALS_GAME,
);
