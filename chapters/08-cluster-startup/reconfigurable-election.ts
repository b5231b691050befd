/**
 * The election of a peer whose ensemble may change: it can go on at other addresses, and end before it has begun, when it was
 * said already who leads.
 */
import type { Election } from '#08-cluster-startup/role.js';
import type { Vote } from '#14-leader-election/vote.js';

export class MovableElection implements Election {
  private readonly make: () => Election;
  private readonly takeDesignated: () => Vote | null;
  private election: Election;

  /** @param takeDesignated gives the vote for a leader that was named, once; else null */
  constructor(make: () => Election, takeDesignated: () => Vote | null) {
    this.make = make;
    this.takeDesignated = takeDesignated;
    this.election = make();
  }

  lookForLeader(): Promise<Vote | null> {
    const vote = this.takeDesignated();
    return vote === null ? this.election.lookForLeader() : Promise.resolve(vote);
  }

  /** To be called while nobody is looked for: others are answered at the new addresses from now on. */
  move(): void {
    this.election.shutdown();
    this.election = this.make();
  }

  shutdown(): void {
    this.election.shutdown();
  }
}
