/** Parses the command-line options that several commands share. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { InvalidArgumentError } from 'commander';

const SECONDS_PER_UNIT: Readonly<Record<string, number>> = { '': 1, s: 1, m: 60, h: 3600 };

export function parseCount(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw new InvalidArgumentError('Expected a whole number of at most 15 digits.');
  return Number(text);
}

export function integerBetween(min: number, max: number): (text: string) => number {
  return rangeParser('an integer', Number.isInteger, min, max);
}

export function numberBetween(min: number, max: number): (text: string) => number {
  return rangeParser('a number', Number.isFinite, min, max);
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

function rangeParser(
  kind: string,
  isKind: (value: number) => boolean,
  min: number,
  max: number,
): (text: string) => number {
  return (text) => {
    const value = text.trim() === '' ? Number.NaN : Number(text);
    if (isKind(value) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`Expected ${kind} from ${min} to ${max}.`);
  };
}
