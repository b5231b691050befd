/**
 * Every timeout of a leader. Those of the protocol come from three settings of zoo.cfg: `tickTime`, typically 2 seconds,
 * and `initLimit` and `syncLimit`, typically 10 and 5 ticks. They decide only when a server gives up: safety depends on none.
 */
import { CONNECT_RETRY_WINDOW_MS } from '#18-follower/leader-connector.js';
import { type EnsembleMember, initLimitMs, syncLimitMs } from '#29-zab/member/ensemble-member.js';

export interface LeaderTimeouts {
  /** The leader steps down unless a quorum has synchronized within this time. */
  readonly initLimitMs: number;
  /** A learner is disconnected if it is silent for this long before UPTODATE. */
  readonly handshakeMs: number;
  /** After UPTODATE, a learner is disconnected if it is silent, or leaves a proposal unacknowledged, for this long. */
  readonly syncLimitMs: number;
  /** How often the leader pings its learners and checks that they are still a quorum. */
  readonly pingIntervalMs: number;

  // The rest are Zoowalk's own.

  /** A longer gap between two rounds of pings means that the leader itself has stalled. */
  readonly maxPingGapMs: number;
  /** When a server connects a second time, its first connection counts as dead after this much silence. */
  readonly staleConnectionMs: number;
  /** How long after its last vote a server may take to connect to the leader that it has found. */
  readonly voteToConnectMs: number;
  /** If nothing commits for this long, the leader reads from a follower that it has paused, whose ACKs it may need. */
  readonly throttleStallMs: number;
  /** How long a reconfig request waits for a test of the disk. A disk that takes longer is slow, not read-only. */
  readonly diskProbeMs: number;
  /** A leader that cannot open its port stays out of elections for this long, so that the others elect another one. */
  readonly listenBackoffMs: number;
}

export function leaderTimeouts(member: EnsembleMember): LeaderTimeouts {
  const { tickTimeMs } = member.serverConfig;
  const pingIntervalMs = tickTimeMs / 2;
  return {
    initLimitMs: initLimitMs(member),
    handshakeMs: initLimitMs(member) + syncLimitMs(member),
    syncLimitMs: syncLimitMs(member),
    pingIntervalMs,
    maxPingGapMs: 1.5 * pingIntervalMs,
    staleConnectionMs: 2 * pingIntervalMs,
    voteToConnectMs: 5000,
    throttleStallMs: 250,
    diskProbeMs: tickTimeMs / 4,
    listenBackoffMs: 2 * CONNECT_RETRY_WINDOW_MS,
  };
}
