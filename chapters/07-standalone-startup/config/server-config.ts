/** The server's configuration type. The keys and defaults are in `server-settings.ts`. */
import type { AccessSettings } from '#03-acl/access-control.js';
import type { EnsembleAuthSettings } from '#03-acl/schemes/ensemble-auth.js';
import type { SaslSettings } from '#03-acl/schemes/sasl-login.js';
import type { ConnectionThrottleSettings } from '#09-session-creation/connection-throttle.js';
import type { HandshakeServer, KnownSession } from '#09-session-creation/session-handshake.js';
import type { AuditSettings } from '#12-request-processors/audit/audit-log.js';
import type { BatchSettings } from '#12-request-processors/flush/tuned-sync-processor.js';
import type { PrimarySettings } from '#12-request-processors/primary-chain.js';
import type { ThrottleSettings } from '#12-request-processors/throttling/request-throttler.js';
import type { DatabaseSettings } from '#32-storage/database/database-settings.js';

/**
 * The settings of the server's components, plus the server-wide ones. `SERVER_SETTINGS` maps each field to its zoo.cfg
 * key.
 *
 * @apache server.ServerConfig
 */
export interface ServerConfig
  extends AccessSettings,
    AuditSettings,
    BatchSettings,
    ConnectionThrottleSettings,
    EnsembleAuthSettings,
    PrimarySettings,
    SaslSettings,
    ThrottleSettings,
    Required<Omit<DatabaseSettings, 'maxElementBytes' | 'barrier'>>,
    Pick<HandshakeServer<KnownSession>, 'minSessionTimeoutMs' | 'maxSessionTimeoutMs'> {
  /** 0 picks a free port. With `NO_PORT`, all clients must use TLS. */
  readonly clientPort: number;
  /** Empty for all interfaces. */
  readonly clientPortAddress: string;
  /** The TLS port. 0 picks a free port, and `NO_PORT` disables it. */
  readonly secureClientPort: number;
  readonly secureClientPortAddress: string;
  /** The path of the JAAS file with users and passwords, or empty if there is none. */
  readonly jaasFile: string;
  /** The JAAS section that lists this server's users. */
  readonly saslServerSection: string;
  readonly saslSuperPassword: string;
  readonly sessionRequireClientSaslAuth: boolean;
  readonly fipsMode: boolean;
  /** The maximum number of concurrent TLS handshakes. 0 or less sets no explicit limit. */
  readonly maxHandshakes: number;
  /** Whether to drop connections before the TLS handshake while the server is not serving. */
  readonly earlyDropsHandshakes: boolean;
  /** The length of the accept queue, or -1 for the default. */
  readonly clientPortListenBacklog: number;
  readonly clientTcpKeepAlive: boolean;
  /** The maximum number of connections from one IP address, or 0 for no limit. */
  readonly maxClientCnxns: number;
  /** The maximum total number of connections, or 0 for no limit. */
  readonly maxCnxns: number;
  /** How long a connection may stay open without a session. */
  readonly sessionlessConnectionTimeoutMs: number;

  /** Above this many outstanding requests, the server stops reading from connections that are waiting for replies. */
  readonly globalOutstandingLimit: number;
  /** How much longer than `jute.maxbuffer` a stored or forwarded record may be. */
  readonly juteMaxBufferExtraBytes: number;
  readonly largeRequestMaxBytes: number;
  /** -1 disables the limit on large requests. */
  readonly largeRequestThresholdBytes: number;

  readonly readOnlyModeEnabled: boolean;
  readonly fourLetterWordsWhitelist: readonly string[];

  /** If null, the admin server is enabled when its port is set or the server runs from a zoo.cfg. */
  readonly adminEnableServer: boolean | null;
  /** -1 if unset. */
  readonly adminServerPort: number;
  /** Empty for all interfaces, and null for that of the client port. */
  readonly adminServerAddress: string | null;
  /** The URL prefix of admin commands. */
  readonly adminCommandUrl: string;
  /** Connections that are idle for longer are closed. */
  readonly adminIdleTimeoutMs: number;
  /** The minimum interval between snapshot or restore commands. */
  readonly adminRateLimiterIntervalMs: number;
  readonly adminSnapshotEnabled: boolean;
  readonly adminRestoreEnabled: boolean;
  readonly adminPortUnification: boolean;
  readonly adminForceHttps: boolean;
  readonly adminNeedClientAuth: boolean;
  /** Whether the `ip` identity of an admin request comes from its X-Forwarded-For header. */
  readonly adminUsesXForwardedFor: boolean;

  /** The metrics provider, identified by Apache's class name. */
  readonly metricsProviderClass: string;
  /** Empty for all interfaces. */
  readonly metricsHttpHost: string;
  readonly metricsHttpPort: number;
}

/** The fields set directly by configuration keys. The others come from the JAAS file and the `authProvider` keys. */
export type SettableConfig = Omit<ServerConfig, 'saslUsers' | 'hasEnsembleScheme'>;

/** The port number of a disabled listener. */
export const NO_PORT = -1;

/** Headroom above `jute.maxbuffer` for the fields that a server adds when it stores a request. */
const MIN_EXTRA_BYTES = 1024;

/** The maximum length of a string or buffer accepted during deserialization. */
export const maxElementBytes = (config: ServerConfig): number =>
  config.juteMaxBufferBytes + Math.max(config.juteMaxBufferExtraBytes, MIN_EXTRA_BYTES);
