/** One thing that somebody has configured, and the error that says what is wrong with it. */
import { printable } from '#runtime/printable.js';

export interface ConfigEntry {
  readonly key: string;
  /** Without the white space around it. */
  readonly value: string;
  /** What errors call it: `zoo.cfg, line 7: tickTime`, or `-DtickTime`. */
  readonly label: string;
}

/** A configuration that no server can run with. The message is one line: where, what was found, what is allowed. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}

/** @param allowed what would be right, in words: `a whole number from 1 to 9` */
export function invalidValueError(entry: ConfigEntry, allowed: string): ConfigError {
  return new ConfigError(`${entry.label} is ${quoteValue(entry.value)}, but must be ${allowed}`);
}

const MAX_QUOTED_LENGTH = 80;

/** A value as errors show it: on one line, harmless to a terminal, and not endless. */
export function quoteValue(value: string): string {
  const start = value.length > MAX_QUOTED_LENGTH ? `${value.slice(0, MAX_QUOTED_LENGTH)}…` : value;
  return `"${printable(start)}"`;
}
