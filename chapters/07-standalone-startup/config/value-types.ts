/**
 * The types of configuration values. Each has a parser and a description of the valid values.
 *
 * Numbers are parsed as in Apache ZooKeeper. A key that exists only in zoo.cfg is decimal. A system property may also
 * be hexadecimal (`0x10`, `#10`) or octal (`010`, which is 8).
 *
 * If Apache ZooKeeper starts despite an invalid value, so do we, using the fallback in the settings table,
 * unless that would turn off a protection.
 */

import type { SnapshotCompression } from '#20-data-files/file-names.js';
import { isWildcard } from '#runtime/network-error.js';

export interface ValueType<T> {
  /** Describes the valid values, to complete "must be": `an integer from 1 to 65535`. */
  readonly allowed: string;
  /** @returns undefined if the string is invalid */
  parse(text: string): T | undefined;
  /** Replaces an invalid system property, in zoo.cfg syntax. Null prevents startup. If unset, the default is used. */
  readonly fallback?: string | null;
}

export const INT_MIN = -(2 ** 31);
export const INT_MAX = 2 ** 31 - 1;
/** As the maximum of a type, it stands for Java's `long`. No size, duration or count reaches it, so larger values become this one. */
export const LONG_MAX = Number.MAX_SAFE_INTEGER;
const JAVA_LONG_MAX = 2n ** 63n - 1n;

/** A decimal integer, parsed like Java's `Integer.parseInt`. */
export function decimal(min: number, max: number = INT_MAX): ValueType<number> {
  return {
    allowed: formatIntegerRange(min, max),
    parse: (text) => (/^[+-]?\d+$/.test(text) ? checkRange(min, max, Number(text)) : undefined),
  };
}

/** An integer parsed like Java's `Integer.decode`. */
export function javaInteger(min: number, max: number = INT_MAX): ValueType<number> {
  return {
    allowed: `${formatIntegerRange(min, max)} (0x… is hexadecimal, 0… octal)`,
    parse(text) {
      const match = /^([+-]?)(?:(?:0[xX]|#)([\da-fA-F]+)|0([0-7]+)|(\d+))$/.exec(text);
      if (match === null) return undefined;
      const [, sign, hexadecimal, octal, digits] = match;
      if (digits?.startsWith('0') && digits.length > 1) return undefined; // such as 09
      const value = hexadecimal ? Number(`0x${hexadecimal}`) : octal ? Number(`0o${octal}`) : Number(digits);
      return checkRange(min, max, sign === '-' ? -value : value);
    },
  };
}

/** A decimal fraction: the common subset of what Java's `Double.parseDouble` accepts. */
export function fraction(min: number, max: number): ValueType<number> {
  return {
    allowed: `a number from ${min} to ${max}`,
    parse: (text) => (/^[+-]?(\d+\.?\d*|\.\d+)$/.test(text) ? checkRange(min, max, Number(text)) : undefined),
  };
}

/** A size in kilobytes, converted to bytes. Negative values become 0, which means disabled. */
export function kilobytes(integerType: typeof decimal | typeof javaInteger): ValueType<number> {
  const type = integerType(INT_MIN, LONG_MAX);
  return {
    allowed: `${type.allowed}, in units of 1024 bytes`,
    parse(text) {
      const value = type.parse(text);
      return value === undefined ? undefined : Math.min(Math.max(0, value * 1024), LONG_MAX);
    },
  };
}

const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** A duration in hours or with a unit, converted to milliseconds. Negative values become 0, which means disabled. */
export const hours: ValueType<number> = {
  allowed: 'an integer number of hours, or an integer with a unit (ms, s, m, h or d); 0 or less for never',
  parse(text) {
    const [, digits, unit = 'h'] = /^([+-]?\d+)(ms|[smhd])?$/i.exec(text) ?? [];
    const valueMs = Number(digits) * (UNITS_MS[unit.toLowerCase()] ?? Number.NaN);
    return valueMs <= LONG_MAX ? Math.max(0, valueMs) : undefined;
  },
};

/** A limit that is disabled by 0 or less. Negative values become 0. */
export function limit(integerType: typeof decimal | typeof javaInteger): ValueType<number> {
  const type = integerType(INT_MIN);
  return {
    allowed: `${type.allowed}; 0 or less for no limit`,
    parse(text) {
      const value = type.parse(text);
      return value === undefined ? undefined : Math.max(0, value);
    },
  };
}

export const trueOrFalse: ValueType<boolean> = {
  allowed: 'true or false',
  parse: (text) => parseBoolean(text.toLowerCase(), 'true', 'false'),
  fallback: 'false',
};

/** A boolean that turns a protection on. Apache's server reads `yes`, or `true` with a comment after it, as false. */
export const securitySwitch: ValueType<boolean> = { ...trueOrFalse, fallback: null };

/** For a setting whose default depends on others. The empty string becomes null. */
export function orUnset<T>(type: ValueType<T>): ValueType<T | null> {
  return { ...type, parse: (text) => (text === '' ? null : type.parse(text)) };
}

export const yesOrNo: ValueType<boolean> = {
  allowed: 'yes or no',
  parse: (text) => parseBoolean(text, 'yes', 'no'),
};

/** Any string, including the empty one. */
export const anyText: ValueType<string> = { allowed: 'a string', parse: (text) => text };

/** As in Apache's server, an unknown method falls back to no compression. */
export const compression: ValueType<SnapshotCompression> = {
  allowed: 'gz, snappy or empty',
  parse(text) {
    const method = text.toLowerCase();
    return method === '' ? 'none' : method === 'gz' || method === 'snappy' ? method : undefined;
  },
};

/** An address to listen on. The wildcards 0.0.0.0 and :: become the empty string. */
export const localAddress: ValueType<string> = {
  allowed: 'a local address',
  parse(text) {
    if (text === '') return undefined;
    const host = text.replace(/^\[(.*)\]$/, '$1');
    return isWildcard(host) ? '' : host;
  },
};

export const nonEmptyText: ValueType<string> = {
  allowed: 'a non-empty string',
  parse: (text) => (text === '' ? undefined : text),
};

/** A string as a one-element list. The empty string becomes an empty list. */
export const singletonList: ValueType<readonly string[]> = {
  allowed: nonEmptyText.allowed,
  parse: (text) => (text === '' ? [] : [text]),
};

/** One of the given values, compared case-insensitively. */
export function enumOf<Value extends string>(values: readonly Value[]): ValueType<Value> {
  return {
    allowed: `one of ${values.join(', ')}`,
    parse: (text) => values.find((value) => value.toLowerCase() === text.toLowerCase()),
  };
}

export const commaList: ValueType<readonly string[]> = {
  allowed: 'a comma-separated list',
  parse: (text) =>
    text
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== ''),
};

function formatIntegerRange(min: number, max: number): string {
  const largest = max === LONG_MAX ? JAVA_LONG_MAX : max;
  return min === INT_MIN ? `an integer, at most ${largest}` : `an integer from ${min} to ${largest}`;
}

function parseBoolean(text: string, on: string, off: string): boolean | undefined {
  return text === on ? true : text === off ? false : undefined;
}

function checkRange(min: number, max: number, value: number): number | undefined {
  if (max === LONG_MAX && value > max && value <= Number(JAVA_LONG_MAX)) return max;
  // Java parses "-0" as 0. Adding 0 normalizes JavaScript's -0.
  return value >= min && value <= max ? value + 0 : undefined;
}
