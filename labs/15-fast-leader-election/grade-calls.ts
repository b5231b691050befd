/** The differential test of lab 15: random sequences of calls on an `ElectionRound`, under every kind of quorum. */
import { inspect } from 'node:util';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import type { ElectionRound } from '#15-fast-leader-election/election-round.js';
import { formatCandidate, formatVote } from '#15-fast-leader-election/reporting/vote-format.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { withDisplayName } from '../runner/report/format-value.js';
import { candidateOf } from './grade-elections.js';
import { isQuorum, isVoter, PLACEHOLDER } from './grade-quorums.js';
import { countQuorum, countRanking, SITUATIONS, supportersOf } from './grade-situations.js';
import {
  buildVote,
  CONFIGURATIONS,
  type Config,
  candidateWith,
  GAPS,
  generateStep,
  OWN_LOG,
  type Step,
  type VoteSpec,
} from './grade-steps.js';
import { WaitChecker } from './grade-wait.js';

type ElectionModule = typeof import('#15-fast-leader-election/election-round.js');

interface Fixture {
  readonly module: ElectionModule;
  readonly attempt: Attempt;
  readonly config: Config;
  /** Null once a leader has been elected, because the round's further behavior is unspecified. */
  election: Election | null;
  lastNotification: Vote | null;
  nowMs: number;
}

interface Election {
  readonly round: ElectionRound;
  readonly waitChecker: WaitChecker;
  /** The notifications since the last `remainingWaitMs`; null before the first call. */
  notificationCount: number | null;
  hasNewcomer: boolean;
}

export const ROUND_COMPARISON: ComparisonSpec<ElectionModule, Fixture, Step, Config> = {
  configurations: CONFIGURATIONS,
  setup: (module, attempt, config) => {
    return { module, attempt, config, election: null, lastNotification: null, nowMs: config.startMs };
  },
  generate: generateStep,
  gapOf: ({ call }) => GAPS[call],
  apply,
  observe: ({ election }) =>
    election === null
      ? {}
      : {
          'this server’s vote': formatVote(election.round.vote),
          'the votes of this round': formatVotes(election.round.votes),
          'the votes in outOfElection': formatVotes(election.round.outOfElection),
        },
  simplify: simplifyToward<Step>({ elapsedMs: 0, timerLateMs: null }),
  sequences: 6 * CONFIGURATIONS.length,
  maxSteps: 44,
};

function startElection({ module, attempt, config }: Fixture): Election {
  const { id, verifiers, firstRound } = config;
  const initialVote = isVoter(verifiers, id) ? candidateWith(config, id, OWN_LOG) : PLACEHOLDER;
  const ensemble = verifiers.map((verifier) => inspect(verifier)).join(', and of ');
  const elector = withDisplayName(
    { id, verifiers, initialVote },
    `server ${id} of ${ensemble}, voting for ${formatCandidate(initialVote)}`,
  );
  const round = attempt.construct('round', module.ElectionRound, elector, firstRound);
  return { round, waitChecker: new WaitChecker(attempt), notificationCount: null, hasNewcomer: false };
}

function apply(fixture: Fixture, step: Step): unknown {
  const { module, attempt, config } = fixture;
  const { verifiers, members } = config;
  fixture.election ??= startElection(fixture);
  const { election } = fixture;
  const { call, sender, others } = step;
  if (call === 'remainingWaitMs') return checkWait(fixture, election, step);

  const ownVote = attempt.withoutRecording(() => election.round.vote);
  const build = (spec: VoteSpec, original: Vote, from: ServerId): Vote =>
    buildVote(config, spec, { original, currentRound: ownVote.electionEpoch, sender: from });
  const original = step.vote.copies === 'own vote' ? ownVote : (fixture.lastNotification ?? ownVote);
  const voteIn = (state: Vote['state']): Vote => build({ ...step.vote, state }, original, sender);
  /** Variations of a vote, one for each voter that has voted. */
  const votesLike = (vote: Vote): Map<ServerId, Vote> =>
    new Map(
      members.flatMap((id, index) => {
        const spec = others[index];
        return spec && isVoter(verifiers, id) ? [[id, build(spec, vote, id)] as const] : [];
      }),
    );

  switch (call) {
    case 'totalOrderPredicate': {
      const challenger = voteIn('looking');
      const current = others[0] ? build(others[0], challenger, sender) : ownVote;
      countRanking(verifiers, challenger, current);
      const isBetter = attempt.function(call, module.totalOrderPredicate);
      return isBetter(candidateOf(challenger), candidateOf(current), verifiers);
    }
    case 'hasQuorum': {
      const vote = voteIn(step.vote.state);
      const votes = votesLike(vote);
      countQuorum(verifiers, votes, vote);
      return election.round.hasQuorum(votes, vote);
    }
    case 'checkLeader': {
      const vote = voteIn('following');
      return election.round.checkLeader(votesLike(vote), vote);
    }
    case 'onLookingNotification':
      return onLooking(fixture, election, sender, deliver(fixture, election, step, voteIn('looking')));
    case 'onEstablishedNotification':
      return onEstablished(fixture, election, sender, deliver(fixture, election, step, voteIn('following')));
    case 'shouldReply': {
      const self = { state: others[0]?.state ?? 'looking', electionEpoch: ownVote.electionEpoch };
      let vote = voteIn(step.vote.state);
      if (step.vote.state === 'observing') {
        vote = { ...vote, state: 'observing' };
        withDisplayName(vote, formatVote(vote));
      }
      if (self.state === 'observing' || vote.state === 'observing') reach(SITUATIONS.observing);
      return attempt.function(call, module.shouldReply)(self, vote, step.isFromVoter);
    }
  }
}

/** The bookkeeping for a notification of either kind. */
function deliver(fixture: Fixture, election: Election, { sender, elapsedMs }: Step, vote: Vote): Vote {
  const { verifiers } = fixture.config;
  if (!isVoter(verifiers, sender) || !isVoter(verifiers, vote.leader)) reach(SITUATIONS.nonVoter);
  fixture.nowMs += elapsedMs;
  fixture.lastNotification = vote;
  if (election.notificationCount !== null) election.notificationCount++;
  return vote;
}

function onLooking({ attempt }: Fixture, election: Election, sender: ServerId, vote: Vote): void {
  const { round } = election;
  const snapshot = (): { own: Vote; senders: Vote | undefined } =>
    attempt.withoutRecording(() => ({ own: round.vote, senders: round.votes.get(sender) }));
  const before = snapshot();
  const mustBroadcast = round.onLookingNotification(sender, vote);
  const after = snapshot();
  if (vote.electionEpoch < before.own.electionEpoch) reach(SITUATIONS.earlierRound);
  if (after.own.electionEpoch > before.own.electionEpoch) reach(SITUATIONS.laterRound);
  else if (before.senders && before.senders.state !== 'looking' && after.senders?.state === 'looking')
    reach(SITUATIONS.looksAgain);
  // If the vote itself is wrong, `observe` reports it.
  const isChanged = formatVote(before.own) !== formatVote(after.own);
  election.hasNewcomer = before.senders === undefined && after.senders !== undefined;
  if (isChanged || !election.hasNewcomer) attempt.equal(mustBroadcast, isChanged);
}

function onEstablished(fixture: Fixture, election: Election, sender: ServerId, vote: Vote): string | null {
  const { attempt, config } = fixture;
  const { round } = election;
  election.hasNewcomer = false;
  const isOwnRound = vote.electionEpoch === attempt.withoutRecording(() => round.electionEpoch);
  const elected = round.onEstablishedNotification(sender, vote);
  const { electionEpoch, outOfElection } = attempt.withoutRecording(() => ({
    electionEpoch: round.electionEpoch,
    outOfElection: round.outOfElection,
  }));
  if (elected) {
    reach(isOwnRound ? SITUATIONS.joinsOwnRound : SITUATIONS.joinsOtherRound);
    fixture.election = null;
    return `${formatVote(elected)}, in round ${electionEpoch}`;
  }
  if (outOfElection.get(sender) === vote && isQuorum(config.verifiers, supportersOf(outOfElection, vote))) {
    if (vote.leader === config.id) reach(SITUATIONS.formerLeader);
    else reach(outOfElection.has(vote.leader) ? SITUATIONS.leaderFollows : SITUATIONS.leaderSilent);
  }
  return elected;
}

/** Calls `remainingWaitMs` when the real caller would: at the start, after a notification, and when the timer fires. */
function checkWait(fixture: Fixture, election: Election, { timerLateMs }: Step): void {
  const { attempt, config } = fixture;
  const { round, waitChecker, notificationCount } = election;
  // Shrinking has removed a call that the contract guarantees, so the results are unspecified from here on.
  if (notificationCount !== null && notificationCount > 1) return;
  const { vote, votes } = attempt.withoutRecording(() => ({ vote: round.vote, votes: round.votes }));
  const voteWithQuorum = isQuorum(config.verifiers, supportersOf(votes, vote)) ? vote : null;
  const call = (hasNewcomer: boolean): void =>
    waitChecker.check(round.remainingWaitMs(fixture.nowMs), fixture.nowMs, voteWithQuorum, hasNewcomer);
  if (notificationCount !== 0) call(election.hasNewcomer);
  election.notificationCount = 0;
  const { earliestEndMs } = waitChecker;
  if (earliestEndMs === null) return;
  if (timerLateMs !== null && fixture.nowMs < earliestEndMs) {
    fixture.nowMs = earliestEndMs + timerLateMs;
    call(false);
  }
  if (fixture.nowMs >= earliestEndMs) fixture.election = null;
}

const formatVotes = (votes: ReadonlyMap<ServerId, Vote>): string[] =>
  [...votes].map(([id, vote]) => `server ${id}: ${formatVote(vote)}`).sort();
