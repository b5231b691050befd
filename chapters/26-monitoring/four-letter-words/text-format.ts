/** Text formatting for command replies, matching Java's output. */
import type { Address } from '#00-introduction/world.js';
import { isValidTime } from '#20-data-files/dump/format-record.js';
import { formatAddress } from '#runtime/network-error.js';

/** Takes an array, because a reply can have more lines than a call can have arguments. */
export const joinLines = (all: readonly string[]): string => all.map((line) => `${line}\n`).join('');

/** Always includes a decimal point, so that a parser infers the same type for every value of a metric. */
export function formatDecimal(value: number): string {
  const rounded = Number(value.toFixed(4));
  return Number.isInteger(rounded) ? rounded.toFixed(1) : String(rounded);
}

/** Java does not abbreviate an IPv6 address: `[0:0:0:0:0:0:0:1]:2181`. */
export function formatJavaAddress({ host, port }: Address): string {
  const [head = [], tail] = host.split('::').map((half) => half.split(':').filter((group) => group !== ''));
  if (!tail) return formatAddress({ host: host || '0.0.0.0', port });
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => '0');
  return formatAddress({ host: [...head, ...zeros, ...tail].join(':'), port });
}

const DATE: Intl.DateTimeFormatOptions = {
  weekday: 'short',
  month: 'short',
  day: '2-digit',
  year: 'numeric',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
  timeZoneName: 'short',
};

/** Creating a formatter costs far more than using one, and a dump formats two dates per znode. */
const dateFormats = new Map<string, Intl.DateTimeFormat>();

/**
 * `Tue Dec 22 19:05:37 CET 2026`, like Java's `Date.toString`.
 * @param timeZone defaults to this machine's
 */
export function formatJavaDate(timeMs: number, timeZone?: string): string {
  if (!isValidTime(timeMs)) return `${timeMs} ms`;
  const { weekday, month, day, hour, minute, second, year, timeZoneName } = dateParts(timeMs, 'en-US', timeZone);
  // en-US has abbreviations only for American zones; en-GB has the European ones.
  const zone = timeZoneName?.startsWith('GMT') ? dateParts(timeMs, 'en-GB', timeZone).timeZoneName : timeZoneName;
  return `${weekday} ${month} ${day} ${hour}:${minute}:${second} ${zone} ${year}`;
}

function dateParts(timeMs: number, locale: string, timeZone: string | undefined): Record<string, string> {
  const key = `${locale} ${timeZone}`;
  const format = dateFormats.get(key) ?? new Intl.DateTimeFormat(locale, { ...DATE, timeZone });
  dateFormats.set(key, format);
  return Object.fromEntries(format.formatToParts(timeMs).map(({ type, value }) => [type, value]));
}
