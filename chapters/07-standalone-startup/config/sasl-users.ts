/**
 * Who may log in by SASL: from the JAAS file that a configuration names.
 *
 * @apache server.ServerCnxnFactory#configureSaslLogin
 */
import type { Buffer } from 'node:buffer';
import { DiskError } from '#00-introduction/world.js';
import { authenticationSchemes } from '#03-acl/access-control.js';
import { SASL_SCHEME } from '#03-acl/auth-providers.js';
import type { SaslSettings } from '#03-acl/sasl-login.js';
import { SASL_PROVIDER_LINE } from '#07-standalone-startup/config/auth-provider-config.js';
import type { ConfigEntries } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { SERVER_SETTINGS } from '#07-standalone-startup/config/server-settings.js';
import { JaasError, type LoginContexts, parseJaasFile, usersOf } from '#security/sasl/jaas-file.js';

export interface JaasDependencies {
  readonly disk: { readFile(path: string): Buffer };
  absolutePath(path: string): string;
}

/** What a JAAS file says. */
export interface JaasFile {
  /** What errors call it. */
  readonly name: string;
  readonly contexts: LoginContexts;
  /** The properties that its values stand for. */
  readonly usedEntries: readonly ConfigEntry[];
}

/**
 * @returns null when no file is named
 * @throws {ConfigError} it can't be read, or is not as it should be
 */
export function readJaasFile({ options }: ConfigEntries, { disk, absolutePath }: JaasDependencies): JaasFile | null {
  const { label, value = '' } = options.get(SERVER_SETTINGS.jaasFile.property as string) ?? {};
  // For Java a second = in front means "no other file besides", which is so here anyhow; and it may be a URL.
  const name = value.replace(/^=/, '').replace(/^file:(\/\/(?=\/))?/, '');
  if (name === '') return null;
  try {
    const text = disk.readFile(absolutePath(name)).toString('utf8');
    const usedEntries: ConfigEntry[] = [];
    const propertyOf = (property: string): string | undefined => {
      const entry = options.get(property);
      if (entry !== undefined) usedEntries.push(entry);
      return entry?.value;
    };
    return { name, contexts: rethrowAsConfigError(() => parseJaasFile(text, name, propertyOf)), usedEntries };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    const reason = error.code === 'ENOENT' ? 'there is no such file' : `it can't be read (${error.code})`;
    throw new ConfigError(`${label} is ${quoteValue(value)}, but ${reason}`);
  }
}

/** What is missing when no file is named. */
export const NO_JAAS_FILE = `-D${SERVER_SETTINGS.jaasFile.property} names no file with users`;

export interface SaslUsers {
  readonly users: SaslSettings['saslUsers'];
  readonly warnings: readonly string[];
}

/** @throws {ConfigError} nobody could log in, though all have to, or though somebody has said who may */
export function readSaslUsers(config: ServerConfig, entries: ConfigEntries, file: JaasFile | null): SaslUsers {
  const { saslServerSection, saslSuperPassword, fipsMode } = config;
  const section = file?.contexts.get(saslServerSection);
  const users = new Map(section && rethrowAsConfigError(() => usersOf(section)));
  const isSaslEnabled = authenticationSchemes(config).includes(SASL_SCHEME);
  if (users.size > 0) {
    if (fipsMode) {
      throw new ConfigError(
        `fips-mode is true, and then nobody can log in by DIGEST-MD5, as ${file?.name} has it; set it to false`,
      );
    }
    if (saslSuperPassword !== '' && users.has('super')) users.set('super', saslSuperPassword);
    const warnings = isSaslEnabled
      ? []
      : [`no access list can name the users of ${file?.name}; set ${SASL_PROVIDER_LINE}`];
    return { users, warnings };
  }
  const missing =
    file === null
      ? NO_JAAS_FILE
      : `${file.name} has no section ${quoteValue(saslServerSection)} with user_NAME="password"`;
  const isSaslRequired =
    config.enforceAuthEnabled && config.enforceAuthSchemes.every((scheme) => scheme === SASL_SCHEME);
  const isSectionConfigured = entries.all.has('sasl.serverconfig') || entries.all.has('zookeeper.sasl.serverconfig');
  if (isSaslRequired || isSectionConfigured) throw new ConfigError(`nobody can log in by SASL: ${missing}`);
  return { users: null, warnings: isSaslEnabled ? [`nobody can log in by SASL: ${missing}`] : [] };
}

/** @throws {ConfigError} instead of what `read` throws for a wrong file */
export function rethrowAsConfigError<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof JaasError) throw new ConfigError(error.message);
    throw error;
  }
}
