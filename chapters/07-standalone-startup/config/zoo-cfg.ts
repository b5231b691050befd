/**
 * Builds a server's configuration from its entries, validates it as a whole, and reports the entries that have no
 * effect.
 *
 * As in Apache ZooKeeper, an unknown key is not an error, unless it is meant to protect. It is returned as a warning.
 *
 * @apache server.quorum.QuorumPeerConfig
 */

import type { Address } from '#00-introduction/world.js';
import { authenticationSchemes } from '#03-acl/access-control.js';
import { type AuthProvider, SASL_SCHEME, saslProvider } from '#03-acl/auth-providers.js';
import { ENSEMBLE_SCHEME } from '#03-acl/schemes/ensemble-auth.js';
import { areDifferentAddresses } from '#03-acl/schemes/ip-address.js';
import { readAuthProviderConfig, SASL_PROVIDER_LINE } from '#07-standalone-startup/config/auth-provider-config.js';
import { type ConfigEntries, type ParsedSettings, readSettings } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError, invalidValueError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import { NO_PORT, type ServerConfig, type SettableConfig } from '#07-standalone-startup/config/server-config.js';
import {
  type PartialServerConfig,
  SERVER_SETTINGS,
  settings,
  withDefaults,
} from '#07-standalone-startup/config/server-settings.js';
import type { SettingSpec } from '#07-standalone-startup/config/setting.js';
import { rejectUnsupportedProtections } from '#07-standalone-startup/config/unsupported-protections.js';
import {
  type KnownSettings,
  rejectMistakenProtections,
  unusedKeyWarnings,
} from '#07-standalone-startup/config/unused-keys.js';
import { isWildcard, LOCALHOST } from '#runtime/network-error.js';

export interface ParsedServerConfig {
  readonly config: ServerConfig;
  /** One line for each entry that was ignored or replaced by a fallback, with the reason. */
  readonly warnings: readonly string[];
}

/** What other readers have already derived from the same entries. */
export interface ConfigContext {
  /** The client address in this server's `server.N` line, or null if there is none. */
  readonly clientAddress: Address | null;
  /** Custom authentication providers. Default: none. */
  readonly ownProviders?: readonly AuthProvider[];
  /** The settings consumed by other readers. */
  readonly known: KnownSettings;
  /** Whether the server is an ensemble member. */
  readonly isMember: boolean;
  /** Whether it uses TLS with other members. Default: false. */
  readonly hasQuorumTls?: boolean;
}

const STANDALONE_CONTEXT: ConfigContext = {
  clientAddress: null,
  known: { settings: [], effectiveEntries: new Set() },
  isMember: false,
};

/** Only a zoo.cfg has Apache's default of all interfaces. The admin server follows the client port. */
const LOOPBACK_DEFAULTS = {
  clientPortAddress: LOCALHOST,
  secureClientPortAddress: LOCALHOST,
  metricsHttpHost: LOCALHOST,
};

/** @throws {ConfigError} with a one-line message that gives the location, the problem and the valid values */
export function readServerConfig(
  entries: ConfigEntries,
  context: ConfigContext = STANDALONE_CONTEXT,
): ParsedServerConfig {
  const { values, entries: entriesByField, warnings } = readSettings(SERVER_SETTINGS, entries);
  const { clientAddress, ownProviders = [], known, isMember, hasQuorumTls = false } = context;
  if (clientAddress !== null) {
    checkAgainstServerLine(clientAddress, values, entriesByField);
    values.clientPort = clientAddress.port;
    values.clientPortAddress = isWildcard(clientAddress.host) ? '' : clientAddress.host;
  }
  // The plaintext port is optional if there is a TLS port, and a member may exist only to vote.
  const isVoteOnly = isMember && values.clientPortAddress === undefined;
  if (isVoteOnly || (values.secureClientPort ?? NO_PORT) !== NO_PORT) values.clientPort ??= NO_PORT;
  checkRequiredSettings(values, entries.name);
  const resolved = withDefaults({ ...(!entries.hasFile && LOOPBACK_DEFAULTS), ...(values as PartialServerConfig) });
  const providers = readAuthProviderConfig(entries);
  const sasl = providers.hasSasl ? [saslProvider(resolved.saslAnyUserName)] : [];
  // A custom module may implement a scheme of that name.
  const hasEnsembleScheme =
    (providers.hasEnsemble || resolved.ensembleNames.length > 0) &&
    !ownProviders.some(({ scheme }) => scheme === ENSEMBLE_SCHEME);
  const config = {
    ...resolved,
    ownProviders: [...ownProviders, ...sasl],
    ...(hasEnsembleScheme && { hasEnsembleScheme }),
  };
  const satisfied = rejectUnsupportedProtections(entries, { config, providers, isMember, hasQuorumTls });
  checkTimeouts(config, entriesByField);
  checkFlushDelay(config, entriesByField);
  checkEnforcedSchemes(config, entriesByField);
  const allKnown = {
    settings: [...settings().map(([, setting]) => setting), ...known.settings],
    effectiveEntries: new Set([
      ...entriesByField.values(),
      ...providers.recognized,
      ...satisfied,
      ...known.effectiveEntries,
    ]),
  };
  rejectMistakenProtections(entries, allKnown);
  const keyWarnings = unusedKeyWarnings(entries, allKnown, isMember);
  return { config, warnings: [...warnings, ...providers.warnings, ...keyWarnings, ...encodingWarnings(entries)] };
}

/** A UTF-8 sequence that was read as ISO 8859-1, such as `Ã¼` for `ü`. */
const MISREAD_UTF8 = /[\xc2-\xf4][\x80-\xbf]/;

/** Only a warning: the data directory of an existing server may already have the misread name. */
function encodingWarnings({ lines }: ConfigEntries): string[] {
  return [...lines.values()]
    .filter(({ value }) => MISREAD_UTF8.test(value))
    .map(({ label }) => `${label} looks like UTF-8, but is read as ISO 8859-1; write non-ASCII characters as \\uXXXX`);
}

type EntriesByField = ParsedSettings<SettableConfig>['entries'];

/** @throws {ConfigError} if the server line conflicts with clientPort or clientPortAddress */
function checkAgainstServerLine(
  serverAddress: Address,
  values: Partial<ServerConfig>,
  entriesByField: EntriesByField,
): void {
  const [port, host] = [entriesByField.get('clientPort'), entriesByField.get('clientPortAddress')];
  if (port !== undefined && Number(port.value) !== serverAddress.port) {
    throw invalidValueError(port, `${serverAddress.port} to match the server line; or remove one of the two`);
  }
  const { clientPortAddress = '' } = values;
  const isMismatch = isWildcard(serverAddress.host) || areDifferentAddresses(clientPortAddress, serverAddress.host);
  if (host !== undefined && clientPortAddress !== '' && isMismatch) {
    throw invalidValueError(host, `${serverAddress.host} to match the server line; or remove one of the two`);
  }
}

/** @throws {ConfigError} if dataDir is not set */
export function requireDataDir(entries: ConfigEntries): string {
  const { dataDir } = SERVER_SETTINGS;
  const { values } = readSettings({ dataDir }, entries);
  if (values.dataDir === undefined) throw missingSettingError(entries.name, dataDir);
  return values.dataDir;
}

function checkRequiredSettings(values: Partial<ServerConfig>, source: string): void {
  for (const [field, setting] of settings()) {
    if (setting.default === null && values[field] === undefined) throw missingSettingError(source, setting);
  }
}

function missingSettingError(source: string, { key, doc }: SettingSpec<unknown>): ConfigError {
  return new ConfigError(`${source}: ${key} is not set, but is required (${doc.replace(/\.$/, '')})`);
}

/** @throws {ConfigError} if authentication is required but the required schemes are missing or unavailable */
function checkEnforcedSchemes(config: ServerConfig, entriesByField: EntriesByField): void {
  if (!config.enforceAuthEnabled) return;
  const schemes = authenticationSchemes(config);
  if (config.sessionRequireClientSaslAuth) {
    if (schemes.includes(SASL_SCHEME)) return;
    const source = entriesByField.get('sessionRequireClientSaslAuth')?.label;
    throw new ConfigError(`${source} is true, but SASL is not enabled; also set ${SASL_PROVIDER_LINE}`);
  }
  const schemesEntry = entriesByField.get('enforceAuthSchemes');
  if (schemesEntry === undefined || config.enforceAuthSchemes.length === 0) {
    const source = entriesByField.get('enforceAuthEnabled')?.label;
    throw new ConfigError(
      `${source} is true, but enforce.auth.schemes is empty; set it to one or more of ${schemes.join(', ')}`,
    );
  }
  if (!config.enforceAuthSchemes.every((scheme) => schemes.includes(scheme))) {
    const needsSaslProvider = config.enforceAuthSchemes.includes(SASL_SCHEME) && !schemes.includes(SASL_SCHEME);
    const hint = needsSaslProvider ? `, and sasl requires ${SASL_PROVIDER_LINE}` : '';
    throw invalidValueError(schemesEntry, `one or more of ${schemes.join(', ')}: no other schemes are enabled${hint}`);
  }
}

/** @throws {ConfigError} if a session would expire while its creation waits for the fsync */
function checkFlushDelay(config: ServerConfig, entriesByField: EntriesByField): void {
  const { flushDelayMs, maxWriteQueuePollTimeMs, maxBatchSize, maxSessionTimeoutMs } = config;
  const entry = entriesByField.get('flushDelayMs');
  const waitMs = maxBatchSize === 1 ? 0 : Math.min(flushDelayMs, maxWriteQueuePollTimeMs);
  if (entry === undefined || waitMs <= Math.max(0, maxSessionTimeoutMs)) return;
  throw invalidValueError(entry, `at most the maximum session timeout (${maxSessionTimeoutMs} ms)`);
}

function checkTimeouts(config: ServerConfig, entriesByField: EntriesByField): void {
  const { minSessionTimeoutMs: min, maxSessionTimeoutMs: max } = config;
  if (min <= max) return;
  // At least one of the two was set, because the defaults are consistent.
  const offendingEntry = entriesByField.get('maxSessionTimeoutMs') ?? entriesByField.get('minSessionTimeoutMs');
  throw new ConfigError(
    `${offendingEntry?.label} is ${quoteValue(offendingEntry?.value ?? '')}, but the minimum session timeout (${min} ms) must not ` +
      `exceed the maximum (${max} ms)`,
  );
}
