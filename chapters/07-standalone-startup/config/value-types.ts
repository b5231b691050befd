/**
 * The kinds of values that a configuration has: each can read a text, and can say in words what it takes.
 *
 * Java reads numbers in two ways, and so do we. A key that only zoo.cfg has is decimal. A system property may also be
 * hexadecimal (`0x10`, `#10`) or octal (`010`, which is 8).
 *
 * Where Apache ZooKeeper starts with a value that is none of these, so do we; what counts then is in the table of settings.
 */

import type { SnapshotCompression } from '#20-data-files/file-names.js';
import { isWildcard } from '#runtime/network-error.js';

export interface ValueType<T> {
  /** What is allowed, to follow "must be": `a whole number from 1 to 65535`. */
  readonly allowed: string;
  /** @returns undefined for a text that is not allowed */
  parse(text: string): T | undefined;
  /** What a system property with any other text counts for, written as in zoo.cfg, unless it is the default. */
  readonly fallback?: string;
}

export const INT_MIN = -(2 ** 31);
export const INT_MAX = 2 ** 31 - 1;
/** Java's long reaches further, but no size, time or count of this world does. */
export const LONG_MAX = Number.MAX_SAFE_INTEGER;

/** A decimal number, as Java's `Integer.parseInt` reads it. */
export function decimal(min: number, max: number = INT_MAX): ValueType<number> {
  return {
    allowed: formatIntegerRange(min, max),
    parse: (text) => (/^[+-]?\d+$/.test(text) ? checkRange(min, max, Number(text)) : undefined),
  };
}

/** A number as Java's `Integer.decode` reads it. */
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

/** A number that need not be whole, as Java's `Double.parseDouble` reads most of them. */
export function fraction(min: number, max: number): ValueType<number> {
  return {
    allowed: `a number from ${min} to ${max}`,
    parse: (text) => (/^[+-]?(\d+\.?\d*|\.\d+)$/.test(text) ? checkRange(min, max, Number(text)) : undefined),
  };
}

/** A number of kilobytes, kept as bytes. What is not positive becomes 0, which stands for "off". */
export function kilobytes(integerType: typeof decimal | typeof javaInteger): ValueType<number> {
  const type = integerType(INT_MIN, Math.floor(LONG_MAX / 1024));
  return {
    allowed: `${type.allowed}, in units of 1024 bytes`,
    parse(text) {
      const value = type.parse(text);
      return value === undefined ? undefined : Math.max(0, value * 1024);
    },
  };
}

const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** A time, kept as milliseconds: hours, unless a unit follows. What is not positive becomes 0, which stands for "off". */
export const hours: ValueType<number> = {
  allowed: 'a whole number of hours, or one with its unit (ms, s, m, h or d); 0 or less for never',
  parse(text) {
    const [, digits, unit = 'h'] = /^([+-]?\d+)(ms|[smhd])?$/i.exec(text) ?? [];
    const valueMs = Number(digits) * (UNITS_MS[unit.toLowerCase()] ?? Number.NaN);
    return valueMs <= LONG_MAX ? Math.max(0, valueMs) : undefined;
  },
};

/** A limit that 0 and everything below it switches off; kept as 0 then. */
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

/** The same, where it makes a difference whether anything was said. */
export const trueFalseOrUnset: ValueType<boolean | null> = {
  allowed: trueOrFalse.allowed,
  parse: (text) => (text === '' ? null : trueOrFalse.parse(text)),
};

export const yesOrNo: ValueType<boolean> = {
  allowed: 'yes or no',
  parse: (text) => parseBoolean(text, 'yes', 'no'),
};

/** Any text at all, also none. */
export const anyText: ValueType<string> = { allowed: 'a text', parse: (text) => text };

/** As Apache's server, takes any other text for the empty one. */
export const compression: ValueType<SnapshotCompression> = {
  allowed: 'gz, snappy, or nothing',
  parse(text) {
    const method = text.toLowerCase();
    return method === '' ? 'none' : method === 'gz' || method === 'snappy' ? method : undefined;
  },
};

/** An address of this machine. It becomes an empty text where it stands for all of them, as 0.0.0.0 and :: do. */
export const localAddress: ValueType<string> = {
  allowed: 'an address of this machine',
  parse(text) {
    if (text === '') return undefined;
    const host = text.replace(/^\[(.*)\]$/, '$1');
    return isWildcard(host) ? '' : host;
  },
};

/** A text that says something. */
export const nonEmptyText: ValueType<string> = {
  allowed: 'a text that is not empty',
  parse: (text) => (text === '' ? undefined : text),
};

/** The same as a list of one; of a text that says nothing, an empty one. */
export const singletonList: ValueType<readonly string[]> = {
  allowed: nonEmptyText.allowed,
  parse: (text) => (text === '' ? [] : [text]),
};

/** One of these words, in capitals or not. */
export function enumOf<Value extends string>(values: readonly Value[]): ValueType<Value> {
  return {
    allowed: `one of ${values.join(', ')}`,
    parse: (text) => values.find((value) => value.toLowerCase() === text.toLowerCase()),
  };
}

/** Words with commas between them. */
export const commaList: ValueType<readonly string[]> = {
  allowed: 'words with commas between them',
  parse: (text) =>
    text
      .split(',')
      .map((item) => item.trim())
      .filter((item) => item !== ''),
};

function formatIntegerRange(min: number, max: number): string {
  return min === INT_MIN ? `a whole number, at most ${max}` : `a whole number from ${min} to ${max}`;
}

function parseBoolean(text: string, on: string, off: string): boolean | undefined {
  return text === on ? true : text === off ? false : undefined;
}

function checkRange(min: number, max: number, value: number): number | undefined {
  // "-0" is 0 to Java; adding 0 makes it so.
  return value >= min && value <= max ? value + 0 : undefined;
}
