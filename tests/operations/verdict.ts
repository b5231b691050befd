/** The rule of the operations test: Zoowalk must survive every sequence that an ensemble of Apache's servers survives. */
import type { Step } from '#tests/operations/steps.js';

export interface Outcome {
  readonly acknowledgedWrites: number;
  readonly refusedRestores: number;
  readonly failure: { readonly index: number; readonly message: string; readonly savedIn: string } | null;
}

/** A sequence is inconclusive if Apache's servers fail it too. */
export type Verdict = 'passed' | 'failed' | 'inconclusive';

/** @param oracle null if it did not run */
export function verdictOf(ours: Outcome, oracle: Outcome | null): Verdict {
  if (ours.failure === null) return 'passed';
  return oracle?.failure ? 'inconclusive' : 'failed';
}

/** Cuts a sequence at the check that follows a failure, so that a later loss on Apache's servers cannot excuse it. */
export function decisiveSteps(steps: readonly Step[], { failure }: Outcome): readonly Step[] {
  const last = steps.findIndex(({ name }, index) => failure !== null && index >= failure.index && name === 'check');
  return last === -1 ? steps : steps.slice(0, last + 1);
}

/** A run in which every sequence was inconclusive has shown nothing, so it does not pass. */
export function hasPassed(verdicts: readonly Verdict[]): boolean {
  return verdicts.includes('passed') && !verdicts.includes('failed');
}
