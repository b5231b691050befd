/**
 * Selects the current result of every measurement from the saved runs, for README.md and for the site.
 *
 * Invariant: all figures of a measurement come from one run. A newer run without Apache's server replaces an older
 * comparison, because figures from different runs are not comparable.
 */
import type { BenchResults } from '../results.js';
import { type Measurement, measurementsOf } from './measurements.js';

export type { LoadSetup, Measurement, Run } from './measurements.js';

/** Returns the newest result of each measurement. Runs that did not include Zoowalk are ignored. */
export function currentResults(saved: readonly BenchResults[]): Measurement[] {
  const newestFirst = saved
    .filter(({ servers }) => servers.includes('ours'))
    .sort((a, b) => Date.parse(b.startedAt) - Date.parse(a.startedAt));
  const current = new Map<string, Measurement>();
  for (const measurement of newestFirst.flatMap(measurementsOf)) {
    if (!current.has(measurement.id)) current.set(measurement.id, measurement);
  }
  return [...current.values()];
}

/** Groups items by a key, in order of first appearance. */
export function groupBy<Item>(items: readonly Item[], keyOf: (item: Item) => string): [Item, ...Item[]][] {
  const groups = new Map<string, [Item, ...Item[]]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group) group.push(item);
    else groups.set(keyOf(item), [item]);
  }
  return [...groups.values()];
}
