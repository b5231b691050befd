/**
 * The messages and log entries of Paxos. A *ballot* is the number of one attempt, and no two servers use the same
 * ballot.
 */

export interface AcceptedProposal {
  readonly ballot: number;
  readonly value: string;
}

export type PaxosMessage =
  /** Phase 1a: asks an acceptor to reject all lower ballots. */
  | { readonly kind: 'prepare'; readonly ballot: number }
  /** Phase 1b: the acceptor agrees, and reports the latest proposal that it has accepted, if any. */
  | { readonly kind: 'promise'; readonly ballot: number; readonly accepted: AcceptedProposal | null }
  /** Phase 2a: asks an acceptor to accept a value. */
  | { readonly kind: 'accept'; readonly ballot: number; readonly value: string }
  | { readonly kind: 'accepted'; readonly ballot: number }
  /** A rejection: the acceptor has already promised the ballot `promised`. */
  | { readonly kind: 'refuse'; readonly ballot: number; readonly promised: number }
  /** A majority has accepted the value, so no other value can ever be chosen. */
  | { readonly kind: 'chosen'; readonly value: string };

/** An entry in an acceptor's log. */
export type PaxosEntry =
  | { readonly kind: 'promise'; readonly ballot: number }
  | { readonly kind: 'accept'; readonly ballot: number; readonly value: string };
