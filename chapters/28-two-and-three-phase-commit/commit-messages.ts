/** What is said in two- and three-phase commit. One transaction has a name, such as `batch=7`. */

export type Decision = 'commit' | 'abort';

export type CommitMessage =
  /** Can you do it? `members` have a part in it, the one who asks included. */
  | { readonly kind: 'prepare'; readonly transaction: string; readonly members: readonly string[] }
  /** The answer. Who has said yes can't go back by itself. */
  | { readonly kind: 'yes' | 'no'; readonly transaction: string }
  /** Three phases only: everybody has said yes; and that this was heard. */
  | { readonly kind: 'ready' | 'heard'; readonly transaction: string }
  /** It is decided. */
  | { readonly kind: Decision; readonly transaction: string }
  /** Done, and never to be told again. */
  | { readonly kind: 'done'; readonly transaction: string }
  /** What has become of it? */
  | { readonly kind: 'ask'; readonly transaction: string };

/** What a participant keeps on its disk. */
export type ParticipantEntry =
  | { readonly kind: 'promise'; readonly transaction: string; readonly members: readonly string[] }
  | { readonly kind: Decision; readonly transaction: string };

/** What a coordinator keeps: only what it must be able to say again. */
export interface CoordinatorEntry {
  readonly kind: 'commit' | 'end';
  readonly transaction: string;
  readonly members: readonly string[];
}
