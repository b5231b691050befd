/**
 * Runs a lab's checks. The learner's code runs in a child process with limits on CPU time and memory. That process
 * appends its events to a file, so they survive even if it has to be killed.
 */
import { closeSync, fstatSync, mkdtempSync, openSync, readSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import type { BlockingError, CheckResult } from '../grading/result.js';
import type { Lab, Workspace } from '../project.node.js';
import { type CheckProgram, programFromSources } from './check-program.node.js';
import {
  type CpuLimitsMs,
  MEMORY_LIMIT_MB,
  type MutantStatus,
  type RunEvent,
  type RunRequest,
  type TerminationReason,
} from './protocol.js';
import { type CheckRun, RunCollector } from './run-collector.js';
import { TypeCheckProcess } from './types-process.node.js';
import { WatchedProcess } from './watched-process.node.js';

export interface RunnerOptions {
  /** Default: the sources. */
  readonly program?: CheckProgram;
  /** Type-checks the learner's file. Default: in a separate process. */
  readonly checkTypes?: () => Promise<BlockingError | null>;
  /** Overrides the CPU time after which code counts as hanging. */
  readonly cpuLimitsMs?: Partial<CpuLimitsMs>;
  /** As in `RunRequest`. Default: false. */
  readonly isTrusted?: boolean;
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
/** Above this multiple of the limit, which the heap alone cannot reach, an apparent hang counts as out of memory. */
const OVER_LIMIT_RATIO = 1.5;

/** Runs the checks of one lab in one workspace, each time in a new process. */
export class CheckRunner {
  private readonly workspace: Workspace;
  private readonly lab: Lab;
  private readonly conditions: readonly string[];
  private readonly tempDir = mkdtempSync(join(tmpdir(), 'zoowalk-run-'));
  private standby: WatchedProcess | null = null;
  private running: WatchedProcess | null = null;
  private runCount = 0;
  private readonly program: CheckProgram;
  private readonly options: RunnerOptions;
  private typeChecker: TypeCheckProcess | null = null;

  /** @param conditions those of other labs for which the learner's file is used too */
  constructor(workspace: Workspace, lab: Lab, conditions: readonly string[], options: RunnerOptions = {}) {
    this.workspace = workspace;
    this.lab = lab;
    this.conditions = [...new Set([lab.condition, ...conditions])];
    this.program = options.program ?? programFromSources(workspace, lab, this.conditions);
    this.options = options;
  }

  /** Starts the process for the next run in advance. */
  prepare(): void {
    const { entryPoint, execArgv, env } = this.program;
    this.standby ??= new WatchedProcess(entryPoint, [], {
      cwd: this.workspace.root,
      env: { ...process.env, ...env },
      execArgv: [`--max-old-space-size=${MEMORY_LIMIT_MB}`, ...execArgv],
    });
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
    const request = this.createRequest(options);
    const events = new EventReader(request.eventsFile);
    const readEvents = (): void => {
      for (const event of events.read()) {
        onEvent(event.event === 'modules' ? { ...event, paths: this.program.sourcesOf(event.paths) } : event);
      }
    };
    process.send(request);
    try {
      await process.watch(readEvents);
      readEvents();
    } finally {
      events.close();
    }
    return terminationReasonOf(process);
  }

  close(): void {
    this.abortRun();
    this.standby?.kill();
    this.typeChecker?.kill();
    removeTree(this.tempDir);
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
    this.runCount++;
    const eventsFile = join(this.tempDir, `events-${this.runCount}.jsonl`);
    writeFileSync(eventsFile, '');
    return {
      ...this.program.currentFiles(),
      eventsFile,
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
      isTrusted: this.options.isTrusted ?? false,
    };
  }
}

function terminationReasonOf({ hasHung, peakMb, stderrTail }: WatchedProcess): TerminationReason | null {
  if (peakMb > MEMORY_LIMIT_MB * OVER_LIMIT_RATIO) return 'memory';
  if (hasHung) return 'hang';
  // Node reports a full heap on stderr, but may not get the chance.
  return /heap out of memory/.test(stderrTail) || peakMb > MEMORY_LIMIT_MB * NEAR_LIMIT_RATIO ? 'memory' : null;
}

/** Follows the file to which the check process appends. */
class EventReader {
  private readonly file: number;
  private offset = 0;

  constructor(path: string) {
    this.file = openSync(path, 'r');
  }

  /** The events since the last call. */
  read(): RunEvent[] {
    const bytes = Buffer.alloc(fstatSync(this.file).size - this.offset);
    readSync(this.file, bytes, 0, bytes.length, this.offset);
    // The last line may be incomplete.
    const completeBytes = bytes.lastIndexOf('\n') + 1;
    this.offset += completeBytes;
    const lines = bytes.toString('utf8', 0, completeBytes).split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as RunEvent);
  }

  close(): void {
    closeSync(this.file);
  }
}
