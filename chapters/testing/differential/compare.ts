/** Compares the responses of two servers, one observation at a time. */
import { type KnownDifference, knownDifferences } from '#testing/differential/known-differences.js';
import { firstDifference, type Observation, type Value } from '#testing/differential/observation.js';
import type { Slot, Step } from '#testing/differential/step.js';
import { isAtLeast } from '#testing/peers/versions.js';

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

export interface ComparisonResult {
  readonly difference: Difference | null;
  /** Steps to run before the next one, to resynchronize the servers. */
  readonly resyncSteps: readonly Step[];
}

export class ObservationComparator {
  readonly explained: ExplainedCounts = new Map();
  /** The known differences that matched in the current step. */
  private readonly matched = new Set<KnownDifference>();
  private readonly known: readonly KnownDifference[];

  /** @param apacheVersion determines which known differences apply */
  constructor(apacheVersion: string) {
    this.known = knownDifferences.filter(({ since }) => since === null || !isAtLeast(apacheVersion, since));
  }

  /**
   * @param apache normalized and in per-session order, like `zoowalk`
   * @returns the first unexplained difference, and the resync steps that the known differences require
   */
  compare(step: Step | null, apache: readonly Observation[], zoowalk: readonly Observation[]): ComparisonResult {
    this.matched.clear();
    const difference = this.difference(apache, zoowalk);
    const resyncSteps =
      step === null ? [] : [...this.matched].flatMap(({ resyncStep: resyncSteps }) => resyncSteps?.(step) ?? []);
    return { difference, resyncSteps };
  }

  private difference(apache: readonly Observation[], zoowalk: readonly Observation[]): Difference | null {
    const slots = new Set([...apache, ...zoowalk].map(({ slot }) => slot));
    for (const slot of slots) {
      const theirs = this.comparableObservations(apache, slot);
      const ours = this.comparableObservations(zoowalk, slot);
      for (let i = 0; i < Math.max(theirs.length, ours.length); i++) {
        const difference = this.comparePair(slot, theirs[i] ?? null, ours[i] ?? null);
        if (difference) return difference;
      }
    }
    return null;
  }

  /** Returns a session's observations, except those that a known difference ignores. */
  private comparableObservations(observations: readonly Observation[], slot: Slot): Observation[] {
    const sessionObservations = observations.filter((observation) => observation.slot === slot);
    return sessionObservations.filter((observation) => {
      const known = this.known.find(({ shouldIgnore }) => shouldIgnore?.(observation, sessionObservations));
      if (known) this.recordMatch(known);
      return !known;
    });
  }

  private recordMatch(known: KnownDifference): void {
    const { factId } = known;
    this.matched.add(known);
    this.explained.set(factId, (this.explained.get(factId) ?? 0) + 1);
  }

  private comparePair(slot: Slot, apache: Observation | null, zoowalk: Observation | null): Difference | null {
    if (!apache || !zoowalk) return { slot, fieldPath: '', apache, zoowalk };
    const fieldPath = differingFieldPath(apache, zoowalk);
    if (fieldPath === null) return null;
    for (const known of this.known) {
      const adjusted = known.adjust?.(apache, zoowalk);
      if (!adjusted || differingFieldPath(adjusted, zoowalk) !== null) continue;
      this.recordMatch(known);
      return null;
    }
    return { slot, fieldPath, apache, zoowalk };
  }
}

const differingFieldPath = (a: Observation, b: Observation): string | null =>
  firstDifference(a as unknown as Value, b as unknown as Value);
