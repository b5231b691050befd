/** The messages between the grader and the process or worker that runs the learner's file. */
import type { CheckResult, SourceLocation } from '../grading/result.js';

export interface RunRequest extends CheckSelection {
  readonly cpuLimitsMs: CpuLimitsMs;
  /** `grade.test.ts` of the lab. */
  readonly gradeFile: string;
  /** Used to find the learner's frames in stack traces. */
  readonly learnerFile: string;
  /** Used by the differential test. */
  readonly referenceFile: string;
  /** Run the checks once for each of these mutants in the instrumented learner's file. */
  readonly mutants: readonly string[] | null;
}

/** Which checks run, and with which seeds. */
export interface CheckSelection {
  /** Run only these checks. */
  readonly only: readonly string[] | null;
  /** The checks to run after the unit checks, by ID or by layer; null for all. */
  readonly slowChecks: readonly string[] | null;
  /** The seeds for simulated runs; null for the checks' own. */
  readonly seeds: readonly number[] | null;
  /** Each randomized check also runs with seeds derived from these. */
  readonly teacherSeeds: readonly number[] | null;
  /** Record the trace even if the check passes, and include pings. */
  readonly isReplay: boolean;
  /** In a replay: also record the run for the player. */
  readonly isRecorded: boolean;
  /** Run the simulated checks even if unit checks fail. */
  readonly keepGoing: boolean;
  /** In an experiment: the cost of an fsync in the budgets, which then only measure. */
  readonly fsyncMs?: number | undefined;
}

export const ALL_CHECKS: CheckSelection = {
  only: null,
  slowChecks: null,
  seeds: null,
  teacherSeeds: null,
  isReplay: false,
  isRecorded: false,
  keepGoing: false,
};

export type TerminationReason = 'hang' | 'memory' | 'crash';

/** The CPU time between events: while the checks load, during a simulated run, and in any other check. */
export type CpuLimitsMs = Readonly<Record<'load' | 'run' | 'check', number>>;

/** The size of the heap. */
export const MEMORY_LIMIT_MB = 256;
/** Includes the off-heap memory of Node. With the grader's own, it must fit into the 768 MB of a container on Gradescope. */
export const RESIDENT_LIMIT_MB = 450;

/** The learner's frames may be deep inside a simulation's stack. */
export const STACK_TRACE_LIMIT = 100;

/** The pipe on which a process's monitor reports. Each line is its resident memory in MB, or `hang`. */
export const MONITOR_FD = 4;
/** The pipe for `RunEvent`s, as JSON lines. They are written synchronously, so they arrive even if the process is killed. */
export const EVENTS_FD = 5;

export type RunEvent =
  | { readonly event: 'check'; readonly check: CheckResult }
  /** The checks or their imports cannot be loaded. */
  | { readonly event: 'unloadable'; readonly summary: string; readonly place: SourceLocation | null }
  | { readonly event: 'start'; readonly id: string }
  /** A call to the learner's code, sent in advance so that a hang can be explained. */
  | { readonly event: 'sent'; readonly call: string }
  | ({ readonly event: 'seed'; readonly seed: number } & Pick<CheckResult, 'isSecretSeed'>)
  /** Sent regularly by a differential test or a search, which takes seconds in total. */
  | { readonly event: 'heartbeat' }
  | HangEvent
  | { readonly event: 'end'; readonly check: CheckResult }
  /** An error outside any check, such as an unhandled rejection. */
  | { readonly event: 'stray'; readonly error: string }
  | { readonly event: 'mutant'; readonly id: string; readonly status: MutantStatus }
  /** Files that were loaded, by absolute path. */
  | { readonly event: 'modules'; readonly paths: readonly string[] };

/**
 * `noticed` means killed. `at load` means that the mutant is reached during loading, and must be tried in its own
 * process.
 */
export type MutantStatus = 'begun' | 'noticed' | 'survived' | 'at load';

/** The code hangs, and was paused to find its location. */
export interface HangEvent {
  readonly event: 'stuck';
  /** Null when it is not in the learner's file. */
  readonly place: SourceLocation | null;
  /** The `Trace` of the check so far, as JSON; null if unavailable. */
  readonly diagnostics: string | null;
}
