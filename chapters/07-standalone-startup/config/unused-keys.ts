/**
 * Classifies the keys that have no effect here: some are ignored silently, some cause a warning, and a failed attempt to
 * set a protection prevents startup. Apache's keys that would be unsafe to ignore are in unsupported-protections.ts.
 */
import { type ConfigEntries, matchesKey } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { isZooKeeperProperty } from '#07-standalone-startup/config/jvm-flags.js';
import type { SettingSpec } from '#07-standalone-startup/config/setting.js';
import { similarName } from '#runtime/spelling.js';

/** Keys that apply only to an ensemble. A standalone server ignores them, as Apache's does. */
const ENSEMBLE_KEYS: ReadonlySet<string> = new Set([
  'initLimit',
  'syncLimit',
  'electionAlg',
  'electionPortBindRetry',
  'cnxTimeout',
  'tcpKeepAlive',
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
 * Keys for behavior that is automatic here. Apache's server needs them to send and close sockets asynchronously, to
 * select a connection factory that supports TLS, and to know a key store's format.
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

/** Keys that are often assumed to work, but that Apache's server ignores too. */
const MISLEADING_KEYS: ReadonlyMap<string, string> = new Map([
  [
    'requireClientAuthScheme',
    'set sessionRequireClientSASLAuth=true to reject clients that have not authenticated with SASL',
  ],
]);

/** The keys that protect a server only if they are set, each with the value that asks for no protection. */
const PROTECTING_KEYS: Readonly<Record<string, string>> = {
  clientPortAddress: '0.0.0.0',
  secureClientPortAddress: '0.0.0.0',
  sessionRequireClientSASLAuth: 'false',
  'enforce.auth.enabled': 'false',
  'audit.enable': 'false',
  'ssl.clientHostnameVerification': 'false',
  sslQuorum: 'false',
  'quorum.auth.learnerRequireSasl': 'false',
  'quorum.auth.serverRequireSasl': 'false',
  'admin.enableServer': 'true',
  'admin.serverAddress': '0.0.0.0',
  'admin.forceHttps': 'false',
  'admin.needClientAuth': 'false',
  'admin.snapshot.enabled': 'true',
  'admin.restore.enabled': 'true',
  'metricsProvider.httpHost': '0.0.0.0',
};

/** The supported settings, and the entries that took effect. */
export interface KnownSettings {
  readonly settings: readonly SettingSpec<unknown>[];
  readonly effectiveEntries: ReadonlySet<ConfigEntry>;
}

/** @throws {ConfigError} if an entry is meant to set a protection, but is misspelled or in the wrong place */
export function rejectMistakenProtections({ lines, options, jvmFlags }: ConfigEntries, known: KnownSettings): void {
  const keys = known.settings.flatMap(({ key }) => key ?? []);
  const effectiveKeys = [...known.effectiveEntries].map(({ key }) => withoutPrefix(key));
  for (const entry of [...lines.values(), ...options.values(), ...jvmFlags.values()]) {
    if (known.effectiveEntries.has(entry)) continue;
    const name = withoutPrefix(entry.key);
    const key = name === 'requireClientAuthScheme' ? 'sessionRequireClientSASLAuth' : (similarName(name, keys) ?? '');
    const unprotected = PROTECTING_KEYS[key];
    if (unprotected === undefined || unprotected === entry.value.toLowerCase() || effectiveKeys.includes(key)) continue;
    throw new ConfigError(`${entry.label} has no effect, so it protects nothing; set ${key} in zoo.cfg, or remove it`);
  }
}

/** @returns a warning for each entry that unexpectedly has no effect */
export function unusedKeyWarnings(
  { lines, options, jvmFlags }: ConfigEntries,
  known: KnownSettings,
  isMember: boolean,
): string[] {
  const unused = [...lines.values(), ...options.values()].filter((entry) => !known.effectiveEntries.has(entry));
  return [
    ...unused.map((entry) => unusedKeyWarning(entry, { known, isFromFile: lines.get(entry.key) === entry, isMember })),
    ...[...jvmFlags.values()].map((entry) => jvmFlagWarning(entry, known)),
  ].filter((text) => text !== null);
}

/** With these, an operator restricts Java's own TLS or names a JAAS file indirectly. */
const JAVA_SECURITY_PROPERTY = /^jdk\.tls\.|^java\.security\.properties$/;

/** Most JVM flags are meant for Java, so only one that is named after a zoo.cfg key or protects causes a warning. */
function jvmFlagWarning(entry: ConfigEntry, { settings, effectiveEntries }: KnownSettings): string | null {
  if (isZooKeeperProperty(entry.key) || effectiveEntries.has(entry)) return null;
  if (JAVA_SECURITY_PROPERTY.test(entry.key)) {
    return `${entry.label} has no effect: it configures Java; use the ssl.* keys and -Djava.security.auth.login.config`;
  }
  const setting = settings.find(({ key }) => key === entry.key);
  const advice = setting && (setting.property === null ? 'set it in zoo.cfg' : `write -D${setting.property}`);
  const reason = advice ?? MISLEADING_KEYS.get(entry.key);
  return reason === undefined ? null : `${entry.label} has no effect: ${reason}`;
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
    // Overriding a line with an option is deliberate, so it needs no warning.
    if (entry.key === key && effectiveEntry !== undefined) return null;
    if (entry.key !== property) continue;
    if (!isFromFile) return `${entry.label} has no effect: ${effectiveEntry?.label} overrides it`;
    return `${entry.label} has no effect in a file; use ${key ?? `-D${property}=… on the command line`}`;
  }
  const key = withoutPrefix(entry.key);
  if (!isMember && isEnsembleKey(key)) return null;
  const reason = MISLEADING_KEYS.get(key) ?? 'unknown or unsupported key';
  return isOff(entry) || REDUNDANT_KEYS.has(key) ? null : `${entry.label} has no effect: ${reason}`;
}

function isEnsembleKey(key: string): boolean {
  return ENSEMBLE_KEYS.has(key) || ENSEMBLE_KEY_PREFIXES.some((prefix) => key.startsWith(prefix));
}

/** Disabling an unsupported feature is harmless. */
function isOff(entry: ConfigEntry): boolean {
  return entry.value.toLowerCase() === 'false';
}

function withoutPrefix(key: string): string {
  return key.replace(/^zookeeper\./, '');
}
