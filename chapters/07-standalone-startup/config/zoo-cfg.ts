/**
 * Reads the configuration of one server from the entries that are there: which of them set what, whether the whole makes
 * sense, and which of them set nothing.
 *
 * Keys that nobody here knows are no error, as in Apache ZooKeeper; they come back as warnings.
 *
 * @apache server.quorum.QuorumPeerConfig
 */

import type { Address } from '#00-introduction/world.js';
import { schemesToProve } from '#03-acl/access-control.js';
import { type AuthProvider, SASL_SCHEME, saslProvider } from '#03-acl/auth-providers.js';
import { areDifferent } from '#03-acl/ip-address.js';
import { authProviderLines, SASL_PROVIDER_LINE } from '#07-standalone-startup/config/auth-provider-config.js';
import { type ConfigEntries, type Found, readSettings } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError, quoted, wrongValue } from '#07-standalone-startup/config/config-entry.js';
import { NO_PORT, type ServerConfig, type SettableConfig } from '#07-standalone-startup/config/server-config.js';
import {
  type GivenConfig,
  SERVER_SETTINGS,
  settings,
  withDefaults,
} from '#07-standalone-startup/config/server-settings.js';
import type { Settable } from '#07-standalone-startup/config/setting.js';
import { type Known, refuseWhatWouldOpenTheServer, warningsAbout } from '#07-standalone-startup/config/unused-keys.js';
import { isWildcard } from '#runtime/network-error.js';

export interface ReadConfig {
  readonly config: ServerConfig;
  /** What was ignored or counts for something else, and why; a line each. */
  readonly warnings: readonly string[];
}

/** What has been found out about the same entries elsewhere. */
export interface Surroundings {
  /** Where the server's line in the list of an ensemble says that its clients connect; null when it does not say. */
  readonly clientAddress: Address | null;
  /** Schemes that only this server has, by which clients can be somebody. Default: none. */
  readonly ownProviders?: readonly AuthProvider[];
  /** The settings that others have read. */
  readonly known: Known;
  /** Whether the server is to be a member of an ensemble. */
  readonly isMember: boolean;
}

/** Nothing but a server. */
const ALONE: Surroundings = {
  clientAddress: null,
  known: { settings: [], winners: new Set() },
  isMember: false,
};

/** @throws {ConfigError} says in one line what is wrong, where, and what would be right */
export function readServerConfig(entries: ConfigEntries, surroundings: Surroundings = ALONE): ReadConfig {
  const { given, entries: found, warnings } = readSettings(SERVER_SETTINGS, entries);
  const { clientAddress, ownProviders = [], known, isMember } = surroundings;
  refuseWhatWouldOpenTheServer(entries.all.values(), isMember);
  if (clientAddress !== null) {
    checkAgainstServerLine(clientAddress, given, found);
    given.clientPort = clientAddress.port;
    given.clientPortAddress = isWildcard(clientAddress.host) ? '' : clientAddress.host;
  }
  // Where clients are to use TLS, they need no other port.
  if (given.clientPort === undefined && (given.secureClientPort ?? NO_PORT) !== NO_PORT) given.clientPort = NO_PORT;
  requireAll(given, entries.name);
  const settled = withDefaults(given as GivenConfig);
  const providers = authProviderLines(entries);
  const sasl = providers.hasSasl ? [saslProvider(settled.saslAnyUserName)] : [];
  const config = { ...settled, ownProviders: [...ownProviders, ...sasl] };
  checkTimeouts(config, found);
  checkEnforcedSchemes(config, found);
  const allKnown = {
    settings: [...settings().map(([, setting]) => setting), ...known.settings],
    winners: new Set([...found.values(), ...providers.understood, ...known.winners]),
  };
  const aboutKeys = warningsAbout(entries, allKnown, isMember);
  return { config, warnings: [...warnings, ...providers.warnings, ...aboutKeys, ...encodingWarnings(entries)] };
}

/** A UTF-8 sequence that was read as ISO 8859-1, such as `Ã¼` for `ü`. */
const MISREAD_UTF8 = /[\xc2-\xf4][\x80-\xbf]/;

/** Only a warning: the data directory of an existing server may already have the misread name. */
function encodingWarnings({ lines }: ConfigEntries): string[] {
  return [...lines.values()]
    .filter(({ value }) => MISREAD_UTF8.test(value))
    .map(({ label }) => `${label} looks like UTF-8, but is read as ISO 8859-1; write non-ASCII characters as \\uXXXX`);
}

type FoundEntries = Found<SettableConfig>['entries'];

/** @throws {ConfigError} the server line says otherwise than clientPort and clientPortAddress */
function checkAgainstServerLine(line: Address, given: Partial<ServerConfig>, found: FoundEntries): void {
  const [port, host] = [found.get('clientPort'), found.get('clientPortAddress')];
  if (port !== undefined && Number(port.value) !== line.port) {
    throw wrongValue(port, `${line.port}, as the server line says; or leave one of the two out`);
  }
  const { clientPortAddress = '' } = given;
  const isOther = isWildcard(line.host) || areDifferent(clientPortAddress, line.host);
  if (host !== undefined && clientPortAddress !== '' && isOther) {
    throw wrongValue(host, `${line.host}, as the server line says; or leave one of the two out`);
  }
}

/** @throws {ConfigError} it is not set */
export function requiredDataDir(entries: ConfigEntries): string {
  const { dataDir } = SERVER_SETTINGS;
  const { given } = readSettings({ dataDir }, entries);
  if (given.dataDir === undefined) throw notSet(entries.name, dataDir);
  return given.dataDir;
}

function requireAll(given: Partial<ServerConfig>, where: string): void {
  for (const [field, setting] of settings()) {
    if (setting.default === null && given[field] === undefined) throw notSet(where, setting);
  }
}

function notSet(where: string, { key, doc }: Settable<unknown>): ConfigError {
  return new ConfigError(`${where}: ${key} is not set, but must be (${doc.replace(/\.$/, '')})`);
}

/** @throws {ConfigError} nobody could ever be let in */
function checkEnforcedSchemes(config: ServerConfig, found: FoundEntries): void {
  if (!config.enforceAuthEnabled) return;
  const schemes = schemesToProve(config);
  if (config.sessionRequireClientSaslAuth) {
    if (schemes.includes(SASL_SCHEME)) return;
    const where = found.get('sessionRequireClientSaslAuth')?.label;
    throw new ConfigError(`${where} is true, but there is no SASL here; set ${SASL_PROVIDER_LINE} as well`);
  }
  const wanted = found.get('enforceAuthSchemes');
  if (wanted === undefined || config.enforceAuthSchemes.length === 0) {
    const where = found.get('enforceAuthEnabled')?.label;
    throw new ConfigError(
      `${where} is true, but enforce.auth.schemes names no scheme; set it to one or several of ${schemes.join(', ')}`,
    );
  }
  if (!config.enforceAuthSchemes.every((scheme) => schemes.includes(scheme))) {
    const wantsSasl = config.enforceAuthSchemes.includes(SASL_SCHEME) && !schemes.includes(SASL_SCHEME);
    const more = wantsSasl ? `, and sasl only with ${SASL_PROVIDER_LINE}` : '';
    throw wrongValue(wanted, `one or several of ${schemes.join(', ')}: this server has no other schemes${more}`);
  }
}

function checkTimeouts(config: ServerConfig, found: FoundEntries): void {
  const { minSessionTimeoutMs: min, maxSessionTimeoutMs: max } = config;
  if (min <= max) return;
  // One of the two was set, since the defaults are in order.
  const culprit = found.get('maxSessionTimeoutMs') ?? found.get('minSessionTimeoutMs');
  throw new ConfigError(
    `${culprit?.label} is ${quoted(culprit?.value ?? '')}, but the shortest session (${min} ms) must not be longer ` +
      `than the longest (${max} ms)`,
  );
}
