/** The checks of lab 17, in gap order. A unit check needs only its own gap and earlier ones. */

import * as proposalsModule from '#17-leader/proposals.js';
import type { EnsembleFault } from '#simulator/cluster/ensemble/ensemble-plan.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { expectGuaranteesHoldInShortRun } from '../runner/checks/ensemble-checks.js';
import { EVEN_RUNS, withEvenEnsembles } from '../runner/checks/even-ensembles.js';
import { configurationOf, majorityOf, sid } from '../runner/checks/quorum-kinds.js';
import { SEEDS_PER_CHECK } from '../runner/checks/seeds.js';
import { commitBacklog } from './grade-backlog.js';
import { PROPOSALS_COMPARISON, REENTRANCY_COMPARISON, SITUATIONS } from './grade-calls.js';
import { committed, LeaderUnderTest, MAX_COUNTER } from './grade-leader.js';
import { LOAD_CASES, leadUnderLoad } from './grade-load.js';
import { NESTED_SITUATIONS } from './grade-nested-calls.js';
import { BROADCAST_SEARCH, SEARCH_SITUATIONS } from './grade-search.js';

const CONTRACT = 'Each method meets the contract in its doc comment.';
const ALL_RECEIVE = 'Every follower receives every outstanding proposal.';
const UNIQUE_ZXIDS = 'A zxid is assigned once: a leader never uses those of the next epoch.';
const DURABLE = 'A committed transaction is durable on a quorum.';
const IN_ORDER = 'Transactions are committed in zxid order, without gaps.';
const UP_TO_DATE = 'A sync completes only on a current leader that has committed all earlier writes.';

const leaderOf = (attempt: Attempt, voters = 3): LeaderUnderTest =>
  new LeaderUnderTest(attempt, proposalsModule, { ensemble: majorityOf(voters) });

// ------------------------------------------------------------------------------------------ 17.1 propose

unit(
  { gap: '17.1', name: "a proposal goes to the followers, then to the leader's log", invariant: ALL_RECEIVE },
  (attempt) => {
    const leader = leaderOf(attempt);
    attempt.equal(leader.propose(1), true);
    leader.expectEffects('followers are sent PROPOSAL 1 with its bytes', 'starts logging 1');
  },
);

unit(
  { gap: '17.1', name: 'a proposal is outstanding, and a PING carries its zxid', invariant: ALL_RECEIVE },
  (attempt) => {
    const leader = leaderOf(attempt);
    for (const counter of [1, 2]) leader.propose(counter);
    attempt.equal(leader.outstanding, [1, 2], 'the outstanding proposals');
    attempt.equal(leader.proposals.pingZxid, 0x1_0000_0002n, 'the zxid of a PING');
  },
);

unit(
  { gap: '17.1', name: 'nothing is proposed after the last zxid of the epoch', invariant: UNIQUE_ZXIDS },
  (attempt) => {
    const leader = leaderOf(attempt);
    attempt.equal(leader.propose(MAX_COUNTER), true);
    leader.drainEffects();
    for (const beyond of [MAX_COUNTER + 1, MAX_COUNTER + 2]) attempt.equal(leader.propose(beyond), false);
    leader.expectEffects();
    attempt.equal(leader.outstanding, [MAX_COUNTER], 'the outstanding proposals');
    attempt.equal(leader.proposals.pingZxid, leader.zxidAt(MAX_COUNTER), 'the zxid of a PING');
  },
);

// ----------------------------------------------------------------------------- 17.2 count ACKs

unit({ gap: '17.2', name: 'an ACK also covers all earlier transactions', invariant: DURABLE }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const counter of [1, 2, 3, 4, 5]) leader.propose(counter);
  leader.recordAck(2, 5);
  attempt.equal(leader.hasQuorumAck(1), false);
  leader.recordAck(3, 3);
  attempt.equal(leader.hasQuorumAck(3), true);
  attempt.equal(leader.hasQuorumAck(4), false);
});

unit(
  { gap: '17.2', name: "a late ACK does not lower a follower's acknowledged zxid", invariant: DURABLE },
  (attempt) => {
    const leader = leaderOf(attempt);
    for (const counter of [1, 2, 3, 4, 5]) leader.propose(counter);
    for (const counter of [5, 3]) leader.recordAck(2, counter);
    leader.recordAck(1, 5);
    attempt.equal(leader.hasQuorumAck(5), true);
    attempt.equal(leader.proposals.ackedZxids.get(sid(2)), leader.zxidAt(5), "server 2's entry in ackedZxids");
  },
);

unit({ gap: '17.2', name: 'an ACK counts only while its sender has a vote', invariant: DURABLE }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.propose(1);
  for (const server of [1, 4, 5]) leader.recordAck(server, 1);
  attempt.equal(leader.hasQuorumAck(1), false);
  leader.proposeReconfig(2, configurationOf([1, 4, 5], 'version=1'));
  leader.recordAck(2, 1);
  attempt.equal(leader.hasQuorumAck(1), true);
});

// ------------------------------------------------------------------------------------------------ 17.3 commit

unit({ gap: '17.3', name: 'the ACK that completes a quorum commits the proposal', invariant: DURABLE }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.propose(1);
  leader.drainEffects();
  leader.processAck(1, 1);
  leader.expectEffects();
  leader.processAck(3, 1);
  leader.expectEffects(...committed(1));
  attempt.equal(leader.outstanding, [], 'the outstanding proposals');
});

unit({ gap: '17.3', name: 'one ACK can commit several proposals', invariant: IN_ORDER }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const counter of [1, 2, 3]) leader.propose(counter);
  leader.drainEffects();
  leader.processAck(1, 3);
  leader.processAck(2, 2);
  leader.expectEffects(...committed(1, 2));
  attempt.equal(leader.outstanding, [3], 'the outstanding proposals');
});

unit({ gap: '17.3', name: 'nothing is committed twice', invariant: IN_ORDER }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.propose(1);
  for (const server of [1, 2]) leader.processAck(server, 1);
  leader.drainEffects();
  for (const server of [3, 2]) leader.processAck(server, 1);
  leader.expectEffects();
});

// ---------------------------------------------------------------------------------- 17.4 followers join and leave

unit({ gap: '17.4', name: 'a new follower receives the outstanding proposals', invariant: ALL_RECEIVE }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const counter of [1, 2, 3]) leader.propose(counter);
  for (const server of [1, 2]) leader.processAck(server, 1);
  leader.drainEffects();
  leader.sendOutstandingProposals();
  leader.expectEffects('it is sent PROPOSAL 2 with its bytes', 'it is sent PROPOSAL 3 with its bytes');
});

unit({ gap: '17.4', name: 'the ACKs of a disconnected follower no longer count', invariant: DURABLE }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.propose(1);
  leader.processAck(2, 1);
  leader.drainEffects();
  leader.removeLearner(2);
  leader.processAck(1, 1);
  leader.expectEffects();
  leader.processAck(2, 1);
  leader.expectEffects(...committed(1));
});

// -------------------------------------------------------------------------------- 17.5 the read barrier

unit({ gap: '17.5', name: 'a sync waits for a quorum to reply to its heartbeat', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt, 5);
  leader.readBarrier('alice');
  leader.expectEffects('followers are sent PING heartbeat 1');
  leader.replyToHeartbeat(2, 1);
  leader.expectEffects();
  leader.replyToHeartbeat(3, 1);
  leader.expectEffects('the sync of alice completes');
});

unit({ gap: '17.5', name: 'a reply to an earlier heartbeat does not count', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt);
  for (const name of ['alice', 'bob']) leader.readBarrier(name);
  leader.drainEffects();
  leader.replyToHeartbeat(2, 1);
  leader.expectEffects('the sync of alice completes');
  leader.replyToHeartbeat(2, 2);
  leader.expectEffects('the sync of bob completes');
});

unit({ gap: '17.5', name: 'a sync waits for the outstanding proposals', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.propose(1);
  leader.readBarrier('alice');
  leader.drainEffects();
  leader.replyToHeartbeat(2, 1);
  leader.expectEffects();
  for (const server of [1, 2]) leader.processAck(server, 1);
  leader.expectEffects(...committed(1), 'the sync of alice completes');
});

unit({ gap: '17.5', name: 'a sole voter needs no reply', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt, 1);
  leader.readBarrier('alice');
  leader.expectEffects('followers are sent PING heartbeat 1', 'the sync of alice completes');
});

unit({ gap: '17.5', name: 'a reply to an ordinary PING does not count', invariant: UP_TO_DATE }, (attempt) => {
  const leader = leaderOf(attempt);
  leader.readBarrier('alice');
  leader.drainEffects();
  leader.replyToPing(2, 0);
  leader.expectEffects();
});

// ----------------------------------------------------------------------------------- simulated ensembles

simulated(
  { gap: '17.3', name: 'without faults, all servers converge', invariant: IN_ORDER, points: 2, seeds: 3 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { participants: 3, observers: 1, clients: 2, script: [] }),
);

simulated(
  { gap: '17.2', name: 'an acknowledged write survives a failover', invariant: DURABLE, points: 2, seeds: 6 },
  (attempt) =>
    expectGuaranteesHoldInShortRun(attempt, { faults: ['crash the leader', 'isolate the leader', 'power loss'] }),
);

simulated(
  { gap: '17.4', name: 'followers leave and rejoin while clients write', invariant: ALL_RECEIVE, points: 2, seeds: 6 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { faults: ['crash', 'break connections', 'slow disk'] }),
);

/** Makes a server abandon leader 5, which notices only late. */
function staleLeaderFaults(server: number): EnsembleFault[] {
  return [
    { kind: 'slow link', from: server, to: 5, latencyMs: 1100, atMs: 2000, forMs: 6000 },
    { kind: 'one-way partition', from: 5, to: server, atMs: 2500, forMs: 5500 },
  ];
}

simulated(
  {
    gap: '17.5',
    name: 'a deposed leader does not complete a sync',
    invariant: UP_TO_DATE,
    points: 2,
    seeds: 4,
  },
  (attempt) => {
    const script = [2, 3, 4].flatMap(staleLeaderFaults);
    return expectGuaranteesHoldInShortRun(attempt, { participants: 5, observers: 0, clients: 2, script });
  },
);

simulated(
  {
    gap: '17.3',
    name: 'all guarantees hold under random faults',
    invariant:
      'Despite crashes, partitions and disk faults, all servers have every acknowledged write, in the same order.',
    points: 2,
    seeds: 10 + EVEN_RUNS,
  },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, withEvenEnsembles(attempt.seed, 10, {})),
);

const BACKLOG_SEED = 6 * SEEDS_PER_CHECK + LOAD_CASES + 1;

simulated(
  {
    gap: '17.3',
    name: 'writes and syncs complete although the pipeline never drains',
    invariant: 'A request completes as soon as it has its quorum, however many later ones are waiting.',
    seeds: LOAD_CASES + 1,
  },
  // The last public seed. The backlog has no random choices, so a teacher's seeds do not repeat it.
  async (attempt) => (attempt.seed === BACKLOG_SEED ? commitBacklog(attempt) : leadUnderLoad(attempt)),
);

compared(
  {
    gap: '17.5',
    name: 'any sequence of ACKs, syncs and pings',
    invariant: CONTRACT,
    points: 2,
    situations: Object.values(SITUATIONS),
  },
  PROPOSALS_COMPARISON,
);

compared(
  {
    gap: '17.5',
    name: 'writes and syncs that arrive while a transaction is applied',
    invariant: CONTRACT,
    situations: Object.values(NESTED_SITUATIONS),
  },
  REENTRANCY_COMPARISON,
);

explored(
  {
    gap: '17.3',
    name: 'every order of fsyncs, replies and failures in a small ensemble',
    invariant: `${DURABLE} ${UP_TO_DATE}`,
    points: 2,
    situations: Object.values(SEARCH_SITUATIONS),
  },
  BROADCAST_SEARCH,
);
