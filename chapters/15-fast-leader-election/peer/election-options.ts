/** The settings of `FastLeaderElection`. */
import type { ElectionEventListener } from '#15-fast-leader-election/reporting/election-reporter.js';

export interface FastLeaderElectionOptions {
  /** The initial time without notifications after which the vote is resent. */
  readonly minNotificationIntervalMs?: number;
  /** The interval doubles after each timeout, up to this limit. */
  readonly maxNotificationIntervalMs?: number;
  /** The previous round number, for tests. By default, a newly started server begins with round 1. */
  readonly lastRound?: bigint;
  readonly onEvent?: ElectionEventListener;
}

export const DEFAULT_ELECTION_OPTIONS: Required<FastLeaderElectionOptions> = {
  minNotificationIntervalMs: 200,
  maxNotificationIntervalMs: 60_000,
  lastRound: 0n,
  onEvent: () => {},
};
