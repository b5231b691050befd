/**
 * The messages and log entries of two-phase and three-phase commit. A transaction is identified by a name such as
 * `batch=7`.
 */

export type Decision = 'commit' | 'abort';

export type CommitMessage =
  /** Asks for a vote. `members` lists the coordinator and all participants. */
  | { readonly kind: 'prepare'; readonly transaction: string; readonly members: readonly string[] }
  /** The vote. A participant that votes yes gives up the right to abort unilaterally. */
  | { readonly kind: 'yes' | 'no'; readonly transaction: string }
  /** Three-phase commit only: the pre-commit, which announces that all voted yes, and its acknowledgment. */
  | { readonly kind: 'ready' | 'heard'; readonly transaction: string }
  /** The decision. */
  | { readonly kind: Decision; readonly transaction: string }
  /** Acknowledges the decision, so that it need not be resent. */
  | { readonly kind: 'done'; readonly transaction: string }
  /** Asks for the decision. */
  | { readonly kind: 'ask'; readonly transaction: string };

/** An entry in a participant's log. A `promise` is the prepare record, which backs a yes vote. */
export type ParticipantEntry =
  | { readonly kind: 'promise'; readonly transaction: string; readonly members: readonly string[] }
  | { readonly kind: Decision; readonly transaction: string };

/** An entry in the coordinator's log. Only commits are logged, because only they must be resent after a crash. */
export interface CoordinatorEntry {
  readonly kind: 'commit' | 'end';
  readonly transaction: string;
  readonly members: readonly string[];
}
