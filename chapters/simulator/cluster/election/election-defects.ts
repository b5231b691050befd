/**
 * Elections that are wrong, each in one way that somebody could believe to be right. The simulation has to find every
 * one of them, or it would not find others.
 */
import type { ServerId } from '#14-leader-election/server-id.js';
import { sameVote, type Vote } from '#14-leader-election/vote.js';
import { type Candidate, ElectionRound, type Elector } from '#15-fast-leader-election/election-round.js';
import { FastLeaderElection } from '#15-fast-leader-election/fast-leader-election.js';

export interface ElectionDefect {
  /** What somebody could believe. */
  readonly assumption: string;
  readonly Election: typeof FastLeaderElection;
  /** What breaks, one of these. */
  readonly caughtBy: readonly string[];
}

/** An election that is right but for its round. */
function withRound(Round: typeof ElectionRound): typeof FastLeaderElection {
  return class extends FastLeaderElection {
    protected override createRound(elector: Elector, electionEpoch: bigint): ElectionRound {
      return new Round(elector, electionEpoch);
    }
  };
}

const LEADER_HAS_QUORUM = 'a-leader-has-a-quorum-behind-it';
const WINNER_IS_GREATEST = 'the-winner-is-the-greatest-of-a-quorum';
const GREATEST_WINS_WITHOUT_FAULTS = 'the-greatest-of-all-wins-when-all-is-quiet';
const BOUNDED_MESSAGE_RATE = 'talk-comes-to-an-end';
const BOUNDED_DECISION_TIME = 'everybody-decides-in-bounded-time';

export const ELECTION_DEFECTS: readonly ElectionDefect[] = [
  {
    assumption: 'The longest log is the best one, whatever its epoch.',
    caughtBy: [WINNER_IS_GREATEST, GREATEST_WINS_WITHOUT_FAULTS],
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
    assumption: 'Among equals the one that was first in the list leads.',
    caughtBy: [WINNER_IS_GREATEST, GREATEST_WINS_WITHOUT_FAULTS],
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
    assumption: 'Only the id matters in the end.',
    caughtBy: [WINNER_IS_GREATEST, GREATEST_WINS_WITHOUT_FAULTS],
    Election: withRound(
      class extends ElectionRound {
        protected override isBetter(challenger: Candidate, current: Candidate): boolean {
          return challenger.leader > current.leader;
        }
      },
    ),
  },
  {
    assumption: 'A vote is a vote, also when it is of an earlier round.',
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
    assumption: 'Observers are servers too, and count.',
    caughtBy: [LEADER_HAS_QUORUM],
    Election: class extends FastLeaderElection {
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
    assumption: 'Whoever has answered is the quorum: more than half of those that were heard.',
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
    assumption: 'A quorum has spoken, so there is nothing to wait for.',
    caughtBy: [GREATEST_WINS_WITHOUT_FAULTS],
    Election: withRound(
      class extends ElectionRound {
        override remainingWaitMs(nowMs: number): number | null {
          return super.remainingWaitMs(nowMs) === null ? null : 0;
        }
      },
    ),
  },
  {
    assumption: 'The wait begins with the first quorum, whoever it was for.',
    caughtBy: [GREATEST_WINS_WITHOUT_FAULTS],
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
    assumption: 'Whoever has no leader waits until the others have told it.',
    caughtBy: [BOUNDED_DECISION_TIME],
    Election: class extends FastLeaderElection {
      protected override resendNotifications(): void {}
    },
  },
  {
    assumption: 'Who comes late will be told by the leader, nobody else has to answer.',
    caughtBy: [BOUNDED_DECISION_TIME],
    Election: class extends FastLeaderElection {
      protected override shouldReply(ownVote: Vote, received: Vote, isVoter: boolean): boolean {
        return ownVote.state === 'leading' && super.shouldReply(ownVote, received, isVoter);
      }
    },
  },
  {
    assumption: 'The own round is the right one; votes of later rounds are for later.',
    caughtBy: [BOUNDED_DECISION_TIME, GREATEST_WINS_WITHOUT_FAULTS],
    Election: withRound(
      class extends ElectionRound {
        override onLookingNotification(sender: ServerId, received: Vote): boolean {
          return received.electionEpoch <= this.electionEpoch && super.onLookingNotification(sender, received);
        }
      },
    ),
  },
  {
    assumption: 'If a quorum says that it follows, its leader must be there.',
    caughtBy: [LEADER_HAS_QUORUM, WINNER_IS_GREATEST],
    Election: withRound(
      class extends ElectionRound {
        override checkLeader(): boolean {
          return true;
        }
      },
    ),
  },
  {
    assumption: 'One server that follows knows who leads.',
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
    assumption: 'Whoever looks for a leader and asks is answered, always.',
    caughtBy: [BOUNDED_MESSAGE_RATE],
    Election: class extends FastLeaderElection {
      protected override shouldReply(_ownVote: Vote, received: Vote): boolean {
        return received.state === 'looking';
      }
    },
  },
  {
    assumption: 'To change the own vote is enough, others will see.',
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
