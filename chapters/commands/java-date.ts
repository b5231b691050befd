/** Formats timestamps as Java does, for scripts that parse the output of Apache's tools. */
import { isValidTime } from '#20-data-files/dump/format-record.js';

let shortDateFormat: Intl.DateTimeFormat | undefined;

/** `11/23/26, 9:43:15 AM UTC`, like Java's short date with a long time. */
export function formatJavaShortDate(timeMs: number): string {
  if (!isValidTime(timeMs)) return `${timeMs} ms`;
  shortDateFormat ??= new Intl.DateTimeFormat('en-US', { dateStyle: 'short', timeStyle: 'long' });
  return shortDateFormat.format(timeMs).replace(/\s/g, ' ');
}
