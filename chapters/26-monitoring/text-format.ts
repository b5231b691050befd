/** Text formatting for command replies, matching Java's output. */

export const joinLines = (...all: readonly string[]): string => all.map((line) => `${line}\n`).join('');

/** Always includes a decimal point, so that a parser infers the same type for every value of a metric. */
export function formatDecimal(value: number): string {
  const rounded = Number(value.toFixed(4));
  return Number.isInteger(rounded) ? rounded.toFixed(1) : String(rounded);
}

/** Formats like Java's `Date.toString`: `Sun Dec 20 01:10:35 UTC 2026`. */
export function formatJavaDate(wallMs: number): string {
  const [weekday, day, month, year, time] = new Date(wallMs).toUTCString().replace(',', '').split(' ');
  return `${weekday} ${month} ${day} ${time} UTC ${year}`;
}
