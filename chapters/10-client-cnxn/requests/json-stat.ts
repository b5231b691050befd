/**
 * Makes a `Stat` acceptable to `JSON.stringify`, which throws on a bigint. Its 64-bit fields become decimal strings,
 * because a JSON number would lose their low digits.
 */
import type { Stat } from '#05-jute/records/data.js';

/** An own property that is not enumerable leaves the `Stat` deeply equal to a plain object with the same fields. */
const TO_JSON: PropertyDescriptor = { value: toJSON, writable: true, configurable: true };

export const jsonStat = (stat: Stat): Stat => Object.defineProperty(stat, 'toJSON', TO_JSON);

function toJSON(this: Stat): object {
  return Object.fromEntries(
    Object.entries(this).map(([name, value]) => [name, typeof value === 'bigint' ? String(value) : value]),
  );
}
