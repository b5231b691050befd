/**
 * Parses the configuration of an ensemble: the keys `server.N`, `group.N`, `weight.N` and `version`. They can come from
 * zoo.cfg, a dynamic configuration file, the `/zookeeper/config` node, or another server.
 */
import { parseConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError, invalidValueError } from '#07-standalone-startup/config/config-entry.js';
import { INT_MAX } from '#07-standalone-startup/config/value-types.js';
import { QuorumHierarchical } from '#14-leader-election/quorum-hierarchical.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { findGroupConfigError } from '#14-leader-election/quorums.js';
import { rolesOf } from '#14-leader-election/servers/quorum-members.js';
import type { QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { parseServerLine } from '#14-leader-election/servers/server-line.js';

export interface QuorumOptions {
  /** Whether a server may have more than one address. Default: false. */
  readonly multiAddressEnabled?: boolean;
  /**
   * The oracle that decides whether one of two servers may continue alone. With an oracle, groups are ignored. Default:
   * none.
   */
  readonly askOracle?: (() => boolean) | null;
  /** Recognizes the server that the oracle speaks for. */
  readonly isSelf?: (id: ServerId) => boolean;
}

/**
 * Whether a key describes the membership. `version` is excluded, because it counts only in a text that has no other
 * settings.
 */
export function isQuorumKey(key: string): boolean {
  return /^server\.|^group|^weight/.test(key);
}

/**
 * @param text the output of `QuorumVerifier.toText`, or the contents of a file
 * @param name the name of the source in error messages
 * @throws {ConfigError} if the text is invalid or contains any other key
 */
export function parseQuorum(text: string, name: string, options: QuorumOptions = {}): QuorumVerifier {
  const entries = [...parseConfigFile({ name, text }).values()];
  const unknownEntry = entries.find(({ key }) => !isQuorumKey(key) && key !== 'version');
  if (unknownEntry)
    throw new ConfigError(`${unknownEntry.label} is not allowed here; expected server.N, group.N or weight.N`);
  return readQuorum(entries, options);
}

/** Returns a copy of a configuration with a different version. */
export const withVersion = (configuration: QuorumVerifier, version: bigint, options: QuorumOptions): QuorumVerifier =>
  // If a key appears twice, the last line wins.
  parseQuorum(`${configuration.toText()}\nversion=${version.toString(16)}`, 'the committed configuration', options);

/**
 * @param entries unrelated keys are ignored
 * @throws {ConfigError}
 */
export function readQuorum(entries: Iterable<ConfigEntry>, options: QuorumOptions = {}): QuorumVerifier {
  const servers = new Map<ServerId, QuorumServer>();
  const groups = new Map<bigint, readonly ServerId[]>();
  const weights = new Map<ServerId, number>();
  const entriesByName = new Map<string, ConfigEntry>();
  let version = 0n;
  for (const entry of entries) {
    if (entry.key === 'version') version = readVersion(entry);
    if (!isQuorumKey(entry.key)) continue;
    const { kind, id } = readKey(entry);
    const name = `${kind}.${id}`;
    if (entriesByName.has(name)) throw new ConfigError(`${entry.label} duplicates ${entriesByName.get(name)?.label}`);
    entriesByName.set(name, entry);
    if (kind === 'server') servers.set(id, parseServerLine(id, entry, options.multiAddressEnabled ?? false));
    else if (kind === 'group') groups.set(id, readGroup(entry));
    else weights.set(id, readWeight(entry));
  }
  if (options.askOracle) return new QuorumOracleMaj(servers.values(), version, options.askOracle, options.isSelf);
  if (groups.size + weights.size === 0) return new QuorumMaj(servers.values(), version);

  // A weight that was left behind when its server was removed or became an observer affects no quorum.
  const grouped = new Set([...groups.values()].flat());
  for (const id of weights.keys()) if (!grouped.has(id)) weights.delete(id);
  const quorum = new QuorumHierarchical(servers.values(), { groups, weights }, version);
  // An ensemble without voters is a different error, which the caller reports.
  const error =
    quorum.votingMembers.size === 0 ? null : findGroupConfigError({ roles: rolesOf(servers), groups, weights });
  if (error) throw new ConfigError(`${entriesByName.get(error.key)?.label ?? error.key} ${error.problem}`);
  return quorum;
}

/** 2^63 - 1 is reserved on the wire for an observer without an ID. */
export const MAX_SERVER_ID = 2n ** 63n - 2n;
export const SERVER_ID_FORMAT = `an integer from 0 to ${MAX_SERVER_ID}`;

function readKey(entry: ConfigEntry): { readonly kind: 'server' | 'group' | 'weight'; readonly id: ServerId } {
  const [, kind, text = ''] = /^(server|group|weight)(?:\.(.*))?$/.exec(entry.key) ?? [];
  const id = parseServerId(text);
  if (id === null) throw new ConfigError(`${entry.label}: the ID after "${kind}." must be ${SERVER_ID_FORMAT}`);
  return { kind: kind as 'server' | 'group' | 'weight', id };
}

/** @returns null if the text is not a valid server ID */
export function parseServerId(text: string): ServerId | null {
  const id = /^\+?\d{1,30}$/.test(text) ? BigInt(text.replace('+', '')) : -1n;
  return id >= 0n && id <= MAX_SERVER_ID ? serverId(id) : null;
}

function readGroup(entry: ConfigEntry): readonly ServerId[] {
  return entry.value.split(':').map((text) => {
    const id = parseServerId(text.trim());
    if (id === null) throw invalidValueError(entry, 'server IDs separated by colons, such as 1:2:3');
    return id;
  });
}

function readWeight(entry: ConfigEntry): number {
  const weight = /^[+-]?\d+$/.test(entry.value) ? Number(entry.value) : Number.NaN;
  if (!(Math.abs(weight) <= INT_MAX)) throw invalidValueError(entry, `an integer from 0 to ${INT_MAX}`);
  return weight + 0;
}

function readVersion(entry: ConfigEntry): bigint {
  if (!/^0*[\da-f]{1,16}$/i.test(entry.value) || BigInt(`0x${entry.value}`) >= 2n ** 63n) {
    throw invalidValueError(entry, 'a 63-bit hexadecimal number');
  }
  return BigInt(`0x${entry.value}`);
}
