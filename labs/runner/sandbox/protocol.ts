/** What the grader tells the process in which the learner's file runs, and what that process tells back. */
import type { CheckResult, SourceLocation, Trace } from '../grading/result.js';

export interface RunRequest {
  /** Lines of JSON go there, as things happen: they are there even when the process is not any more. */
  readonly eventsFile: string;
  /** When this file appears, the watchdog wants to know where the code is. */
  readonly stuckFile: string;
  /** `grade.test.ts` of the lab. */
  readonly gradeFile: string;
  /** The learner's file, to find it in stacks. */
  readonly learnerFile: string;
  /** Our answer, to compare with. */
  readonly referenceFile: string;
  /** Run only these checks. */
  readonly only: readonly string[] | null;
  /** Run only these of the simulated checks, and the other layers as usual; null for all of them. */
  readonly simulations: readonly string[] | null;
  /** Seeds of the simulated runs; null for those of the checks themselves. */
  readonly seeds: readonly number[] | null;
  /** Show the run whether it passes or not, and signs of life too. */
  readonly isReplay: boolean;
  /** Simulated checks run though unit checks fail. */
  readonly keepGoing: boolean;
  /** Instead of one run of the checks, one for each of these mutants, which are in the learner's file. */
  readonly mutants: readonly string[] | null;
}

export type RunEvent =
  | { readonly event: 'check'; readonly check: CheckResult }
  /** The checks, or what they import, can't be loaded. */
  | { readonly event: 'unloadable'; readonly summary: string; readonly place: SourceLocation | null }
  | { readonly event: 'start'; readonly id: string }
  /** Something is done to the learner's code: with it, a check that hangs can be explained. */
  | { readonly event: 'sent'; readonly call: string }
  | { readonly event: 'seed'; readonly seed: number }
  /** A comparison begins one more of its sequences: a sign of life, since all of them together take seconds. */
  | { readonly event: 'sequence' }
  | HangEvent
  | { readonly event: 'end'; readonly check: CheckResult }
  /** An error that belongs to no check: a promise that nobody waits for. */
  | { readonly event: 'stray'; readonly error: string }
  | { readonly event: 'mutant'; readonly id: string; readonly status: MutantStatus }
  /** Files that were loaded, by absolute path. */
  | { readonly event: 'modules'; readonly paths: readonly string[] };

/** One that is reached while the file is loaded says `at load`, and has to be tried alone. */
export type MutantStatus = 'begun' | 'noticed' | 'survived' | 'at load';

/** The code does not come back, and was stopped to see where it is. */
export interface HangEvent {
  readonly event: 'stuck';
  /** Null when it is not in the learner's file. */
  readonly place: SourceLocation | null;
  /** A `HangDiagnostics` as JSON; null when there is none to be had. */
  readonly diagnostics: string | null;
}

/** What is known of the check that does not come back. */
export type HangDiagnostics = Pick<Trace, 'diagram' | 'printed'>;
