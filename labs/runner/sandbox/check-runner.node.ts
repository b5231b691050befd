/** Runs a lab's checks. The learner's code runs in a child process with limits on CPU time and memory. */
import type { BlockingError, CheckResult } from '../grading/result.js';
import type { Lab, Workspace } from '../project.node.js';
import { type CheckProgram, programFromSources, startProgram } from './check-program.node.js';
import {
  type CpuLimitsMs,
  type MutantStatus,
  RESIDENT_LIMIT_MB,
  type RunEvent,
  type RunRequest,
  type TerminationReason,
} from './protocol.js';
import { type CheckRun, RunCollector } from './run-collector.js';
import { TypeCheckProcess } from './types-process.node.js';
import type { WatchedProcess } from './watched-process.node.js';

export interface RunnerOptions {
  /** Default: the sources. */
  readonly program?: CheckProgram;
  /** Type-checks the learner's file. Default: in a separate process. */
  readonly checkTypes?: () => Promise<BlockingError | null>;
  /** Overrides the CPU time after which code counts as hanging. */
  readonly cpuLimitsMs?: Partial<CpuLimitsMs>;
}

export interface RunOptions {
  readonly only?: readonly string[] | null;
  readonly slowChecks?: readonly string[] | null;
  readonly seeds?: readonly number[] | null;
  readonly teacherSeeds?: readonly number[] | null;
  readonly isReplay?: boolean;
  readonly isRecorded?: boolean;
  /** Run the simulated checks even if unit checks fail. */
  readonly keepGoing?: boolean;
  /** Called when a check has ended. */
  readonly onCheck?: (check: CheckResult) => void;
  /** Called with all checks when the first simulated one begins. */
  readonly onSimulation?: (checks: readonly CheckResult[]) => void;
}

export interface MutantRun {
  /** The mutants that were tried, in order. A status of `begun` means that the process had to be killed. */
  readonly statuses: ReadonlyMap<string, MutantStatus>;
  /** Set if the unmutated answer fails, which invalidates the run. */
  readonly baselineError: string | null;
  /** As in `CheckRun`. */
  readonly modules: readonly string[];
}

/** Far more than correct code needs. Loading includes compiling the chapters, if tsx has not cached them. */
const CPU_LIMITS_MS: CpuLimitsMs = { load: 30_000, run: 20_000, check: 5000 };

/** A process that crashed above this fraction of the memory limit is considered out of memory. */
const NEAR_LIMIT_RATIO = 0.75;

/** Runs the checks of one lab in one workspace, each time in a new process. */
export class CheckRunner {
  readonly program: CheckProgram;
  private readonly workspace: Workspace;
  private readonly lab: Lab;
  private readonly conditions: readonly string[];
  private standby: WatchedProcess | null = null;
  private running: WatchedProcess | null = null;
  private readonly options: RunnerOptions;
  private typeChecker: TypeCheckProcess | null = null;

  /** @param conditions those of other labs for which the learner's file is used too */
  constructor(workspace: Workspace, lab: Lab, conditions: readonly string[], options: RunnerOptions = {}) {
    this.workspace = workspace;
    this.lab = lab;
    this.conditions = [...new Set([lab.condition, ...conditions])];
    this.program = options.program ?? programFromSources(workspace, lab, conditions);
    this.options = options;
  }

  /** Starts the process for the next run in advance. */
  prepare(): void {
    this.standby ??= startProgram(this.workspace, this.program, 'checks');
  }

  /** May be called before or during a run. @returns null if there are no errors */
  checkTypes(): Promise<BlockingError | null> {
    if (this.options.checkTypes) return this.options.checkTypes();
    if (this.typeChecker?.hasExited) this.typeChecker = null;
    this.typeChecker ??= new TypeCheckProcess(this.workspace, this.lab, this.conditions);
    return this.typeChecker.check();
  }

  /** Kills the current run, if any. */
  abortRun(): void {
    this.running?.kill();
  }

  async run(options: RunOptions): Promise<CheckRun> {
    const collector = new RunCollector();
    const reason = await this.runProcess(options, (event) => {
      if (event.event === 'start' && event.id === 's1' && collector.hasRunUnitChecks)
        options.onSimulation?.([...collector.checks.values()]);
      collector.add(event);
      if (event.event === 'end') options.onCheck?.(event.check);
    });
    return collector.finish(reason);
  }

  /** Tries mutants in the instrumented learner's file, stopping at the first whose process has to be killed. */
  async runMutants(mutants: readonly string[], slowChecks: RunRequest['slowChecks']): Promise<MutantRun> {
    const statuses = new Map<string, MutantStatus>();
    let baselineError: string | null = null;
    let modules: readonly string[] = [];
    let current = '';
    await this.runProcess({ mutants, slowChecks }, (event) => {
      if (event.event === 'unloadable') baselineError = event.summary;
      if (event.event === 'modules') modules = event.paths;
      if (event.event === 'mutant') current = event.id;
      if (event.event === 'mutant' && statuses.get(current) !== 'noticed') statuses.set(current, event.status);
      if (event.event === 'stray' && current !== '') statuses.set(current, 'noticed');
    });
    return { statuses, baselineError, modules };
  }

  /** Resolves when the process exits. @returns why it was terminated; null if it exited on its own */
  private async runProcess(
    options: Partial<RunRequest>,
    onEvent: (event: RunEvent) => void,
  ): Promise<TerminationReason | null> {
    this.prepare();
    const process = this.standby as WatchedProcess;
    this.standby = null;
    this.running = process;
    process.send(this.createRequest(options));
    const errors: unknown[] = [];
    await process.watch((line) => {
      try {
        const event = JSON.parse(line) as RunEvent;
        onEvent(event.event === 'modules' ? { ...event, paths: this.program.sourcesOf(event.paths) } : event);
      } catch (error) {
        // A process that is killed may leave half an event.
        if (!(error instanceof SyntaxError)) errors.push(error);
        process.kill();
      }
    });
    if (errors.length > 0) throw errors[0];
    return terminationReasonOf(process);
  }

  close(): void {
    this.abortRun();
    this.standby?.kill();
    this.typeChecker?.kill();
  }

  private createRequest(options: Partial<RunRequest>): RunRequest {
    const {
      only = null,
      slowChecks = null,
      seeds = null,
      teacherSeeds = null,
      isReplay = false,
      isRecorded = false,
      keepGoing = false,
      mutants = null,
    } = options;
    return {
      ...this.program.currentFiles(),
      cpuLimitsMs: { ...CPU_LIMITS_MS, ...this.options.cpuLimitsMs },
      only,
      slowChecks,
      seeds,
      teacherSeeds,
      isReplay,
      isRecorded,
      keepGoing,
      fsyncMs: options.fsyncMs,
      mutants,
    };
  }
}

function terminationReasonOf({ hasHung, peakMb, stderrTail }: WatchedProcess): TerminationReason | null {
  if (peakMb > RESIDENT_LIMIT_MB) return 'memory';
  if (hasHung) return 'hang';
  // Node reports a full heap on stderr, but may not get the chance.
  return /heap out of memory/.test(stderrTail) || peakMb > RESIDENT_LIMIT_MB * NEAR_LIMIT_RATIO ? 'memory' : null;
}
