/** A single configuration entry, and the error for an invalid configuration. */
import { printable } from '#runtime/printable.js';

export interface ConfigEntry {
  readonly key: string;
  /** With surrounding whitespace trimmed. */
  readonly value: string;
  /** Identifies the entry in error messages: `zoo.cfg, line 7: tickTime`, or `-DtickTime`. */
  readonly label: string;
}

/** An invalid configuration. The message is one line with the location, the value found and the values allowed. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}

/** @param allowed a description of the valid values, such as `an integer from 1 to 9` */
export function invalidValueError(entry: ConfigEntry, allowed: string): ConfigError {
  return new ConfigError(`${entry.label} is ${quoteValue(entry.value)}, but must be ${allowed}`);
}

/** @param place a file, or a line of one */
export function nulCharacterError(place: string): ConfigError {
  return new ConfigError(
    `${place} has a NUL character, as UTF-16 does if it has no byte order mark or was appended by PowerShell's >>; ` +
      'write it again in an editor',
  );
}

const MAX_QUOTED_LENGTH = 80;

/** Quotes a value for an error message, truncated and with control characters escaped. */
export function quoteValue(value: string): string {
  const start = value.length > MAX_QUOTED_LENGTH ? `${value.slice(0, MAX_QUOTED_LENGTH)}…` : value;
  return `"${printable(start)}"`;
}
