/** Parses the command-line options that several commands share. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { InvalidArgumentError } from 'commander';

const SECONDS_PER_UNIT: Readonly<Record<string, number>> = { '': 1, s: 1, m: 60, h: 3600 };

export function parseCount(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw new InvalidArgumentError('Expected a whole number of at most 15 digits.');
  return Number(text);
}

/** Accepts only digits. */
export function integerBetween(min: number, max: number): (text: string) => number {
  const parse = numberBetween(min, max, { isInteger: true });
  return (text) => parse(/^\d+$/.test(text) ? text : '');
}

/** Accepts any notation of JavaScript, such as `1e6`. */
export function numberBetween(min: number, max: number, { isInteger = false } = {}): (text: string) => number {
  return (text) => {
    const value = text.trim() === '' ? Number.NaN : Number(text);
    if (value >= min && value <= max && (!isInteger || Number.isInteger(value))) return value;
    throw new InvalidArgumentError(`Expected ${isInteger ? 'an integer' : 'a number'} from ${min} to ${max}.`);
  };
}

export function parseSeconds(text: string): number {
  const [, count, unit = ''] = /^(\d{1,9})([smh]?)$/.exec(text) ?? [];
  if (count === undefined) throw new InvalidArgumentError('Expected seconds, minutes or hours: 600, 10m or 2h.');
  return Number(count) * (SECONDS_PER_UNIT[unit] as number);
}

export function parseFile(path: string): string {
  if (!existsSync(path)) throw new InvalidArgumentError('No such file. Name the dist/zoowalk.js of a build.');
  return resolve(path);
}
