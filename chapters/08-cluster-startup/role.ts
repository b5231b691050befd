/** The interfaces that the peer's state machine depends on: elections and roles. */
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import type { Role } from '#29-zab/member/ensemble-member.js';

// Lab 8's starter imports it from here.
export type { Role };

/** A leader election algorithm. It keeps replying to other servers while this one is not looking. */
export interface Election {
  /**
   * Runs an election, which this server may win. If the election was created with a peer to notify, it notifies that
   * peer before the promise resolves.
   * @returns the winning vote, or null if the election was shut down before or during the call
   * @throws {NetworkError} (as a rejection) if other servers cannot reach this one
   */
  lookForLeader(): Promise<Vote | null>;
  /** Aborts any `lookForLeader` in progress and closes all connections. */
  shutdown(): void;
}

/** For each state other than looking, a function that creates its role from the winning vote. */
export type Roles = Readonly<Record<Exclude<PeerState, 'looking'>, (vote: Vote) => Role>>;
