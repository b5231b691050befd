/**
 * The intentional differences between Apache and Zoowalk, each tied to a documented fact. Any other difference fails
 * the run. Requests that would leave the servers incomparable are never generated: see `generate.ts`.
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Fields, Observation, Value } from '#testing/differential/observation.js';
import { requestSpec, type Step } from '#testing/differential/step.js';

export interface KnownDifference {
  readonly factId: string;
  readonly reason: string;
  /** The first Apache release that behaves like Zoowalk, or null if none does. */
  readonly since: string | null;
  /**
   * Whether to drop an observation. Applied to both servers.
   * @param sessionObservations everything that the session observed in this step
   */
  readonly shouldIgnore?: (observation: Observation, sessionObservations: readonly Observation[]) => boolean;
  /** @returns Apache's observation with this difference removed, or null if it does not apply */
  readonly adjust?: (apache: Observation, zoowalk: Observation) => Observation | null;
  /** A step that resynchronizes the two servers afterward. Its results are not compared. */
  readonly resyncStep?: (step: Step) => Step;
}

export const knownDifferences: readonly KnownDifference[] = [
  {
    factId: 'DV-04',
    reason: 'a create2 inside a multi gets a create response, without a stat',
    since: '3.8.2',
    adjust: (apache, zoowalk) => {
      const [theirs, ours] = [multiResults(apache), multiResults(zoowalk)];
      if (apache.about !== 'multi' || !theirs || !ours || theirs.length !== ours.length) return null;
      const adjusted = theirs.map((result, i) => {
        const ourResult = ours[i] as Fields;
        const isCreate2 =
          result.type === OpCode.create && ourResult.type === OpCode.create2 && result.path === ourResult.path;
        return isCreate2 ? ourResult : result;
      });
      return { ...apache, fields: { ...apache.fields, body: adjusted } };
    },
  },
  {
    factId: 'WE-8',
    reason: 'events triggered by setWatches are sent without an ACL check',
    since: null,
    shouldIgnore: ({ kind, fields }, sessionObservations) =>
      kind === 'event' &&
      sessionObservations.some((other) => other.kind === 'guarded' && isOneOf(other.fields.paths, fields.path)),
  },
  {
    factId: 'DV-02',
    reason: 'exists returns the stat of a node that the session cannot read, and sets the watch',
    since: '3.8.4/3.9.2',
    adjust: (apache, zoowalk) =>
      apache.about === 'exists' && apache.fields.err === 0 && zoowalk.fields.err === ErrorCode.NoAuth
        ? { ...apache, fields: { ...apache.fields, err: ErrorCode.NoAuth, body: null } }
        : null,
    resyncStep: removeWatchesStep,
  },
  {
    factId: 'OP-17',
    reason: "checkWatches also matches other connections' watches, and fails for a path without a slash",
    since: '3.9.0',
    adjust: (apache, zoowalk) =>
      apache.about === 'checkWatches' &&
      isOneOf([0, ErrorCode.MarshallingError], apache.fields.err) &&
      zoowalk.fields.err === ErrorCode.NoWatcher
        ? { ...apache, fields: { ...apache.fields, err: ErrorCode.NoWatcher } }
        : null,
  },
];

/** Removes the data watches that the step's `exists` requests set. */
function removeWatchesStep(step: Step): Step {
  const requests = step.kind === 'requests' ? step.requests : [];
  const paths = requests.flatMap(({ operation, body }) => {
    const { path, watch } = (body ?? {}) as Fields;
    return operation === 'exists' && watch === true ? [path] : [];
  });
  const removals = paths.map((path) => requestSpec('removeWatches', { path: path as string, type: DATA_WATCHER }));
  return { kind: 'requests', slot: step.slot, requests: removals };
}

const DATA_WATCHER = 2;

const isOneOf = (list: Value | undefined, value: Value | undefined): boolean =>
  Array.isArray(list) && (list as Value[]).includes(value ?? null);

function multiResults(observation: Observation): readonly Fields[] | null {
  const { body } = observation.fields;
  return Array.isArray(body) ? (body as readonly Fields[]) : null;
}
