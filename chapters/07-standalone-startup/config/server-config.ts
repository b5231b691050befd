/** The configuration that a server is given. Its keys and their defaults are in `server-settings.ts`. */
import type { AccessSettings } from '#03-acl/access-control.js';
import type { SaslSettings } from '#03-acl/sasl-login.js';
import type { ConnectionThrottleSettings } from '#09-session-creation/connection-throttle.js';
import type { HandshakeServer, KnownSession } from '#09-session-creation/session-handshake.js';
import type { AuditSettings } from '#12-request-processors/audit/audit-log.js';
import type { PrimarySettings } from '#12-request-processors/primary-chain.js';
import type { ThrottleSettings } from '#12-request-processors/request-throttler.js';
import type { BatchSettings } from '#12-request-processors/sync-request-processor.js';
import type { DatabaseSettings } from '#32-storage/database.js';

/**
 * What a server is told when it is made: what its parts want to know, and the rest, which is about the whole of it. What
 * it is called in zoo.cfg is in `SERVER_SETTINGS`, field by field.
 *
 * @apache server.ServerConfig
 */
export interface ServerConfig
  extends AccessSettings,
    AuditSettings,
    BatchSettings,
    ConnectionThrottleSettings,
    PrimarySettings,
    SaslSettings,
    ThrottleSettings,
    Required<Omit<DatabaseSettings, 'maxElementBytes' | 'isNonBlocking' | 'barrier'>>,
    Pick<HandshakeServer<KnownSession>, 'minSessionTimeoutMs' | 'maxSessionTimeoutMs'> {
  /** 0: a free one; `NO_PORT`: all clients have to use TLS. */
  readonly clientPort: number;
  /** Empty: all of this machine. */
  readonly clientPortAddress: string;
  /** For clients with TLS; 0: a free one, `NO_PORT`: there is none. */
  readonly secureClientPort: number;
  readonly secureClientPortAddress: string;
  /** Where users and their passwords are; empty: nowhere. */
  readonly jaasFile: string;
  /** The section that has those who may log in here. */
  readonly saslServerSection: string;
  readonly saslSuperPassword: string;
  readonly sessionRequireClientSaslAuth: boolean;
  readonly fipsMode: boolean;
  /** Of clients that are not through with TLS yet; 0 or less: no limit of one's own. */
  readonly maxHandshakes: number;
  /** Whether nobody gets so far as to TLS while nobody serves. */
  readonly earlyDropsHandshakes: boolean;
  /** Connections that wait to be accepted; -1: as many as is usual. */
  readonly clientPortListenBacklog: number;
  /** Connections from one address; 0: any number. */
  readonly maxClientCnxns: number;
  /** Connections in all; 0: any number. */
  readonly maxCnxns: number;
  /** How long a connection may go without a session. */
  readonly sessionlessConnectionTimeoutMs: number;

  /** More requests than this in process: a connection waits for its answers before it is read again. */
  readonly globalOutstandingLimit: number;
  /** What is stored, or passed on to another server, may be longer than a request by so much. */
  readonly juteMaxBufferExtraBytes: number;
  readonly largeRequestMaxBytes: number;
  /** -1: no request is a large one. */
  readonly largeRequestThresholdBytes: number;

  readonly readOnlyModeEnabled: boolean;
  readonly fourLetterWordsWhitelist: readonly string[];

  /** Null: there is an admin server if its port is set. */
  readonly adminEnableServer: boolean | null;
  /** -1: it is not set. */
  readonly adminServerPort: number;
  /** Empty: all of this machine. */
  readonly adminServerAddress: string;
  /** What the paths of its commands begin with. */
  readonly adminCommandUrl: string;
  /** A connection that is silent for longer is closed. */
  readonly adminIdleTimeoutMs: number;
  /** Snapshots and restores that others ask for are at least so far apart. */
  readonly adminRateLimiterIntervalMs: number;
  readonly adminSnapshotEnabled: boolean;
  readonly adminRestoreEnabled: boolean;
  readonly adminPortUnification: boolean;
  readonly adminForceHttps: boolean;
  readonly adminNeedClientAuth: boolean;

  /** Who measures, by the name of Apache's class for it. */
  readonly metricsProviderClass: string;
  /** Empty: all of this machine. */
  readonly metricsHttpHost: string;
  readonly metricsHttpPort: number;
}

/** What of it stands in the configuration itself. The users are in a file that it names. */
export type SettableConfig = Omit<ServerConfig, 'saslUsers'>;

/** Nobody listens there. */
export const NO_PORT = -1;
