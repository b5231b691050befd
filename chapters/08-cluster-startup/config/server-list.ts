/**
 * Finds the membership that a server starts with. It is listed in zoo.cfg or in the file that `dynamicConfigFile` names,
 * unless `dataDir` holds a more recent one (membership-file.ts in chapter 25).
 *
 * @apache server.quorum.QuorumPeerConfig#parse
 */
import type { Disk } from '#00-introduction/world.js';
import {
  type ConfigEntries,
  decodeConfigFile,
  type ParsedSettings,
  parseConfigFile,
} from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import { requireDataDir } from '#07-standalone-startup/config/zoo-cfg.js';
import type { PeerConfig } from '#08-cluster-startup/config/peer-config.js';
import {
  isQuorumKey,
  parseQuorum,
  type QuorumOptions,
  readQuorum,
  withVersion,
} from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import {
  type MembershipSource,
  nextConfigPath,
  parseDynamicConfig,
} from '#25-production-ensemble/configuration-files.js';
import {
  hasSameLines,
  MEMBERSHIP_FILE,
  readMembershipFile,
  supersedes,
} from '#25-production-ensemble/reconfig/membership-file.js';
import { isMissingFile } from '#runtime/missing-file.js';

/** The configured servers and their source. */
export interface ServerList {
  /** The name of the source, for error messages. */
  readonly name: string;
  readonly entries: readonly ConfigEntry[];
  readonly quorum: QuorumVerifier;
  readonly lastSeenQuorum: QuorumVerifier | null;
  readonly source: MembershipSource;
  readonly warnings: readonly string[];
}

export interface ServerListContext {
  readonly disk: Disk;
  absolutePath(path: string): string;
  readonly options: QuorumOptions;
  /** The absolute path of zoo.cfg, or null if there is none. */
  readonly configFile: string | null;
}

/** @throws {ConfigError | DiskError} */
export function readServerList(
  entries: ConfigEntries,
  parsed: ParsedSettings<PeerConfig>,
  context: ServerListContext,
): ServerList {
  const { disk, absolutePath, options, configFile } = context;
  const listed = readListedServers(entries, parsed, context);
  const isOverridden = [...entries.options.keys()].some((key) => isQuorumKey(key) || key === 'dynamicConfigFile');
  const source: MembershipSource = { name: listed.name, listed: listed.quorum, isOverridden, membershipFile: 'absent' };
  const list: ServerList = { ...listed, source, lastSeenQuorum: null, warnings: [] };
  if (configFile === null || listed.quorum.allMembers.size === 0) return list;

  const path = `${absolutePath(requireDataDir(entries))}/${MEMBERSHIP_FILE}`;
  const saved = readMembershipFile(disk, path, options);
  if (saved === null) return { ...list, ...readNextConfig(configFile, parsed, context) };
  const isSame = hasSameLines(saved.committed, listed.quorum);
  const { reconfigEnabled = false } = parsed.values;
  if (!supersedes(saved, listed.quorum) || (isSame && !reconfigEnabled)) {
    const { lastSeenQuorum, warnings } = readNextConfig(configFile, parsed, context);
    if (!isSame) warnings.push(`ignoring ${path}, because the server list in ${listed.name} has changed since`);
    return { ...list, source: { ...source, membershipFile: 'outdated' }, lastSeenQuorum, warnings };
  }
  const warning =
    `the server list in ${listed.name} is out of date; using the reconfigured one in ${path}. ` +
    'To use the listed servers instead, stop all servers and delete that file on each';
  return {
    ...(isSame ? listed : { name: path, entries: [] }),
    // Without reconfiguration, a new server could never reach the saved version, and would reject this one as a follower.
    quorum: reconfigEnabled ? saved.committed : withVersion(saved.committed, listed.quorum.version, options),
    lastSeenQuorum: reconfigEnabled ? saved.proposed : null,
    source: { ...source, membershipFile: 'current' },
    warnings: isSame ? [] : [warning],
  };
}

function readListedServers(
  { all, name }: ConfigEntries,
  parsed: ParsedSettings<PeerConfig>,
  { disk, absolutePath, options }: ServerListContext,
): Pick<ServerList, 'name' | 'entries' | 'quorum'> {
  const entries = [...all.values()].filter(({ key }) => isQuorumKey(key));
  const dynamicFileEntry = parsed.entries.get('dynamicConfigFile');
  if (dynamicFileEntry === undefined || dynamicFileEntry.value === '') {
    return { name, entries, quorum: readQuorum(entries, options) };
  }
  const [misplaced] = entries;
  if (misplaced) {
    throw new ConfigError(
      `${misplaced.label} is not allowed here: with dynamicConfigFile, the server list belongs in ${quoteValue(dynamicFileEntry.value)}`,
    );
  }
  const path = absolutePath(dynamicFileEntry.value);
  const text = readText(path, disk);
  if (text === null)
    throw new ConfigError(
      `${dynamicFileEntry.label} is ${quoteValue(dynamicFileEntry.value)}, but there is no such file`,
    );
  const version = [...parseConfigFile({ name: path, text }).values()].find(({ key }) => key === 'version');
  if (version) {
    throw new ConfigError(`${version.label} is not allowed here: the version is the suffix of the file name`);
  }
  return { name: path, entries: [], quorum: parseDynamicConfig(path, text, options) };
}

/**
 * Reads the configuration that was proposed, but not known to be committed, when the server stopped. A leftover file
 * must not count, because every election would need a quorum of its servers too.
 */
function readNextConfig(
  configFile: string,
  { values }: ParsedSettings<PeerConfig>,
  { disk, options }: ServerListContext,
): { lastSeenQuorum: QuorumVerifier | null; warnings: string[] } {
  const path = nextConfigPath(configFile);
  const ignore = (reason: string): ReturnType<typeof readNextConfig> => ({
    lastSeenQuorum: null,
    warnings: [`ignoring the leftover file ${path} (${reason}); it can be deleted`],
  });
  if (!disk.exists(path)) return { lastSeenQuorum: null, warnings: [] };
  if (!values.reconfigEnabled) return ignore('reconfigEnabled is false');
  if (!values.dynamicConfigFile) return ignore('dynamicConfigFile is not set');
  const text = decodeConfigFile(disk.readFile(path));
  try {
    const proposed = parseQuorum(text, 'the file', options);
    return proposed.votingMembers.size > 0 ? { lastSeenQuorum: proposed, warnings: [] } : ignore('it lists no voters');
  } catch (error) {
    // Servers write the file atomically, so this is no proposal that one of them acknowledged.
    if (error instanceof ConfigError) return ignore(error.message);
    throw error;
  }
}

/** @returns null if the file does not exist */
function readText(path: string, disk: Disk): string | null {
  try {
    return decodeConfigFile(disk.readFile(path));
  } catch (error) {
    if (isMissingFile(error)) return null;
    throw error;
  }
}
