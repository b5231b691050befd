/**
 * The election of a peer whose ensemble may change: it can go on at other addresses, and end before it has begun, when it was
 * said already who leads.
 */
import type { Election } from '#08-cluster-startup/role.js';
import type { Vote } from '#14-leader-election/vote.js';

export class ReconfigurableElection implements Election {
  private readonly createElection: () => Election;
  private readonly consumeDesignatedVote: () => Vote | null;
  private election: Election;

  /** @param consumeDesignatedVote gives the vote for a leader that was named, once; else null */
  constructor(createElection: () => Election, consumeDesignatedVote: () => Vote | null) {
    this.createElection = createElection;
    this.consumeDesignatedVote = consumeDesignatedVote;
    this.election = createElection();
  }

  lookForLeader(): Promise<Vote | null> {
    const vote = this.consumeDesignatedVote();
    return vote === null ? this.election.lookForLeader() : Promise.resolve(vote);
  }

  /** To be called while nobody is looked for: others are answered at the new addresses from now on. */
  rebind(): void {
    this.election.shutdown();
    this.election = this.createElection();
  }

  shutdown(): void {
    this.election.shutdown();
  }
}
