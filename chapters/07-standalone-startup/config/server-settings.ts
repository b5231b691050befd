/**
 * One table of everything that can be set for a server.
 *
 * Nothing else knows a key's name, its default or what it may be: the reader of zoo.cfg and the list that
 * `zoowalk server --list-keys` prints are made from it.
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
  singletonList,
  trueFalseOrUnset,
  trueOrFalse,
  yesOrNo,
} from '#07-standalone-startup/config/value-types.js';
import { MIN_RETAIN_COUNT } from '#27-log-purging/purge.js';
import { MIN_COMMIT_LOG_COUNT } from '#32-storage/committed-log.js';

/** Every setting, in the order in which they settle and are listed. The defaults are those of Apache ZooKeeper 3.9. */
export const SERVER_SETTINGS: SettingsTable<SettableConfig> = {
  dataDir: fileKey('dataDir', nonEmptyText, null, 'Folder for snapshots, and for the log unless dataLogDir is set.'),
  dataLogDir: {
    ...fileKey('dataLogDir', anyText, '', 'Folder for the transaction log. Default: dataDir.'),
    resolve: (value, config) => value || config.dataDir,
  },
  autocreateDataDir: keyOrProperty(
    'datadir.autocreate',
    trueOrFalse,
    'true',
    'Whether folders that are missing are made.',
  ),

  clientPort: fileKey('clientPort', decimal(0, 65535), null, 'Port that clients connect to; 0 picks a free one.'),
  clientPortAddress: {
    ...fileKey('clientPortAddress', localAddress, '0.0.0.0', 'Address to listen on; 0.0.0.0 for all of this machine.'),
    fallback: '127.0.0.1',
  },
  secureClientPort: fileKey(
    'secureClientPort',
    decimal(NO_PORT, 65535),
    String(NO_PORT),
    'Port that clients connect to with TLS; 0 picks a free one, -1: there is none. Then clientPort need not be set.',
  ),
  secureClientPortAddress: {
    ...fileKey(
      'secureClientPortAddress',
      localAddress,
      '0.0.0.0',
      'Address for that; 0.0.0.0 for all of this machine.',
    ),
    fallback: '127.0.0.1',
  },
  clientPortUnification: keyOrProperty(
    'client.portUnification',
    trueOrFalse,
    'false',
    'Whether clientPort takes clients with TLS, too.',
  ),
  maxHandshakes: keyOrProperty(
    'netty.server.outstandingHandshake.limit',
    javaInteger(INT_MIN),
    '-1',
    'Most clients that are not through with TLS yet; more are turned away. -1: 256, and who has waited longest goes.',
  ),
  earlyDropsHandshakes: keyOrProperty(
    'netty.server.earlyDropSecureConnectionHandshakes',
    trueOrFalse,
    'false',
    'true: as long as there is no leader, clients with TLS are turned away before their certificate is looked at.',
  ),
  clientPortListenBacklog: fileKey(
    'clientPortListenBacklog',
    decimal(INT_MIN),
    '-1',
    'How many connections may wait to be accepted; -1 leaves it to the operating system.',
  ),
  maxClientCnxns: fileKey('maxClientCnxns', limit(decimal), '60', 'Most connections from one IP address.'),
  maxCnxns: keyOrProperty('maxCnxns', limit(javaInteger), '0', 'Most connections in all.'),
  sessionlessConnectionTimeoutMs: keyOrProperty(
    'nio.sessionlessCnxnTimeout',
    javaInteger(1),
    '10000',
    'Milliseconds after which a connection that has not opened a session is closed.',
  ),

  tickTimeMs: fileKey(
    'tickTime',
    // Twenty ticks, the longest session, have to fit into the 32 bits of the protocol.
    decimal(1, Math.floor(INT_MAX / 20)),
    '3000',
    'Milliseconds of a tick, the unit of time-outs. Sessions expire on its multiples.',
  ),
  minSessionTimeoutMs: {
    ...fileKey('minSessionTimeout', decimal(INT_MIN), '-1', 'Shortest session, in milliseconds; -1 is 2 ticks.'),
    resolve: (value, config) => (value === -1 ? 2 * config.tickTimeMs : value),
  },
  maxSessionTimeoutMs: {
    ...fileKey('maxSessionTimeout', decimal(-1), '-1', 'Longest session, in milliseconds; -1 is 20 ticks.'),
    resolve: (value, config) => (value === -1 ? 20 * config.tickTimeMs : value),
  },

  snapCount: {
    ...keyOrProperty(
      'snapCount',
      javaInteger(INT_MIN),
      '100000',
      'A snapshot follows after half to all as many writes; at least 2.',
    ),
    resolve: (value) => Math.max(2, value),
  },
  snapSizeLimitBytes: keyOrProperty(
    'snapSizeLimitInKb',
    kilobytes(javaInteger),
    '4194304',
    'A snapshot follows after half to all as much log as this; 0 or less: never for its size.',
  ),
  txnLogSizeLimitBytes: keyOrProperty(
    'txnLogSizeLimitInKb',
    kilobytes(javaInteger),
    '-1',
    'A new log file is begun when this one is as large; 0 or less: only after a snapshot.',
  ),
  snapRetainCount: {
    ...fileKey(
      'autopurge.snapRetainCount',
      decimal(INT_MIN),
      '3',
      'So many snapshots stay when old ones are removed, with the logs after them; at least 3.',
    ),
    resolve: (value) => Math.max(MIN_RETAIN_COUNT, value),
  },
  purgeIntervalMs: fileKey(
    'autopurge.purgeInterval',
    hours,
    '0',
    'Hours between two removals of old snapshots and logs, or a time such as 30m; 0: they pile up.',
  ),
  preAllocSizeBytes: keyOrProperty(
    'preAllocSize',
    kilobytes(decimal),
    '65536',
    'The log is filled with zeroes by as much at a time, 128 KiB at most: syncs are cheaper then. 0 or less: not at all.',
  ),
  forceSync: keyOrProperty('forceSync', yesOrNo, 'yes', 'no: writes are acknowledged before they survive a power cut.'),
  fsyncWarningThresholdMs: keyOrProperty(
    'fsync.warningthresholdms',
    javaInteger(INT_MIN, LONG_MAX),
    '1000',
    'Milliseconds from which a sync of the log is worth a warning.',
  ),
  trustEmptySnapshot: keyOrProperty(
    'snapshot.trust.empty',
    trueOrFalse,
    'false',
    'true: start although there are logs and no snapshot. Only for data of before 3.5.3.',
  ),
  digestEnabled: keyOrProperty(
    'digest.enabled',
    trueOrFalse,
    'true',
    'Whether log and snapshots carry a digest of the tree.',
  ),
  serializeLastProcessedZxid: keyOrProperty(
    'serializeLastProcessedZxid.enabled',
    trueOrFalse,
    'true',
    'Whether a snapshot carries the last transaction in it. A server older than 3.9 does not.',
  ),

  snapshotCompression: keyOrProperty(
    'snapshot.compression.method',
    compression,
    '',
    'How snapshots are packed: gz, which is small, or snappy, which is quick. All kinds are read, whatever this says.',
  ),

  commitLogCount: {
    ...keyOrProperty(
      'commitLogCount',
      decimal(INT_MIN),
      '500',
      'So many transactions stay in memory, for members of an ensemble that were away; at least 500.',
    ),
    resolve: (value) => Math.max(MIN_COMMIT_LOG_COUNT, value),
  },
  snapshotSizeFactor: keyOrProperty(
    'snapshotSizeFactor',
    { ...fraction(-LONG_MAX, 1), allowed: 'a number, at most 1' },
    '0.33',
    'They get more from the log if that is no longer than this part of a snapshot; 0: however long, below 0: never.',
  ),

  globalOutstandingLimit: keyOrProperty(
    'globalOutstandingLimit',
    javaInteger(INT_MIN),
    '1000',
    'Requests in work from which a connection has to wait for its answers before it is read again.',
  ),
  requestThrottleMaxRequests: keyOrProperty(
    'request_throttle_max_requests',
    limit(javaInteger),
    '0',
    'Most requests in work; others wait in a queue before them. A second limit beside globalOutstandingLimit.',
  ),
  requestThrottleStallTimeMs: keyOrProperty(
    'request_throttle_stall_time',
    javaInteger(1),
    '100',
    'Milliseconds after which that queue is looked through for requests that nobody waits for any more.',
  ),
  requestThrottleDropStale: keyOrProperty(
    'request_throttle_drop_stale',
    trueOrFalse,
    'true',
    'Whether such requests are dropped, and their connections closed.',
  ),
  requestStaleConnectionCheck: keyOrProperty(
    'request_stale_connection_check',
    trueOrFalse,
    'true',
    'Whether a request is such a one when its connection is closed.',
  ),
  requestStaleLatencyCheck: keyOrProperty(
    'request_stale_latency_check',
    trueOrFalse,
    'false',
    'Whether a request is such a one when it has waited for longer than the time-out of its session.',
  ),
  throttledOpWaitTimeMs: keyOrProperty(
    'throttled_op_wait_time',
    limit(javaInteger),
    '0',
    'Milliseconds in that queue after which a request fails with ThrottledOp (-127) instead of being done.',
  ),

  connectionThrottleTokens: keyOrProperty(
    'connection_throttle_tokens',
    limit(javaInteger),
    '0',
    'Tokens for sessions that are asked for; who finds none is turned away.',
  ),
  connectionThrottleFillTimeMs: keyOrProperty(
    'connection_throttle_fill_time',
    javaInteger(1),
    '1',
    'Milliseconds in which connection_throttle_fill_count new tokens come.',
  ),
  connectionThrottleFillCount: keyOrProperty(
    'connection_throttle_fill_count',
    javaInteger(1),
    '1',
    'How many new tokens come.',
  ),
  connectionThrottleFreezeTimeMs: keyOrProperty(
    'connection_throttle_freeze_time',
    javaInteger(-1),
    '-1',
    'Milliseconds between changes of the chance to be turned away before the tokens are used up; -1: nobody is.',
  ),
  connectionThrottleDropIncrease: keyOrProperty(
    'connection_throttle_drop_increase',
    fraction(0, 1),
    '0.02',
    'How much that chance grows when there are no tokens.',
  ),
  connectionThrottleDropDecrease: keyOrProperty(
    'connection_throttle_drop_decrease',
    fraction(0, 1),
    '0.002',
    'How much it shrinks when there are enough.',
  ),
  connectionThrottleDecreaseRatio: keyOrProperty(
    'connection_throttle_decrease_ratio',
    fraction(0, 1),
    '0',
    'The part of the tokens that may be gone while there are still enough.',
  ),
  connectionThrottleWeightEnabled: keyOrProperty(
    'connection_throttle_weight_enabled',
    trueOrFalse,
    'false',
    'Whether sessions cost as many tokens as the three weights say; one token otherwise.',
  ),
  connectionThrottleGlobalSessionWeight: keyOrProperty(
    'connection_throttle_global_session_weight',
    javaInteger(1),
    '3',
    'Tokens for a new session. Tokens that are set are multiplied by it.',
  ),
  connectionThrottleRenewSessionWeight: keyOrProperty(
    'connection_throttle_renew_session_weight',
    javaInteger(1),
    '2',
    'Tokens for a session that is taken up again.',
  ),
  connectionThrottleLocalSessionWeight: keyOrProperty(
    'connection_throttle_local_session_weight',
    javaInteger(1),
    '1',
    'Tokens for a local session. The other two weights are not below it.',
  ),

  maxBatchSize: keyOrProperty(
    'maxBatchSize',
    limit(javaInteger),
    '1000',
    'Most writes that share one sync of the log.',
  ),
  flushDelayMs: keyOrProperty(
    'flushDelay',
    javaInteger(0),
    '0',
    'Milliseconds that a write waits for others to share its sync.',
  ),
  maxWriteQueuePollTimeMs: {
    ...keyOrProperty(
      'maxWriteQueuePollTime',
      javaInteger(-1),
      '-1',
      'Milliseconds that it waits at most since the last other one came; -1: a third of flushDelay.',
    ),
    resolve: (value, config) => (value === -1 ? Math.floor(config.flushDelayMs / 3) : value),
  },
  juteMaxBufferBytes: systemProperty(
    'jute.maxbuffer',
    javaInteger(1),
    '0xfffff',
    'Largest request, in bytes. To be the same on all servers and clients.',
  ),
  juteMaxBufferExtraBytes: {
    ...keyOrProperty(
      'jute.maxbuffer.extrasize',
      javaInteger(INT_MIN),
      '-1',
      'A log record or packet between servers may be larger by as many bytes, at least 1024; -1: by jute.maxbuffer.',
    ),
    resolve: (value, config) => Math.max(1024, value === -1 ? config.juteMaxBufferBytes : value),
  },
  largeRequestMaxBytes: keyOrProperty(
    'largeRequestMaxBytes',
    javaInteger(1),
    '104857600',
    'Most bytes of large requests in work; see largeRequestThreshold.',
  ),
  largeRequestThresholdBytes: {
    ...keyOrProperty(
      'largeRequestThreshold',
      javaInteger(INT_MIN),
      '-1',
      'Bytes from which a request is a large one; 0 or less: none is.',
    ),
    resolve: (value) => (value <= 0 ? -1 : value),
  },

  skipAcl: keyOrProperty('skipACL', yesOrNo, 'no', 'yes: everybody may do everything.'),
  superDigest: keyOrProperty(
    'DigestAuthenticationProvider.superDigest',
    anyText,
    '',
    'super:<hash of super:password>: who logs in so may do everything. Default: nobody can.',
  ),
  digestSchemeEnabled: keyOrProperty(
    'DigestAuthenticationProvider.enabled',
    trueOrFalse,
    'true',
    'false: nobody can log in with a password, and no new list may name one.',
  ),
  digestAlgorithm: {
    ...keyOrProperty(
      'DigestAuthenticationProvider.digestAlg',
      enumOf(Object.keys(DIGEST_ALGORITHMS) as DigestAlgorithm[]),
      'SHA1',
      'How passwords are hashed in lists of rights. Lists that were made with another one let nobody in.',
    ),
    fallback: null,
  },
  x509SuperUser: keyOrProperty(
    'X509AuthenticationProvider.superUser',
    anyText,
    '',
    'The name in the certificate of the client that may do everything, such as CN=admin,O=Example. Default: none may.',
  ),
  jaasFile: systemProperty(
    'java.security.auth.login.config',
    anyText,
    '',
    'The JAAS file with the users and passwords for SASL. Default: nobody can log in by it.',
  ),
  saslServerSection: keyOrProperty(
    'sasl.serverconfig',
    nonEmptyText,
    'Server',
    'The section of that file which counts here.',
  ),
  saslSuperUsers: {
    ...keyOrProperty('superUser', singletonList, '', 'A user of SASL who may do everything.'),
    isMultiValued: true,
  },
  saslSuperPassword: keyOrProperty(
    'SASLAuthenticationProvider.superPassword',
    anyText,
    '',
    'The password of the user super, if the file has one. Default: that of the file.',
  ),
  saslAnyUserName: keyOrProperty(
    'letAnySaslUserDoX',
    anyText,
    '',
    'The name by which an entry sasl:NAME of an access list means every user. Default: none.',
  ),
  allowSaslFailedClients: keyOrProperty(
    'allowSaslFailedClients',
    trueOrFalse,
    'false',
    'true: a client whose log-in by SASL fails goes on as nobody.',
  ),
  fipsMode: keyOrProperty(
    'fips-mode',
    trueOrFalse,
    'false',
    'true: there is no DIGEST-MD5, and so no SASL. In Apache ZooKeeper 3.9 that is the default.',
  ),
  sessionRequireClientSaslAuth: keyOrProperty(
    'sessionRequireClientSASLAuth',
    trueOrFalse,
    'false',
    'true: who has not logged in by SASL is refused every request.',
  ),
  enforceAuthEnabled: {
    ...keyOrProperty(
      'enforce.auth.enabled',
      trueOrFalse,
      'false',
      'true: who has not proved who he is, by one of enforce.auth.schemes, is refused every request.',
    ),
    resolve: (value, config) => value || config.sessionRequireClientSaslAuth,
  },
  enforceAuthSchemes: {
    ...keyOrProperty(
      'enforce.auth.schemes',
      commaList,
      '',
      'The schemes that count for enforce.auth.enabled, with commas between them; one of them is enough.',
    ),
    resolve: (value, config) => (config.sessionRequireClientSaslAuth ? [SASL_SCHEME] : value),
  },
  auditEnabled: keyOrProperty(
    'audit.enable',
    trueOrFalse,
    'false',
    'Whether the log also tells who has changed something, or tried to, in lines that begin with AUDIT.',
  ),
  enforceQuota: keyOrProperty(
    'enforceQuota',
    trueOrFalse,
    'false',
    'true: a write above a hard quota fails, and one above a soft quota is logged.',
  ),
  extendedTypesEnabled: keyOrProperty(
    'extendedTypesEnabled',
    trueOrFalse,
    'false',
    'Whether nodes with a time to live are allowed.',
  ),
  closeSessionTxnEnabled: keyOrProperty(
    'closeSessionTxn.enabled',
    trueOrFalse,
    'true',
    'Whether the log says which nodes went with their session. A server older than 3.6 cannot read it.',
  ),
  readOnlyModeEnabled: systemProperty(
    'readonlymode.enabled',
    trueOrFalse,
    'false',
    'Whether a member that finds no leader serves clients that are content with reading what it knows.',
  ),
  fourLetterWordsWhitelist: {
    ...keyOrProperty(
      '4lw.commands.whitelist',
      commaList,
      'srvr',
      'Four-letter words that are answered; * for all. srvr is always.',
    ),
    resolve: (value, config) => [...new Set([...value, 'srvr', ...(config.readOnlyModeEnabled ? ['isro'] : [])])],
  },

  adminEnableServer: {
    ...keyOrProperty(
      'admin.enableServer',
      trueFalseOrUnset,
      '',
      'Whether there is an admin server, which answers by HTTP. Default: if admin.serverPort is set.',
    ),
    fallback: 'false',
  },
  adminServerPort: keyOrProperty(
    'admin.serverPort',
    javaInteger(-1, 65535),
    '-1',
    'Its port; -1: 8080, if there is one.',
  ),
  adminServerAddress: keyOrProperty(
    'admin.serverAddress',
    localAddress,
    '0.0.0.0',
    'Its address; 0.0.0.0 for all of this machine.',
  ),
  adminCommandUrl: keyOrProperty(
    'admin.commandURL',
    nonEmptyText,
    '/commands',
    'What the paths of its commands begin with.',
  ),
  adminIdleTimeoutMs: keyOrProperty(
    'admin.idleTimeout',
    javaInteger(1),
    '30000',
    'Milliseconds of silence after which one of its connections is closed.',
  ),
  adminRateLimiterIntervalMs: keyOrProperty(
    'admin.rateLimiterIntervalInMS',
    javaInteger(0),
    '300000',
    'Least milliseconds between two of its snapshots, and between two restores.',
  ),
  adminSnapshotEnabled: keyOrProperty('admin.snapshot.enabled', trueOrFalse, 'true', 'Whether it hands out snapshots.'),
  adminRestoreEnabled: keyOrProperty(
    'admin.restore.enabled',
    trueOrFalse,
    'true',
    'Whether it takes a snapshot for all data.',
  ),
  adminPortUnification: keyOrProperty(
    'admin.portUnification',
    trueOrFalse,
    'false',
    'Whether it answers by HTTPS, too, with the key and certificate of ssl.quorum.keyStore.',
  ),
  adminForceHttps: keyOrProperty(
    'admin.forceHttps',
    trueOrFalse,
    'false',
    'Whether it answers by HTTPS only, with those.',
  ),
  adminNeedClientAuth: keyOrProperty(
    'admin.needClientAuth',
    trueOrFalse,
    'false',
    'Whether who comes by HTTPS must show a certificate that ssl.quorum.trustStore vouches for.',
  ),

  metricsProviderClass: fileKey(
    'metricsProvider.className',
    anyText,
    '',
    'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider: Prometheus can collect the metrics.',
  ),
  metricsHttpHost: fileKey('metricsProvider.httpHost', localAddress, '0.0.0.0', 'From which address; 0.0.0.0 for all.'),
  metricsHttpPort: fileKey('metricsProvider.httpPort', decimal(0, 65535), '7000', 'From which port, at /metrics.'),

  containerCheckIntervalMs: systemProperty(
    'znode.container.checkIntervalMs',
    javaInteger(1),
    '60000',
    'Milliseconds between two searches for empty containers and nodes that have outlived their time.',
  ),
  containerMaxPerMinute: systemProperty(
    'znode.container.maxPerMinute',
    javaInteger(1),
    '10000',
    'Most of them removed in a minute.',
  ),
  containerMaxNeverUsedIntervalMs: systemProperty(
    'znode.container.maxNeverUsedIntervalMs',
    javaInteger(0),
    '0',
    'Milliseconds after which a container that never had a child is removed too; 0: never.',
  ),
};

/** What `ServerConfig` can't do without: the rest has defaults. */
export type PartialServerConfig = Partial<ServerConfig> & Pick<ServerConfig, 'dataDir' | 'clientPort'>;

/** A whole configuration: what was given, Apache ZooKeeper's defaults for the rest. */
export function withDefaults(overrides: PartialServerConfig): ServerConfig {
  return { ...resolveSettings(SERVER_SETTINGS, overrides), saslUsers: overrides.saslUsers ?? null };
}

/** The table as rows. What a row's values are is known by its field only, hence `unknown`. */
export function settings(): [keyof SettableConfig, Setting<unknown, ServerConfig>][] {
  return Object.entries(SERVER_SETTINGS) as [keyof SettableConfig, Setting<unknown, ServerConfig>][];
}
