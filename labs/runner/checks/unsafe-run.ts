/** Keeps a run that merely stalls, or breaks a lesser rule, from hiding a later run of the same check that is unsafe. */
import { Mismatch } from './attempt.js';

interface Outcome {
  readonly error: { readonly thrown: unknown } | null;
}

export interface SeededRun<T extends Outcome> {
  readonly seed: number;
  readonly outcome: T;
}

/** A failing run can take far longer than a passing one, because it waits for a time limit or is shrunk. */
const MAX_FURTHER_FAILURES = 4;

/** @returns the first run that violates a safety invariant, or else the one that has failed. It is the last to have run. */
export async function preferUnsafeRun<T extends Outcome>(
  failed: SeededRun<T>,
  laterSeeds: readonly number[],
  runSeed: (seed: number) => Promise<T>,
): Promise<SeededRun<T>> {
  const thrown = failed.outcome.error?.thrown;
  if (!(thrown instanceof Mismatch) || isUnsafe(thrown) || laterSeeds.length === 0) return failed;
  let failures = 0;
  for (const seed of laterSeeds) {
    const outcome = await runSeed(seed);
    if (isUnsafe(outcome.error?.thrown)) return { seed, outcome };
    if (outcome.error !== null && ++failures === MAX_FURTHER_FAILURES) break;
  }
  // The report shows the output of the latest run.
  const outcome = await runSeed(failed.seed);
  return outcome.error === null ? failed : { seed: failed.seed, outcome };
}

export const isUnsafe = (thrown: unknown): boolean => thrown instanceof Mismatch && thrown.violated !== undefined;
