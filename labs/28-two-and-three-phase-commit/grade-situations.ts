/** The situations that the checks of lab 28 count. */

export const SITUATIONS = {
  decisionDuringWrite: 'a repeated decision while the first is being persisted',
  decisionAgain: 'a repeated decision after it is durable',
  abortBeforePrepare: 'an ABORT for an unknown transaction',
  prepareDuringAbort: 'a PREPARE while an abort is being persisted',
  prepareInDoubt: 'a repeated PREPARE in doubt, when the resource would refuse',
  prepareAfterCommit: 'a repeated PREPARE after the commit',
  prepareAfterAbort: 'a PREPARE after an abort, when the resource would agree',
  askUnknown: 'an ASK about an unknown transaction',
  askInDoubt: 'an ASK while in doubt',
  askDecided: 'an ASK after the decision',
  crashDuringWrite: 'a crash during a write',
  recoverInDoubt: 'recovery in doubt',
  recoverPromiseAfterAbort: 'recovery with a promise after an abort',
  recoverDuplicateCommit: 'recovery with a commit logged twice',
} as const;

export const MULTIPLE_TRANSACTION_SITUATIONS = {
  recoverSeveralInDoubt: 'recovery with several transactions in doubt',
  recoverInterleaved: 'recovery with a commit logged again after that of another transaction',
  recoverReordered: 'recovery with commits in a different order than their promises',
} as const;

export const NETWORK_SITUATIONS = {
  commitFromPeer: 'a participant that passes a commit on to another',
  abortFromPeer: 'a participant that aborts before it has voted, and tells another',
} as const;
