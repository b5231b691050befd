/**
 * The table of all server settings.
 *
 * It is the only place that defines a key's name, default and valid values. Both the zoo.cfg reader and `zoowalk server
 * --list-keys` are driven by it.
 */
import { DIGEST_ALGORITHMS, type DigestAlgorithm, SASL_SCHEME } from '#03-acl/auth-providers.js';
import { NO_PORT, type ServerConfig, type SettableConfig } from '#07-standalone-startup/config/server-config.js';
import {
  fileKey,
  keyOrProperty,
  resolveSettings,
  type Setting,
  type SettingsTable,
  systemProperty,
} from '#07-standalone-startup/config/setting.js';
import {
  anyText,
  commaList,
  compression,
  decimal,
  enumOf,
  fraction,
  hours,
  INT_MAX,
  INT_MIN,
  javaInteger,
  kilobytes,
  LONG_MAX,
  limit,
  localAddress,
  nonEmptyText,
  orUnset,
  securitySwitch,
  singletonList,
  trueOrFalse,
  yesOrNo,
} from '#07-standalone-startup/config/value-types.js';
import { MIN_RETAIN_COUNT } from '#27-log-purging/purge.js';
import { MIN_COMMIT_LOG_COUNT } from '#32-storage/history/committed-log.js';

/** With a lower `jute.maxbuffer`, no client could connect. */
const CONNECT_REQUEST_BYTES = 45;
/**
 * A four-letter word is recognized as an invalid frame length, so the limit must be below any that starts with a letter.
 * It also leaves room for what a log entry, a quorum packet or a reply adds, whose lengths are signed 32-bit integers.
 */
const MAX_REQUEST_BYTES = 0x4000_0000;

/** All settings, in the order in which they are resolved and listed. The defaults match Apache ZooKeeper 3.9. */
export const SERVER_SETTINGS: SettingsTable<SettableConfig> = {
  dataDir: fileKey(
    'dataDir',
    nonEmptyText,
    null,
    'Directory for snapshots, and for the transaction log unless dataLogDir is set.',
  ),
  dataLogDir: {
    ...fileKey('dataLogDir', anyText, '', 'Directory for the transaction log. Default: dataDir.'),
    resolve: (value, config) => value || config.dataDir,
  },
  autocreateDataDir: keyOrProperty(
    'datadir.autocreate',
    trueOrFalse,
    'true',
    'Whether to create missing data directories.',
  ),

  clientPort: fileKey('clientPort', decimal(0, 65535), null, 'Port that clients connect to; 0 picks a free port.'),
  clientPortAddress: {
    ...fileKey('clientPortAddress', localAddress, '0.0.0.0', 'Address to listen on; 0.0.0.0 for all interfaces.'),
    fallback: '127.0.0.1',
  },
  secureClientPort: fileKey(
    'secureClientPort',
    decimal(NO_PORT, 65535),
    String(NO_PORT),
    'Port for TLS clients; 0 picks a free port, and -1 disables it. If it is enabled, clientPort is optional.',
  ),
  secureClientPortAddress: {
    ...fileKey(
      'secureClientPortAddress',
      localAddress,
      '0.0.0.0',
      'Address to listen on for TLS clients; 0.0.0.0 for all interfaces.',
    ),
    fallback: '127.0.0.1',
  },
  clientPortUnification: keyOrProperty(
    'client.portUnification',
    trueOrFalse,
    'false',
    'Whether clientPort also accepts TLS connections.',
  ),
  maxHandshakes: keyOrProperty(
    'netty.server.outstandingHandshake.limit',
    javaInteger(INT_MIN),
    '-1',
    'Maximum number of concurrent TLS handshakes; further connections are rejected. With -1, the limit is 256 and the oldest handshake is dropped instead.',
  ),
  earlyDropsHandshakes: keyOrProperty(
    'netty.server.earlyDropSecureConnectionHandshakes',
    trueOrFalse,
    'false',
    'Whether to drop TLS connections before the handshake while there is no leader.',
  ),
  clientPortListenBacklog: fileKey(
    'clientPortListenBacklog',
    decimal(INT_MIN),
    '-1',
    'Length of the accept queue; -1 uses the system default.',
  ),
  clientTcpKeepAlive: keyOrProperty(
    'clientTcpKeepAlive',
    trueOrFalse,
    'false',
    'Whether to enable TCP keepalive on client connections.',
  ),
  maxClientCnxns: fileKey('maxClientCnxns', limit(decimal), '60', 'Maximum number of connections from one IP address.'),
  maxCnxns: keyOrProperty('maxCnxns', limit(javaInteger), '0', 'Maximum total number of connections.'),
  sessionlessConnectionTimeoutMs: keyOrProperty(
    'nio.sessionlessCnxnTimeout',
    javaInteger(1),
    '10000',
    'Timeout in milliseconds for a connection to establish a session.',
  ),

  tickTimeMs: fileKey(
    'tickTime',
    // The default maximum session timeout, 20 ticks, must fit in the protocol's signed 32-bit field.
    decimal(1, Math.floor(INT_MAX / 20)),
    '3000',
    'Length of a tick in milliseconds, the basic unit of timeouts. Sessions expire on tick boundaries.',
  ),
  minSessionTimeoutMs: {
    ...fileKey(
      'minSessionTimeout',
      decimal(INT_MIN),
      '-1',
      'Minimum session timeout in milliseconds; -1 means 2 ticks.',
    ),
    resolve: (value, config) => (value === -1 ? 2 * config.tickTimeMs : value),
  },
  maxSessionTimeoutMs: {
    ...fileKey('maxSessionTimeout', decimal(-1), '-1', 'Maximum session timeout in milliseconds; -1 means 20 ticks.'),
    resolve: (value, config) => (value === -1 ? 20 * config.tickTimeMs : value),
  },

  snapCount: {
    ...keyOrProperty(
      'snapCount',
      javaInteger(INT_MIN),
      '100000',
      'Take a snapshot after a random number of transactions between half this value and this value. Minimum: 2.',
    ),
    resolve: (value) => Math.max(2, value),
  },
  snapSizeLimitBytes: keyOrProperty(
    'snapSizeLimitInKb',
    kilobytes(javaInteger),
    '4194304',
    'Take a snapshot after the log has grown by a random amount between half this size and this size; 0 or less disables this trigger.',
  ),
  txnLogSizeLimitBytes: keyOrProperty(
    'txnLogSizeLimitInKb',
    kilobytes(javaInteger),
    '-1',
    'Roll the transaction log when it reaches this size; with 0 or less, it rolls only at a snapshot.',
  ),
  snapRetainCount: {
    ...fileKey(
      'autopurge.snapRetainCount',
      decimal(INT_MIN),
      '3',
      'Number of snapshots that a purge retains, along with the logs that follow them. Minimum: 3.',
    ),
    resolve: (value) => Math.max(MIN_RETAIN_COUNT, value),
  },
  purgeIntervalMs: fileKey(
    'autopurge.purgeInterval',
    hours,
    '0',
    'Interval between purges of old snapshots and logs, in hours or with a unit (30m); 0 disables purging.',
  ),
  preAllocSizeBytes: keyOrProperty(
    'preAllocSize',
    kilobytes(decimal),
    '65536',
    'Preallocate the transaction log in zero-filled blocks of this size, capped at 128 KiB, to make fsync cheaper; 0 or less disables it.',
  ),
  forceSync: keyOrProperty(
    'forceSync',
    yesOrNo,
    'yes',
    'Whether to fsync the log before acknowledging a write. With no, a power loss can lose acknowledged writes.',
  ),
  fsyncWarningThresholdMs: keyOrProperty(
    'fsync.warningthresholdms',
    javaInteger(INT_MIN, LONG_MAX),
    '1000',
    'Threshold in milliseconds for logging a warning about a slow fsync.',
  ),
  trustEmptySnapshot: keyOrProperty(
    'snapshot.trust.empty',
    trueOrFalse,
    'false',
    'Whether to start when there are transaction logs but no snapshot. Only for data written before ZooKeeper 3.5.3.',
  ),
  digestEnabled: keyOrProperty(
    'digest.enabled',
    trueOrFalse,
    'true',
    'Whether to store a digest of the data tree in the log and in snapshots.',
  ),
  serializeLastProcessedZxid: keyOrProperty(
    'serializeLastProcessedZxid.enabled',
    trueOrFalse,
    'true',
    'Whether snapshots record the last processed zxid. Servers older than 3.9 do not write it.',
  ),

  snapshotCompression: keyOrProperty(
    'snapshot.compression.method',
    compression,
    '',
    'Snapshot compression: gz (smaller) or snappy (faster). All formats can be read regardless of this setting.',
  ),

  commitLogCount: {
    ...keyOrProperty(
      'commitLogCount',
      decimal(INT_MIN),
      '500',
      'Number of committed transactions kept in memory to synchronize lagging ensemble members. Minimum: 500.',
    ),
    resolve: (value) => Math.max(MIN_COMMIT_LOG_COUNT, value),
  },
  snapshotSizeFactor: keyOrProperty(
    'snapshotSizeFactor',
    { ...fraction(-LONG_MAX, 1), allowed: 'a number, at most 1' },
    '0.33',
    'Synchronize a lagging member from the on-disk log if the part it needs is at most this fraction of the snapshot size; with 0, the snapshot size is ignored, and with a negative value, the log is never used.',
  ),

  globalOutstandingLimit: keyOrProperty(
    'globalOutstandingLimit',
    javaInteger(INT_MIN),
    '1000',
    'Above this many outstanding requests, the server stops reading from connections that are waiting for replies.',
  ),
  requestThrottleMaxRequests: keyOrProperty(
    'request_throttle_max_requests',
    limit(javaInteger),
    '0',
    'Maximum number of requests in process; the rest wait in the throttler queue. Applies in addition to globalOutstandingLimit.',
  ),
  requestThrottleStallTimeMs: keyOrProperty(
    'request_throttle_stall_time',
    javaInteger(1),
    '100',
    'Interval in milliseconds between scans of the throttler queue for stale requests.',
  ),
  requestThrottleDropStale: keyOrProperty(
    'request_throttle_drop_stale',
    trueOrFalse,
    'true',
    'Whether to drop stale requests from the throttler queue and close their connections.',
  ),
  requestStaleConnectionCheck: keyOrProperty(
    'request_stale_connection_check',
    trueOrFalse,
    'true',
    'Whether a request is stale once its connection is closed.',
  ),
  requestStaleLatencyCheck: keyOrProperty(
    'request_stale_latency_check',
    trueOrFalse,
    'false',
    'Whether a request is stale once it has waited longer than its session timeout.',
  ),
  throttledOpWaitTimeMs: keyOrProperty(
    'throttled_op_wait_time',
    limit(javaInteger),
    '0',
    'Milliseconds that a request may wait in the throttler queue before it fails with ThrottledOp (-127).',
  ),

  connectionThrottleTokens: keyOrProperty(
    'connection_throttle_tokens',
    limit(javaInteger),
    '0',
    'Size of the token bucket for connect requests. A request that finds too few tokens is rejected.',
  ),
  connectionThrottleFillTimeMs: keyOrProperty(
    'connection_throttle_fill_time',
    javaInteger(1),
    '1',
    'Interval in milliseconds at which connection_throttle_fill_count tokens are added.',
  ),
  connectionThrottleFillCount: keyOrProperty(
    'connection_throttle_fill_count',
    javaInteger(1),
    '1',
    'Number of tokens added per refill.',
  ),
  connectionThrottleFreezeTimeMs: keyOrProperty(
    'connection_throttle_freeze_time',
    javaInteger(-1),
    '-1',
    'Minimum interval in milliseconds between adjustments of the probability of dropping a connection early; -1 disables early dropping.',
  ),
  connectionThrottleDropIncrease: keyOrProperty(
    'connection_throttle_drop_increase',
    fraction(0, 1),
    '0.02',
    'Amount by which the drop probability increases when the bucket is empty.',
  ),
  connectionThrottleDropDecrease: keyOrProperty(
    'connection_throttle_drop_decrease',
    fraction(0, 1),
    '0.002',
    'Amount by which the drop probability decreases when the bucket is full enough.',
  ),
  connectionThrottleDecreaseRatio: keyOrProperty(
    'connection_throttle_decrease_ratio',
    fraction(0, 1),
    '0',
    'Fraction of the tokens that may be missing while the bucket still counts as full enough.',
  ),
  connectionThrottleWeightEnabled: keyOrProperty(
    'connection_throttle_weight_enabled',
    trueOrFalse,
    'false',
    'Whether a connect request costs its session weight in tokens instead of one token.',
  ),
  connectionThrottleGlobalSessionWeight: keyOrProperty(
    'connection_throttle_global_session_weight',
    javaInteger(1),
    '3',
    'Token cost of a new global session. The bucket size is multiplied by this weight.',
  ),
  connectionThrottleRenewSessionWeight: keyOrProperty(
    'connection_throttle_renew_session_weight',
    javaInteger(1),
    '2',
    'Token cost of resuming a session.',
  ),
  connectionThrottleLocalSessionWeight: keyOrProperty(
    'connection_throttle_local_session_weight',
    javaInteger(1),
    '1',
    'Token cost of a new local session. It is also the minimum for the other two weights.',
  ),

  maxBatchSize: keyOrProperty(
    'maxBatchSize',
    limit(javaInteger),
    '1000',
    'Maximum number of writes that share one fsync (group commit).',
  ),
  flushDelayMs: keyOrProperty(
    'flushDelay',
    javaInteger(0),
    '0',
    'Milliseconds that a write waits for others to share its fsync.',
  ),
  maxWriteQueuePollTimeMs: {
    ...keyOrProperty(
      'maxWriteQueuePollTime',
      javaInteger(-1, LONG_MAX),
      '-1',
      'Flush a delayed batch early if no write has arrived for this many milliseconds; -1 means a third of flushDelay.',
    ),
    resolve: (value, config) => (value === -1 ? Math.floor(config.flushDelayMs / 3) : value),
  },
  juteMaxBufferBytes: {
    ...systemProperty(
      'jute.maxbuffer',
      javaInteger(CONNECT_REQUEST_BYTES),
      '0xfffff',
      'Maximum request size in bytes, capped at 1 GiB. Use the same value on all servers and clients.',
    ),
    resolve: (value) => Math.min(value, MAX_REQUEST_BYTES),
  },
  juteMaxBufferExtraBytes: {
    ...keyOrProperty(
      'jute.maxbuffer.extrasize',
      javaInteger(INT_MIN),
      '-1',
      'Bytes by which a log record or quorum packet may exceed jute.maxbuffer; -1 means the value of jute.maxbuffer. Minimum: 1024.',
    ),
    resolve: (value, config) => Math.max(1024, value === -1 ? config.juteMaxBufferBytes : value),
  },
  largeRequestMaxBytes: keyOrProperty(
    'largeRequestMaxBytes',
    javaInteger(1),
    '104857600',
    'Maximum total size in bytes of outstanding large requests; see largeRequestThreshold.',
  ),
  largeRequestThresholdBytes: {
    ...keyOrProperty(
      'largeRequestThreshold',
      javaInteger(INT_MIN),
      '-1',
      'Size in bytes above which a request counts as large; 0 or less disables the limit.',
    ),
    resolve: (value) => (value <= 0 ? -1 : value),
  },

  skipAcl: keyOrProperty('skipACL', yesOrNo, 'no', 'Whether to skip ACL checks, which gives every client full access.'),
  superDigest: keyOrProperty(
    'DigestAuthenticationProvider.superDigest',
    anyText,
    '',
    'Digest of the superuser, who bypasses ACLs: super:<hash of super:password>. Default: no superuser.',
  ),
  digestSchemeEnabled: keyOrProperty(
    'DigestAuthenticationProvider.enabled',
    trueOrFalse,
    'true',
    'Whether the digest scheme is enabled. If false, clients cannot authenticate with it and new ACLs cannot use it.',
  ),
  digestAlgorithm: {
    ...keyOrProperty(
      'DigestAuthenticationProvider.digestAlg',
      enumOf(Object.keys(DIGEST_ALGORITHMS) as DigestAlgorithm[]),
      'SHA1',
      'Hash algorithm for passwords in digest ACLs. ACL entries created with another algorithm match no client.',
    ),
    fallback: null,
  },
  x509SuperUser: keyOrProperty(
    'X509AuthenticationProvider.superUser',
    anyText,
    '',
    'Certificate subject of the superuser, who bypasses ACLs, such as CN=admin,O=Example. Default: no superuser.',
  ),
  jaasFile: systemProperty(
    'java.security.auth.login.config',
    anyText,
    '',
    'JAAS file with the users and passwords for SASL. Default: none, so SASL authentication fails.',
  ),
  saslServerSection: keyOrProperty(
    'sasl.serverconfig',
    nonEmptyText,
    'Server',
    'Section of the JAAS file that lists the users for client connections.',
  ),
  saslSuperUsers: {
    ...keyOrProperty('superUser', singletonList, '', 'A SASL user who bypasses ACLs.'),
    isMultiValued: true,
  },
  saslSuperPassword: keyOrProperty(
    'SASLAuthenticationProvider.superPassword',
    anyText,
    '',
    'Overrides the password of the user super, if the JAAS file defines that user.',
  ),
  saslAnyUserName: keyOrProperty(
    'letAnySaslUserDoX',
    anyText,
    '',
    'A name for which the ACL entry sasl:NAME matches every SASL user. Default: none.',
  ),
  allowSaslFailedClients: keyOrProperty(
    'allowSaslFailedClients',
    trueOrFalse,
    'false',
    'Whether a client that fails SASL authentication may continue unauthenticated.',
  ),
  fipsMode: keyOrProperty(
    'fips-mode',
    trueOrFalse,
    'false',
    'Whether to disable DIGEST-MD5, and therefore SASL, between servers. Apache ZooKeeper 3.9 defaults to true.',
  ),
  sessionRequireClientSaslAuth: keyOrProperty(
    'sessionRequireClientSASLAuth',
    securitySwitch,
    'false',
    'Whether to reject all requests from clients that have not authenticated with SASL.',
  ),
  enforceAuthEnabled: {
    ...keyOrProperty(
      'enforce.auth.enabled',
      securitySwitch,
      'false',
      'Whether to reject all requests from clients that have not authenticated with one of enforce.auth.schemes.',
    ),
    resolve: (value, config) => value || config.sessionRequireClientSaslAuth,
  },
  enforceAuthSchemes: {
    ...keyOrProperty(
      'enforce.auth.schemes',
      commaList,
      '',
      'Comma-separated schemes that satisfy enforce.auth.enabled. Any one of them is sufficient.',
    ),
    resolve: (value, config) => (config.sessionRequireClientSaslAuth ? [SASL_SCHEME] : value),
  },
  ensembleNames: keyOrProperty(
    'ensembleAuthName',
    commaList,
    '',
    'Comma-separated names of this ensemble. A client that states another name with addauth ensemble is disconnected.',
  ),
  auditEnabled: keyOrProperty(
    'audit.enable',
    securitySwitch,
    'false',
    'Whether to log successful and failed changes with their user, in lines that start with AUDIT.',
  ),
  enforceQuota: keyOrProperty(
    'enforceQuota',
    trueOrFalse,
    'false',
    'Whether to reject writes that exceed a hard quota and log those that exceed a soft quota.',
  ),
  extendedTypesEnabled: keyOrProperty('extendedTypesEnabled', trueOrFalse, 'false', 'Whether to allow TTL nodes.'),
  closeSessionTxnEnabled: keyOrProperty(
    'closeSessionTxn.enabled',
    trueOrFalse,
    'true',
    'Whether a closeSession transaction lists the ephemeral nodes that it deletes. Servers older than 3.6 ignore the list.',
  ),
  readOnlyModeEnabled: systemProperty(
    'readonlymode.enabled',
    trueOrFalse,
    'false',
    'Whether an ensemble member without a leader serves reads to clients that accept read-only mode.',
  ),
  fourLetterWordsWhitelist: {
    ...keyOrProperty(
      '4lw.commands.whitelist',
      commaList,
      'srvr',
      'Enabled four-letter words; * enables all. srvr is always enabled.',
    ),
    resolve: (value, config) => [...new Set([...value, 'srvr', ...(config.readOnlyModeEnabled ? ['isro'] : [])])],
  },

  adminEnableServer: keyOrProperty(
    'admin.enableServer',
    orUnset(trueOrFalse),
    '',
    'Whether to start the HTTP admin server. Default: true with a zoo.cfg, or if admin.serverPort is set.',
  ),
  adminServerPort: keyOrProperty(
    'admin.serverPort',
    javaInteger(-1, 65535),
    '-1',
    'Port of the admin server; -1 means 8080.',
  ),
  adminServerAddress: keyOrProperty(
    'admin.serverAddress',
    orUnset(localAddress),
    '',
    'Address of the admin server; 0.0.0.0 for all interfaces. Default: that of the client port.',
  ),
  adminCommandUrl: keyOrProperty('admin.commandURL', nonEmptyText, '/commands', 'URL prefix of the admin commands.'),
  adminIdleTimeoutMs: keyOrProperty(
    'admin.idleTimeout',
    javaInteger(1),
    '30000',
    'Idle timeout in milliseconds for admin server connections.',
  ),
  adminRateLimiterIntervalMs: keyOrProperty(
    'admin.rateLimiterIntervalInMS',
    javaInteger(0),
    '300000',
    'Minimum interval in milliseconds between two snapshot commands, and between two restore commands.',
  ),
  adminSnapshotEnabled: keyOrProperty(
    'admin.snapshot.enabled',
    trueOrFalse,
    'true',
    'Whether the admin server allows snapshot downloads.',
  ),
  adminRestoreEnabled: keyOrProperty(
    'admin.restore.enabled',
    trueOrFalse,
    'true',
    'Whether the admin server allows replacing all data with an uploaded snapshot.',
  ),
  adminPortUnification: keyOrProperty(
    'admin.portUnification',
    trueOrFalse,
    'false',
    'Whether the admin server also accepts HTTPS, using the key and certificate in ssl.quorum.keyStore.',
  ),
  adminForceHttps: keyOrProperty(
    'admin.forceHttps',
    securitySwitch,
    'false',
    'Whether the admin server accepts only HTTPS, using the key and certificate in ssl.quorum.keyStore.',
  ),
  adminNeedClientAuth: keyOrProperty(
    'admin.needClientAuth',
    securitySwitch,
    'false',
    'Whether HTTPS clients of the admin server must present a certificate trusted by ssl.quorum.trustStore.',
  ),
  adminUsesXForwardedFor: keyOrProperty(
    'IPAuthenticationProvider.usexforwardedfor',
    trueOrFalse,
    'false',
    'Whether the admin server takes the address for ip ACLs from the X-Forwarded-For header. Safe only behind a proxy that sets it.',
  ),

  metricsProviderClass: fileKey(
    'metricsProvider.className',
    anyText,
    '',
    'Set to org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider to export metrics to Prometheus.',
  ),
  metricsHttpHost: fileKey(
    'metricsProvider.httpHost',
    localAddress,
    '0.0.0.0',
    'Address of the metrics endpoint; 0.0.0.0 for all interfaces.',
  ),
  metricsHttpPort: fileKey('metricsProvider.httpPort', decimal(0, 65535), '7000', 'Port of the /metrics endpoint.'),

  containerCheckIntervalMs: systemProperty(
    'znode.container.checkIntervalMs',
    javaInteger(1),
    '60000',
    'Interval in milliseconds between scans for empty containers and expired TTL nodes.',
  ),
  containerMaxPerMinute: systemProperty(
    'znode.container.maxPerMinute',
    javaInteger(1),
    '10000',
    'Maximum number of container and TTL nodes deleted per minute.',
  ),
  containerMaxNeverUsedIntervalMs: systemProperty(
    'znode.container.maxNeverUsedIntervalMs',
    javaInteger(0, LONG_MAX),
    '0',
    'Milliseconds after which a container that never had a child is deleted; 0 means never.',
  ),
};

/** A configuration in which only the fields without a default are required. */
export type PartialServerConfig = Partial<ServerConfig> & Pick<ServerConfig, 'dataDir' | 'clientPort'>;

/** Completes a configuration with Apache ZooKeeper's defaults. */
export function withDefaults(overrides: PartialServerConfig): ServerConfig {
  return { ...resolveSettings(SERVER_SETTINGS, overrides), saslUsers: overrides.saslUsers ?? null };
}

/** The table's rows. Each field has its own value type, hence `unknown`. */
export function settings(): [keyof SettableConfig, Setting<unknown, ServerConfig>][] {
  return Object.entries(SERVER_SETTINGS) as [keyof SettableConfig, Setting<unknown, ServerConfig>][];
}
