/**
 * Observations: what a client sees of a server, one per received packet or connection close. An observation holds every
 * field of its packet, so equal observations mean equal behavior.
 */
import { Buffer } from 'node:buffer';
import type { Slot } from '#tests/differential/step.js';

export interface Observation {
  readonly slot: Slot;
  /**
   * `replaced` refers to the session's previous connection. `guarded` lists the nodes in a setWatches request that are
   * not world-readable.
   */
  readonly kind: 'connected' | 'reply' | 'event' | 'closed' | 'replaced' | 'expired' | 'guarded' | 'tree';
  /** The requested operation, or empty if there is none. */
  readonly about: string;
  readonly fields: Fields;
}

export type Fields = { readonly [name: string]: Value };
export type Value = null | boolean | number | bigint | string | readonly Value[] | Fields;

/** Converts a record to plain values. Buffers become `0x…` strings. */
export function toValue(value: unknown): Value {
  if (Buffer.isBuffer(value)) return `0x${value.toString('hex')}`;
  if (Array.isArray(value)) return value.map(toValue);
  if (typeof value === 'object' && value !== null) return toFields(value);
  return value as Value;
}

export function toFields(record: object): Fields {
  return Object.fromEntries(Object.entries(record).map(([name, value]) => [name, toValue(value)]));
}

/** Returns the path of the first differing field, such as `fields.stat.version`, or null if the values are equal. */
export function firstDifference(a: Value | undefined, b: Value | undefined, fieldPath = ''): string | null {
  if (Object.is(a, b)) return null;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return fieldPath;
  if (Array.isArray(a) !== Array.isArray(b)) return fieldPath;
  const names = new Set([...Object.keys(a), ...Object.keys(b)]);
  for (const name of names) {
    const difference = firstDifference(
      (a as Fields)[name],
      (b as Fields)[name],
      fieldPath === '' ? name : `${fieldPath}.${name}`,
    );
    if (difference !== null) return difference;
  }
  return null;
}
