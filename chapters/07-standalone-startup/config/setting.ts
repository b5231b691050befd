/** The row type of the settings tables for the server, ensemble members and TLS. */
import type { ValueType } from '#07-standalone-startup/config/value-types.js';

/** A setting whose effective value may depend on other settings. */
export interface Setting<T, Config> extends SettingSpec<T> {
  /** Computes the effective value from the configured value and the settings earlier in the table. */
  readonly resolve?: (value: T, config: Config) => T;
}

/** A setting's names, type, default and documentation. */
export interface SettingSpec<T> {
  /** The zoo.cfg key, or null if only a system property can set it. */
  readonly key: string | null;
  /** The system property (`-D`), or null if only zoo.cfg can set it. */
  readonly property: string | null;
  /** The key may be repeated with a suffix, as in `superUser.1`. The values are concatenated into one list. */
  readonly isMultiValued?: true;
  readonly type: ValueType<T>;
  /** The default in zoo.cfg syntax, or null if the setting is required. */
  readonly default: string | null;
  /** Used instead of an invalid value, as in Apache's server. If null, an invalid value prevents startup. */
  readonly fallback: string | null;
  readonly doc: string;
}

/** One setting for each field of a configuration. */
export type SettingsTable<Config> = { readonly [Field in keyof Config]: Setting<Config[Field], Config> };

/** Combines the overrides with the table's defaults. The overrides must include every required field. */
export function resolveSettings<Config>(table: SettingsTable<Config>, overrides: Partial<Config>): Config {
  const config: Partial<Config> = {};
  for (const field of Object.keys(table) as (keyof Config)[]) {
    const { type, default: defaultValue, resolve } = table[field];
    const value = overrides[field] ?? type.parse(defaultValue ?? '');
    // `resolve` reads only earlier settings, which are already resolved.
    config[field] = resolve === undefined ? value : resolve(value as Config[keyof Config], config as Config);
  }
  return config as Config;
}

/** A zoo.cfg key that has no system property. */
export function fileKey<T>(key: string, type: ValueType<T>, defaultValue: string | null, doc: string): SettingSpec<T> {
  return { key, property: null, type, default: defaultValue, fallback: null, doc };
}

/** A zoo.cfg key that can also be set as the system property `zookeeper.<key>`. */
export function keyOrProperty<T>(key: string, type: ValueType<T>, defaultValue: string, doc: string): SettingSpec<T> {
  return { ...systemProperty(`zookeeper.${key}`, type, defaultValue, doc), key };
}

/** A system property that cannot be set in zoo.cfg. */
export function systemProperty<T>(
  property: string,
  type: ValueType<T>,
  defaultValue: string,
  doc: string,
): SettingSpec<T> {
  const { fallback = defaultValue } = type;
  return { key: null, property, type, default: defaultValue, fallback, doc };
}
