/**
 * The way of requests through a server. Which processors there are, and who decides, depends on the role: a server that
 * is alone decides and stores, a leader asks the others besides, a follower asks the leader. The server that speaks to the
 * clients (chapter 07) is handed a chain, and knows no more of the role than this.
 */

import type { SessionId } from '#06-network-protocol/ids.js';
import type { Session, SessionTracker } from '#11-session-buckets/session-tracker.js';
import type { Request } from '#12-request-processors/request.js';
import type { ServerState } from '#12-request-processors/server-state.js';
import type { Summary } from '#runtime/summary.js';

export interface RequestChain {
  /** The role, as four-letter words name it. */
  readonly mode: 'standalone' | 'leader' | 'follower' | 'observer' | 'read-only';
  /** What the role has to say of itself to those who look after the server; asked for each time. */
  readonly report?: RoleReport | undefined;
  /** It passes on what its clients want to write, and needs it as they have sent it. */
  readonly forwardsWrites: boolean;
  /** Others may know more than this server: a sync has to wait for them. */
  readonly isReplicated: boolean;
  /** Those whose time this server counts, for people to look at. */
  readonly sessions: Pick<SessionTracker, 'buckets' | 'count'>;
  /** Those that no other server knows, where there may be such. */
  readonly localSessions?: Pick<SessionTracker, 'count'>;

  start(): void;
  /** Nothing is done any more, and nobody is told of anything. */
  stop(): void;

  /** A request of a client, in its turn. The answer goes to its requester. */
  submit(request: Request): void;

  /** A session that no client has had. A request that creates it follows. */
  newSession(timeoutMs: number): Session;
  /** A session that only this server has known becomes one that all know. */
  upgradeSession?(session: Session): void;
  /** A session that a client wants back. @returns undefined: it is over. Where others decide, they say so in `resume` */
  findSession(id: SessionId): Session | undefined;
  /** The client of a session is back, and speaks to this server now. @param callback is told whether the session is open */
  resume(session: Session, timeoutMs: number, callback: (isOpen: boolean) => void): void;
  /** The client of a session lives. */
  touch(session: Session): void;
  /** Something was done: what had to wait for that may go on. */
  onBatchDone(): void;
}

/** What was measured many times, by the name that Apache's server has for it. */
export interface NamedSummary {
  readonly name: string;
  /** Of which server it is, where there is one for each. */
  readonly key?: string;
  readonly summary: Summary;
}

/** What a role adds to the answers, so that no word needs to know the roles. */
export interface RoleReport {
  /** How it is now, for `mntr`: names, without the `zk_` before them, and values. */
  readonly metrics?: ReadonlyMap<string, string | number>;
  /** What has happened so far. */
  readonly counters?: readonly (readonly [name: string, count: number])[];
  readonly summaries?: readonly NamedSummary[];
  /** Lines at the end of `srvr` and `stat`. */
  readonly statistics?: readonly string[];
  /** Lines at the end of `conf`. */
  readonly configuration?: readonly string[];
  /** Those that learn from this server, and are in step with it. */
  readonly observers?: readonly LearnerStats[];
}

/** Another server, as the one sees it from which it learns. */
export interface LearnerStats {
  readonly id: bigint | null;
  /** By the clock on the wall. */
  readonly establishedMs: number;
  readonly channel: { readonly remoteText: string; readonly packetsSent: number; readonly unsentBytes: number };
  readonly packetsReceived: number;
  readonly requestsReceived: number;
  readonly lastInformedZxid: bigint | null;
  resetStats(): void;
}

/** The server around a chain, as the chain sees it. */
export interface ChainOwner {
  readonly state: ServerState;
  /** The session is over, or its client speaks to another server: its connection is of no more use. */
  closeSessionConnection(id: SessionId): void;
  /** The requests of a batch were answered. */
  onBatchDone(): void;
  /** The server can't go on. */
  fail(error: unknown): void;
}
