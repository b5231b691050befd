/**
 * Reads the SASL users from the JAAS file named in the configuration.
 *
 * @apache server.ServerCnxnFactory#configureSaslLogin
 */
import type { Buffer } from 'node:buffer';
import { DiskError } from '#00-introduction/world.js';
import { authenticationSchemes } from '#03-acl/access-control.js';
import { SASL_SCHEME } from '#03-acl/auth-providers.js';
import type { SaslSettings } from '#03-acl/schemes/sasl-login.js';
import { SASL_PROVIDER_LINE } from '#07-standalone-startup/config/auth-provider-config.js';
import type { ConfigEntries } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { SERVER_SETTINGS } from '#07-standalone-startup/config/server-settings.js';
import { JaasError, jaasFilePath, type LoginContexts, parseJaasFile, usersOf } from '#security/sasl/jaas-file.js';

export interface JaasDependencies {
  readonly disk: { readFile(path: string): Buffer };
  absolutePath(path: string): string;
}

/** A parsed JAAS file. */
export interface JaasFile {
  /** The name used in error messages. */
  readonly name: string;
  readonly contexts: LoginContexts;
  /** The properties that were substituted into its values. */
  readonly usedEntries: readonly ConfigEntry[];
}

/**
 * @returns null if no JAAS file is configured
 * @throws {ConfigError} if the file is unreadable or invalid
 */
export function readJaasFile(
  { options, jvmFlags }: ConfigEntries,
  { disk, absolutePath }: JaasDependencies,
): JaasFile | null {
  const { label, value = '' } = options.get(SERVER_SETTINGS.jaasFile.property as string) ?? {};
  const name = jaasFilePath(value);
  if (name === '') return null;
  try {
    const text = disk.readFile(absolutePath(name)).toString('utf8');
    const usedEntries: ConfigEntry[] = [];
    const propertyOf = (property: string): string | undefined => {
      const entry = options.get(property) ?? jvmFlags.get(property);
      if (entry !== undefined) usedEntries.push(entry);
      return entry?.value;
    };
    return { name, contexts: rethrowAsConfigError(() => parseJaasFile(text, name, propertyOf)), usedEntries };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const reason = error.code === 'ENOENT' ? 'the file does not exist' : `the file cannot be read (${error.code})`;
    throw new ConfigError(`${label} is ${quoteValue(value)}, but ${reason}`);
  }
}

/** The error detail for a missing JAAS file setting. */
export const NO_JAAS_FILE = `-D${SERVER_SETTINGS.jaasFile.property} is not set to a JAAS file`;

export interface SaslUsers {
  readonly users: SaslSettings['saslUsers'];
  readonly warnings: readonly string[];
}

/**
 * @throws {ConfigError} if SASL is required, or users or a JAAS section are configured, but no client could
 * authenticate
 */
export function readSaslUsers(config: ServerConfig, entries: ConfigEntries, file: JaasFile | null): SaslUsers {
  const { saslServerSection, saslSuperPassword, fipsMode } = config;
  const section = file?.contexts.get(saslServerSection);
  const users = new Map(section && rethrowAsConfigError(() => usersOf(section)));
  const isSaslEnabled = authenticationSchemes(config).includes(SASL_SCHEME);
  if (users.size > 0) {
    if (saslSuperPassword !== '' && users.has('super')) users.set('super', saslSuperPassword);
    const warnings = isSaslEnabled
      ? []
      : [`ACLs cannot refer to the users in ${file?.name}; set ${SASL_PROVIDER_LINE}`];
    if (fipsMode) warnings.push(`despite fips-mode, the users in ${file?.name} can log in with DIGEST-MD5`);
    return { users, warnings };
  }
  const missing =
    file === null
      ? NO_JAAS_FILE
      : `${file.name} has no section ${quoteValue(saslServerSection)} with user_NAME="password"`;
  const isSaslRequired =
    config.enforceAuthEnabled && config.enforceAuthSchemes.every((scheme) => scheme === SASL_SCHEME);
  const isSectionConfigured = entries.all.has('sasl.serverconfig') || entries.all.has('zookeeper.sasl.serverconfig');
  if (isSaslRequired || isSectionConfigured) throw new ConfigError(`no client can authenticate with SASL: ${missing}`);
  return { users: null, warnings: isSaslEnabled ? [`no client can authenticate with SASL: ${missing}`] : [] };
}

/** Calls `read`, and converts a `JaasError` to a `ConfigError`. */
export function rethrowAsConfigError<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof JaasError) throw new ConfigError(error.message);
    throw error;
  }
}
