/** Parses the command-line options that the simulator and the long tests share. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { InvalidArgumentError } from 'commander';

const SECONDS_PER_UNIT: Readonly<Record<string, number>> = { '': 1, s: 1, m: 60, h: 3600 };

export function parseCount(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw new InvalidArgumentError('Expected a whole number of at most 15 digits.');
  return Number(text);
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
