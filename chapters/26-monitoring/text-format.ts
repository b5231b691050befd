/** How answers are written: what Java would print. */

export const joinLines = (...all: readonly string[]): string => all.map((line) => `${line}\n`).join('');

/** A number that may have decimals always shows one, so that who reads it takes it for the same type each time. */
export function formatDecimal(value: number): string {
  const rounded = Number(value.toFixed(4));
  return Number.isInteger(rounded) ? rounded.toFixed(1) : String(rounded);
}

/** `Sun Dec 20 01:10:35 UTC 2026` */
export function formatJavaDate(wallMs: number): string {
  const [weekday, day, month, year, time] = new Date(wallMs).toUTCString().replace(',', '').split(' ');
  return `${weekday} ${month} ${day} ${time} UTC ${year}`;
}
