/** The configuration of a server as a member of an ensemble: what is set beside what every server has. */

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
import type { PeerRole } from '#14-leader-election/quorum-server.js';

/** What each field means, and what it is called in zoo.cfg, is in `PEER_SETTINGS`, field by field. */
export interface PeerConfig {
  readonly initLimitTicks: number;
  readonly syncLimitTicks: number;
  readonly connectToLearnerMasterLimitTicks: number;
  readonly dynamicConfigFile: string;
  /** Whether a server that finds no data votes all the same. */
  readonly autocreateDb: boolean;
  readonly standaloneEnabled: boolean;
  readonly reconfigEnabled: boolean;
  readonly peerType: PeerRole;
  readonly electionAlg: 3;

  readonly quorumListenOnAllIps: boolean;
  readonly electionPortBindRetry: number;
  readonly connectionTimeoutMs: number;
  readonly quorumConnectionTimeoutMs: number;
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
  allowed: '3 (fast leader election), the only one there is',
  parse: (text) => (decimal(3, 3).parse(text) === 3 ? 3 : undefined),
};

/** In the order in which they settle and are listed. The defaults are those of Apache ZooKeeper 3.9. */
export const PEER_SETTINGS: SettingsTable<PeerConfig> = {
  initLimitTicks: fileKey(
    'initLimit',
    decimal(0),
    '0',
    'Ticks that followers may take to connect to a new leader and get level with it. Has to be set in an ensemble.',
  ),
  syncLimitTicks: fileKey(
    'syncLimit',
    decimal(0),
    '0',
    'Ticks that a follower may be out of touch with its leader. Has to be set in an ensemble.',
  ),
  connectToLearnerMasterLimitTicks: {
    ...fileKey('connectToLearnerMasterLimit', decimal(0), '0', 'Ticks for connecting to the leader; 0: initLimit.'),
    resolve: (value, config) => (value === 0 ? config.initLimitTicks : value),
  },
  dynamicConfigFile: fileKey(
    'dynamicConfigFile',
    anyText,
    '',
    'The file of the lines server.N, group.N and weight.N; none of them is in zoo.cfg then. Default: they are.',
  ),
  autocreateDb: keyOrProperty(
    'db.autocreate',
    trueOrFalse,
    'true',
    'false: a server that finds no data does not vote until it has them from a leader, unless a file named initialize is in dataLogDir.',
  ),
  standaloneEnabled: fileKey('standaloneEnabled', trueOrFalse, 'true', 'Whether a single participant runs alone.'),
  reconfigEnabled: fileKey('reconfigEnabled', trueOrFalse, 'false', 'Whether clients may change the ensemble.'),
  peerType: fileKey(
    'peerType',
    peerRoleType,
    'participant',
    'What this server is; where its server line differs, that counts.',
  ),
  electionAlg: fileKey('electionAlg', electionAlgType, '3', 'How the leader is elected.'),

  quorumListenOnAllIps: fileKey(
    'quorumListenOnAllIPs',
    trueOrFalse,
    'false',
    'Whether servers may connect to every address of this machine, not only to that of the server line.',
  ),
  electionPortBindRetry: keyOrProperty(
    'electionPortBindRetry',
    javaInteger(0),
    '3',
    'How often a port for votes that is taken is tried again, a second apart; 0: for ever.',
  ),
  connectionTimeoutMs: keyOrProperty(
    'cnxTimeout',
    javaInteger(1),
    '5000',
    'Milliseconds for connecting to a server to vote.',
  ),
  quorumConnectionTimeoutMs: keyOrProperty(
    'quorumCnxnTimeoutMs',
    javaInteger(INT_MIN),
    '-1',
    'Milliseconds that a server which connects may take to say who it is; -1: syncLimit.',
  ),
  sslQuorum: fileKey('sslQuorum', trueOrFalse, 'false', 'Whether servers connect to each other with TLS.'),
  portUnification: fileKey(
    'portUnification',
    trueOrFalse,
    'false',
    'Whether servers may connect to this one with TLS and without, while an ensemble goes over to it.',
  ),
  multiAddressEnabled: keyOrProperty(
    'multiAddress.enabled',
    trueOrFalse,
    'false',
    'Whether servers have several addresses.',
  ),
  multiAddressReachabilityCheckEnabled: keyOrProperty(
    'multiAddress.reachabilityCheckEnabled',
    trueOrFalse,
    'true',
    'Needs no answer here: whatever it says, an address is good when a connection to it opens.',
  ),
  multiAddressReachabilityCheckTimeoutMs: keyOrProperty(
    'multiAddress.reachabilityCheckTimeoutMs',
    decimal(1),
    '1000',
    'Milliseconds that one of several addresses has to itself before the next one is tried besides.',
  ),

  quorumSaslEnabled: fileKey(
    'quorum.auth.enableSasl',
    trueOrFalse,
    'false',
    'Whether servers can log in to each other by SASL, with the passwords of -Djava.security.auth.login.config.',
  ),
  quorumLearnerRequiresSasl: fileKey(
    'quorum.auth.learnerRequireSasl',
    trueOrFalse,
    'false',
    'Whether this server logs in where it connects to.',
  ),
  quorumServerRequiresSasl: fileKey(
    'quorum.auth.serverRequireSasl',
    trueOrFalse,
    'false',
    'Whether this server refuses those that do not log in.',
  ),
  quorumLearnerLoginContext: fileKey(
    'quorum.auth.learner.saslLoginContext',
    nonEmptyText,
    'QuorumLearner',
    'The section of that file which says as whom this server logs in.',
  ),
  quorumServerLoginContext: fileKey(
    'quorum.auth.server.saslLoginContext',
    nonEmptyText,
    'QuorumServer',
    'The section that says who may log in here.',
  ),

  minNotificationIntervalMs: keyOrProperty(
    'fastleader.minNotificationInterval',
    javaInteger(1),
    '200',
    'Milliseconds after which a server that hears no votes sends its own again; doubled each time.',
  ),
  maxNotificationIntervalMs: keyOrProperty(
    'fastleader.maxNotificationInterval',
    javaInteger(1),
    '60000',
    'Milliseconds up to which it is doubled.',
  ),
  observerElectionDelayMs: keyOrProperty(
    'observer.election.DelayMs',
    javaInteger(0),
    '200',
    'Milliseconds, a random part of them, that an observer waits before it looks for a leader again.',
  ),
  observerReconnectDelayMs: keyOrProperty(
    'observer.reconnectDelayMs',
    javaInteger(0),
    '0',
    'Milliseconds, a random part of them, that an observer waits before it connects to the leader.',
  ),
  observerMasterPort: fileKey(
    'observerMasterPort',
    decimal(INT_MIN, 65535),
    '0',
    'Port of followers at which observers learn from them, to spare the leader; 0: observers go to the leader.',
  ),
  observerSizeLimitBytes: keyOrProperty(
    'observerMaster.sizeLimit',
    javaInteger(1),
    '33554432',
    'Bytes that may wait for an observer that is slow; with more it is disconnected, and has to catch up.',
  ),
  maxConcurrentSnapSyncs: keyOrProperty(
    'leader.maxConcurrentSnapSyncs',
    javaInteger(1),
    '10',
    'Most servers that are sent the whole tree at a time. Observers beyond that come again later; followers always get it.',
  ),
  maxConcurrentDiffSyncs: keyOrProperty(
    'leader.maxConcurrentDiffSyncs',
    javaInteger(1),
    '100',
    'The same for servers that are sent the transactions which they lack.',
  ),
  syncEnabled: {
    ...fileKey(
      'syncEnabled',
      trueOrFalse,
      'true',
      'false: an observer syncs its log once a second, not with each write.',
    ),
    property: 'zookeeper.observer.syncEnabled',
  },
  oraclePath: fileKey(
    'oraclePath',
    anyText,
    '',
    'A file that says 1 when one server of two may go on without the other. Default: it may not.',
  ),

  localSessionsEnabled: fileKey(
    'localSessionsEnabled',
    trueOrFalse,
    'false',
    'Whether sessions are known to one server only, until they need more.',
  ),
  localSessionsUpgradingEnabled: fileKey(
    'localSessionsUpgradingEnabled',
    trueOrFalse,
    'false',
    'Whether such a session becomes one of the whole ensemble when it needs more.',
  ),
};

/** A whole configuration: what was given, Apache ZooKeeper's defaults for the rest. */
export function peerConfig(overrides: Partial<PeerConfig>): PeerConfig {
  return resolveSettings(PEER_SETTINGS, overrides);
}

/** The table as rows. */
export function peerSettings(): readonly SettingSpec<unknown>[] {
  return Object.values(PEER_SETTINGS);
}
