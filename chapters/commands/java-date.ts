/** Formats timestamps as Java does, for scripts that parse the output of Apache's tools. */
import { isValidTime } from '#20-data-files/dump/format-record.js';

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
let shortDateFormat: Intl.DateTimeFormat | undefined;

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

/** `11/23/26, 9:43:15 AM UTC`, like Java's short date with a long time. */
export function formatJavaShortDate(timeMs: number): string {
  if (!isValidTime(timeMs)) return `${timeMs} ms`;
  shortDateFormat ??= new Intl.DateTimeFormat('en-US', { dateStyle: 'short', timeStyle: 'long' });
  return shortDateFormat.format(timeMs).replace(/\s/g, ' ');
}

function dateParts(timeMs: number, locale: string, timeZone: string | undefined): Record<string, string> {
  const key = `${locale} ${timeZone}`;
  const format = dateFormats.get(key) ?? new Intl.DateTimeFormat(locale, { ...DATE, timeZone });
  dateFormats.set(key, format);
  return Object.fromEntries(format.formatToParts(timeMs).map(({ type, value }) => [type, value]));
}
