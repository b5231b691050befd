/**
 * The intentional differences between Apache and Zoowalk, each tied to a documented fact. Any other difference fails
 * the run. Requests that would leave the servers incomparable are never generated: see `generate.ts`.
 */
import type { Observation, Value } from '#tests/differential/observation.js';

export interface KnownDifference {
  readonly factId: string;
  readonly reason: string;
  /**
   * Whether to drop an observation. Applied to both servers.
   * @param sessionObservations everything that the session observed in this step
   */
  readonly shouldIgnore: (observation: Observation, sessionObservations: readonly Observation[]) => boolean;
}

export const knownDifferences: readonly KnownDifference[] = [
  {
    factId: 'WE-8',
    reason: 'events triggered by setWatches are sent without an ACL check',
    shouldIgnore: ({ kind, fields }, sessionObservations) =>
      kind === 'event' &&
      sessionObservations.some((other) => other.kind === 'guarded' && isOneOf(other.fields.paths, fields.path)),
  },
];

const isOneOf = (list: Value | undefined, value: Value | undefined): boolean =>
  Array.isArray(list) && (list as Value[]).includes(value ?? null);
