/** The options of a `ClientCnxn`. */
import type { Buffer } from 'node:buffer';
import type { Address } from '#00-introduction/world.js';
import type { ACL } from '#05-jute/records/data.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { Credentials } from '#security/sasl/digest-md5.js';

/** The credentials that another client needs to resume a session. */
export interface SessionCredentials {
  /** The `sessionId` of the client that created the session. */
  readonly id: SessionId;
  /** That client's `sessionPassword`: 16 bytes. */
  readonly password: Buffer;
}

/** Credentials for one authentication scheme. */
export interface AuthInfo {
  /** The authentication scheme, such as `digest`. */
  readonly scheme: string;
  /** The credentials in the scheme's format, such as `user:password` for `digest`. */
  readonly auth: Uint8Array | string;
}

/** Where a client reports its activity for tracing and metrics. */
export interface ClientDiagnostics {
  /** Checked before each request, so that no context is built without a subscriber. */
  readonly isTracing: boolean;
  /** @returns `result` */
  traceRequest<T>(
    context: { operation: string; path: string | undefined; sessionId: SessionId },
    result: Promise<T>,
  ): Promise<T>;
  publishState(message: { state: KeeperStateName; sessionId: SessionId }): void;
}

/** What the platform contributes to a client, besides its `World`. */
export type ClientPlatform = Pick<ClientCnxnOptions, 'isPermanentlyClosed' | 'usesTls' | 'diagnostics'>;

export interface ClientCnxnOptions {
  readonly addresses: readonly Address[];
  /** The chroot path, or '' for none. */
  readonly chroot: string;
  /** The requested session timeout. The server may grant a different one. */
  readonly sessionTimeoutMs: number;
  /** The delay after a full round of servers, and the maximum jitter before each reconnect attempt. */
  readonly retryDelayMs: number;
  /** The largest frame to accept from a server. */
  readonly maxFrameBytes: number;
  readonly defaultWatcher: Watcher | null;
  readonly session: SessionCredentials | null;
  readonly authInfos: readonly AuthInfo[];
  /** The ACL of nodes that are created without one. Default: `OPEN_ACL_UNSAFE`. */
  readonly defaultAcl?: readonly ACL[] | undefined;
  /** The SASL credentials. Default: no SASL authentication. */
  readonly sasl?: Credentials | undefined;
  /** The timeout for operations that do not set their own. Default: no timeout. */
  readonly requestTimeoutMs?: number | undefined;
  /** Whether to accept a read-only server, which is one that is partitioned from the quorum. */
  readonly canBeReadOnly: boolean;
  /** Whether the server at an address has shut down and will never restart. */
  readonly isPermanentlyClosed: (address: Address) => boolean;
  /** Whether the network connects with TLS. Default: false. */
  readonly usesTls?: boolean;
  readonly diagnostics?: ClientDiagnostics;
  /** Called synchronously on a state change. Watchers are notified later, through the delivery queue. */
  readonly onStateChange?: (state: KeeperStateName) => void;
}
