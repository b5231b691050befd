/** Times in milliseconds since 1970 as Java prints them, for scripts that read that. */
import { isValidTime } from '#20-data-files/dump/format-record.js';

const DATE = new Intl.DateTimeFormat('en-US', {
  weekday: 'short',
  month: 'short',
  day: '2-digit',
  year: 'numeric',
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
  timeZoneName: 'short',
});

/** `Mon Nov 23 09:43:15 UTC 2026`, as Java writes a `Date`, in the time zone of this machine. */
export const formatJavaDate = (timeMs: number): string =>
  formatIfValid(timeMs, () => {
    const part = Object.fromEntries(DATE.formatToParts(timeMs).map(({ type, value }) => [type, value]));
    const time = [part.hour, part.minute, part.second].join(':');
    return [part.weekday, part.month, part.day, time, part.timeZoneName, part.year].join(' ');
  });

const SHORT_DATE = new Intl.DateTimeFormat('en-US', { dateStyle: 'short', timeStyle: 'long' });

/** `11/23/26, 9:43:15 AM UTC`, as Java writes a short date with a long time. */
export const formatJavaShortDate = (timeMs: number): string =>
  formatIfValid(timeMs, () => SHORT_DATE.format(timeMs).replace(/\s/g, ' '));

const formatIfValid = (timeMs: number, format: () => string): string =>
  isValidTime(timeMs) ? format() : `${timeMs} ms`;
