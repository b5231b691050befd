/**
 * The interface to a server's chain of request processors. The processors depend on the role: a standalone server
 * prepares and logs writes, a leader also replicates them, and a follower forwards them to the leader. The
 * client-facing server (chapter 07) knows the role only through this interface.
 */

import type { SessionId } from '#06-network-protocol/ids.js';
import type { Session, SessionTracker } from '#11-session-buckets/session-tracker.js';
import type { ReplicaState } from '#12-request-processors/operations/replica-state.js';
import type { Request } from '#12-request-processors/request.js';
import type { Summary } from '#runtime/summary.js';

export interface RequestChain {
  /** The role, as reported by the four-letter words. */
  readonly mode: 'standalone' | 'leader' | 'follower' | 'observer' | 'read-only';
  /** Role-specific statistics for monitoring, computed on each access. */
  readonly report?: RoleReport | undefined;
  /** Whether writes are forwarded to the leader, which needs the undecoded request. */
  readonly forwardsWrites: boolean;
  /** Whether other servers may be ahead of this one, so that a sync has to wait. */
  readonly isReplicated: boolean;
  /** The sessions whose timeouts this server tracks, for monitoring. */
  readonly sessions: Pick<SessionTracker, 'buckets' | 'count'>;
  /** The sessions that exist only on this server, if local sessions are enabled. */
  readonly localSessions?: Pick<SessionTracker, 'buckets' | 'count'>;

  start(): void;
  /** Stops all processing. No further replies or callbacks follow. */
  stop(): void;

  /** Submits a client request, in arrival order. The reply goes to its requester. */
  submit(request: Request): void;

  /** Allocates a new session. The caller then submits the createSession request. */
  newSession(timeoutMs: number): Session;
  /** Forgets a new session whose createSession was never submitted. Default: it expires like any other. */
  abandonSession?(session: Session): void;
  /** Upgrades a local session to a global one. */
  upgradeSession?(session: Session): void;
  /**
   * Looks up a session that a client wants to resume. If the leader has to validate it, that happens in `resume`.
   *
   * @returns undefined if the session has expired
   */
  findSession(id: SessionId): Session | undefined;
  /** Reattaches a session to this server. The callback receives whether the session is still open. */
  resume(session: Session, timeoutMs: number, callback: (isOpen: boolean) => void): void;
  /** Calls back once no failure can bring back a session that `findSession` found closing or unknown. Default: at once. */
  confirmExpiry?(id: SessionId, callback: () => void): void;
  /** Restarts the session's timeout. */
  touch(session: Session): void;
  /** Expires a session ahead of its timeout, if this server is the one that tracks that timeout. */
  expireSession?(id: SessionId): void;
  /** Called after each batch completes, so that deferred work can continue. */
  onBatchDone(): void;
}

/** A summary metric, under the name that Apache's server uses. */
export interface NamedSummary {
  readonly name: string;
  /** The server ID or the namespace, for a metric that is kept for each. */
  readonly key?: string;
  readonly summary: Summary;
}

/** What a role adds to the output of monitoring commands, so that the commands do not depend on roles. */
export interface RoleReport {
  /** Current values for `mntr`, by name without the `zk_` prefix. */
  readonly metrics?: ReadonlyMap<string, string | number>;
  /** Cumulative counts. */
  readonly counters?: readonly (readonly [name: string, count: number])[];
  readonly summaries?: readonly NamedSummary[];
  /** Resets `counters`. */
  readonly resetCounters?: () => void;
  /** Lines at the end of `srvr` and `stat`. */
  readonly statistics?: readonly string[];
  readonly resetStatistics?: (() => void) | undefined;
  /** Lines at the end of `conf`. */
  readonly configuration?: readonly string[];
  /** The synchronized observers that replicate from this server. */
  readonly observers?: readonly LearnerStats[];
}

/** Statistics of a learner, as seen by the server that it replicates from. */
export interface LearnerStats {
  readonly id: bigint | null;
  /** Wall-clock time. */
  readonly establishedMs: number;
  readonly channel: {
    readonly remoteText: string;
    readonly packetsSent: number;
    readonly unsentBytes: number;
    readonly queuedPackets: number;
  };
  readonly packetsReceived: number;
  readonly requestsReceived: number;
  resetStats(): void;
}

/** The server as seen by its chain. */
export interface ChainOwner {
  readonly state: ReplicaState;
  /** Closes a session's connection because the session has ended or moved to another server. */
  closeSessionConnection(id: SessionId): void;
  /** Called after the requests of a batch have been answered. */
  onBatchDone(): void;
  /** Reports a fatal error. */
  fail(error: unknown): void;
}
