/** A row in a table of what can be set. A server has such a table, and so have a member of an ensemble, and TLS. */
import type { ValueType } from '#07-standalone-startup/config/value-types.js';

/** One thing that can be set. */
export interface Setting<T, Config> extends SettingSpec<T> {
  /** The value in force, given the value that was set and the settings above this one. */
  readonly resolve?: (value: T, config: Config) => T;
}

/** What it is called, what it may be, and what it is for. */
export interface SettingSpec<T> {
  /** Its key in zoo.cfg; null when only a system property sets it. */
  readonly key: string | null;
  /** The system property (`-D`) that sets it; null when only zoo.cfg does. */
  readonly property: string | null;
  /** There may be several, told apart by what stands behind a dot: `superUser.1`. Each sets a part of a list. */
  readonly isMultiValued?: true;
  readonly type: ValueType<T>;
  /** The default, written as in zoo.cfg. Null: it has to be set. */
  readonly default: string | null;
  /** What counts, as with Apache's server, when the value is none that the type allows. Null: the server does not start. */
  readonly fallback: string | null;
  readonly doc: string;
}

/** A table of them: a row for each field of a configuration. */
export type SettingsTable<Config> = { readonly [Field in keyof Config]: Setting<Config[Field], Config> };

/** What was given, and the defaults of the table for the rest. Fields without a default have to be given. */
export function resolveSettings<Config>(table: SettingsTable<Config>, overrides: Partial<Config>): Config {
  const config: Partial<Config> = {};
  for (const field of Object.keys(table) as (keyof Config)[]) {
    const { type, default: defaultValue, resolve } = table[field];
    const value = overrides[field] ?? type.parse(defaultValue ?? '');
    // The settings above this one have settled; `resolve` reads no others.
    config[field] = resolve === undefined ? value : resolve(value as Config[keyof Config], config as Config);
  }
  return config as Config;
}

/** A key that only zoo.cfg has. */
export function fileKey<T>(key: string, type: ValueType<T>, defaultValue: string | null, doc: string): SettingSpec<T> {
  return { key, property: null, type, default: defaultValue, fallback: null, doc };
}

/** A key of zoo.cfg that stands for the system property of the same name behind `zookeeper.`. */
export function keyOrProperty<T>(key: string, type: ValueType<T>, defaultValue: string, doc: string): SettingSpec<T> {
  return { ...systemProperty(`zookeeper.${key}`, type, defaultValue, doc), key };
}

/** A system property without that prefix: no line of zoo.cfg can set it. */
export function systemProperty<T>(
  property: string,
  type: ValueType<T>,
  defaultValue: string,
  doc: string,
): SettingSpec<T> {
  return { key: null, property, type, default: defaultValue, fallback: type.fallback ?? defaultValue, doc };
}
