/** The differential check of lab 15: random sequences of calls on an `ElectionRound`. */
import type { ServerId } from '#14-leader-election/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import type { ElectionRound } from '#15-fast-leader-election/election-round.js';
import { formatVote } from '#15-fast-leader-election/vote-format.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { candidate, candidateOf, ensemble, roundOf, sid, voteFor, withoutWeight } from './grade-elections.js';

type ElectionModule = typeof import('#15-fast-leader-election/election-round.js');

const GAPS = {
  begin: '15.1',
  totalOrderPredicate: '15.1',
  hasQuorum: '15.2',
  onLookingNotification: '15.3',
  remainingWaitMs: '15.4',
  onEstablishedNotification: '15.5',
  shouldReply: '15.6',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

/** Server 4 is a non-voter in most of these, and server 5 is in none. */
const CONFIGURATIONS = [
  [ensemble(3, 1)],
  [ensemble(3, 1), ensemble(4)],
  [withoutWeight(sid(3), ensemble(3, 1))],
  [withoutWeight(sid(3), ensemble(3)), ensemble(3, 1)],
];
const SERVERS = [1, 2, 3, 4, 5].map(sid);
/** Mostly voters, because only their votes have an effect. */
const SENDERS = [1, 1, 1, 3, 3, 3, 2, 4, 5].map(sid);
/** Few enough that servers sometimes agree. */
const CANDIDATES = [
  candidate(1, 1, 10),
  candidate(2, 1, 10),
  candidate(3, 1, 10),
  candidate(3, 1, 11),
  candidate(1, 2, 0),
  { ...candidate(2, 1, 10), peerEpoch: 2n },
  candidate(4, 1, 12),
];
const ROUNDS = [1, 1, 1, 2, 3];
const STATES: readonly PeerState[] = ['following', 'leading'];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly configuration: number;
  /** The server, a voter or an observer, for which a new round is created. */
  readonly id: number;
  readonly sender: ServerId;
  /** A vote from a looking server. */
  readonly vote: Vote;
  /** A vote from a following or leading server. */
  readonly establishedVote: Vote;
  /** For servers 1, 2, …, whether each casts the looking vote or the established one. */
  readonly agree: readonly boolean[];
  readonly atMs: number;
}

interface Fixture {
  readonly module: ElectionModule;
  readonly attempt: Attempt;
  round: ElectionRound;
  configuration: number;
  /** A leader has been elected, so the round's further behavior is unspecified. */
  isDecided: boolean;
  nowMs: number;
}

export const ROUND_COMPARISON: ComparisonSpec<ElectionModule, Fixture, Step> = {
  setup: (module, attempt) => {
    const round = roundOf(attempt, module.ElectionRound, 2, ...(CONFIGURATIONS[0] ?? []));
    return { module, attempt, round, configuration: 0, isDecided: false, nowMs: 0 };
  },
  generate: (random, index) => ({
    call:
      index > 0 && random.integer(3) > 0
        ? oneOf(random, ['onLookingNotification', 'onEstablishedNotification', 'remainingWaitMs'])
        : oneOf(random, CALLS),
    configuration: random.integer(CONFIGURATIONS.length),
    id: 1 + random.integer(4),
    sender: oneOf(random, SENDERS),
    vote: voteFor(oneOf(random, CANDIDATES), oneOf(random, ROUNDS)),
    establishedVote: voteFor(oneOf(random, CANDIDATES), oneOf(random, ROUNDS), oneOf(random, STATES)),
    agree: SERVERS.map(() => random.integer(3) > 0),
    atMs: index * 50,
  }),
  sequences: 3000,
  gapOf: ({ call }) => GAPS[call],
  apply,
  observe: ({ round, isDecided }) =>
    isDecided
      ? {}
      : {
          'this server’s vote': formatVote(round.vote),
          'the votes of this round': formatVotes(round.votes),
          'the votes in outOfElection': formatVotes(round.outOfElection),
        },
};

function apply(fixture: Fixture, step: Step): unknown {
  const { module, attempt } = fixture;
  const { call, configuration, id, sender, vote, establishedVote, agree, atMs } = step;
  fixture.nowMs = Math.max(fixture.nowMs, atMs);
  if (fixture.isDecided || call === 'begin') {
    fixture.configuration = configuration;
    fixture.isDecided = false;
    fixture.round = roundOf(attempt, module.ElectionRound, id, ...(CONFIGURATIONS[configuration] ?? []));
  }
  const { round } = fixture;
  const verifiers = CONFIGURATIONS[fixture.configuration] ?? [];
  switch (call) {
    case 'begin':
      return undefined;
    case 'totalOrderPredicate':
      return attempt.function(call, module.totalOrderPredicate)(
        candidateOf(vote),
        candidateOf(establishedVote),
        verifiers,
      );
    case 'hasQuorum': {
      const voters = SERVERS.filter((server) => round.isVoter(server));
      return round.hasQuorum(
        new Map(voters.map((server, index) => [server, agree[index] ? vote : establishedVote])),
        vote,
      );
    }
    case 'onLookingNotification':
      return round.onLookingNotification(sender, vote);
    case 'remainingWaitMs': {
      const waitMs = round.remainingWaitMs(fixture.nowMs);
      fixture.isDecided = waitMs === 0;
      return waitMs;
    }
    case 'onEstablishedNotification': {
      const elected = round.onEstablishedNotification(sender, establishedVote);
      const result = elected && `${formatVote(elected)}, in round ${round.electionEpoch}`;
      fixture.isDecided = elected !== null;
      return result;
    }
    case 'shouldReply': {
      const me = { state: agree[0] ? vote.state : establishedVote.state, electionEpoch: 2n };
      return attempt.function(call, module.shouldReply)(me, agree[1] ? vote : establishedVote, agree[2] ?? false);
    }
  }
}

const formatVotes = (votes: ReadonlyMap<ServerId, Vote>): string[] =>
  [...votes].map(([id, vote]) => `server ${id}: ${formatVote(vote)}`).sort();
