/** Compares what two servers showed, observation by observation. */
import { type KnownDifference, knownDifferences } from '#testing/differential/known-differences.js';
import { firstDifference, type Observation, type Value } from '#testing/differential/observation.js';
import type { Slot, Step } from '#testing/differential/step.js';
import { isAtLeast } from '#testing/peers/versions.js';

/** How often each row explained a difference. */
export type ExplainedCounts = Map<string, number>;

export interface Difference {
  /** Of the session that saw it. */
  readonly slot: Slot;
  /** The field, as `fields.body.stat.version`; empty when one of the two saw nothing. */
  readonly fieldPath: string;
  /** Null: nothing came, or nothing any more. */
  readonly apache: Observation | null;
  readonly zoowalk: Observation | null;
}

export interface ComparisonResult {
  readonly difference: Difference | null;
  /** To be played before the next step. */
  readonly resyncSteps: readonly Step[];
}

export class ObservationComparator {
  readonly explained: ExplainedCounts = new Map();
  /** Those that explained something of the step at hand. */
  private readonly matched = new Set<KnownDifference>();
  private readonly known: readonly KnownDifference[];

  /** @param apacheVersion decides which differences are to be expected */
  constructor(apacheVersion: string) {
    this.known = knownDifferences.filter(({ since }) => since === null || !isAtLeast(apacheVersion, since));
  }

  /**
   * @param apache normalized, like `zoowalk`; in their order for each session
   * @returns the first difference that is not a known one, and what the known ones ask for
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

  /** What a session saw, without what a known difference leaves out. */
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
