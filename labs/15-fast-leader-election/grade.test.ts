/** The checks of lab 15, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */

import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import { ElectionRound, shouldReply, totalOrderPredicate } from '#15-fast-leader-election/election-round.js';
import { createElectionPlan, createFaultFreePlan } from '#simulator/cluster/election/election-plan.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { budget, compared, explored, simulated, USE_BIGINTS, unit } from '../runner/checks/checks.js';
import { ROUND_COMPARISON } from './grade-calls.js';
import {
  candidate,
  candidateOf,
  countNotifications,
  elect,
  ensemble,
  expectInvariantsHold,
  expectSettled,
  expectVote,
  planOf,
  roundOf,
  runFor,
  sid,
  voteFor,
  withoutWeight,
} from './grade-elections.js';
import { checkEvenEnsemble, EVEN_SEEDS } from './grade-even.js';
import { electUnderLoad } from './grade-load.js';
import { ELECTION_SEARCH, SEARCH_SITUATIONS } from './grade-search.js';
import { SITUATIONS } from './grade-situations.js';
import { CONFIGURATIONS } from './grade-steps.js';

const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';
const LEADER_COMPLETENESS = 'The leader has every committed transaction.';
const QUORUM_INTERSECTION = 'Any two quorums intersect, so they cannot elect different leaders.';
const ONE_ROUND = 'Votes from different rounds are never counted together.';
const ONLY_BETTER = 'Within a round, a vote is only replaced by a better one.';
const FINALIZE_WAIT = 'A better candidate that is only slightly late still wins.';
const LIVE_LEADER = 'A server never follows a leader that is gone.';
const LEADER_DISCOVERY = 'Every looking server eventually learns who the leader is.';
const TERMINATION = 'Every exchange of notifications terminates.';

// ---------------------------------------------------------------------------------- 15.1 totalOrderPredicate

unit(
  { gap: '15.1', name: 'a later epoch outweighs any number of transactions', invariant: LEADER_COMPLETENESS },
  (attempt) => {
    const isBetter = attempt.function('totalOrderPredicate', totalOrderPredicate);
    const three = [ensemble(3)];
    attempt.equal(isBetter(candidate(1, 2, 0), candidate(3, 1, 99), three), true);
    attempt.equal(isBetter(candidate(3, 1, 99), candidate(1, 2, 0), three), false);
    // This server has entered epoch 2 but has no transaction from that epoch yet.
    const empty = candidateOf({ ...candidate(1, 1, 5), peerEpoch: 2n });
    attempt.equal(isBetter(empty, candidate(3, 1, 99), three), true);
    attempt.equal(isBetter(candidate(3, 1, 99), empty, three), false);
  },
);

unit({ gap: '15.1', name: 'within an epoch, the higher zxid is better', invariant: LEADER_COMPLETENESS }, (attempt) => {
  const isBetter = attempt.function('totalOrderPredicate', totalOrderPredicate);
  const three = [ensemble(3)];
  attempt.equal(isBetter(candidate(1, 1, 6), candidate(3, 1, 5), three), true);
  attempt.equal(isBetter(candidate(3, 1, 5), candidate(1, 1, 6), three), false);
});

unit({ gap: '15.1', name: 'the higher ID breaks a tie', invariant: ONLY_BETTER }, (attempt) => {
  const isBetter = attempt.function('totalOrderPredicate', totalOrderPredicate);
  const three = [ensemble(3)];
  attempt.equal(isBetter(candidate(2, 1, 5), candidate(1, 1, 5), three), true);
  attempt.equal(isBetter(candidate(1, 1, 5), candidate(2, 1, 5), three), false);
});

unit({ gap: '15.1', name: 'a server with zero weight is never better', invariant: QUORUM_INTERSECTION }, (attempt) => {
  const isBetter = attempt.function('totalOrderPredicate', totalOrderPredicate);
  const weightless = withoutWeight(sid(3), ensemble(3));
  attempt.equal(isBetter(candidate(3, 9, 9), candidate(1, 1, 1), [weightless]), false);
  attempt.equal(isBetter(candidate(2, 1, 2), candidate(3, 1, 1), [weightless]), true);
  attempt.equal(isBetter(candidate(3, 9, 9), candidate(1, 1, 1), [weightless, ensemble(3)]), true);
});

// -------------------------------------------------------------------------------------------- 15.2 hasQuorum

unit({ gap: '15.2', name: 'a majority of identical votes is a quorum', invariant: QUORUM_INTERSECTION }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 1, ensemble(5));
  const vote = voteFor(candidate(3, 1, 10), 1);
  const votes = new Map([1, 2].map((id) => [sid(id), vote]));
  attempt.equal(round.hasQuorum(votes, vote), false);
  votes.set(sid(5), vote);
  attempt.equal(round.hasQuorum(votes, vote), true);
});

unit({ gap: '15.2', name: 'votes that differ are not counted together', invariant: ONE_ROUND }, (attempt) => {
  const vote = voteFor(candidate(3, 1, 10), 1);
  for (const other of [
    voteFor(candidate(2, 1, 10), 1),
    voteFor(candidate(3, 1, 10), 2),
    voteFor(candidate(3, 2, 10), 1),
  ]) {
    const round = roundOf(attempt, ElectionRound, 1, ensemble(3));
    const votes = new Map([
      [sid(1), vote],
      [sid(2), other],
    ]);
    attempt.equal(round.hasQuorum(votes, vote), false);
  }
});

unit({ gap: '15.2', name: 'a quorum is needed in each configuration', invariant: QUORUM_INTERSECTION }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 1, ensemble(3), ensemble(5, 0, 7n));
  const vote = voteFor(candidate(3, 1, 10), 1);
  const votesOf = (...ids: number[]): Map<ServerId, Vote> => new Map(ids.map((id) => [sid(id), vote]));
  attempt.equal(round.hasQuorum(votesOf(1, 2), vote), false);
  attempt.equal(round.hasQuorum(votesOf(3, 4, 5), vote), false);
  attempt.equal(round.hasQuorum(votesOf(1, 2, 4), vote), true);
});

// -------------------------------------------------------------------------------- 15.3 onLookingNotification

unit({ gap: '15.3', name: 'a better vote is adopted and broadcast', invariant: ONLY_BETTER }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 2, ensemble(3));
  attempt.equal(round.onLookingNotification(sid(3), voteFor(candidate(3, 1, 10), 1)), true);
  expectVote(attempt, round.vote, voteFor(candidate(3, 1, 10), 1), 'this server’s vote');
  expectVote(attempt, round.votes.get(sid(2)), voteFor(candidate(3, 1, 10), 1), 'this server’s entry in votes');
  expectVote(attempt, round.votes.get(sid(3)), voteFor(candidate(3, 1, 10), 1), 'the vote of server 3');
});

unit({ gap: '15.3', name: 'a vote that is not better is only recorded', invariant: ONLY_BETTER }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 2, ensemble(3));
  round.onLookingNotification(sid(1), voteFor(candidate(1, 1, 10), 1));
  expectVote(attempt, round.vote, voteFor(candidate(2, 1, 10), 1), 'this server’s vote');
  expectVote(attempt, round.votes.get(sid(1)), voteFor(candidate(1, 1, 10), 1), 'the vote of server 1');
  attempt.equal(round.onLookingNotification(sid(1), voteFor(candidate(1, 1, 10), 1)), false);
});

unit({ gap: '15.3', name: 'a vote from an earlier round is ignored', invariant: ONE_ROUND }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 2, ensemble(3));
  round.onLookingNotification(sid(1), voteFor(candidate(1, 1, 10), 5));
  attempt.equal(round.onLookingNotification(sid(3), voteFor(candidate(3, 9, 99), 4)), false);
  expectVote(attempt, round.vote, voteFor(candidate(2, 1, 10), 5), 'this server’s vote');
  expectVote(attempt, round.votes.get(sid(3)), undefined, 'the vote of server 3');
});

unit({ gap: '15.3', name: 'a later round begins with the initial vote', invariant: ONE_ROUND }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 2, ensemble(5));
  round.onLookingNotification(sid(3), voteFor(candidate(3, 2, 0), 1));
  attempt.equal(round.onLookingNotification(sid(1), voteFor(candidate(1, 1, 9), 4)), true);
  expectVote(attempt, round.vote, voteFor(candidate(2, 1, 10), 4), 'this server’s vote');
  expectVote(attempt, round.votes.get(sid(1)), voteFor(candidate(1, 1, 9), 4), 'the vote of server 1');
  expectVote(attempt, round.votes.get(sid(2)), voteFor(candidate(2, 1, 10), 4), 'this server’s entry in votes');
  attempt.equal([...round.votes.keys()].length, 2, 'the number of votes in this round');
});

unit({ gap: '15.3', name: 'a better vote from a later round is adopted', invariant: ONLY_BETTER }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 2, ensemble(3));
  attempt.equal(round.onLookingNotification(sid(1), voteFor(candidate(3, 1, 12), 4)), true);
  expectVote(attempt, round.vote, voteFor(candidate(3, 1, 12), 4), 'this server’s vote');
  expectVote(attempt, round.votes.get(sid(2)), voteFor(candidate(3, 1, 12), 4), 'this server’s entry in votes');
});

unit({ gap: '15.3', name: 'a vote for a non-voter is ignored', invariant: QUORUM_INTERSECTION }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 2, ensemble(3, 1));
  attempt.equal(round.onLookingNotification(sid(1), voteFor(candidate(4, 9, 99), 7)), false);
  expectVote(attempt, round.vote, voteFor(candidate(2, 1, 10), 1), 'this server’s vote');
  expectVote(attempt, round.votes.get(sid(1)), undefined, 'the vote of server 1');
});

// -------------------------------------------------------------------------------------- 15.4 remainingWaitMs

unit(
  { gap: '15.4', name: 'the finalize wait does not start without a quorum', invariant: QUORUM_INTERSECTION },
  (attempt) => {
    const round = roundOf(attempt, ElectionRound, 3, ensemble(5));
    round.onLookingNotification(sid(1), voteFor(candidate(3, 1, 10), 1));
    attempt.equal(round.remainingWaitMs(1000), null);
  },
);

unit(
  { gap: '15.4', name: 'the election ends 200 ms after a quorum is first seen', invariant: FINALIZE_WAIT },
  (attempt) => {
    const round = roundOf(attempt, ElectionRound, 3, ensemble(3));
    round.onLookingNotification(sid(1), voteFor(candidate(3, 1, 10), 1));
    attempt.equal(round.remainingWaitMs(1000), 200);
    attempt.equal(round.remainingWaitMs(1150.5), 49.5);
    attempt.equal(round.remainingWaitMs(1200), 0);
    attempt.equal(round.remainingWaitMs(1300), 0);
  },
);

// ---------------------------------------------------------------------------- 15.5 onEstablishedNotification

unit(
  { gap: '15.5', name: 'a leader is accepted once it and a quorum agree', invariant: QUORUM_INTERSECTION },
  (attempt) => {
    const round = roundOf(attempt, ElectionRound, 1, ensemble(5));
    const follows = voteFor(candidate(3, 1, 10), 7, 'following');
    const leads = voteFor(candidate(3, 1, 10), 7, 'leading');
    attempt.equal(round.onEstablishedNotification(sid(3), leads), null);
    attempt.equal(round.onEstablishedNotification(sid(2), follows), null);
    attempt.equal(round.onEstablishedNotification(sid(4), follows), follows);
    attempt.equal(round.electionEpoch, 7n, 'the round');
  },
);

unit({ gap: '15.5', name: 'the leader’s round is adopted even if it is earlier', invariant: ONE_ROUND }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 1, ensemble(3));
  round.onLookingNotification(sid(2), voteFor(candidate(2, 1, 10), 9));
  const leads = voteFor(candidate(3, 1, 10), 4, 'leading');
  attempt.equal(round.onEstablishedNotification(sid(2), voteFor(candidate(3, 1, 10), 4, 'following')), null);
  attempt.equal(round.onEstablishedNotification(sid(3), leads), leads);
  attempt.equal(round.electionEpoch, 4n, 'the round');
});

unit({ gap: '15.5', name: 'looking votes of the same round count too', invariant: QUORUM_INTERSECTION }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 1, ensemble(3));
  round.onLookingNotification(sid(2), voteFor(candidate(3, 1, 10), 1));
  const leads = voteFor(candidate(3, 1, 10), 1, 'leading');
  attempt.equal(round.onEstablishedNotification(sid(3), leads), leads);
  const other = roundOf(attempt, ElectionRound, 1, ensemble(3));
  other.onLookingNotification(sid(2), voteFor(candidate(3, 1, 10), 1));
  attempt.equal(other.onEstablishedNotification(sid(3), voteFor(candidate(3, 1, 10), 2, 'leading')), null);
  const follows = voteFor(candidate(3, 1, 10), 1, 'following');
  const third = roundOf(attempt, ElectionRound, 1, ensemble(5));
  attempt.equal(third.onEstablishedNotification(sid(2), follows), null);
  expectVote(attempt, third.outOfElection.get(sid(2)), follows, 'the entry for server 2 in outOfElection');
  // Here `votes` has a quorum for server 5, which a vote from another round must not use.
  const fourth = roundOf(attempt, ElectionRound, 1, ensemble(5));
  for (const id of [2, 3, 4]) fourth.onEstablishedNotification(sid(id), voteFor(candidate(5, 1, 10), 1, 'following'));
  fourth.onEstablishedNotification(sid(5), voteFor(candidate(5, 2, 10), 1, 'leading'));
  for (const id of [3, 4]) fourth.onEstablishedNotification(sid(id), voteFor(candidate(2, 3, 10), 2, 'following'));
  attempt.equal(fourth.onEstablishedNotification(sid(2), voteFor(candidate(5, 1, 10), 2, 'following')), null);
});

unit(
  { gap: '15.5', name: 'a server becomes the leader only in its current round', invariant: LIVE_LEADER },
  (attempt) => {
    const round = roundOf(attempt, ElectionRound, 1, ensemble(3));
    for (const id of [2, 3]) {
      attempt.equal(round.onEstablishedNotification(sid(id), voteFor(candidate(1, 1, 10), 5, 'following')), null);
    }
    attempt.equal(
      round.onEstablishedNotification(sid(2), voteFor(candidate(1, 1, 10), 1, 'following'))?.leader,
      1n,
      'the leader',
    );
  },
);

unit({ gap: '15.5', name: 'a vote from or for a non-voter is ignored', invariant: QUORUM_INTERSECTION }, (attempt) => {
  const round = roundOf(attempt, ElectionRound, 1, ensemble(3, 1));
  const leads = voteFor(candidate(3, 1, 10), 7, 'leading');
  attempt.equal(round.onEstablishedNotification(sid(3), leads), null);
  attempt.equal(round.onEstablishedNotification(sid(4), voteFor(candidate(3, 1, 10), 7, 'following')), null);
  expectVote(attempt, round.outOfElection.get(sid(4)), undefined, 'the entry for server 4 in outOfElection');
  attempt.equal(round.onEstablishedNotification(sid(2), voteFor(candidate(4, 1, 10), 7, 'following')), null);
  expectVote(
    attempt,
    round.outOfElection.get(sid(2)),
    undefined,
    'the entry for server 2, which voted for a non-voter',
  );
});

// ------------------------------------------------------------------------------------------ 15.6 shouldReply

unit({ gap: '15.6', name: 'a leader replies to every looking server', invariant: LEADER_DISCOVERY }, (attempt) => {
  const replies = attempt.function('shouldReply', shouldReply);
  const me = { state: 'leading', electionEpoch: 5n } as const;
  for (const round of [1, 5, 9]) attempt.equal(replies(me, voteFor(candidate(1, 1, 1), round), true), true);
  attempt.equal(replies(me, voteFor(candidate(1, 1, 1), 9), false), true);
});

unit(
  { gap: '15.6', name: 'a looking server replies to earlier rounds and to non-voters', invariant: LEADER_DISCOVERY },
  (attempt) => {
    const replies = attempt.function('shouldReply', shouldReply);
    const me = { state: 'looking', electionEpoch: 5n } as const;
    attempt.equal(replies(me, voteFor(candidate(1, 1, 1), 4), true), true);
    attempt.equal(replies(me, voteFor(candidate(1, 1, 1), 4), false), true);
    attempt.equal(replies(me, voteFor(candidate(1, 1, 1), 5), false), true);
  },
);

unit({ gap: '15.6', name: 'a server that is not looking gets no reply', invariant: TERMINATION }, (attempt) => {
  const replies = attempt.function('shouldReply', shouldReply);
  for (const state of ['looking', 'leading'] as const) {
    const me = { state, electionEpoch: 5n };
    attempt.equal(replies(me, voteFor(candidate(1, 1, 1), 4, 'following'), true), false);
    attempt.equal(replies(me, voteFor(candidate(1, 1, 1), 4, 'leading'), false), false);
  }
});

// ---------------------------------------------------------------------------------------- simulated ensembles

simulated(
  {
    gap: '15.1',
    name: 'without faults, the best candidate wins',
    invariant: LEADER_COMPLETENESS,
    points: 2,
    seeds: 12,
  },
  async (attempt) => {
    const random = new SeededRandom(attempt.seed);
    const member = () => ({
      epoch: 1 + random.integer(2),
      transactions: random.integer(3),
      startMs: random.integer(100),
    });
    await expectInvariantsHold(attempt, planOf(attempt, [member(), member(), member(), member(), member()]));
  },
);

simulated(
  {
    gap: '15.3',
    name: 'notifications stop once a leader is elected',
    invariant: TERMINATION,
    points: 2,
    seeds: 6,
  },
  async (attempt) => {
    const zoo = elect(attempt, { ...planOf(attempt, [{}, {}, {}, {}, {}]), network: 'ideal' });
    await expectSettled(attempt, zoo);
    await runFor(attempt, zoo, 1000);
    const settledCount = countNotifications(zoo);
    await runFor(attempt, zoo, 2000);
    attempt.equal(countNotifications(zoo) - settledCount, 0, 'the number of notifications after the election');
  },
);

simulated(
  { gap: '15.2', name: 'observers do not count toward a quorum', invariant: QUORUM_INTERSECTION, seeds: 6 },
  async (attempt) => {
    const later = { startMs: 15_000 };
    const zoo = elect(attempt, planOf(attempt, [{}, later, later], [{}, {}]));
    await runFor(attempt, zoo, 14_000);
    const leading = [...zoo.servers.values()].filter(({ state }) => state !== 'looking' && state !== 'down');
    attempt.assert(leading.length === 0, 'no leader, because only one of three voters is up', zoo.stateSummary);
    attempt.record('servers 2 and 3 start');
    await runFor(attempt, zoo, 1000);
    await expectSettled(attempt, zoo, [4, 5]);
  },
);

simulated(
  {
    gap: '15.3',
    name: 'servers in different rounds converge',
    invariant: ONE_ROUND,
    points: 2,
    seeds: 20,
  },
  async (attempt) => {
    const random = new SeededRandom(attempt.seed);
    const member = () => ({
      pastRounds: random.integer(4),
      transactions: random.integer(3),
      startMs: random.integer(3000),
    });
    const slow = (server: number) =>
      ({ kind: 'slow server', server, latencyMs: 50 + random.integer(250), atMs: 0, forMs: 12_000 }) as const;
    const faults = [slow(1 + random.integer(5)), slow(1 + random.integer(5))];
    await expectInvariantsHold(
      attempt,
      planOf(attempt, [member(), member(), member(), member(), member()], [], faults),
    );
  },
);

simulated(
  {
    gap: '15.4',
    name: 'a better candidate that starts slightly later wins',
    invariant: FINALIZE_WAIT,
    points: 2,
    seeds: 12,
  },
  async (attempt) => {
    await expectInvariantsHold(attempt, {
      ...createFaultFreePlan(attempt.seed, { voters: 5, observers: 0 }),
      network: 'ideal',
    });
    attempt.record('each server started before the finalize wait of the earlier ones had ended');
  },
);

simulated(
  {
    gap: '15.5',
    name: 'a late server joins the leader without disrupting it',
    invariant: LEADER_DISCOVERY,
    points: 2,
    seeds: 8,
  },
  async (attempt) => {
    const zoo = elect(attempt, planOf(attempt, [{}, {}, {}, {}, { startMs: 20_000, transactions: 99, pastRounds: 7 }]));
    await expectSettled(attempt, zoo, [5]);
    const { leader } = zoo;
    attempt.record('server 5 starts with a longer log and a later round');
    await runFor(attempt, zoo, 20_000);
    await expectSettled(attempt, zoo);
    const same = zoo.leader === leader;
    attempt.assert(same, `server ${leader?.id} remains the leader`, `server ${zoo.leader?.id} leads`);
  },
);

simulated(
  { gap: '15.5', name: 'an unreachable leader is not followed', invariant: LIVE_LEADER, points: 2, seeds: 12 },
  async (attempt) => {
    const zoo = elect(attempt, planOf(attempt, [{}, {}, {}, {}, { startMs: 30_000 }]));
    await expectSettled(attempt, zoo, [5]);
    const { leader } = zoo;
    if (leader === null) return;
    zoo.simulation.network.isolate(leader.name);
    attempt.record(`server ${leader.id} is partitioned, and server 5 starts before the others notice`);
    zoo.server(5).start();
    for (let ms = 0; ms < 1500; ms += 50) {
      await runFor(attempt, zoo, 50);
      const { state, stateDescription } = zoo.server(5);
      attempt.assert(
        state === 'looking',
        'server 5 keeps looking until a leader confirms that it leads',
        stateDescription,
      );
    }
    await runFor(attempt, zoo, 20_000);
    await expectSettled(attempt, zoo, [Number(leader.id)]);
    attempt.record('the partition heals');
    zoo.simulation.network.heal();
    await expectSettled(attempt, zoo);
  },
);

simulated(
  {
    gap: '15.6',
    name: 'every looking server gets replies from a quorum',
    invariant: LEADER_DISCOVERY,
    points: 2,
    seeds: 8,
  },
  async (attempt) => {
    const zoo = elect(attempt, planOf(attempt, [{}, {}, {}], [{ startMs: 5000 }, { startMs: 9000 }]));
    await expectSettled(attempt, zoo, [4, 5]);
    await runFor(attempt, zoo, 10_000);
    await expectSettled(attempt, zoo);
    const restarted = zoo.server(1 + attempt.random.integer(2));
    attempt.record(`server ${restarted.id} crashes and restarts`);
    restarted.crash();
    await runFor(attempt, zoo, 100);
    restarted.start();
    await expectSettled(attempt, zoo);
  },
);

simulated(
  {
    gap: '15.6',
    name: 'a looking observer and voter do not exchange messages forever',
    invariant: TERMINATION,
    points: 2,
    seeds: 6,
  },
  async (attempt) => {
    const late = { startMs: 8000 };
    // The voter does not reply to an observer in a later round, so only the observer's own notifications are counted.
    const isAhead = attempt.seed % 2 === 0;
    const limit = isAhead ? 8 : 20;
    const zoo = elect(attempt, planOf(attempt, [{}, late, late], [{ pastRounds: isAhead ? 5 : 0 }]));
    await runFor(attempt, zoo, 7900);
    const notificationCount = countNotifications(zoo);
    attempt.assert(
      notificationCount <= limit,
      `at most ${limit} notifications in eight seconds`,
      `${notificationCount} of them`,
    );
    await runFor(attempt, zoo, 200);
    await expectSettled(attempt, zoo);
  },
);

simulated(
  {
    gap: '15.5',
    name: 'a leader is eventually elected under random faults',
    invariant: 'After partitions, crashes, slow links and pauses have ended, all servers agree on one leader.',
    points: 3,
    seeds: 60,
  },
  async (attempt) => {
    await expectInvariantsHold(attempt, createElectionPlan(attempt.seed));
  },
);

simulated(
  { gap: '15.2', name: 'half of the voters cannot elect a leader', invariant: QUORUM_INTERSECTION, seeds: EVEN_SEEDS },
  checkEvenEnsemble,
);

simulated(
  {
    gap: '15.4',
    name: 'a steady stream of notifications does not hold up the election',
    invariant: 'Repeated, stale and dissenting notifications never prolong an election, however many there are.',
    seeds: 4,
  },
  electUnderLoad,
);

const { closeZxids, ...ORDINARY_SITUATIONS } = SITUATIONS;

compared(
  {
    gap: '15.6',
    name: 'random sequences of notifications match the reference',
    invariant: MATCHES_CONTRACT,
    situations: Object.values(ORDINARY_SITUATIONS),
  },
  {
    ...ROUND_COMPARISON,
    configurations: CONFIGURATIONS.filter(({ firstRound, members }) =>
      [firstRound, ...members].every((value) => value < 2n ** 53n),
    ),
  },
);

explored(
  {
    gap: '15.5',
    name: 'no schedule of three servers elects a leader without a quorum',
    invariant: LEADER_COMPLETENESS,
    situations: Object.values(SEARCH_SITUATIONS),
  },
  ELECTION_SEARCH,
);

// ---------------------------------------------------------------------------------------------------- budgets

budget(
  {
    gap: '15.3',
    name: 'five servers need few messages to elect a leader',
    invariant: 'Every broadcast costs one notification for each other voter.',
    unit: 'notifications per election',
    reference: 70,
    limit: 85,
  },
  async (attempt) => {
    const zoo = elect(attempt, { ...planOf(attempt, [{}, {}, {}, {}, {}]), network: 'ideal' });
    await expectSettled(attempt, zoo);
    return countNotifications(zoo);
  },
);

budget(
  {
    gap: '15.4',
    name: 'worse candidates that start late do not delay the election',
    invariant: 'The ensemble serves no client until its election ends.',
    unit: 'simulated milliseconds per election',
    reference: 211,
    limit: 280,
  },
  async (attempt) => {
    // Servers 4 to 7 are a quorum. The others start one by one during the finalize wait.
    const late = [360, 240, 120].map((startMs) => ({ startMs }));
    const zoo = elect(attempt, { ...planOf(attempt, [...late, {}, {}, {}, {}]), network: 'ideal' });
    await expectSettled(attempt, zoo, [1, 2, 3]);
    return Math.round(zoo.simulation.nowMs);
  },
);

// ---------------------------------------------------------------------------------------------------- corner cases

unit(
  {
    gap: '15.1',
    name: 'epochs beyond 53 bits are compared exactly',
    invariant: LEADER_COMPLETENESS,
    cornerCase: USE_BIGINTS,
  },
  (attempt) => {
    const isBetter = attempt.function('totalOrderPredicate', totalOrderPredicate);
    const late = { ...candidate(3, 1, 99), peerEpoch: 2n ** 60n };
    attempt.equal(isBetter({ ...candidate(1, 1, 5), peerEpoch: late.peerEpoch + 1n }, late, [ensemble(3)]), true);
  },
);

compared(
  {
    gap: '15.6',
    name: 'random notifications with zxids, rounds and IDs beyond 53 bits',
    invariant: MATCHES_CONTRACT,
    situations: [closeZxids],
    cornerCase: USE_BIGINTS,
  },
  ROUND_COMPARISON,
);
