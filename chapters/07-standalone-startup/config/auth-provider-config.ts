/**
 * What `authProvider.1=…` names: a class of Apache's server, or a module of one's own. The name behind the point means nothing;
 * it only makes the key another one.
 *
 * @apache server.auth.ProviderRegistry
 */
import type { ConfigEntries } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, quoteValue } from '#07-standalone-startup/config/config-entry.js';

const KEY_PREFIX = /^authProvider\./;
const PROPERTY_PREFIX = /^zookeeper\.authProvider\./;

/** A path, not the name of a class. */
const isModule = ({ value }: ConfigEntry): boolean => /[/\\]|\.[cm]?[jt]s$/.test(value);

/** Those of Apache's that are here; all but the one for SASL without being asked for. */
const BUILT_IN_PROVIDERS = /^org\.apache\.zookeeper\.server\.auth\.(Digest|IP|X509|SASL)AuthenticationProvider$/;
const SASL_PROVIDER_CLASS = 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider';
/** The line that lets access lists have entries of the scheme `sasl`. */
export const SASL_PROVIDER_LINE = `authProvider.1=${SASL_PROVIDER_CLASS}`;

export interface AuthProviderConfig {
  /** Modules with a scheme in them. */
  readonly modules: readonly ConfigEntry[];
  /** Whether access lists may name who has logged in by SASL. */
  readonly hasSasl: boolean;
  /** All of which nothing more is to be said. */
  readonly recognized: readonly ConfigEntry[];
  readonly warnings: readonly string[];
}

export function readAuthProviderConfig({ lines, options }: ConfigEntries): AuthProviderConfig {
  const entriesByName = new Map<string, ConfigEntry>();
  // An option by the name of a key takes the place of the line, and a system property gives way to it.
  for (const [entries, prefix] of [
    [options, PROPERTY_PREFIX],
    [lines, KEY_PREFIX],
    [options, KEY_PREFIX],
  ] as const) {
    for (const entry of entries.values()) {
      if (prefix.test(entry.key)) entriesByName.set(entry.key.replace(prefix, ''), entry);
    }
  }
  const all = [...entriesByName.values()];
  const modules = all.filter(isModule);
  const unsupported = all.filter((entry) => !isModule(entry) && !BUILT_IN_PROVIDERS.test(entry.value));
  const warnings = unsupported.map(
    ({ label, value }) =>
      `${label} is ${quoteValue(value)}: this server can't run classes of Java, and nobody can log in by that scheme; write it as a ` +
      'module of JavaScript, and name its path, such as ./my-scheme.mjs',
  );
  return { modules, hasSasl: all.some(({ value }) => value === SASL_PROVIDER_CLASS), recognized: all, warnings };
}
