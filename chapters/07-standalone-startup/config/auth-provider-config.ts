/**
 * Parses the `authProvider.N` keys. Each names either a Java class of Apache's server or a custom JavaScript module.
 * The suffix `N` only makes the key unique.
 *
 * @apache server.auth.ProviderRegistry
 */
import type { ConfigEntries } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, quoteValue } from '#07-standalone-startup/config/config-entry.js';

const KEY_PREFIX = /^authProvider\./;
const PROPERTY_PREFIX = /^zookeeper\.authProvider\./;

/** Whether the value is a file path rather than a class name. */
const isModule = ({ value }: ConfigEntry): boolean => /[/\\]|\.[cm]?[jt]s$/.test(value);

/** Apache's providers that are built in. All but SASL and Ensemble are enabled by default. */
const BUILT_IN_PROVIDERS =
  /^org\.apache\.zookeeper\.server\.auth\.(Digest|IP|X509|SASL|Ensemble)AuthenticationProvider$/;
const SASL_PROVIDER_CLASS = 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider';
const ENSEMBLE_PROVIDER_CLASS = 'org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider';
/** The zoo.cfg line that enables the `sasl` scheme in ACLs. */
export const SASL_PROVIDER_LINE = `authProvider.1=${SASL_PROVIDER_CLASS}`;

export interface AuthProviderConfig {
  /** Entries that name a module with a custom scheme. */
  readonly modules: readonly ConfigEntry[];
  /** Whether ACLs may use the `sasl` scheme. */
  readonly hasSasl: boolean;
  readonly hasEnsemble: boolean;
  /** Entries that name a Java class that is not built in. */
  readonly unsupported: readonly ConfigEntry[];
  /** The entries handled here, which must not be reported as unknown keys. */
  readonly recognized: readonly ConfigEntry[];
  readonly warnings: readonly string[];
}

export function readAuthProviderConfig({ lines, options }: ConfigEntries): AuthProviderConfig {
  const entriesByName = new Map<string, ConfigEntry>();
  // In increasing precedence: system property, zoo.cfg line, option named after the key.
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
      `${label} is ${quoteValue(value)}: this server cannot load Java classes, so clients cannot authenticate with that scheme; ` +
      'implement it as a JavaScript module and give its path, such as ./my-scheme.mjs',
  );
  const has = (className: string): boolean => all.some(({ value }) => value === className);
  return {
    modules,
    hasSasl: has(SASL_PROVIDER_CLASS),
    hasEnsemble: has(ENSEMBLE_PROVIDER_CLASS),
    unsupported,
    recognized: all,
    warnings,
  };
}
