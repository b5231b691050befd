/**
 * Reads the configuration of one server from the entries that are there: which of them set what, whether the whole makes
 * sense, and which of them set nothing.
 *
 * Keys that nobody here knows are no error, as in Apache ZooKeeper; they come back as warnings.
 *
 * @apache server.quorum.QuorumPeerConfig
 */

import type { Address } from '#00-introduction/world.js';
import { authenticationSchemes } from '#03-acl/access-control.js';
import { type AuthProvider, SASL_SCHEME, saslProvider } from '#03-acl/auth-providers.js';
import { areDifferentAddresses } from '#03-acl/ip-address.js';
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
import {
  type KnownSettings,
  rejectUnsupportedSecurityKeys,
  unusedKeyWarnings,
} from '#07-standalone-startup/config/unused-keys.js';
import { isWildcard } from '#runtime/network-error.js';

export interface ParsedServerConfig {
  readonly config: ServerConfig;
  /** What was ignored or counts for something else, and why; a line each. */
  readonly warnings: readonly string[];
}

/** What has been found out about the same entries elsewhere. */
export interface ConfigContext {
  /** Where the server's line in the list of an ensemble says that its clients connect; null when it does not say. */
  readonly clientAddress: Address | null;
  /** Schemes that only this server has, by which clients can be somebody. Default: none. */
  readonly ownProviders?: readonly AuthProvider[];
  /** The settings that others have read. */
  readonly known: KnownSettings;
  /** Whether the server is to be a member of an ensemble. */
  readonly isMember: boolean;
}

/** Nothing but a server. */
const STANDALONE_CONTEXT: ConfigContext = {
  clientAddress: null,
  known: { settings: [], effectiveEntries: new Set() },
  isMember: false,
};

/** @throws {ConfigError} says in one line what is wrong, where, and what would be right */
export function readServerConfig(
  entries: ConfigEntries,
  context: ConfigContext = STANDALONE_CONTEXT,
): ParsedServerConfig {
  const { values, entries: entriesByField, warnings } = readSettings(SERVER_SETTINGS, entries);
  const { clientAddress, ownProviders = [], known, isMember } = context;
  rejectUnsupportedSecurityKeys(entries.all.values(), isMember);
  if (clientAddress !== null) {
    checkAgainstServerLine(clientAddress, values, entriesByField);
    values.clientPort = clientAddress.port;
    values.clientPortAddress = isWildcard(clientAddress.host) ? '' : clientAddress.host;
  }
  // Where clients are to use TLS, they need no other port.
  if (values.clientPort === undefined && (values.secureClientPort ?? NO_PORT) !== NO_PORT) values.clientPort = NO_PORT;
  checkRequiredSettings(values, entries.name);
  const resolved = withDefaults(values as PartialServerConfig);
  const providers = readAuthProviderConfig(entries);
  const sasl = providers.hasSasl ? [saslProvider(resolved.saslAnyUserName)] : [];
  const config = { ...resolved, ownProviders: [...ownProviders, ...sasl] };
  checkTimeouts(config, entriesByField);
  checkEnforcedSchemes(config, entriesByField);
  const allKnown = {
    settings: [...settings().map(([, setting]) => setting), ...known.settings],
    effectiveEntries: new Set([...entriesByField.values(), ...providers.recognized, ...known.effectiveEntries]),
  };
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

/** @throws {ConfigError} the server line says otherwise than clientPort and clientPortAddress */
function checkAgainstServerLine(
  serverAddress: Address,
  given: Partial<ServerConfig>,
  entriesByField: EntriesByField,
): void {
  const [port, host] = [entriesByField.get('clientPort'), entriesByField.get('clientPortAddress')];
  if (port !== undefined && Number(port.value) !== serverAddress.port) {
    throw invalidValueError(port, `${serverAddress.port}, as the server line says; or leave one of the two out`);
  }
  const { clientPortAddress = '' } = given;
  const isMismatch = isWildcard(serverAddress.host) || areDifferentAddresses(clientPortAddress, serverAddress.host);
  if (host !== undefined && clientPortAddress !== '' && isMismatch) {
    throw invalidValueError(host, `${serverAddress.host}, as the server line says; or leave one of the two out`);
  }
}

/** @throws {ConfigError} it is not set */
export function requireDataDir(entries: ConfigEntries): string {
  const { dataDir } = SERVER_SETTINGS;
  const { values } = readSettings({ dataDir }, entries);
  if (values.dataDir === undefined) throw missingSettingError(entries.name, dataDir);
  return values.dataDir;
}

function checkRequiredSettings(given: Partial<ServerConfig>, source: string): void {
  for (const [field, setting] of settings()) {
    if (setting.default === null && given[field] === undefined) throw missingSettingError(source, setting);
  }
}

function missingSettingError(source: string, { key, doc }: SettingSpec<unknown>): ConfigError {
  return new ConfigError(`${source}: ${key} is not set, but must be (${doc.replace(/\.$/, '')})`);
}

/** @throws {ConfigError} nobody could ever be let in */
function checkEnforcedSchemes(config: ServerConfig, entriesByField: EntriesByField): void {
  if (!config.enforceAuthEnabled) return;
  const schemes = authenticationSchemes(config);
  if (config.sessionRequireClientSaslAuth) {
    if (schemes.includes(SASL_SCHEME)) return;
    const source = entriesByField.get('sessionRequireClientSaslAuth')?.label;
    throw new ConfigError(`${source} is true, but there is no SASL here; set ${SASL_PROVIDER_LINE} as well`);
  }
  const schemesEntry = entriesByField.get('enforceAuthSchemes');
  if (schemesEntry === undefined || config.enforceAuthSchemes.length === 0) {
    const source = entriesByField.get('enforceAuthEnabled')?.label;
    throw new ConfigError(
      `${source} is true, but enforce.auth.schemes names no scheme; set it to one or several of ${schemes.join(', ')}`,
    );
  }
  if (!config.enforceAuthSchemes.every((scheme) => schemes.includes(scheme))) {
    const needsSaslProvider = config.enforceAuthSchemes.includes(SASL_SCHEME) && !schemes.includes(SASL_SCHEME);
    const hint = needsSaslProvider ? `, and sasl only with ${SASL_PROVIDER_LINE}` : '';
    throw invalidValueError(
      schemesEntry,
      `one or several of ${schemes.join(', ')}: this server has no other schemes${hint}`,
    );
  }
}

function checkTimeouts(config: ServerConfig, entriesByField: EntriesByField): void {
  const { minSessionTimeoutMs: min, maxSessionTimeoutMs: max } = config;
  if (min <= max) return;
  // One of the two was set, since the defaults are in order.
  const offendingEntry = entriesByField.get('maxSessionTimeoutMs') ?? entriesByField.get('minSessionTimeoutMs');
  throw new ConfigError(
    `${offendingEntry?.label} is ${quoteValue(offendingEntry?.value ?? '')}, but the shortest session (${min} ms) must not be longer ` +
      `than the longest (${max} ms)`,
  );
}
