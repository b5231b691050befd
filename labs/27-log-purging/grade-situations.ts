/** The situations that the contracts of lab 27 distinguish, which the differential test must reach. */

export const PURGE_SITUATIONS = {
  tooFewValid: 'fewer valid snapshots than requested',
  sameZxid: 'the oldest retained snapshot shares its zxid with one that is not retained',
  logAtSnapshot: 'a log starts exactly at the oldest retained snapshot',
  logAfterSnapshot: 'a log starts just after the oldest retained snapshot',
  highEpoch: 'zxids that a JavaScript number cannot distinguish',
  spareSnapshot: 'a verified snapshot is gone, and an older one takes its place',
  twinRemains: 'a verified snapshot is gone, and another with its zxid remains',
  stoppedWhileReading: 'the purge is stopped while it verifies a snapshot',
  stoppedWhileDeleting: 'the purge is stopped during a deletion',
  replacedWhileReading: "the leader's snapshot replaces all files while a snapshot is verified",
  replacedWhileDeleting: "the leader's snapshot replaces all files during a deletion",
  snapshotLost: 'a valid snapshot disappears during a deletion',
  laterFailure: 'a deletion fails after others have succeeded',
} as const;
