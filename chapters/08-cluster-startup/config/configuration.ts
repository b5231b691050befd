/**
 * From the sources of a configuration to what is to be run: a server alone, or a member of an ensemble.
 *
 * The servers of an ensemble stand in zoo.cfg, or in a file of their own, which zoo.cfg names (`dynamicConfigFile`). One
 * participant alone is no ensemble, unless `standaloneEnabled=false`.
 *
 * @apache server.quorum.QuorumPeerConfig
 */

import { type Disk, DiskError } from '#00-introduction/world.js';
import type { AuthProvider } from '#03-acl/auth-providers.js';
import {
  type ConfigEntries,
  type ConfigSources,
  decodeConfigFile,
  type ParsedSettings,
  parseConfigFile,
  readConfigEntries,
  readSettings,
} from '#07-standalone-startup/config/config-entries.js';
import {
  type ConfigEntry,
  ConfigError,
  invalidValueError,
  quoteValue,
} from '#07-standalone-startup/config/config-entry.js';
import { readJaasFile, readSaslUsers } from '#07-standalone-startup/config/sasl-users.js';
import { NO_PORT, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import {
  allTlsSettings,
  CLIENT_TLS_SETTINGS,
  QUORUM_TLS_SETTINGS,
  readTlsConfig,
  requireKeyStores,
} from '#07-standalone-startup/config/tls-settings.js';
import { readServerConfig, requireDataDir } from '#07-standalone-startup/config/zoo-cfg.js';
import { readMyId } from '#08-cluster-startup/config/my-id.js';
import { PEER_SETTINGS, type PeerConfig, peerConfig, peerSettings } from '#08-cluster-startup/config/peer-config.js';
import { readQuorumSasl } from '#08-cluster-startup/config/quorum-sasl.js';
import type { QuorumSasl } from '#08-cluster-startup/network/sasl-network.js';
import { isQuorumKey, parseQuorum, type QuorumOptions, readQuorum } from '#14-leader-election/quorum-config.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import { formatAddress, type QuorumServer } from '#14-leader-election/quorum-server.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { nextConfigPath } from '#25-production-ensemble/configuration-files.js';
import type { TlsConfig } from '#security/tls/tls-config.js';

export type Configuration = StandaloneConfiguration | PeerConfiguration;

export interface StandaloneConfiguration {
  readonly kind: 'standalone';
  readonly server: ServerConfig;
  /** For clients; null: none of them can use TLS. */
  readonly clientTls?: TlsConfig | null;
  /** Of the admin server; null: it goes without. */
  readonly adminTls?: TlsConfig | null;
  /** What was ignored, and what is not as it should be; a line each. */
  readonly warnings: readonly string[];
}

export interface PeerConfiguration {
  readonly kind: 'peer';
  readonly server: ServerConfig;
  /** For clients; null: none of them can use TLS. */
  readonly clientTls?: TlsConfig | null;
  /** Of the admin server; null: it goes without. */
  readonly adminTls?: TlsConfig | null;
  readonly peer: PeerConfig;
  /** Between servers; null: they do without. */
  readonly quorumTls?: TlsConfig | null;
  /** How servers log in to each other; null: they do not. */
  readonly quorumSasl?: QuorumSasl | null;
  /** Which of the servers this one is. */
  readonly myId: ServerId;
  readonly quorum: QuorumVerifier;
  /** A later configuration that was proposed, and may have been agreed to; null when there is none. */
  readonly lastSeenQuorum: QuorumVerifier | null;
  /** The absolute path of the zoo.cfg: beside it lies what is kept of other configurations. Null when there is none. */
  readonly configFile: string | null;
  /** How any other one is to be read. */
  readonly quorumOptions: QuorumOptions;
  readonly warnings: readonly string[];
}

/** What a configuration may point to. */
export interface ConfigDependencies {
  readonly disk: Disk;
  /** Makes a path of the configuration an absolute one. */
  absolutePath(path: string): string;
  /** Schemes that only this server has, by which clients can be somebody. Default: none. */
  readonly authProviders?: readonly AuthProvider[];
}

/** @throws {ConfigError | DiskError} says in one line what is wrong, where, and what would be right */
export function readConfiguration(sources: ConfigSources, deps: ConfigDependencies): Configuration {
  const entries = readConfigEntries(sources);
  const parsed = readSettings(PEER_SETTINGS, entries);
  const peer = peerConfig(parsed.values);
  const options: QuorumOptions = {
    multiAddressEnabled: peer.multiAddressEnabled,
    askOracle: peer.oraclePath === '' ? null : () => readOracle(peer.oraclePath, deps),
  };
  const configFile = sources.file === undefined ? null : deps.absolutePath(sources.file.name);
  const list = readServerList(entries, parsed, options, deps, configFile);
  const isMember = isDistributed(list, peer, parsed);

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
    const { config, warnings } = readServerConfig(entries, {
      clientAddress: self?.clientAddress ?? null,
      ownProviders: deps.authProviders ?? [],
      known,
      isMember,
    });
    const sasl = readSaslUsers(config, entries, jaasFile);
    return {
      config: { ...config, saslUsers: sasl.users },
      warnings: [
        ...[...parsed.warnings, ...clientTlsSettings.parsed.warnings, ...quorumTlsSettings.parsed.warnings],
        ...[...warnings, ...sasl.warnings],
      ],
    };
  };
  const clientTls = (config: ServerConfig): TlsConfig | null => {
    const isSecure = config.secureClientPort !== NO_PORT;
    if (!isSecure && !config.clientPortUnification) return null;
    const enablingKey = isSecure ? 'secureClientPort' : 'client.portUnification';
    const entry = [...entries.all.values()].find(({ key }) => key.replace(/^zookeeper\./, '') === enablingKey);
    requireKeyStores(CLIENT_TLS_SETTINGS, clientTlsSettings.tls, entry?.label ?? enablingKey);
    return clientTlsSettings.tls;
  };
  // Apache's server has one pair of stores for both.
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
  if (quorumTls !== null) requireKeyStores(QUORUM_TLS_SETTINGS, quorumTls, tlsEntry?.label ?? 'sslQuorum');
  const dataDir = deps.absolutePath(requireDataDir(entries));
  const myId = readMyId(deps.disk, dataDir, list.quorum, list.name);
  const { config, warnings } = readServer(list.quorum.allMembers.get(myId));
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
    configFile,
    quorumOptions: options,
    warnings: [
      ...warnings,
      ...ensembleWarnings(list, peer, parsed, myId),
      ...(configFile === null ? reconfigWarnings(peer) : []),
    ],
  };
}

/** The owner of a node with a time to live begins with 0xff, and the id of a session with the number of its server. */
const MAX_ID_WITH_EXTENDED_TYPES = 254n;

// ---------------------------------------------------------------------------------------- the servers

/** Where the servers stand, and who they are. */
interface ServerList {
  /** What errors call it. */
  readonly name: string;
  readonly entries: readonly ConfigEntry[];
  readonly quorum: QuorumVerifier;
  readonly lastSeenQuorum: QuorumVerifier | null;
}

function readServerList(
  { all, name }: ConfigEntries,
  parsed: ParsedSettings<PeerConfig>,
  options: QuorumOptions,
  deps: ConfigDependencies,
  configFile: string | null,
): ServerList {
  const entries = [...all.values()].filter(({ key }) => isQuorumKey(key));
  const lastSeenQuorum = configFile === null ? null : readNextConfig(configFile, options, deps);
  const dynamicFileEntry = parsed.entries.get('dynamicConfigFile');
  if (dynamicFileEntry === undefined || dynamicFileEntry.value === '') {
    return { name, entries, quorum: readQuorum(entries, options), lastSeenQuorum };
  }
  const [misplaced] = entries;
  if (misplaced) {
    throw new ConfigError(
      `${misplaced.label} must not stand here: dynamicConfigFile says that the servers are in ${quoteValue(dynamicFileEntry.value)}`,
    );
  }
  const path = deps.absolutePath(dynamicFileEntry.value);
  const text = readText(path, deps.disk);
  if (text === null)
    throw new ConfigError(
      `${dynamicFileEntry.label} is ${quoteValue(dynamicFileEntry.value)}, but there is no such file`,
    );
  const version = [...parseConfigFile({ name: path, text }).values()].find(({ key }) => key === 'version');
  if (version) {
    throw new ConfigError(`${version.label} must not stand here: the version is the end of the file's name`);
  }
  const quorum = parseQuorum(`${text}\nversion=${versionOfFile(path)}`, path, options);
  return { name: path, entries: [], quorum, lastSeenQuorum };
}

/** `zoo.cfg.dynamic.1f0000002a` is of the version 0x1f0000002a; where no number stands, it is 0. */
function versionOfFile(path: string): string {
  return /\.([\da-f]{1,15})$/i.exec(path)?.[1] ?? '0';
}

/** A configuration that was proposed, and not known to be agreed to when the server went down. */
function readNextConfig(
  configFile: string,
  options: QuorumOptions,
  { disk }: ConfigDependencies,
): QuorumVerifier | null {
  const path = nextConfigPath(configFile);
  const text = readText(path, disk);
  return text === null ? null : parseQuorum(text, path, options);
}

/**
 * Whether the servers make an ensemble; otherwise this one runs alone.
 * @throws {ConfigError} they make neither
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
    throw new ConfigError(`${label} is false, but no server.N is a participant; without an ensemble leave it out`);
  }
  if (votingMembers.size > 1 || !peer.standaloneEnabled) return true;
  if (observer === undefined) return false;
  throw new ConfigError(
    `${observerLabel} is an observer, but the only participant would run alone; set standaloneEnabled=false for an ensemble of one`,
  );
}

// ------------------------------------------------------------------------------------------ other checks

/** @throws {ConfigError} how long servers wait for each other is not said */
function requireTickLimits(entries: ConfigEntries, peer: PeerConfig, parsed: ParsedSettings<PeerConfig>): void {
  for (const field of ['initLimitTicks', 'syncLimitTicks'] as const) {
    if (peer[field] > 0) continue;
    const entry = parsed.entries.get(field);
    if (entry) throw invalidValueError(entry, 'at least 1 in an ensemble');
    const { key, doc } = PEER_SETTINGS[field];
    throw new ConfigError(`${entries.name}: ${key} is not set, but must be in an ensemble (${doc.split('.')[0]})`);
  }
}

/** A server that votes by an old list after a restart can split the ensemble. */
const reconfigWarnings = ({ reconfigEnabled }: PeerConfig): string[] =>
  reconfigEnabled
    ? ['reconfigEnabled is true, but without a zoo.cfg this server forgets how its ensemble was changed']
    : [];

/** What works, and may not be meant. */
function ensembleWarnings(
  { quorum, name }: ServerList,
  peer: PeerConfig,
  parsed: ParsedSettings<PeerConfig>,
  myId: ServerId,
): string[] {
  const warnings: string[] = [];
  const voters = quorum.votingMembers.size;
  if (quorum.failuresTolerated === 0) {
    const advice = quorum instanceof QuorumMaj ? '; for one it takes 3' : '';
    warnings.push(`${name}: with these ${voters} voting servers no failure is tolerated${advice}`);
  } else if (quorum instanceof QuorumMaj && voters % 2 === 0) {
    warnings.push(`${name}: ${voters} voting servers tolerate no more failures than ${voters - 1}`);
  }
  const role = quorum.allMembers.get(myId)?.role ?? 'participant';
  const peerType = parsed.entries.get('peerType');
  const hasDynamicFile = parsed.entries.get('dynamicConfigFile') !== undefined;
  // Where the list has a file of its own, nothing else says what a server is.
  if (peerType ? peer.peerType !== role : role === 'observer' && !hasDynamicFile) {
    const prefix = peerType ? `${peerType.label} is ${peer.peerType}` : `${name}: peerType is not set`;
    warnings.push(
      `${prefix}, but server.${myId} is a line of ${role === 'observer' ? 'an observer' : 'a participant'}, which counts`,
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

/** @returns null when there is no such file */
function readText(path: string, disk: Disk): string | null {
  try {
    return decodeConfigFile(disk.readFile(path));
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return null;
    throw error;
  }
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
