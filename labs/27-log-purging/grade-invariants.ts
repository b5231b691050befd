/** The invariants that the checks of lab 27 name in their reports. */

export const VALID_SNAPSHOTS = 'Recovery can rely on the retained snapshots.';
export const NO_LOG_GAPS = 'At all times, every snapshot in the directory is followed by all later logs.';
export const ONLY_OUTDATED = 'A file is deleted only if it is known to be outdated at that moment.';
export const NO_LOST_WRITES = 'Recovery finds every acknowledged write.';
export const BOUNDED_SIZE = 'The data directory does not grow without bound.';
export const FEW_READS = 'A purge reads no more snapshots than it needs, because each may be gigabytes long.';
export const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';
