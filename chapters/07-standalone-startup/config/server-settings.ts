/**
 * One table of everything that can be set for a server.
 *
 * Nothing else knows a key's name, its default or what it may be: the reader of zoo.cfg and the list that
 * `zoowalk server --list-keys` prints are made from it.
 */
import { DIGEST_ALGORITHMS, type DigestAlgorithm, SASL_SCHEME } from '#03-acl/auth-providers.js';
import { NO_PORT, type ServerConfig, type SettableConfig } from '#07-standalone-startup/config/server-config.js';
import {
  asProperty,
  inFile,
  type Setting,
  type SettingsOf,
  settled,
  shared,
} from '#07-standalone-startup/config/setting.js';
import {
  anyText,
  commaList,
  compression,
  decimal,
  decoded,
  fraction,
  hours,
  INT_MAX,
  INT_MIN,
  kilobytes,
  LARGEST,
  limit,
  oneOfWords,
  ownHost,
  singleText,
  someText,
  trueFalseOrUnset,
  trueOrFalse,
  yesOrNo,
} from '#07-standalone-startup/config/value-types.js';
import { MIN_RETAIN_COUNT } from '#27-log-purging/purge.js';
import { MIN_COMMIT_LOG_COUNT } from '#32-storage/committed-log.js';

/** Every setting, in the order in which they settle and are listed. The defaults are those of Apache ZooKeeper 3.9. */
export const SERVER_SETTINGS: SettingsOf<SettableConfig> = {
  dataDir: inFile('dataDir', someText, null, 'Folder for snapshots, and for the log unless dataLogDir is set.'),
  dataLogDir: {
    ...inFile('dataLogDir', anyText, '', 'Folder for the transaction log. Default: dataDir.'),
    settle: (value, config) => value || config.dataDir,
  },
  autocreateDataDir: shared('datadir.autocreate', trueOrFalse, 'true', 'Whether folders that are missing are made.'),

  clientPort: inFile('clientPort', decimal(0, 65535), null, 'Port that clients connect to; 0 picks a free one.'),
  clientPortAddress: {
    ...inFile('clientPortAddress', ownHost, '0.0.0.0', 'Address to listen on; 0.0.0.0 for all of this machine.'),
    otherwise: '127.0.0.1',
  },
  secureClientPort: inFile(
    'secureClientPort',
    decimal(NO_PORT, 65535),
    String(NO_PORT),
    'Port that clients connect to with TLS; 0 picks a free one, -1: there is none. Then clientPort need not be set.',
  ),
  secureClientPortAddress: {
    ...inFile('secureClientPortAddress', ownHost, '0.0.0.0', 'Address for that; 0.0.0.0 for all of this machine.'),
    otherwise: '127.0.0.1',
  },
  clientPortUnification: shared(
    'client.portUnification',
    trueOrFalse,
    'false',
    'Whether clientPort takes clients with TLS, too.',
  ),
  maxHandshakes: shared(
    'netty.server.outstandingHandshake.limit',
    decoded(INT_MIN),
    '-1',
    'Most clients that are not through with TLS yet; more are turned away. -1: 256, and who has waited longest goes.',
  ),
  earlyDropsHandshakes: shared(
    'netty.server.earlyDropSecureConnectionHandshakes',
    trueOrFalse,
    'false',
    'true: as long as there is no leader, clients with TLS are turned away before their certificate is looked at.',
  ),
  clientPortListenBacklog: inFile(
    'clientPortListenBacklog',
    decimal(INT_MIN),
    '-1',
    'How many connections may wait to be accepted; -1 leaves it to the operating system.',
  ),
  maxClientCnxns: inFile('maxClientCnxns', limit(decimal), '60', 'Most connections from one IP address.'),
  maxCnxns: shared('maxCnxns', limit(decoded), '0', 'Most connections in all.'),
  sessionlessConnectionTimeoutMs: shared(
    'nio.sessionlessCnxnTimeout',
    decoded(1),
    '10000',
    'Milliseconds after which a connection that has not opened a session is closed.',
  ),

  tickTimeMs: inFile(
    'tickTime',
    // Twenty ticks, the longest session, have to fit into the 32 bits of the protocol.
    decimal(1, Math.floor(INT_MAX / 20)),
    '3000',
    'Milliseconds of a tick, the unit of time-outs. Sessions expire on its multiples.',
  ),
  minSessionTimeoutMs: {
    ...inFile('minSessionTimeout', decimal(INT_MIN), '-1', 'Shortest session, in milliseconds; -1 is 2 ticks.'),
    settle: (value, config) => (value === -1 ? 2 * config.tickTimeMs : value),
  },
  maxSessionTimeoutMs: {
    ...inFile('maxSessionTimeout', decimal(-1), '-1', 'Longest session, in milliseconds; -1 is 20 ticks.'),
    settle: (value, config) => (value === -1 ? 20 * config.tickTimeMs : value),
  },

  snapCount: {
    ...shared(
      'snapCount',
      decoded(INT_MIN),
      '100000',
      'A snapshot follows after half to all as many writes; at least 2.',
    ),
    settle: (value) => Math.max(2, value),
  },
  snapSizeLimitBytes: shared(
    'snapSizeLimitInKb',
    kilobytes(decoded),
    '4194304',
    'A snapshot follows after half to all as much log as this; 0 or less: never for its size.',
  ),
  txnLogSizeLimitBytes: shared(
    'txnLogSizeLimitInKb',
    kilobytes(decoded),
    '-1',
    'A new log file is begun when this one is as large; 0 or less: only after a snapshot.',
  ),
  snapRetainCount: {
    ...inFile(
      'autopurge.snapRetainCount',
      decimal(INT_MIN),
      '3',
      'So many snapshots stay when old ones are removed, with the logs after them; at least 3.',
    ),
    settle: (value) => Math.max(MIN_RETAIN_COUNT, value),
  },
  purgeIntervalMs: inFile(
    'autopurge.purgeInterval',
    hours,
    '0',
    'Hours between two removals of old snapshots and logs, or a time such as 30m; 0: they pile up.',
  ),
  preAllocSizeBytes: shared(
    'preAllocSize',
    kilobytes(decimal),
    '65536',
    'The log is filled with zeroes by as much at a time, 128 KiB at most: syncs are cheaper then. 0 or less: not at all.',
  ),
  forceSync: shared('forceSync', yesOrNo, 'yes', 'no: writes are acknowledged before they survive a power cut.'),
  fsyncWarningThresholdMs: shared(
    'fsync.warningthresholdms',
    decoded(INT_MIN, LARGEST),
    '1000',
    'Milliseconds from which a sync of the log is worth a warning.',
  ),
  trustEmptySnapshot: shared(
    'snapshot.trust.empty',
    trueOrFalse,
    'false',
    'true: start although there are logs and no snapshot. Only for data of before 3.5.3.',
  ),
  digestEnabled: shared('digest.enabled', trueOrFalse, 'true', 'Whether log and snapshots carry a digest of the tree.'),
  serializeLastProcessedZxid: shared(
    'serializeLastProcessedZxid.enabled',
    trueOrFalse,
    'true',
    'Whether a snapshot carries the last transaction in it. A server older than 3.9 does not.',
  ),

  snapshotCompression: shared(
    'snapshot.compression.method',
    compression,
    '',
    'How snapshots are packed: gz, which is small, or snappy, which is quick. All kinds are read, whatever this says.',
  ),

  commitLogCount: {
    ...shared(
      'commitLogCount',
      decimal(INT_MIN),
      '500',
      'So many transactions stay in memory, for members of an ensemble that were away; at least 500.',
    ),
    settle: (value) => Math.max(MIN_COMMIT_LOG_COUNT, value),
  },
  snapshotSizeFactor: shared(
    'snapshotSizeFactor',
    { ...fraction(-LARGEST, 1), allowed: 'a number, at most 1' },
    '0.33',
    'They get more from the log if that is no longer than this part of a snapshot; 0: however long, below 0: never.',
  ),

  globalOutstandingLimit: shared(
    'globalOutstandingLimit',
    decoded(INT_MIN),
    '1000',
    'Requests in work from which a connection has to wait for its answers before it is read again.',
  ),
  requestThrottleMaxRequests: shared(
    'request_throttle_max_requests',
    limit(decoded),
    '0',
    'Most requests in work; others wait in a queue before them. A second limit beside globalOutstandingLimit.',
  ),
  requestThrottleStallTimeMs: shared(
    'request_throttle_stall_time',
    decoded(1),
    '100',
    'Milliseconds after which that queue is looked through for requests that nobody waits for any more.',
  ),
  requestThrottleDropStale: shared(
    'request_throttle_drop_stale',
    trueOrFalse,
    'true',
    'Whether such requests are dropped, and their connections closed.',
  ),
  requestStaleConnectionCheck: shared(
    'request_stale_connection_check',
    trueOrFalse,
    'true',
    'Whether a request is such a one when its connection is closed.',
  ),
  requestStaleLatencyCheck: shared(
    'request_stale_latency_check',
    trueOrFalse,
    'false',
    'Whether a request is such a one when it has waited for longer than the time-out of its session.',
  ),
  throttledOpWaitTimeMs: shared(
    'throttled_op_wait_time',
    limit(decoded),
    '0',
    'Milliseconds in that queue after which a request fails with ThrottledOp (-127) instead of being done.',
  ),

  connectionThrottleTokens: shared(
    'connection_throttle_tokens',
    limit(decoded),
    '0',
    'Tokens for sessions that are asked for; who finds none is turned away.',
  ),
  connectionThrottleFillTimeMs: shared(
    'connection_throttle_fill_time',
    decoded(1),
    '1',
    'Milliseconds in which connection_throttle_fill_count new tokens come.',
  ),
  connectionThrottleFillCount: shared('connection_throttle_fill_count', decoded(1), '1', 'How many new tokens come.'),
  connectionThrottleFreezeTimeMs: shared(
    'connection_throttle_freeze_time',
    decoded(-1),
    '-1',
    'Milliseconds between changes of the chance to be turned away before the tokens are used up; -1: nobody is.',
  ),
  connectionThrottleDropIncrease: shared(
    'connection_throttle_drop_increase',
    fraction(0, 1),
    '0.02',
    'How much that chance grows when there are no tokens.',
  ),
  connectionThrottleDropDecrease: shared(
    'connection_throttle_drop_decrease',
    fraction(0, 1),
    '0.002',
    'How much it shrinks when there are enough.',
  ),
  connectionThrottleDecreaseRatio: shared(
    'connection_throttle_decrease_ratio',
    fraction(0, 1),
    '0',
    'The part of the tokens that may be gone while there are still enough.',
  ),
  connectionThrottleWeightEnabled: shared(
    'connection_throttle_weight_enabled',
    trueOrFalse,
    'false',
    'Whether sessions cost as many tokens as the three weights say; one token otherwise.',
  ),
  connectionThrottleGlobalSessionWeight: shared(
    'connection_throttle_global_session_weight',
    decoded(1),
    '3',
    'Tokens for a new session. Tokens that are set are multiplied by it.',
  ),
  connectionThrottleRenewSessionWeight: shared(
    'connection_throttle_renew_session_weight',
    decoded(1),
    '2',
    'Tokens for a session that is taken up again.',
  ),
  connectionThrottleLocalSessionWeight: shared(
    'connection_throttle_local_session_weight',
    decoded(1),
    '1',
    'Tokens for a local session. The other two weights are not below it.',
  ),

  maxBatchSize: shared('maxBatchSize', limit(decoded), '1000', 'Most writes that share one sync of the log.'),
  flushDelayMs: shared('flushDelay', decoded(0), '0', 'Milliseconds that a write waits for others to share its sync.'),
  maxWriteQueuePollTimeMs: {
    ...shared(
      'maxWriteQueuePollTime',
      decoded(-1),
      '-1',
      'Milliseconds that it waits at most since the last other one came; -1: a third of flushDelay.',
    ),
    settle: (value, config) => (value === -1 ? Math.floor(config.flushDelayMs / 3) : value),
  },
  juteMaxBufferBytes: asProperty(
    'jute.maxbuffer',
    decoded(1),
    '0xfffff',
    'Largest request, in bytes. To be the same on all servers and clients.',
  ),
  juteMaxBufferExtraBytes: {
    ...shared(
      'jute.maxbuffer.extrasize',
      decoded(INT_MIN),
      '-1',
      'A log record or packet between servers may be larger by as many bytes, at least 1024; -1: by jute.maxbuffer.',
    ),
    settle: (value, config) => Math.max(1024, value === -1 ? config.juteMaxBufferBytes : value),
  },
  largeRequestMaxBytes: shared(
    'largeRequestMaxBytes',
    decoded(1),
    '104857600',
    'Most bytes of large requests in work; see largeRequestThreshold.',
  ),
  largeRequestThresholdBytes: {
    ...shared(
      'largeRequestThreshold',
      decoded(INT_MIN),
      '-1',
      'Bytes from which a request is a large one; 0 or less: none is.',
    ),
    settle: (value) => (value <= 0 ? -1 : value),
  },

  skipAcl: shared('skipACL', yesOrNo, 'no', 'yes: everybody may do everything.'),
  superDigest: shared(
    'DigestAuthenticationProvider.superDigest',
    anyText,
    '',
    'super:<hash of super:password>: who logs in so may do everything. Default: nobody can.',
  ),
  digestSchemeEnabled: shared(
    'DigestAuthenticationProvider.enabled',
    trueOrFalse,
    'true',
    'false: nobody can log in with a password, and no new list may name one.',
  ),
  digestAlgorithm: {
    ...shared(
      'DigestAuthenticationProvider.digestAlg',
      oneOfWords(Object.keys(DIGEST_ALGORITHMS) as DigestAlgorithm[]),
      'SHA1',
      'How passwords are hashed in lists of rights. Lists that were made with another one let nobody in.',
    ),
    otherwise: null,
  },
  x509SuperUser: shared(
    'X509AuthenticationProvider.superUser',
    anyText,
    '',
    'The name in the certificate of the client that may do everything, such as CN=admin,O=Example. Default: none may.',
  ),
  jaasFile: asProperty(
    'java.security.auth.login.config',
    anyText,
    '',
    'The JAAS file with the users and passwords for SASL. Default: nobody can log in by it.',
  ),
  saslServerSection: shared('sasl.serverconfig', someText, 'Server', 'The section of that file which counts here.'),
  saslSuperUsers: { ...shared('superUser', singleText, '', 'A user of SASL who may do everything.'), isFamily: true },
  saslSuperPassword: shared(
    'SASLAuthenticationProvider.superPassword',
    anyText,
    '',
    'The password of the user super, if the file has one. Default: that of the file.',
  ),
  saslAnyUserName: shared(
    'letAnySaslUserDoX',
    anyText,
    '',
    'The name by which an entry sasl:NAME of an access list means every user. Default: none.',
  ),
  allowSaslFailedClients: shared(
    'allowSaslFailedClients',
    trueOrFalse,
    'false',
    'true: a client whose log-in by SASL fails goes on as nobody.',
  ),
  fipsMode: shared(
    'fips-mode',
    trueOrFalse,
    'false',
    'true: there is no DIGEST-MD5, and so no SASL. In Apache ZooKeeper 3.9 that is the default.',
  ),
  sessionRequireClientSaslAuth: shared(
    'sessionRequireClientSASLAuth',
    trueOrFalse,
    'false',
    'true: who has not logged in by SASL is refused every request.',
  ),
  enforceAuthEnabled: {
    ...shared(
      'enforce.auth.enabled',
      trueOrFalse,
      'false',
      'true: who has not proved who he is, by one of enforce.auth.schemes, is refused every request.',
    ),
    settle: (value, config) => value || config.sessionRequireClientSaslAuth,
  },
  enforceAuthSchemes: {
    ...shared(
      'enforce.auth.schemes',
      commaList,
      '',
      'The schemes that count for enforce.auth.enabled, with commas between them; one of them is enough.',
    ),
    settle: (value, config) => (config.sessionRequireClientSaslAuth ? [SASL_SCHEME] : value),
  },
  auditEnabled: shared(
    'audit.enable',
    trueOrFalse,
    'false',
    'Whether the log also tells who has changed something, or tried to, in lines that begin with AUDIT.',
  ),
  enforceQuota: shared(
    'enforceQuota',
    trueOrFalse,
    'false',
    'true: a write above a hard quota fails, and one above a soft quota is logged.',
  ),
  extendedTypesEnabled: shared(
    'extendedTypesEnabled',
    trueOrFalse,
    'false',
    'Whether nodes with a time to live are allowed.',
  ),
  closeSessionTxnEnabled: shared(
    'closeSessionTxn.enabled',
    trueOrFalse,
    'true',
    'Whether the log says which nodes went with their session. A server older than 3.6 cannot read it.',
  ),
  readOnlyModeEnabled: asProperty(
    'readonlymode.enabled',
    trueOrFalse,
    'false',
    'Whether a member that finds no leader serves clients that are content with reading what it knows.',
  ),
  fourLetterWordsWhitelist: {
    ...shared(
      '4lw.commands.whitelist',
      commaList,
      'srvr',
      'Four-letter words that are answered; * for all. srvr is always.',
    ),
    settle: (value, config) => [...new Set([...value, 'srvr', ...(config.readOnlyModeEnabled ? ['isro'] : [])])],
  },

  adminEnableServer: {
    ...shared(
      'admin.enableServer',
      trueFalseOrUnset,
      '',
      'Whether there is an admin server, which answers by HTTP. Default: if admin.serverPort is set.',
    ),
    otherwise: 'false',
  },
  adminServerPort: shared('admin.serverPort', decoded(-1, 65535), '-1', 'Its port; -1: 8080, if there is one.'),
  adminServerAddress: shared(
    'admin.serverAddress',
    ownHost,
    '0.0.0.0',
    'Its address; 0.0.0.0 for all of this machine.',
  ),
  adminCommandUrl: shared('admin.commandURL', someText, '/commands', 'What the paths of its commands begin with.'),
  adminIdleTimeoutMs: shared(
    'admin.idleTimeout',
    decoded(1),
    '30000',
    'Milliseconds of silence after which one of its connections is closed.',
  ),
  adminRateLimiterIntervalMs: shared(
    'admin.rateLimiterIntervalInMS',
    decoded(0),
    '300000',
    'Least milliseconds between two of its snapshots, and between two restores.',
  ),
  adminSnapshotEnabled: shared('admin.snapshot.enabled', trueOrFalse, 'true', 'Whether it hands out snapshots.'),
  adminRestoreEnabled: shared(
    'admin.restore.enabled',
    trueOrFalse,
    'true',
    'Whether it takes a snapshot for all data.',
  ),
  adminPortUnification: shared(
    'admin.portUnification',
    trueOrFalse,
    'false',
    'Whether it answers by HTTPS, too, with the key and certificate of ssl.quorum.keyStore.',
  ),
  adminForceHttps: shared('admin.forceHttps', trueOrFalse, 'false', 'Whether it answers by HTTPS only, with those.'),
  adminNeedClientAuth: shared(
    'admin.needClientAuth',
    trueOrFalse,
    'false',
    'Whether who comes by HTTPS must show a certificate that ssl.quorum.trustStore vouches for.',
  ),

  metricsProviderClass: inFile(
    'metricsProvider.className',
    anyText,
    '',
    'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider: Prometheus can collect the metrics.',
  ),
  metricsHttpHost: inFile('metricsProvider.httpHost', ownHost, '0.0.0.0', 'From which address; 0.0.0.0 for all.'),
  metricsHttpPort: inFile('metricsProvider.httpPort', decimal(0, 65535), '7000', 'From which port, at /metrics.'),

  containerCheckIntervalMs: asProperty(
    'znode.container.checkIntervalMs',
    decoded(1),
    '60000',
    'Milliseconds between two searches for empty containers and nodes that have outlived their time.',
  ),
  containerMaxPerMinute: asProperty(
    'znode.container.maxPerMinute',
    decoded(1),
    '10000',
    'Most of them removed in a minute.',
  ),
  containerMaxNeverUsedIntervalMs: asProperty(
    'znode.container.maxNeverUsedIntervalMs',
    decoded(0),
    '0',
    'Milliseconds after which a container that never had a child is removed too; 0: never.',
  ),
};

/** What `ServerConfig` can't do without: the rest has defaults. */
export type GivenConfig = Partial<ServerConfig> & Pick<ServerConfig, 'dataDir' | 'clientPort'>;

/** A whole configuration: what was given, Apache ZooKeeper's defaults for the rest. */
export function withDefaults(given: GivenConfig): ServerConfig {
  return { ...settled(SERVER_SETTINGS, given), saslUsers: given.saslUsers ?? null };
}

/** The table as rows. What a row's values are is known by its field only, hence `unknown`. */
export function settings(): [keyof SettableConfig, Setting<unknown, ServerConfig>][] {
  return Object.entries(SERVER_SETTINGS) as [keyof SettableConfig, Setting<unknown, ServerConfig>][];
}
