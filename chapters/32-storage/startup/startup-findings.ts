/** What the server found on disk when it started. */
export interface StartupFindings {
  /** There were neither snapshots nor logs. */
  readonly isNew: boolean;
  /** False if the log ended before the fuzzy snapshot did. Only a leader can supply the missing transactions. */
  readonly isComplete: boolean;
  /** The data is incomplete, and not because an operator has copied in a snapshot without its log. */
  readonly isLogTailMissing: boolean;
  /** Recovery has discarded complete transactions, or other files show that it lacks some. A warning says which. */
  readonly hasSignsOfLoss: boolean;
}
