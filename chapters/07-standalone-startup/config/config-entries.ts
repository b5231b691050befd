/**
 * Finds the entries of a configuration: in the text of a zoo.cfg, in `-D` properties, or both. What they mean is for
 * others to say.
 *
 * A zoo.cfg is a Java properties file: `#` and `!` begin a comment; `\` begins an escape or, at the end of a line,
 * joins the next one to it; of two lines with the same key the last one counts.
 *
 * A property is either what Apache ZooKeeper calls a system property (`zookeeper.snapCount`, `jute.maxbuffer`), or a
 * key of zoo.cfg (`snapCount`). The first gives way to a line of zoo.cfg, as it does there; the second takes the place
 * of the line.
 *
 * A value that is not allowed counts as with Apache's server where that one starts with it, and is worth a warning. An
 * option by the name of a key is known to us alone, so it has to be right.
 */

import { Buffer } from 'node:buffer';
import { Properties, type PropertyNode } from 'properties-file/parser';
import {
  type ConfigEntry,
  ConfigError,
  invalidValueError,
  quoteValue,
} from '#07-standalone-startup/config/config-entry.js';
import type { SettingSpec } from '#07-standalone-startup/config/setting.js';
import { printable } from '#runtime/printable.js';

export interface ConfigSources {
  readonly file?: ConfigFile;
  /** Properties by name, without `-D`. */
  readonly properties?: Readonly<Record<string, string>>;
  /** What errors call a property. Default: `-D` and its name. */
  readonly propertyLabel?: (name: string) => string;
}

export interface ConfigFile {
  /** What errors call it. */
  readonly name: string;
  readonly text: string;
}

/**
 * Java takes the bytes of such a file for ISO 8859-1; other characters are written `\uXXXX`. Where an editor has written
 * UTF-16, or a byte order mark before UTF-8, that is read too: Apache's server would find no key that it knows.
 */
export function decodeConfigFile(bytes: Buffer): string {
  const start = bytes.toString('latin1', 0, 2);
  let text: string;
  if (start === '\xff\xfe' || start[1] === '\0') text = bytes.toString('utf16le');
  else if (start === '\xfe\xff' || start[0] === '\0') text = swapBytes(bytes).toString('utf16le');
  else text = bytes.toString(start === '\xef\xbb' ? 'utf8' : 'latin1');
  return text.replace(/^\ufeff/, '');
}

/** A last byte without a partner is left out. */
const swapBytes = (bytes: Buffer): Buffer => Buffer.from(bytes.subarray(0, bytes.length & ~1)).swap16();

/** What somebody has configured, by keys. */
export interface ConfigEntries {
  /** What errors call the whole of it. */
  readonly name: string;
  /** Of the file. */
  readonly lines: ReadonlyMap<string, ConfigEntry>;
  /** Properties. */
  readonly options: ReadonlyMap<string, ConfigEntry>;
  /** Both; an option takes the place of the line with its key. */
  readonly all: ReadonlyMap<string, ConfigEntry>;
}

/** @throws {ConfigError} the text of the file is not what it should be */
export function readConfigEntries(sources: ConfigSources): ConfigEntries {
  const lines = sources.file === undefined ? new Map<string, ConfigEntry>() : parseConfigFile(sources.file);
  const options = toPropertyEntries(sources.properties ?? {}, sources.propertyLabel ?? ((name) => `-D${name}`));
  return { name: sources.file?.name ?? 'the configuration', lines, options, all: new Map([...lines, ...options]) };
}

/** What the entries give to a table of settings. */
export interface ParsedSettings<Config> {
  /** The values that were set. */
  readonly values: { -readonly [Field in keyof Config]?: Config[Field] };
  /** By which entry; those that lost to another one are not here. */
  readonly entries: ReadonlyMap<keyof Config, ConfigEntry>;
  /** Which values are not allowed, and what counts instead; a line each. */
  readonly warnings: readonly string[];
}

/** @throws {ConfigError} a value is not allowed */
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
        warnings.push(
          `${entry.label} is ${quoteValue(entry.value)}, but should be ${type.allowed}; it counts as ${fallback}`,
        );
      }
      const previous = values[field];
      values[field] = Array.isArray(previous) ? ([...previous, ...(value as unknown[])] as typeof value) : value;
      entries.set(field, entry);
    }
  }
  return { values, entries, warnings };
}

/** What sets something: one entry, or all of a family, each of which an option takes the place of as it does elsewhere. */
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

/** Whether an entry is the one of that name, or of its family: `superUser.1`. */
export const matchesKey = (key: string, name: string | null): boolean =>
  name !== null && (key === name || key.startsWith(`${name}.`));

/** @throws {ConfigError} for what is no properties file */
export function parseConfigFile(file: ConfigFile): Map<string, ConfigEntry> {
  const entries = new Map<string, ConfigEntry>();
  for (const { key: text, value, startingLineNumber } of parseProperties(file)) {
    const key = text.trim();
    entries.set(key, {
      key,
      value: value.trim(),
      label: `${file.name}, line ${startingLineNumber}: ${printable(key)}`,
    });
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

function parseProperties(file: ConfigFile): PropertyNode[] {
  try {
    return new Properties(file.text).getProperties();
  } catch {
    // The parser refuses one thing only, and does not say where.
    const lines = file.text.split(/\r\n|\r|\n/);
    const lineNumber = lines.findIndex((line) => /^(?!\s*[#!]).*\\u(?![\da-fA-F]{4})/.test(line)) + 1;
    throw new ConfigError(
      `${file.name}, line ${lineNumber}: \\u must be followed by four hexadecimal digits (a plain \\ is written \\\\)`,
    );
  }
}
