/**
 * Reads a server's configuration and decides whether it runs standalone or as a member of an ensemble.
 *
 * The server list is either in zoo.cfg or in a separate file that `dynamicConfigFile` names. A single participant runs
 * standalone unless `standaloneEnabled=false`.
 *
 * @apache server.quorum.QuorumPeerConfig
 */

import { type Disk, DiskError } from '#00-introduction/world.js';
import type { AuthProvider } from '#03-acl/auth-providers.js';
import {
  type ConfigEntries,
  type ConfigSources,
  type ParsedSettings,
  readConfigEntries,
  readSettings,
} from '#07-standalone-startup/config/config-entries.js';
import { ConfigError, invalidValueError } from '#07-standalone-startup/config/config-entry.js';
import { readJaasFile, readSaslUsers } from '#07-standalone-startup/config/sasl-users.js';
import { NO_PORT, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import {
  allTlsSettings,
  CLIENT_TLS_SETTINGS,
  QUORUM_TLS_SETTINGS,
  readTlsConfig,
  requireKeyStores,
  requireKnownProtocols,
} from '#07-standalone-startup/config/tls-settings.js';
import { readServerConfig, requireDataDir } from '#07-standalone-startup/config/zoo-cfg.js';
import { readMyId } from '#08-cluster-startup/config/my-id.js';
import { PEER_SETTINGS, type PeerConfig, peerConfig, peerSettings } from '#08-cluster-startup/config/peer-config.js';
import { readQuorumSasl } from '#08-cluster-startup/config/quorum-sasl.js';
import { readServerList, type ServerList } from '#08-cluster-startup/config/server-list.js';
import type { QuorumSasl } from '#08-cluster-startup/network/sasl-network.js';
import type { QuorumOptions } from '#14-leader-election/quorum-config.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { formatAddress, type QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { MembershipSource } from '#25-production-ensemble/configuration-files.js';
import type { TlsConfig } from '#security/tls/tls-config.js';

export type Configuration = StandaloneConfiguration | PeerConfiguration;

export interface StandaloneConfiguration {
  readonly kind: 'standalone';
  readonly server: ServerConfig;
  /** TLS for clients; null if disabled. */
  readonly clientTls?: TlsConfig | null;
  /** TLS for the admin server; null if disabled. */
  readonly adminTls?: TlsConfig | null;
  /** One line for each ignored or questionable setting. */
  readonly warnings: readonly string[];
}

export interface PeerConfiguration {
  readonly kind: 'peer';
  readonly server: ServerConfig;
  /** TLS for clients; null if disabled. */
  readonly clientTls?: TlsConfig | null;
  /** TLS for the admin server; null if disabled. */
  readonly adminTls?: TlsConfig | null;
  readonly peer: PeerConfig;
  /** TLS between servers; null if disabled. */
  readonly quorumTls?: TlsConfig | null;
  /** SASL authentication between servers; null if disabled. */
  readonly quorumSasl?: QuorumSasl | null;
  readonly myId: ServerId;
  readonly quorum: QuorumVerifier;
  /** A later configuration that was proposed and may have been committed; null if there is none. */
  readonly lastSeenQuorum: QuorumVerifier | null;
  /** Default: zoo.cfg lists `quorum`. */
  readonly membershipSource?: MembershipSource | undefined;
  /** The absolute path of zoo.cfg, or null if there is none. Dynamic configuration files are stored next to it. */
  readonly configFile: string | null;
  /** The options for parsing later configurations. */
  readonly quorumOptions: QuorumOptions;
  readonly warnings: readonly string[];
}

/** What is needed to resolve the files and providers that a configuration refers to. */
export interface ConfigDependencies {
  readonly disk: Disk;
  /** Resolves a path that appears in the configuration. */
  absolutePath(path: string): string;
  /** Additional authentication providers for this server. Default: none. */
  readonly authProviders?: readonly AuthProvider[];
}

/** @throws {ConfigError | DiskError} with a one-line message that says what is wrong, where, and how to fix it */
export function readConfiguration(sources: ConfigSources, deps: ConfigDependencies): Configuration {
  const entries = readConfigEntries(sources);
  // `myid` is checked against the server list, so it is read later. No quorum is counted before that.
  const { parsed, peer, options, configFile, list, isMember } = readMembership(
    sources,
    entries,
    deps,
    (id) => id === myId,
  );

  const clientTlsSettings = readTlsConfig(CLIENT_TLS_SETTINGS, entries, deps.absolutePath);
  const quorumTlsSettings = readTlsConfig(QUORUM_TLS_SETTINGS, entries, deps.absolutePath);
  const jaasFile = readJaasFile(entries, deps);
  const readServer = (self: QuorumServer | undefined): ReturnType<typeof readServerConfig> => {
    const known = {
      settings: [...peerSettings(), ...allTlsSettings()],
      effectiveEntries: new Set([
        ...parsed.entries.values(),
        ...clientTlsSettings.parsed.entries.values(),
        ...quorumTlsSettings.parsed.entries.values(),
        ...list.entries,
        ...(jaasFile?.usedEntries ?? []),
      ]),
    };
    const isReconfigured = list.source.membershipFile === 'current' && self?.clientAddress != null;
    const { config, warnings } = readServerConfig(isReconfigured ? withoutClientAddress(entries) : entries, {
      clientAddress: self?.clientAddress ?? (self && list.source.listed.allMembers.get(self.id)?.clientAddress) ?? null,
      ownProviders: deps.authProviders ?? [],
      known,
      isMember,
      hasQuorumTls: isMember && (peer.sslQuorum || peer.portUnification),
    });
    const sasl = readSaslUsers(config, entries, jaasFile);
    return {
      config: { ...config, saslUsers: sasl.users },
      warnings: [
        ...[...parsed.warnings, ...clientTlsSettings.parsed.warnings, ...quorumTlsSettings.parsed.warnings],
        ...[...warnings, ...sasl.warnings, ...list.warnings],
      ],
    };
  };
  const clientTls = (config: ServerConfig): TlsConfig | null => {
    const isSecure = config.secureClientPort !== NO_PORT;
    if (!isSecure && !config.clientPortUnification) return null;
    const enablingKey = isSecure ? 'secureClientPort' : 'client.portUnification';
    const entry = [...entries.all.values()].find(({ key }) => key.replace(/^zookeeper\./, '') === enablingKey);
    requireKnownProtocols(clientTlsSettings.parsed);
    requireKeyStores(CLIENT_TLS_SETTINGS, clientTlsSettings.tls, entry?.label ?? enablingKey);
    return clientTlsSettings.tls;
  };
  // Apache uses the quorum key store and trust store for the admin server too.
  const adminTls = ({ adminForceHttps, adminPortUnification }: ServerConfig): TlsConfig | null =>
    adminForceHttps || adminPortUnification ? quorumTlsSettings.tls : null;
  if (!isMember) {
    const [onlyServer] = list.quorum.votingMembers.values();
    const { config, warnings } = readServer(onlyServer);
    const serverFields = {
      server: withAbsolutePaths(config, deps),
      clientTls: clientTls(config),
      adminTls: adminTls(config),
    };
    return { kind: 'standalone', ...serverFields, warnings };
  }
  requireTickLimits(entries, peer, parsed);
  const tlsEntry = parsed.entries.get(peer.sslQuorum ? 'sslQuorum' : 'portUnification');
  const quorumTls = peer.sslQuorum || peer.portUnification ? quorumTlsSettings.tls : null;
  if (quorumTls !== null) {
    requireKnownProtocols(quorumTlsSettings.parsed);
    requireKeyStores(QUORUM_TLS_SETTINGS, quorumTls, tlsEntry?.label ?? 'sslQuorum');
  }
  const dataDir = deps.absolutePath(requireDataDir(entries));
  const myId: ServerId = readMyId(deps.disk, dataDir, list);
  const { config, warnings } = readServer(ownServerOf({ myId, quorum: list.quorum, membershipSource: list.source }));
  if (config.extendedTypesEnabled && myId > MAX_ID_WITH_EXTENDED_TYPES) {
    throw new ConfigError(
      `${dataDir}/myid, line 1 is ${myId}, but must be at most ${MAX_ID_WITH_EXTENDED_TYPES} with extendedTypesEnabled=true`,
    );
  }
  return {
    kind: 'peer',
    server: withAbsolutePaths(config, deps),
    clientTls: clientTls(config),
    adminTls: adminTls(config),
    peer,
    quorumTls,
    quorumSasl: readQuorumSasl({ peer, parsed }, jaasFile, config),
    myId,
    quorum: list.quorum,
    lastSeenQuorum: list.lastSeenQuorum,
    membershipSource: list.source,
    configFile,
    quorumOptions: options,
    warnings: [
      ...warnings,
      ...ensembleWarnings(list, peer, parsed, myId),
      ...(configFile === null ? reconfigWarnings(peer) : []),
    ],
  };
}

/** This server's line at startup. That of a removed server is only in zoo.cfg or its dynamic file. */
export function ownServerOf(
  configuration: Pick<PeerConfiguration, 'myId' | 'quorum' | 'membershipSource'>,
): QuorumServer | undefined {
  const { myId, quorum, membershipSource } = configuration;
  return quorum.allMembers.get(myId) ?? membershipSource?.listed.allMembers.get(myId);
}

/**
 * Reads only the server list and `myid`, for tools that do not start the server.
 * @returns null for a standalone server
 * @throws {ConfigError | DiskError} as `readConfiguration` does
 */
export function readMemberId(sources: ConfigSources, deps: ConfigDependencies): ServerId | null {
  const entries = readConfigEntries(sources);
  const { list, isMember } = readMembership(sources, entries, deps);
  return isMember ? readMyId(deps.disk, deps.absolutePath(requireDataDir(entries)), list) : null;
}

/**
 * The `ephemeralOwner` of a TTL node starts with 0xff, and a session ID starts with the server ID, so 255 would be
 * ambiguous.
 */
const MAX_ID_WITH_EXTENDED_TYPES = 254n;

// ---------------------------------------------------------------------------------------- the servers

interface ParsedMembership {
  readonly parsed: ParsedSettings<PeerConfig>;
  readonly peer: PeerConfig;
  readonly options: QuorumOptions;
  readonly configFile: string | null;
  readonly list: ServerList;
  readonly isMember: boolean;
}

function readMembership(
  sources: ConfigSources,
  entries: ConfigEntries,
  deps: ConfigDependencies,
  isSelf = (_: ServerId): boolean => true,
): ParsedMembership {
  const parsed = readSettings(PEER_SETTINGS, entries);
  const peer = peerConfig(parsed.values);
  const options: QuorumOptions = {
    multiAddressEnabled: peer.multiAddressEnabled,
    askOracle: peer.oraclePath === '' ? null : () => readOracle(peer.oraclePath, deps),
    isSelf,
  };
  const configFile = sources.file === undefined ? null : deps.absolutePath(sources.file.name);
  const list = readServerList(entries, parsed, { ...deps, options, configFile });
  return { parsed, peer, options, configFile, list, isMember: isDistributed(list, peer, parsed) };
}

/** After a reconfig has moved the client port, the keys in a zoo.cfg that could not be rewritten contradict it. */
function withoutClientAddress(entries: ConfigEntries): ConfigEntries {
  const omit = (map: ConfigEntries['all']): ConfigEntries['all'] =>
    new Map([...map].filter(([key]) => key !== 'clientPort' && key !== 'clientPortAddress'));
  return { ...entries, lines: omit(entries.lines), options: omit(entries.options), all: omit(entries.all) };
}

/**
 * Whether the servers form an ensemble. Otherwise this server runs standalone.
 * @throws {ConfigError} if the list is valid for neither mode
 */
function isDistributed(
  { quorum, entries, name }: ServerList,
  peer: PeerConfig,
  parsed: ParsedSettings<PeerConfig>,
): boolean {
  const { votingMembers, observingMembers } = quorum;
  const [observer] = observingMembers.keys();
  const observerLabel = entries.find(({ key }) => key === `server.${observer}`)?.label ?? `${name}: server.${observer}`;
  if (votingMembers.size === 0) {
    if (observer !== undefined) {
      throw new ConfigError(`${observerLabel} is an observer, but there is no participant to observe`);
    }
    if (peer.standaloneEnabled) return false;
    const label = parsed.entries.get('standaloneEnabled')?.label;
    throw new ConfigError(`${label} is false, but no server.N is a participant; remove it to run standalone`);
  }
  if (votingMembers.size > 1 || !peer.standaloneEnabled) return true;
  if (observer === undefined) return false;
  throw new ConfigError(
    `${observerLabel} is an observer, but the only participant would run standalone; set standaloneEnabled=false for an ensemble of one`,
  );
}

// ------------------------------------------------------------------------------------------ other checks

/** @throws {ConfigError} if initLimit or syncLimit is missing or not positive */
function requireTickLimits(entries: ConfigEntries, peer: PeerConfig, parsed: ParsedSettings<PeerConfig>): void {
  for (const field of ['initLimitTicks', 'syncLimitTicks'] as const) {
    if (peer[field] > 0) continue;
    const entry = parsed.entries.get(field);
    if (entry) throw invalidValueError(entry, 'at least 1 in an ensemble');
    const { key, doc } = PEER_SETTINGS[field];
    throw new ConfigError(`${entries.name}: ${key} is not set, but is required in an ensemble (${doc.split('.')[0]})`);
  }
}

/** A server that restarts with a stale membership can cause split brain. */
const reconfigWarnings = ({ reconfigEnabled }: PeerConfig): string[] =>
  reconfigEnabled
    ? ['reconfigEnabled is true, but without a zoo.cfg this server cannot persist membership changes']
    : [];

/** Warnings for configurations that work but are probably mistakes. */
function ensembleWarnings(
  { quorum, name }: ServerList,
  peer: PeerConfig,
  parsed: ParsedSettings<PeerConfig>,
  myId: ServerId,
): string[] {
  const warnings: string[] = [];
  const voters = quorum.votingMembers.size;
  if (quorum.failuresTolerated === 0) {
    const advice = quorum instanceof QuorumMaj ? '; use at least 3 to tolerate one' : '';
    warnings.push(`${name}: with these ${voters} voting servers no failure is tolerated${advice}`);
  } else if (quorum instanceof QuorumMaj && voters % 2 === 0) {
    warnings.push(`${name}: ${voters} voting servers tolerate no more failures than ${voters - 1}`);
  }
  const role = quorum.allMembers.get(myId)?.role;
  const peerType = parsed.entries.get('peerType');
  const hasDynamicFile = parsed.entries.get('dynamicConfigFile') !== undefined;
  // With a dynamic configuration file, `peerType` is not expected to be set.
  if (role === undefined) {
    warnings.push(`${name}: a reconfig has removed server.${myId}, so it has no vote until a reconfig adds it again`);
  } else if (peerType ? peer.peerType !== role : role === 'observer' && !hasDynamicFile) {
    const prefix = peerType ? `${peerType.label} is ${peer.peerType}` : `${name}: peerType is not set`;
    warnings.push(
      `${prefix}, but the server.${myId} line declares ${role === 'observer' ? 'an observer' : 'a participant'} and takes precedence`,
    );
  }
  const owners = new Map<string, ServerId>();
  for (const { id, addresses } of quorum.allMembers.values()) {
    for (const address of addresses.flatMap(({ quorum, election }) => [quorum, election])) {
      const text = formatAddress(address);
      const owner = owners.get(text);
      if (owner !== undefined) warnings.push(`${name}: server.${owner} and server.${id} both have the address ${text}`);
      owners.set(text, id);
    }
  }
  return warnings;
}

// ------------------------------------------------------------------------------------------------- files

function withAbsolutePaths(config: ServerConfig, { absolutePath }: ConfigDependencies): ServerConfig {
  return { ...config, dataDir: absolutePath(config.dataDir), dataLogDir: absolutePath(config.dataLogDir) };
}

/** @apache server.quorum.flexible.QuorumOracleMaj#askOracle */
function readOracle(path: string, { disk, absolutePath }: ConfigDependencies): boolean {
  try {
    return disk.readFile(absolutePath(path)).toString('latin1', 0, 1) === '1';
  } catch (error) {
    if (error instanceof DiskError) return false;
    throw error;
  }
}
