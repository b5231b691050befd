/** The settings that only an ensemble member has, in addition to those of every server. */

import {
  fileKey,
  keyOrProperty,
  resolveSettings,
  type SettingSpec,
  type SettingsTable,
} from '#07-standalone-startup/config/setting.js';
import {
  anyText,
  decimal,
  INT_MIN,
  javaInteger,
  nonEmptyText,
  trueOrFalse,
  type ValueType,
} from '#07-standalone-startup/config/value-types.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import { syncLimitMs } from '#29-zab/member/ensemble-member.js';

/** `PEER_SETTINGS` documents each field and gives its zoo.cfg key. */
export interface PeerConfig {
  readonly initLimitTicks: number;
  readonly syncLimitTicks: number;
  readonly connectToLearnerMasterLimitTicks: number;
  readonly dynamicConfigFile: string;
  /** Whether a server with an empty data directory may vote. */
  readonly autocreateDb: boolean;
  readonly standaloneEnabled: boolean;
  readonly reconfigEnabled: boolean;
  readonly peerType: PeerRole;
  readonly electionAlg: 3;

  readonly quorumListenOnAllIps: boolean;
  readonly electionPortBindRetry: number;
  readonly connectionTimeoutMs: number;
  readonly quorumConnectionTimeoutMs: number;
  readonly tcpKeepAlive: boolean;
  readonly sslQuorum: boolean;
  readonly portUnification: boolean;
  readonly multiAddressEnabled: boolean;
  readonly multiAddressReachabilityCheckEnabled: boolean;
  readonly multiAddressReachabilityCheckTimeoutMs: number;

  readonly quorumSaslEnabled: boolean;
  readonly quorumLearnerRequiresSasl: boolean;
  readonly quorumServerRequiresSasl: boolean;
  readonly quorumLearnerLoginContext: string;
  readonly quorumServerLoginContext: string;

  readonly minNotificationIntervalMs: number;
  readonly maxNotificationIntervalMs: number;
  readonly observerElectionDelayMs: number;
  readonly observerReconnectDelayMs: number;
  readonly observerMasterPort: number;
  readonly observerSizeLimitBytes: number;
  readonly maxConcurrentSnapSyncs: number;
  readonly maxConcurrentDiffSyncs: number;
  readonly maxTimeToWaitForEpochMs: number;
  readonly syncEnabled: boolean;
  readonly oraclePath: string;

  readonly localSessionsEnabled: boolean;
  readonly localSessionsUpgradingEnabled: boolean;
}

const peerRoleType: ValueType<PeerRole> = {
  allowed: 'participant or observer',
  parse: (text) => {
    const name = text.toLowerCase();
    return name === 'participant' || name === 'observer' ? name : undefined;
  },
};

const electionAlgType: ValueType<3> = {
  allowed: '3 (fast leader election), the only supported algorithm',
  parse: (text) => (decimal(3, 3).parse(text) === 3 ? 3 : undefined),
};

/** In the order in which they are resolved and listed. The defaults are those of Apache ZooKeeper 3.9. */
export const PEER_SETTINGS: SettingsTable<PeerConfig> = {
  initLimitTicks: fileKey(
    'initLimit',
    decimal(INT_MIN),
    '0',
    'Ticks allowed for a follower to connect to a new leader and sync with it. Required in an ensemble.',
  ),
  syncLimitTicks: fileKey(
    'syncLimit',
    decimal(INT_MIN),
    '0',
    'Ticks that a follower and its leader wait for each other before they time out. Required in an ensemble.',
  ),
  connectToLearnerMasterLimitTicks: {
    ...fileKey(
      'connectToLearnerMasterLimit',
      decimal(INT_MIN),
      '0',
      'Ticks allowed for connecting to the leader; 0 or less means initLimit.',
    ),
    resolve: (value, config) => (value <= 0 ? config.initLimitTicks : value),
  },
  dynamicConfigFile: fileKey(
    'dynamicConfigFile',
    anyText,
    '',
    'A file with the server.N, group.N and weight.N lines, which must then not be in zoo.cfg. Default: they are in zoo.cfg.',
  ),
  autocreateDb: keyOrProperty(
    'db.autocreate',
    trueOrFalse,
    'true',
    'If false, a server without data does not vote until it has synced with a leader, unless dataLogDir contains a file named initialize.',
  ),
  standaloneEnabled: fileKey(
    'standaloneEnabled',
    trueOrFalse,
    'true',
    'Whether a single participant runs in standalone mode.',
  ),
  reconfigEnabled: fileKey('reconfigEnabled', trueOrFalse, 'false', 'Whether clients may reconfigure the ensemble.'),
  peerType: fileKey(
    'peerType',
    peerRoleType,
    'participant',
    'The role of this server. Its server line takes precedence.',
  ),
  electionAlg: fileKey('electionAlg', electionAlgType, '3', 'The leader election algorithm.'),

  quorumListenOnAllIps: fileKey(
    'quorumListenOnAllIPs',
    trueOrFalse,
    'false',
    'Whether to listen for other servers on all local addresses, not only the one in the server line.',
  ),
  electionPortBindRetry: keyOrProperty(
    'electionPortBindRetry',
    javaInteger(0),
    '3',
    'Attempts to bind the election port, one second apart; 0 means no limit.',
  ),
  connectionTimeoutMs: keyOrProperty(
    'cnxTimeout',
    javaInteger(1),
    '5000',
    'Timeout in milliseconds for the TCP connect of an election connection.',
  ),
  quorumConnectionTimeoutMs: keyOrProperty(
    'quorumCnxnTimeoutMs',
    javaInteger(INT_MIN),
    '-1',
    'Timeout in milliseconds for the handshakes that follow the TCP connect: TLS, SASL and the server ID; -1 means syncLimit.',
  ),
  tcpKeepAlive: keyOrProperty(
    'tcpKeepAlive',
    trueOrFalse,
    'false',
    'Whether to enable TCP keepalive on connections between servers.',
  ),
  sslQuorum: fileKey('sslQuorum', trueOrFalse, 'false', 'Whether servers connect to each other with TLS.'),
  portUnification: fileKey(
    'portUnification',
    trueOrFalse,
    'false',
    'Whether to accept both TLS and plaintext connections from other servers, while migrating an ensemble to TLS.',
  ),
  multiAddressEnabled: keyOrProperty(
    'multiAddress.enabled',
    trueOrFalse,
    'false',
    'Whether a server may have several addresses.',
  ),
  multiAddressReachabilityCheckEnabled: keyOrProperty(
    'multiAddress.reachabilityCheckEnabled',
    trueOrFalse,
    'true',
    'Has no effect: an address counts as reachable when a connection to it succeeds.',
  ),
  multiAddressReachabilityCheckTimeoutMs: keyOrProperty(
    'multiAddress.reachabilityCheckTimeoutMs',
    decimal(1),
    '1000',
    "Milliseconds to wait for one of a server's addresses before trying the next one in parallel.",
  ),

  quorumSaslEnabled: fileKey(
    'quorum.auth.enableSasl',
    trueOrFalse,
    'false',
    'Whether servers can authenticate to each other with SASL, using the passwords in -Djava.security.auth.login.config.',
  ),
  quorumLearnerRequiresSasl: fileKey(
    'quorum.auth.learnerRequireSasl',
    trueOrFalse,
    'false',
    'Whether this server authenticates on outgoing connections.',
  ),
  quorumServerRequiresSasl: fileKey(
    'quorum.auth.serverRequireSasl',
    trueOrFalse,
    'false',
    'Whether this server rejects unauthenticated servers.',
  ),
  quorumLearnerLoginContext: fileKey(
    'quorum.auth.learner.saslLoginContext',
    nonEmptyText,
    'QuorumLearner',
    'The JAAS section with the credentials of this server.',
  ),
  quorumServerLoginContext: fileKey(
    'quorum.auth.server.saslLoginContext',
    nonEmptyText,
    'QuorumServer',
    'The JAAS section with the users that may authenticate to this server.',
  ),

  minNotificationIntervalMs: keyOrProperty(
    'fastleader.minNotificationInterval',
    javaInteger(1),
    '200',
    'Milliseconds after which a server that receives no votes resends its own. The interval doubles each time.',
  ),
  maxNotificationIntervalMs: keyOrProperty(
    'fastleader.maxNotificationInterval',
    javaInteger(1),
    '60000',
    'The maximum of that interval, in milliseconds.',
  ),
  observerElectionDelayMs: keyOrProperty(
    'observer.election.DelayMs',
    javaInteger(0),
    '200',
    'Maximum random delay in milliseconds before an observer looks for a new leader.',
  ),
  observerReconnectDelayMs: keyOrProperty(
    'observer.reconnectDelayMs',
    javaInteger(0),
    '0',
    'Maximum random delay in milliseconds before an observer connects to the leader.',
  ),
  observerMasterPort: fileKey(
    'observerMasterPort',
    decimal(INT_MIN, 65535),
    '0',
    'The port on which followers serve observers, to offload the leader; 0 means that observers connect to the leader.',
  ),
  observerSizeLimitBytes: keyOrProperty(
    'observerMaster.sizeLimit',
    javaInteger(1),
    '33554432',
    'Maximum bytes queued for a slow observer. Above this, it is disconnected and must resync.',
  ),
  maxConcurrentSnapSyncs: keyOrProperty(
    'leader.maxConcurrentSnapSyncs',
    javaInteger(1),
    '10',
    'Maximum concurrent snapshot syncs. Observers over the limit retry later; followers are exempt.',
  ),
  maxConcurrentDiffSyncs: keyOrProperty(
    'leader.maxConcurrentDiffSyncs',
    javaInteger(1),
    '100',
    'The same limit for diff syncs, which send only the missing transactions.',
  ),
  maxTimeToWaitForEpochMs: keyOrProperty(
    'leader.maxTimeToWaitForEpoch',
    javaInteger(INT_MIN),
    '-1',
    'Milliseconds after which a new leader without a quorum gives up if one of its voters is looking again; -1 disables this.',
  ),
  syncEnabled: {
    ...fileKey(
      'syncEnabled',
      trueOrFalse,
      'true',
      'If false, an observer fsyncs its log once a second instead of on every write.',
    ),
    property: 'zookeeper.observer.syncEnabled',
  },
  oraclePath: fileKey(
    'oraclePath',
    anyText,
    '',
    'A file that contains 1 if one of two servers may continue without the other. Default: no oracle.',
  ),

  localSessionsEnabled: fileKey(
    'localSessionsEnabled',
    trueOrFalse,
    'false',
    'Whether a session starts as a local session, known only to the server that it is connected to.',
  ),
  localSessionsUpgradingEnabled: fileKey(
    'localSessionsUpgradingEnabled',
    trueOrFalse,
    'false',
    'Whether a local session is upgraded to a global one when it creates an ephemeral node.',
  ),
};

/** Completes a partial configuration with Apache ZooKeeper's defaults. */
export function peerConfig(overrides: Partial<PeerConfig>): PeerConfig {
  return resolveSettings(PEER_SETTINGS, overrides);
}

/** `PEER_SETTINGS` as a list. */
export function peerSettings(): readonly SettingSpec<unknown>[] {
  return Object.values(PEER_SETTINGS);
}

/** The time that the handshakes on a connection between servers may take once TCP has connected. */
export function quorumHandshakeTimeoutMs(peer: PeerConfig, tickTimeMs: number): number {
  if (peer.quorumConnectionTimeoutMs > 0) return peer.quorumConnectionTimeoutMs;
  return syncLimitMs({ quorumSettings: peer, serverConfig: { tickTimeMs } });
}
