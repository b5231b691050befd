/** The situations that the checks of lab 30 count. */

export const ACCEPTOR_SITUATIONS = {
  repeatedPrepare: 'a PREPARE for the ballot already promised',
  lowerDuringWrite: 'a lower ballot while a higher one is being persisted',
  prepareDuringAccept: 'a PREPARE while an accepted value is being persisted',
  acceptWithoutPrepare: 'an ACCEPT above the promised ballot',
  sameValueAgain: 'the accepted value again, in a higher ballot',
  reportAfterCrash: 'a promise that reports a proposal from before a crash',
} as const;

export const PROPOSER_SITUATIONS = {
  halfPromised: 'an even ensemble, with promises from exactly half',
  halfAccepted: 'an even ensemble, with exactly half having accepted',
  differentValues: 'promises that report different values',
  duplicateReply: 'a duplicate reply',
  staleReply: 'a reply to an earlier attempt',
  earlyAccepted: 'an ACCEPTED before the proposer has sent ACCEPT',
  latePromise: 'a promise after the value was selected',
  retry: 'a retry after a timeout',
} as const;

export const RARE_SITUATIONS = {
  outnumbered: 'most promises report a value other than that of the highest ballot',
  emptyValue: 'the empty string as the reported value',
  higherReply: 'a reply to a higher ballot from before a crash',
  afterRefusal: 'a new ballot after a refusal',
  afterChosen: 'a proposal after the value is known',
} as const;

export const NETWORK_SITUATIONS = {
  chosenTwice: 'a value chosen in two ballots',
} as const;
