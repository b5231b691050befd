/** One server in the search of lab 15: the learner's code, called as `FastLeaderElection` calls it. */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import { type Candidate, ElectionRound, type Elector, shouldReply } from '#15-fast-leader-election/election-round.js';
import { formatVote } from '#15-fast-leader-election/reporting/vote-format.js';
import { fingerprintOf } from '../runner/checks/search.js';
import { isVoter } from './grade-quorums.js';

export type Input = { readonly sender: ServerId; readonly vote: Vote } | 'timer';

/** What a server did in response to its latest input. */
interface Outcome {
  readonly round: ElectionRound;
  /** Its own vote while it is looking, and afterward the vote that ended its election. */
  vote: Vote;
  nowMs: number;
  waitMs: number | null;
  broadcasts: boolean;
  replies: boolean;
}

/**
 * An immutable state of a server. The learner's object cannot be copied, so a successor is computed by replaying this
 * server's inputs. Successors are cached, because many schedules give a server the same inputs.
 */
export class ServerState {
  readonly elector: Elector;
  readonly vote: Vote;
  readonly isWaiting: boolean;
  readonly broadcasts: boolean;
  readonly replies: boolean;
  /** The notifications that it has received while looking, oldest first. */
  readonly received: readonly Exclude<Input, 'timer'>[];
  readonly fingerprint: string;
  private readonly firstVote: Vote;
  private readonly inputs: readonly Input[];
  private readonly successors = new Map<string, ServerState>();

  /** @param firstVote gives the round in which it starts, and its leader if it already has one */
  constructor(elector: Elector, firstVote: Vote, inputs: readonly Input[] = []) {
    this.elector = elector;
    this.firstVote = firstVote;
    this.inputs = inputs;
    const outcome = run(elector, firstVote, inputs);
    const isLooking = outcome.vote.state === 'looking';
    this.vote = outcome.vote;
    this.isWaiting = isLooking && outcome.waitMs !== null;
    this.broadcasts = outcome.broadcasts;
    this.replies = outcome.replies;
    this.received = inputs.filter((input) => input !== 'timer');
    const roundState = isLooking ? fingerprintOf(outcome.round, [elector]) : '';
    this.fingerprint = `${formatVote(this.vote)} ${roundState}`;
  }

  after(input: Input): ServerState {
    const key = input === 'timer' ? input : `${input.sender} ${formatVote(input.vote)}`;
    let next = this.successors.get(key);
    if (next === undefined) {
      next =
        this.vote.state === 'looking'
          ? new ServerState(this.elector, this.firstVote, [...this.inputs, input])
          : new ServerState(this.elector, this.vote, [input]);
      this.successors.set(key, next);
    }
    return next;
  }
}

export function lookingVote({ leader, zxid, peerEpoch }: Candidate, electionEpoch: bigint): Vote {
  return { leader, zxid, peerEpoch, electionEpoch, state: 'looking', version: 2 };
}

function run(elector: Elector, firstVote: Vote, inputs: readonly Input[]): Outcome {
  const { id, verifiers } = elector;
  const round = new ElectionRound(elector, firstVote.electionEpoch);
  const outcome: Outcome = { round, vote: firstVote, nowMs: 0, waitMs: null, broadcasts: false, replies: false };
  const finish = (vote: Vote): void => {
    const learnerState = isVoter(verifiers, id) ? 'following' : 'observing';
    outcome.vote = { ...vote, state: vote.leader === id ? 'leading' : learnerState };
  };
  const checkWait = (): void => {
    outcome.waitMs = round.remainingWaitMs(outcome.nowMs);
    outcome.vote = round.vote;
    if (outcome.waitMs === 0) finish(round.vote);
  };
  if (firstVote.state === 'looking') checkWait();
  for (const input of inputs) {
    outcome.broadcasts = false;
    outcome.replies = false;
    if (input === 'timer') {
      outcome.nowMs += outcome.waitMs ?? 0;
      checkWait();
      continue;
    }
    const { sender, vote } = input;
    if (outcome.vote.state === 'looking') {
      let elected: Vote | null = null;
      if (vote.state === 'looking') outcome.broadcasts = round.onLookingNotification(sender, vote);
      else elected = round.onEstablishedNotification(sender, vote);
      if (elected === null) checkWait();
      else finish(elected);
    }
    outcome.replies = isVoter(verifiers, id) && shouldReply(outcome.vote, vote, isVoter(verifiers, sender));
  }
  return outcome;
}
