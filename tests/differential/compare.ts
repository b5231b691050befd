/** Compares the responses of two servers, one observation at a time. */
import { knownDifferences } from '#tests/differential/known-differences.js';
import { firstDifference, type Observation, type Value } from '#tests/differential/observation.js';
import type { Slot } from '#tests/differential/step.js';

/** The number of differences that each fact ID explained. */
export type ExplainedCounts = Map<string, number>;

export interface Difference {
  /** The slot of the session that observed the difference. */
  readonly slot: Slot;
  /** The differing field, such as `fields.body.stat.version`. Empty if one side has no observation. */
  readonly fieldPath: string;
  /** Null if that server produced no observation at this position. */
  readonly apache: Observation | null;
  readonly zoowalk: Observation | null;
}

export class ObservationComparator {
  readonly explained: ExplainedCounts = new Map();

  /**
   * @param apache normalized and in per-session order, like `zoowalk`
   * @returns the first unexplained difference
   */
  compare(apache: readonly Observation[], zoowalk: readonly Observation[]): Difference | null {
    const slots = new Set([...apache, ...zoowalk].map(({ slot }) => slot));
    for (const slot of slots) {
      const theirs = this.comparableObservations(apache, slot);
      const ours = this.comparableObservations(zoowalk, slot);
      for (let i = 0; i < Math.max(theirs.length, ours.length); i++) {
        const difference = comparePair(slot, theirs[i] ?? null, ours[i] ?? null);
        if (difference) return difference;
      }
    }
    return null;
  }

  /** Returns a session's observations, except those that a known difference ignores. */
  private comparableObservations(observations: readonly Observation[], slot: Slot): Observation[] {
    const sessionObservations = observations.filter((observation) => observation.slot === slot);
    return sessionObservations.filter((observation) => {
      const known = knownDifferences.find(({ shouldIgnore }) => shouldIgnore(observation, sessionObservations));
      if (known) this.explained.set(known.factId, (this.explained.get(known.factId) ?? 0) + 1);
      return !known;
    });
  }
}

function comparePair(slot: Slot, apache: Observation | null, zoowalk: Observation | null): Difference | null {
  const fieldPath = apache && zoowalk ? firstDifference(apache as unknown as Value, zoowalk as unknown as Value) : '';
  return fieldPath === null ? null : { slot, fieldPath, apache, zoowalk };
}
