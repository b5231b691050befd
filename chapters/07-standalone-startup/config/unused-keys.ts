/**
 * Keys of Apache ZooKeeper that set nothing here: which of them a server alone may pass over in silence, which are
 * worth a warning, and which it must not ignore.
 */
import { type ConfigEntries, matchesKey } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError } from '#07-standalone-startup/config/config-entry.js';
import type { SettingSpec } from '#07-standalone-startup/config/setting.js';

/** They say how servers of an ensemble work together; to a server alone they mean nothing, here and in Apache's. */
const ENSEMBLE_KEYS: ReadonlySet<string> = new Set([
  'initLimit',
  'syncLimit',
  'electionAlg',
  'electionPortBindRetry',
  'cnxTimeout',
  'quorumCnxnTimeoutMs',
  'connectToLearnerMasterLimit',
  'quorumListenOnAllIPs',
  'leaderServes',
  'syncEnabled',
  'peerType',
  'reconfigEnabled',
  'standaloneEnabled',
  'observerMasterPort',
  'localSessionsEnabled',
  'localSessionsUpgradingEnabled',
]);
const ENSEMBLE_KEY_PREFIXES = [
  'server.',
  'group',
  'weight',
  'quorum.',
  'leader.',
  'follower.',
  'learner.',
  'observer.',
];

/**
 * Apache's servers send, and close connections, in the same thread unless they are told not to; here nobody ever waits. They
 * have another part for clients with TLS, and have to be told what kind of file a key store is; here both show by themselves.
 */
const REDUNDANT_KEYS: ReadonlySet<string> = new Set([
  'learner.asyncSending',
  'learner.closeSocketAsync',
  'leader.closeSocketAsync',
  'quorum.cnxn.threads.size',
  'serverCnxnFactory',
  'ssl.keyStore.type',
  'ssl.trustStore.type',
  'ssl.quorum.keyStore.type',
  'ssl.quorum.trustStore.type',
]);

/** They keep clients out, or what is said secret. To ignore them would open the server. */
const UNSUPPORTED_SECURITY_KEYS: ReadonlyMap<string, string> = new Map([
  ['ssl.crl', 'this server can’t ask whether a certificate was revoked'],
  ['ssl.ocsp', 'this server can’t ask whether a certificate was revoked'],
]);
/** Those that Apache's server takes for off unless they are `true`. */
const OPT_IN_KEYS: ReadonlySet<string> = new Set(['ssl.crl', 'ssl.ocsp', 'ssl.quorum.crl', 'ssl.quorum.ocsp']);

/** They mean nothing to Apache's server either, though people trust in them. */
const MISLEADING_KEYS: ReadonlyMap<string, string> = new Map([
  [
    'requireClientAuthScheme',
    'sessionRequireClientSASLAuth=true is what refuses clients that have not logged in by SASL',
  ],
]);

/** They keep strangers out of the ensemble. */
const UNSUPPORTED_QUORUM_SECURITY_KEYS: ReadonlyMap<string, string> = new Map([
  ['ssl.quorum.crl', 'this server can’t ask whether a certificate was revoked'],
  ['ssl.quorum.ocsp', 'this server can’t ask whether a certificate was revoked'],
]);

/**
 * @param isMember whether the server is to be a member of an ensemble
 * @throws {ConfigError} a key asks for protection that this server can't give
 */
export function rejectUnsupportedSecurityKeys(entries: Iterable<ConfigEntry>, isMember: boolean): void {
  for (const entry of entries) {
    const key = withoutPrefix(entry.key);
    const reason =
      UNSUPPORTED_SECURITY_KEYS.get(key) ?? (isMember ? UNSUPPORTED_QUORUM_SECURITY_KEYS.get(key) : undefined);
    if (reason === undefined || isOff(entry) || (OPT_IN_KEYS.has(key) && !isOn(entry))) continue;
    throw new ConfigError(`${entry.label} is set, but ${reason}; leave it out to run without`);
  }
}

/** What is known about a configuration: everything that can be set, and the entries that have set something. */
export interface KnownSettings {
  readonly settings: readonly SettingSpec<unknown>[];
  readonly effectiveEntries: ReadonlySet<ConfigEntry>;
}

/** @returns a line for each entry that sets nothing, unless nobody would expect it to */
export function unusedKeyWarnings(
  { lines, options }: ConfigEntries,
  known: KnownSettings,
  isMember: boolean,
): string[] {
  const unused = [...lines.values(), ...options.values()].filter((entry) => !known.effectiveEntries.has(entry));
  return unused
    .map((entry) => unusedKeyWarning(entry, { known, isFromFile: lines.get(entry.key) === entry, isMember }))
    .filter((text) => text !== null);
}

function unusedKeyWarning(
  entry: ConfigEntry,
  {
    known,
    isFromFile,
    isMember,
  }: { readonly known: KnownSettings; readonly isFromFile: boolean; readonly isMember: boolean },
): string | null {
  for (const { key, property, isMultiValued } of known.settings) {
    if (isMultiValued && (matchesKey(entry.key, key) || (!isFromFile && matchesKey(entry.key, property)))) return null;
    const effectiveEntry = [...known.effectiveEntries].find((other) => other.key === key || other.key === property);
    // A line that an option takes the place of was meant to lose.
    if (entry.key === key && effectiveEntry !== undefined) return null;
    if (entry.key !== property) continue;
    if (!isFromFile) return `${entry.label} has no effect: ${effectiveEntry?.label} is set, and goes before it`;
    return `${entry.label} has no effect in a file; write ${key ?? `-D${property}=… on the command line`}`;
  }
  const key = withoutPrefix(entry.key);
  if (!isMember && isEnsembleKey(key)) return null;
  const reason = MISLEADING_KEYS.get(key) ?? 'this server has nothing that it sets';
  return isOff(entry) || REDUNDANT_KEYS.has(key) ? null : `${entry.label} has no effect: ${reason}`;
}

function isEnsembleKey(key: string): boolean {
  return ENSEMBLE_KEYS.has(key) || ENSEMBLE_KEY_PREFIXES.some((prefix) => key.startsWith(prefix));
}

/** What we do not have is off already. */
function isOff(entry: ConfigEntry): boolean {
  return entry.value.toLowerCase() === 'false';
}

function isOn(entry: ConfigEntry): boolean {
  return entry.value.toLowerCase() === 'true';
}

function withoutPrefix(key: string): string {
  return key.replace(/^zookeeper\./, '');
}
