/** What the server found on disk when it started. */
export interface StartupFindings {
  /** There were neither snapshots nor logs. */
  readonly isNew: boolean;
  /** False if the log ended before the fuzzy snapshot did. Only a leader can supply the missing transactions. */
  readonly isComplete: boolean;
  /** The data is incomplete, and not because an operator has copied in a snapshot without its log. */
  readonly isLogTailMissing: boolean;
  /** A torn write had complete transactions behind it. A power loss can leave that, and so can a failing disk. */
  readonly hasDiscardedTxns: boolean;
}
