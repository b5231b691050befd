/**
 * Deliberately broken elections, each based on one plausible but false assumption. The simulation must catch all of
 * them; otherwise it cannot be trusted to catch real bugs.
 */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { sameVote, type Vote } from '#14-leader-election/vote.js';
import { type Candidate, ElectionRound, type Elector } from '#15-fast-leader-election/election-round.js';
import { ExtendedElection } from '#15-fast-leader-election/extensions/extended-election.js';
import type { FastLeaderElection } from '#15-fast-leader-election/fast-leader-election.js';

export interface ElectionDefect {
  /** The false assumption behind the defect. */
  readonly assumption: string;
  readonly Election: typeof FastLeaderElection;
  /** The defect must violate one of these invariants. */
  readonly caughtBy: readonly string[];
}

/** A correct election that uses the given round class. */
function withRound(Round: typeof ElectionRound): typeof FastLeaderElection {
  return class extends ExtendedElection {
    protected override createRound(elector: Elector, electionEpoch: bigint): ElectionRound {
      return new Round(elector, electionEpoch);
    }
  };
}

const LEADER_HAS_QUORUM = 'leader-has-a-quorum';
const LEADER_IS_UP_TO_DATE = 'leader-is-most-up-to-date-in-quorum';
const BEST_WINS_WITHOUT_FAULTS = 'best-candidate-wins-without-faults';
const BOUNDED_MESSAGE_RATE = 'message-rate-is-bounded';
const BOUNDED_DECISION_TIME = 'election-terminates';

export const ELECTION_DEFECTS: readonly ElectionDefect[] = [
  {
    assumption: 'The longest log is the most up to date, regardless of its epoch.',
    caughtBy: [LEADER_IS_UP_TO_DATE, BEST_WINS_WITHOUT_FAULTS],
    Election: withRound(
      class extends ElectionRound {
        protected override isBetter(challenger: Candidate, current: Candidate): boolean {
          const transactions = ({ zxid }: Candidate): bigint => zxid & 0xffff_ffffn;
          const difference = transactions(challenger) - transactions(current);
          return difference > 0n || (difference === 0n && super.isBetter(challenger, current));
        }
      },
    ),
  },
  {
    assumption: 'The lowest server id wins a tie.',
    caughtBy: [LEADER_IS_UP_TO_DATE, BEST_WINS_WITHOUT_FAULTS],
    Election: withRound(
      class extends ElectionRound {
        protected override isBetter(challenger: Candidate, current: Candidate): boolean {
          const isTie = challenger.zxid === current.zxid && challenger.peerEpoch === current.peerEpoch;
          return isTie ? challenger.leader < current.leader : super.isBetter(challenger, current);
        }
      },
    ),
  },
  {
    assumption: 'Comparing server ids is enough.',
    caughtBy: [LEADER_IS_UP_TO_DATE, BEST_WINS_WITHOUT_FAULTS],
    Election: withRound(
      class extends ElectionRound {
        protected override isBetter(challenger: Candidate, current: Candidate): boolean {
          return challenger.leader > current.leader;
        }
      },
    ),
  },
  {
    assumption: 'Votes from earlier rounds still count.',
    caughtBy: [LEADER_HAS_QUORUM],
    Election: withRound(
      class extends ElectionRound {
        override onLookingNotification(sender: ServerId, received: Vote): boolean {
          const isOld = received.electionEpoch < this.electionEpoch;
          return super.onLookingNotification(
            sender,
            isOld ? { ...received, electionEpoch: this.electionEpoch } : received,
          );
        }
      },
    ),
  },
  {
    assumption: 'Observers count toward a quorum.',
    caughtBy: [LEADER_HAS_QUORUM],
    Election: class extends ExtendedElection {
      protected override createRound(elector: Elector, electionEpoch: bigint): ElectionRound {
        const [verifier] = elector.verifiers;
        const voters = verifier?.votingMembers.size ?? 0;
        return new (class extends ElectionRound {
          override isVoter(id: ServerId): boolean {
            return verifier?.allMembers.has(id) ?? false;
          }
          override hasQuorum(votes: ReadonlyMap<ServerId, Vote>, vote: Vote): boolean {
            return 2 * [...votes.values()].filter((peerVote) => sameVote(peerVote, vote)).length > voters;
          }
        })(elector, electionEpoch);
      }
    },
  },
  {
    assumption: 'A majority of the servers that have responded is a quorum.',
    caughtBy: [LEADER_HAS_QUORUM],
    Election: withRound(
      class extends ElectionRound {
        override hasQuorum(votes: ReadonlyMap<ServerId, Vote>, vote: Vote): boolean {
          return 2 * [...votes.values()].filter((peerVote) => sameVote(peerVote, vote)).length > votes.size;
        }
      },
    ),
  },
  {
    assumption: 'Once a quorum agrees, there is no need to wait for a better vote.',
    caughtBy: [BEST_WINS_WITHOUT_FAULTS],
    Election: withRound(
      class extends ElectionRound {
        override remainingWaitMs(nowMs: number): number | null {
          return super.remainingWaitMs(nowMs) === null ? null : 0;
        }
      },
    ),
  },
  {
    assumption: 'The finalize wait starts with the first quorum and does not restart when the vote changes.',
    caughtBy: [BEST_WINS_WITHOUT_FAULTS],
    Election: withRound(
      class extends ElectionRound {
        private sinceMs: number | null = null;
        override remainingWaitMs(nowMs: number): number | null {
          const remainingMs = super.remainingWaitMs(nowMs);
          if (remainingMs === null) return null;
          this.sinceMs ??= nowMs;
          return Math.max(0, this.sinceMs + 200 - nowMs);
        }
      },
    ),
  },
  {
    assumption: 'A LOOKING server never has to resend its vote.',
    caughtBy: [BOUNDED_DECISION_TIME],
    Election: class extends ExtendedElection {
      protected override resendNotifications(): void {}
    },
  },
  {
    assumption: 'Only the leader has to reply to a server that joins late.',
    caughtBy: [BOUNDED_DECISION_TIME],
    Election: class extends ExtendedElection {
      protected override shouldReply(ownVote: Vote, received: Vote, isVoter: boolean): boolean {
        return ownVote.state === 'leading' && super.shouldReply(ownVote, received, isVoter);
      }
    },
  },
  {
    assumption: 'Votes from later rounds can be ignored.',
    caughtBy: [BOUNDED_DECISION_TIME, BEST_WINS_WITHOUT_FAULTS],
    Election: withRound(
      class extends ElectionRound {
        override onLookingNotification(sender: ServerId, received: Vote): boolean {
          return received.electionEpoch <= this.electionEpoch && super.onLookingNotification(sender, received);
        }
      },
    ),
  },
  {
    assumption: 'If a quorum reports that it follows a leader, that leader is alive.',
    caughtBy: [LEADER_HAS_QUORUM, LEADER_IS_UP_TO_DATE],
    Election: withRound(
      class extends ElectionRound {
        override checkLeader(): boolean {
          return true;
        }
      },
    ),
  },
  {
    assumption: 'A single server that reports LEADING can be trusted.',
    caughtBy: [LEADER_HAS_QUORUM],
    Election: withRound(
      class extends ElectionRound {
        override onEstablishedNotification(sender: ServerId, received: Vote): Vote | null {
          return super.onEstablishedNotification(sender, received) ?? (received.state === 'leading' ? received : null);
        }
      },
    ),
  },
  {
    assumption: 'Every notification from a LOOKING server needs a reply.',
    caughtBy: [BOUNDED_MESSAGE_RATE],
    Election: class extends ExtendedElection {
      protected override shouldReply(_ownVote: Vote, received: Vote): boolean {
        return received.state === 'looking';
      }
    },
  },
  {
    assumption: 'A server that changes its vote does not have to broadcast it.',
    caughtBy: [LEADER_HAS_QUORUM, BOUNDED_DECISION_TIME],
    Election: withRound(
      class extends ElectionRound {
        override onLookingNotification(sender: ServerId, received: Vote): boolean {
          super.onLookingNotification(sender, received);
          return false;
        }
      },
    ),
  },
];
