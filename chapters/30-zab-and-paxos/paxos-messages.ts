/** What is said in Paxos. A *ballot* is the number of an attempt; no two servers use the same one. */

export interface AcceptedProposal {
  readonly ballot: number;
  readonly value: string;
}

export type PaxosMessage =
  /** Will you listen to me, and to nobody who has begun before me? */
  | { readonly kind: 'prepare'; readonly ballot: number }
  /** I will. This is what I have accepted last, if anything. */
  | { readonly kind: 'promise'; readonly ballot: number; readonly accepted: AcceptedProposal | null }
  /** Then accept this. */
  | { readonly kind: 'accept'; readonly ballot: number; readonly value: string }
  | { readonly kind: 'accepted'; readonly ballot: number }
  /** No: I listen to a later one. */
  | { readonly kind: 'refuse'; readonly ballot: number; readonly promised: number }
  /** A majority has accepted it, and nothing else will ever be chosen. */
  | { readonly kind: 'chosen'; readonly value: string };

/** What an acceptor keeps on its disk. */
export type PaxosEntry =
  | { readonly kind: 'promise'; readonly ballot: number }
  | { readonly kind: 'accept'; readonly ballot: number; readonly value: string };
