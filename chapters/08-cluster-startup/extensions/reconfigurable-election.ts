/**
 * Wraps an election to support reconfiguration: it can rebind to new addresses, and it skips the election when the
 * previous leader designated a successor.
 */
import type { Election } from '#08-cluster-startup/role.js';
import type { Vote } from '#14-leader-election/vote.js';

export class ReconfigurableElection implements Election {
  private readonly createElection: () => Election;
  private readonly consumeDesignatedVote: () => Vote | null;
  private election: Election;

  /** @param consumeDesignatedVote returns the vote for a designated leader once, and null otherwise */
  constructor(createElection: () => Election, consumeDesignatedVote: () => Vote | null) {
    this.createElection = createElection;
    this.consumeDesignatedVote = consumeDesignatedVote;
    this.election = createElection();
  }

  lookForLeader(): Promise<Vote | null> {
    const vote = this.consumeDesignatedVote();
    return vote === null ? this.election.lookForLeader() : Promise.resolve(vote);
  }

  /** Moves to this server's new election addresses. Must not be called while `lookForLeader` is in progress. */
  rebind(): void {
    this.election.shutdown();
    this.election = this.createElection();
  }

  shutdown(): void {
    this.election.shutdown();
  }
}
