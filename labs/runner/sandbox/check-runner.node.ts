/**
 * Runs the unit and simulated checks of a lab. The learner's code runs in a process of its own, with a limit for memory;
 * what happens there is written to a file line by line, so that it is known even when that process had to be ended.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BlockingError, CheckResult, SourceLocation } from '../grading/result.js';
import type { Lab, Workspace } from '../project.node.js';
import { type CheckProgram, programFromSources } from './check-program.node.js';
import type { HangDiagnostics, HangEvent, MutantStatus, RunEvent, RunRequest } from './protocol.js';
import { TypeCheckProcess } from './types-process.node.js';
import { MEMORY_LIMIT_MB, type TerminationReason, Watchdog } from './watchdog.node.js';

export interface RunnerOptions {
  /** Default: the sources. */
  readonly program?: CheckProgram;
  /** Checks the types of the learner's file. Default: a process of the runner's own does. */
  readonly checkTypes?: () => Promise<BlockingError | null>;
}

export interface RunOptions {
  readonly only?: readonly string[] | null;
  readonly simulations?: readonly string[] | null;
  readonly seeds?: readonly number[] | null;
  readonly isReplay?: boolean;
  /** Simulated checks run though unit checks fail. */
  readonly keepGoing?: boolean;
  /** Called when a check has ended. */
  readonly onCheck?: (check: CheckResult) => void;
  /** Called with all checks when the first simulated one begins. */
  readonly onSimulation?: (checks: readonly CheckResult[]) => void;
}

export interface CheckRun {
  /** All checks, in the order of the file; none when the file could not be loaded. */
  readonly checks: readonly CheckResult[];
  /** Files that were loaded, by absolute path; none when the process ended before it could say so. */
  readonly modules: readonly string[];
  /** Why the checks could not be loaded. */
  readonly loadFailure: {
    readonly reason: TerminationReason | 'error';
    readonly summary: string;
    readonly place: SourceLocation | null;
  } | null;
  /** Errors that belong to no check: a promise that nobody waits for. */
  readonly strayErrors: readonly string[];
}

export interface MutantRun {
  /** Of those that were tried, in their order. One that has only `begun` had to be ended. */
  readonly statuses: ReadonlyMap<string, MutantStatus>;
  /** Why it says nothing: the answer itself fails. */
  readonly baselineError: string | null;
  /** As those of a `CheckRun`. */
  readonly modules: readonly string[];
}

/** Of the limit, when a process that has ended by itself is taken to have reached it. */
const NEAR_LIMIT_RATIO = 0.75;
/** Of the limit: more than a heap can be, so that one that was taken to hang was only slow at filling its memory. */
const OVER_LIMIT_RATIO = 1.5;

/** Runs the checks of one lab in one workspace, each time in a new process. */
export class CheckRunner {
  private readonly workspace: Workspace;
  private readonly lab: Lab;
  private readonly conditions: readonly string[];
  private readonly tempDir = mkdtempSync(join(tmpdir(), 'zoowalk-run-'));
  private standby: CheckProcess | null = null;
  private running: CheckProcess | null = null;
  private runCount = 0;
  private readonly program: CheckProgram;
  private readonly options: RunnerOptions;
  private typeChecker: TypeCheckProcess | null = null;

  /** @param conditions of other labs whose learner's files run as well */
  constructor(workspace: Workspace, lab: Lab, conditions: readonly string[], options: RunnerOptions = {}) {
    this.workspace = workspace;
    this.lab = lab;
    this.conditions = [...new Set([lab.condition, ...conditions])];
    this.program = options.program ?? programFromSources(workspace, lab, this.conditions);
    this.options = options;
  }

  /** Starts the process for the next run, so that it begins at once. */
  prepare(): void {
    this.standby ??= new CheckProcess(this.workspace, this.program);
  }

  /** To be called while the checks run, or before. @returns null when everything is in order */
  checkTypes(): Promise<BlockingError | null> {
    if (this.options.checkTypes) return this.options.checkTypes();
    this.typeChecker ??= new TypeCheckProcess(this.workspace, this.lab, this.conditions);
    return this.typeChecker.check();
  }

  /** Ends the run that goes on, if there is one. */
  abortRun(): void {
    this.running?.kill();
  }

  async run(options: RunOptions): Promise<CheckRun> {
    const collector = new RunCollector();
    const reason = await this.runProcess(options, (event) => {
      if (event.event === 'start' && event.id === 's1') options.onSimulation?.([...collector.checks.values()]);
      collector.add(event);
      if (event.event === 'end') options.onCheck?.(event.check);
    });
    return collector.finish(reason);
  }

  /** Tries mutants that are in the learner's file, up to the first that has to be ended. */
  async runMutants(mutants: readonly string[], simulations: RunRequest['simulations']): Promise<MutantRun> {
    const statuses = new Map<string, MutantStatus>();
    let baselineError: string | null = null;
    let modules: readonly string[] = [];
    let current = '';
    await this.runProcess({ mutants, simulations }, (event) => {
      if (event.event === 'unloadable') baselineError = event.summary;
      if (event.event === 'modules') modules = event.paths;
      if (event.event === 'mutant') current = event.id;
      if (event.event === 'mutant' && statuses.get(current) !== 'noticed') statuses.set(current, event.status);
      if (event.event === 'stray' && current !== '') statuses.set(current, 'noticed');
    });
    return { statuses, baselineError, modules };
  }

  /** Settles when the process has ended. @returns why it had to be ended; null when it has ended by itself */
  private async runProcess(
    options: Partial<RunRequest>,
    onEvent: (event: RunEvent) => void,
  ): Promise<TerminationReason | null> {
    this.prepare();
    const process = this.standby as CheckProcess;
    this.standby = null;
    this.running = process;
    const request = this.createRequest(options);
    const watchdog = new Watchdog(process.pid, request, (event) =>
      onEvent(event.event === 'modules' ? { ...event, paths: this.program.sourcesOf(event.paths) } : event),
    );
    watchdog.start();
    await process.run(request);
    watchdog.stop();
    // Node says so when it ends, if there is time for it to be heard.
    const isHeapFull =
      /heap out of memory/.test(process.stderrTail) || watchdog.peakMb > MEMORY_LIMIT_MB * NEAR_LIMIT_RATIO;
    const isOverLimit = watchdog.peakMb > MEMORY_LIMIT_MB * OVER_LIMIT_RATIO;
    const isOutOfMemory = isOverLimit || (isHeapFull && watchdog.reason !== 'hang');
    return isOutOfMemory ? 'memory' : watchdog.reason;
  }

  close(): void {
    this.abortRun();
    this.standby?.kill();
    this.typeChecker?.kill();
    rmSync(this.tempDir, { recursive: true, force: true });
  }

  private createRequest(options: Partial<RunRequest>): RunRequest {
    const {
      only = null,
      simulations = null,
      seeds = null,
      isReplay = false,
      keepGoing = false,
      mutants = null,
    } = options;
    this.runCount++;
    const eventsFile = join(this.tempDir, `events-${this.runCount}.jsonl`);
    const stuckFile = join(this.tempDir, `stuck-${this.runCount}`);
    writeFileSync(eventsFile, '');
    return {
      ...this.program.currentFiles(),
      eventsFile,
      stuckFile,
      only,
      simulations,
      seeds,
      isReplay,
      keepGoing,
      mutants,
    };
  }
}

const MAX_STDERR_CHARS = 20_000;

/** check-child.node.ts, waiting for what it has to do. */
class CheckProcess {
  /** The end of what Node itself has printed. */
  stderrTail = '';
  private readonly child: ChildProcess;
  private readonly exited: Promise<void>;

  constructor(workspace: Workspace, { entryPoint, execArgv }: CheckProgram) {
    this.child = fork(entryPoint, {
      cwd: workspace.root,
      execArgv: [`--max-old-space-size=${MEMORY_LIMIT_MB}`, ...execArgv],
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    this.exited = new Promise((resolve, reject) => {
      this.child.once('error', reject);
      this.child.once('close', () => resolve());
    });
    this.child.stderr?.on('data', (chunk: Buffer) => {
      this.stderrTail = (this.stderrTail + chunk.toString()).slice(-MAX_STDERR_CHARS);
    });
  }

  get pid(): number {
    return this.child.pid as number;
  }

  /** Settles when the process has ended. */
  run(request: RunRequest): Promise<void> {
    this.child.send(request);
    return this.exited;
  }

  kill(): void {
    this.child.kill('SIGKILL');
  }
}

/** What is known of a run by its events. */
class RunCollector {
  readonly checks = new Map<string, CheckResult>();
  private running: RunningCheck | null = null;
  private stuck: HangEvent | null = null;
  private loadError: CheckRun['loadFailure'] = null;
  private modules: readonly string[] = [];
  private readonly strayErrors: string[] = [];

  add(event: RunEvent): void {
    switch (event.event) {
      case 'check':
        this.checks.set(event.check.id, event.check);
        break;
      case 'start':
        this.running = { id: event.id, sent: [], seed: null };
        break;
      case 'sent':
        this.running?.sent.push(event.call);
        break;
      case 'seed':
        if (this.running) this.running.seed = event.seed;
        break;
      case 'end':
        this.checks.set(event.check.id, event.check);
        this.running = null;
        break;
      case 'stuck':
        this.stuck = event;
        break;
      case 'unloadable':
        this.loadError = { reason: 'error', summary: event.summary, place: event.place };
        break;
      case 'stray':
        this.strayErrors.push(event.error);
        break;
      case 'modules':
        this.modules = event.paths;
    }
  }

  /** @param reason why the process was ended; null when it has ended by itself */
  finish(killReason: TerminationReason | null): CheckRun {
    const { checks, running, stuck, modules } = this;
    const reason = killReason ?? (stuck === null ? 'crash' : 'hang');
    if (running !== null) {
      const check = checks.get(running.id) as CheckResult;
      checks.set(running.id, { ...check, state: 'failed', failure: terminationFailure(reason, running, stuck) });
    }
    const loadFailure =
      checks.size > 0
        ? null
        : (this.loadError ?? { reason, summary: TERMINATION_MESSAGES[reason], place: stuck?.place ?? null });
    const strayErrors = running === null ? this.strayErrors : [];
    return { checks: [...checks.values()], modules, loadFailure, strayErrors };
  }
}

/** A check that has no end yet. */
interface RunningCheck {
  readonly id: string;
  readonly sent: string[];
  seed: number | null;
}

const TERMINATION_MESSAGES: Record<TerminationReason, string> = {
  hang: 'it does not come back: something in your file goes on for ever',
  memory: `it needs more than ${MEMORY_LIMIT_MB} MB of memory`,
  crash: 'its process has ended before it was done',
};

function terminationFailure(
  reason: TerminationReason,
  { sent, seed }: RunningCheck,
  stuck: HangEvent | null,
): CheckResult['failure'] {
  const diagnostics = JSON.parse(stuck?.diagnostics ?? 'null') as HangDiagnostics | null;
  const lastCall = sent.at(-1)?.trim();
  const summary =
    lastCall === undefined || seed !== null
      ? TERMINATION_MESSAGES[reason]
      : `${lastCall}: ${TERMINATION_MESSAGES[reason]}`;
  return {
    kind: reason,
    summary,
    sent: sent.slice(-16),
    subject: null,
    expected: 'it comes back',
    got: TERMINATION_MESSAGES[reason],
    place: stuck?.place ?? null,
    seed,
    diagram: diagnostics?.diagram ?? [],
    printed: diagnostics?.printed ?? '',
  };
}
