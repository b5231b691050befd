/** Reports the progress of an election to the log and to the simulator. */
import type { World } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import { formatCandidate } from '#15-fast-leader-election/reporting/vote-format.js';

export type ElectionEvent =
  | 'started'
  | 'vote changed'
  | 'round advanced'
  | 'vote resent'
  | 'replied'
  /** This server's proposal has won a quorum. */
  | 'elected'
  /** This server has joined a leader that a quorum already follows. */
  | 'joined';

/**
 * @param vote this server's vote; for `joined`, the vote that it accepted
 * @param other the recipient of a reply; otherwise this server
 */
export type ElectionEventListener = (event: ElectionEvent, vote: Vote, other: ServerId) => void;

export class ElectionReporter {
  private readonly log: World['log'];
  private readonly id: ServerId;
  private readonly listener: ElectionEventListener;

  constructor(log: World['log'], id: ServerId, listener: ElectionEventListener) {
    this.log = log;
    this.id = id;
    this.listener = listener;
  }

  started(vote: Vote): void {
    this.log.info(`looking for a leader, round ${vote.electionEpoch}: voting for ${formatCandidate(vote)}`);
    this.listener('started', vote, this.id);
  }

  voteChanged(previous: Vote, vote: Vote): void {
    this.listener(vote.electionEpoch > previous.electionEpoch ? 'round advanced' : 'vote changed', vote, this.id);
  }

  resent(vote: Vote): void {
    this.listener('vote resent', vote, this.id);
  }

  replied(to: ServerId, vote: Vote): void {
    this.listener('replied', vote, to);
  }

  finished(outcome: 'elected' | 'joined', vote: Vote, state: PeerState): void {
    this.listener(outcome, vote, this.id);
    this.log.info(`${state}: round ${vote.electionEpoch} was won by ${formatCandidate(vote)}`);
  }
}
