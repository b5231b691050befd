/**
 * Reads configuration entries from zoo.cfg and from `-D` properties, and matches them to a table of settings.
 *
 * zoo.cfg is a Java properties file: `#` and `!` start a comment; `\` starts an escape or, at the end of a line,
 * continues the line; if a key is repeated, the last value wins.
 *
 * A property is either one of Apache ZooKeeper's system properties (`zookeeper.snapCount`, `jute.maxbuffer`) or a
 * zoo.cfg key (`snapCount`). As in Apache, zoo.cfg overrides a system property. A property named after a key overrides
 * zoo.cfg. The JVM flags in the environment set only system properties, and have the lowest precedence.
 *
 * If Apache's server tolerates an invalid value, we use the same fallback and warn, unless it turns off a protection.
 * Properties named after a key exist only in Zoowalk, so an invalid value there is always an error.
 */

import type { Buffer } from 'node:buffer';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { Properties, type PropertyNode } from 'properties-file/parser';
import {
  type ConfigEntry,
  ConfigError,
  invalidValueError,
  nulCharacterError,
  quoteValue,
} from '#07-standalone-startup/config/config-entry.js';
import { isZooKeeperProperty, type JvmProperties } from '#07-standalone-startup/config/jvm-flags.js';
import type { SettingSpec } from '#07-standalone-startup/config/setting.js';
import { printable } from '#runtime/printable.js';

export interface ConfigSources {
  readonly file?: ConfigFile;
  /** Properties by name, without `-D`. */
  readonly properties?: Readonly<Record<string, string>>;
  /** The `-D` words in variables such as SERVER_JVMFLAGS. Default: none. */
  readonly jvmProperties?: JvmProperties;
  /** Formats a property's name for error messages. Default: `-D` followed by the name. */
  readonly propertyLabel?: (name: string) => string;
}

export interface ConfigFile {
  /** The name used in error messages. */
  readonly name: string;
  readonly text: string;
}

/**
 * Decodes a properties file as ISO 8859-1, as Java does, unless a byte order mark declares another encoding.
 * `TextDecoder`'s "latin1" is Windows-1252, with which a path could name another directory than on Apache's server.
 */
export function decodeConfigFile(bytes: Buffer): string {
  const declared = getBOMEncoding(bytes);
  return declared === null ? bytes.toString('latin1') : new TextDecoder(declared).decode(bytes);
}

/** The configured entries, by key. */
export interface ConfigEntries {
  /** The configuration's name in error messages. */
  readonly name: string;
  readonly hasFile: boolean;
  /** Entries from the file. */
  readonly lines: ReadonlyMap<string, ConfigEntry>;
  /** Entries from properties. */
  readonly options: ReadonlyMap<string, ConfigEntry>;
  /** Both combined. An option overrides the line with the same key. */
  readonly all: ReadonlyMap<string, ConfigEntry>;
  /** Entries from the JVM flags. Those that Apache ZooKeeper reads are also in `options`, unless overridden. */
  readonly jvmFlags: ReadonlyMap<string, ConfigEntry>;
}

/** @throws {ConfigError} if the file has a syntax error */
export function readConfigEntries(sources: ConfigSources): ConfigEntries {
  const lines = sources.file === undefined ? new Map<string, ConfigEntry>() : parseConfigFile(sources.file);
  const jvmFlags = toJvmFlagEntries(sources.jvmProperties ?? new Map());
  const options = new Map([
    ...[...jvmFlags].filter(([name]) => isZooKeeperProperty(name)),
    ...toPropertyEntries(sources.properties ?? {}, sources.propertyLabel ?? ((name) => `-D${name}`)),
  ]);
  const name = sources.file?.name ?? 'the configuration';
  return { name, hasFile: sources.file !== undefined, lines, options, all: new Map([...lines, ...options]), jvmFlags };
}

/** The result of parsing entries against a table of settings. */
export interface ParsedSettings<Config> {
  /** The values that were set. */
  readonly values: { -readonly [Field in keyof Config]?: Config[Field] };
  /** The entry that set each value. Overridden entries are omitted. */
  readonly entries: ReadonlyMap<keyof Config, ConfigEntry>;
  /** One line for each invalid value, naming the fallback used instead. */
  readonly warnings: readonly string[];
}

/** @throws {ConfigError} if a value is invalid and has no fallback */
export function readSettings<Config>(
  table: { readonly [Field in keyof Config]: SettingSpec<Config[Field]> },
  sources: ConfigEntries,
): ParsedSettings<Config> {
  const values: ParsedSettings<Config>['values'] = {};
  const entries = new Map<keyof Config, ConfigEntry>();
  const warnings: string[] = [];
  for (const field of Object.keys(table) as (keyof Config)[]) {
    const { key, type, fallback } = table[field];
    for (const entry of findEntries(table[field], sources)) {
      let value = type.parse(entry.value);
      if (value === undefined) {
        const isOption = key !== null && sources.options.get(entry.key) === entry && matchesKey(entry.key, key);
        if (fallback === null || isOption) throw invalidValueError(entry, type.allowed);
        value = type.parse(fallback);
        warnings.push(`${entry.label} is ${quoteValue(entry.value)}, but should be ${type.allowed}; using ${fallback}`);
      }
      const previous = values[field];
      values[field] = Array.isArray(previous) ? ([...previous, ...(value as unknown[])] as typeof value) : value;
      entries.set(field, entry);
    }
  }
  return { values, entries, warnings };
}

/**
 * Returns the entry for a setting, or all entries for a multi-valued one. Precedence applies to each suffix separately.
 */
function findEntries(
  { key, property, isMultiValued }: SettingSpec<unknown>,
  { lines, options }: ConfigEntries,
): ConfigEntry[] {
  const find = (sources: ReadonlyMap<string, ConfigEntry>, name: string | null): ConfigEntry[] => {
    if (name === null) return [];
    if (isMultiValued) return [...sources.values()].filter((entry) => matchesKey(entry.key, name));
    const entry = sources.get(name);
    return entry === undefined ? [] : [entry];
  };
  const matches = new Map<string, ConfigEntry>();
  for (const [sources, name] of [
    [options, property],
    [lines, key],
    [options, key],
  ] as const) {
    for (const entry of find(sources, name)) matches.set(entry.key.slice(name?.length), entry);
  }
  return [...matches.values()];
}

/** Whether a key is `name` itself or `name` with a suffix, such as `superUser.1`. */
export const matchesKey = (key: string, name: string | null): boolean =>
  name !== null && (key === name || key.startsWith(`${name}.`));

/** @throws {ConfigError} if the file is not a valid properties file */
export function parseConfigFile(file: ConfigFile): Map<string, ConfigEntry> {
  const entries = new Map<string, ConfigEntry>();
  for (const { key: text, value, startingLineNumber } of parseProperties(file)) {
    const key = text.trim();
    const line = `${file.name}, line ${startingLineNumber}`;
    if (key.includes('\0')) throw nulCharacterError(line);
    const label = `${line}: ${printable(key)}`;
    if (value.includes('\ufffd')) {
      throw new ConfigError(`${label} has bytes that are invalid in the encoding of the file; type the value again`);
    }
    entries.set(key, { key, value: value.trim(), label });
  }
  return entries;
}

function toPropertyEntries(
  properties: Readonly<Record<string, string>>,
  labelOf: (name: string) => string,
): Map<string, ConfigEntry> {
  return new Map(
    Object.entries(properties).map(([key, value]) => [
      key,
      { key, value: value.trim(), label: printable(labelOf(key)) },
    ]),
  );
}

function toJvmFlagEntries(properties: JvmProperties): Map<string, ConfigEntry> {
  return new Map(
    [...properties].map(([key, { value, source }]) => [
      key,
      { key, value: value.trim(), label: printable(`${source}: -D${key}`) },
    ]),
  );
}

function parseProperties(file: ConfigFile): PropertyNode[] {
  try {
    return new Properties(file.text).getProperties();
  } catch {
    // The parser only rejects malformed Unicode escapes, and does not report the line.
    const lines = file.text.split(/\r\n|\r|\n/);
    const lineNumber = lines.findIndex((line) => /^(?!\s*[#!]).*\\u(?![\da-fA-F]{4})/.test(line)) + 1;
    throw new ConfigError(
      `${file.name}, line ${lineNumber}: \\u must be followed by four hexadecimal digits (write a literal \\ as \\\\)`,
    );
  }
}
