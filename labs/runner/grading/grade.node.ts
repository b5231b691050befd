/**
 * Grades a learner's file in stages, each of which runs only if those before it have passed:
 *
 *     unit checks → simulated server, differential test and exhaustive search → budgets → benchmark, corner cases
 *     types
 *
 * The type check is the slowest to report a first error, so it runs in parallel with the others. When a class is
 * graded, all layers run, so that one small mistake does not cost the points for what is correct. Only a file that does
 * not compile scores zero, and one that violates a safety invariant scores at most half.
 */
import { existsSync } from 'node:fs';
import { type Lab, LabError, type Workspace } from '../project.node.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';
import type { CheckRun } from '../sandbox/run-collector.js';
import { isStarter } from '../workspace/learner-file.node.js';
import { runBenchmark } from './bench-layer.node.js';
import { withSafetyCap } from './cap.js';
import {
  type BlockingError,
  type CheckResult,
  earnedPoints,
  type GradeResult,
  isCornerCase,
  isGapCorrect,
  type Layer,
} from './result.js';

export interface GradeOptions {
  /** Other labs for which the learner's file is used too. */
  readonly otherLabs?: readonly Lab[];
  /** Run only these checks. The result is then a partial run, without a total. */
  readonly only?: readonly string[] | null;
  /** Run only these after the unit checks, by ID or by layer. */
  readonly slowChecks?: readonly string[] | null;
  /** Replaces the seeds of the simulated checks. */
  readonly seeds?: readonly number[] | null;
  /** Each randomized check also runs with seeds derived from these. */
  readonly teacherSeeds?: readonly number[] | null;
  readonly isReplay?: boolean;
  /** In a replay: also record the run for the player. */
  readonly isRecorded?: boolean;
  /** Continue after a layer fails. */
  readonly keepGoing?: boolean;
  /** As in `CheckSelection`. */
  readonly fsyncMs?: number | undefined;
  /** Do not cap the points of an unsafe answer. */
  readonly isUncapped?: boolean | undefined;
  /** False skips the benchmark, which is slow and sensitive to machine load. */
  readonly withBenchmark?: boolean;
  /** Reusing a runner makes grading many files much faster. */
  readonly runner?: CheckRunner;
  /** Aborts the run and rejects the promise. */
  readonly signal?: AbortSignal;
  readonly onCheck?: (check: CheckResult) => void;
  /**
   * Receives a partial result when the unit checks have passed, or when a check fails before the type check is done.
   */
  readonly onEarlyResult?: (result: GradeResult) => void;
}

/** @throws {LabError} if the runner itself is misconfigured */
export async function grade(workspace: Workspace, lab: Lab, options: GradeOptions = {}): Promise<GradeResult> {
  const grader = new Grader(workspace, lab, options);
  await grader.run();
  options.signal?.throwIfAborted();
  grader.requireKnownChecks();
  return grader.result();
}

/** How often the check process is restarted after a hang or running out of memory. Each restart costs time. */
const MAX_RESTARTS = 3;

class Grader {
  private readonly workspace: Workspace;
  private readonly lab: Lab;
  private readonly options: GradeOptions;
  private readonly conditions: readonly string[];
  private checks: CheckResult[] = [];
  private readonly startedMs = performance.now();
  private isTypeCheckDone = false;
  private typeCheckError: BlockingError | null = null;
  private runError: BlockingError | null = null;
  private ran: string | null = null;
  private modules: readonly string[] = [];

  constructor(workspace: Workspace, lab: Lab, options: GradeOptions) {
    this.workspace = workspace;
    this.lab = lab;
    this.options = options;
    this.conditions = (options.otherLabs ?? []).map(({ condition }) => condition);
  }

  async run(): Promise<void> {
    const { workspace, lab, options } = this;
    const { only = null, keepGoing = false, signal } = options;
    const wantsChecks = only === null || only.some((id) => !id.startsWith('b'));
    const runner = options.runner ?? new CheckRunner(workspace, lab, this.conditions);
    signal?.addEventListener('abort', () => runner.abortRun());
    try {
      if (wantsChecks) runner.prepare();
      const types = runner.checkTypes().then((obstacle) => {
        this.typeCheckError = obstacle;
        this.isTypeCheckDone = true;
        // Any check failures would only be consequences of this error.
        if (obstacle !== null) runner.abortRun();
      });
      // It is awaited below; until then, avoid an unhandled rejection.
      types.catch(() => {});
      if (keepGoing) await types;
      if (wantsChecks && this.typeCheckError === null) {
        const run = await this.runChecks(runner);
        signal?.throwIfAborted();
        if (this.typeCheckError === null) this.processRun(run);
      }
      const hasFailed = this.obstacle === null && this.mainChecks.some(({ failure }) => failure !== null);
      if (hasFailed && !this.isTypeCheckDone) this.emitEarlyResult();
      await Promise.race([types, rejectOnAbort(signal)]);
    } finally {
      if (options.runner === undefined) runner.close();
    }
    if (this.typeCheckError !== null) {
      // Some may have ended before the type check did.
      this.checks = [];
      return;
    }
    if (options.withBenchmark === false || !this.hasBenchmark) return;
    const wantsBenchmark = only === null ? this.canBenchmark : only.some((id) => id.startsWith('b'));
    if (!wantsBenchmark) return;
    const shouldRun = ({ id, gap }: CheckResult): boolean => only?.includes(id) ?? isGapCorrect(gap, this.checks);
    this.checks.push(...(await runBenchmark(workspace, lab, runner.program, { ...options, shouldRun })));
  }

  /** @throws {LabError} if a requested check does not exist */
  requireKnownChecks(): void {
    const { checks, lab, obstacle } = this;
    const missing = this.options.only?.find((id) => !checks.some((check) => check.id === id));
    if (missing === undefined || obstacle !== null) return;
    const ids = checks.map(({ id }) => id).join(', ');
    throw new LabError(`Lab ${Number(lab.number)} has no check "${missing}". Available checks: ${ids}`);
  }

  private async runChecks(runner: CheckRunner): Promise<CheckRun> {
    const {
      only = null,
      slowChecks = null,
      seeds = null,
      teacherSeeds = null,
      isReplay = false,
      isRecorded = false,
      keepGoing = false,
      onCheck,
    } = this.options;
    const onSimulation = (checks: readonly CheckResult[]): void => {
      this.checks = [...checks];
      this.emitEarlyResult();
    };
    const options = {
      slowChecks,
      seeds,
      teacherSeeds,
      isReplay,
      isRecorded,
      keepGoing,
      fsyncMs: this.options.fsyncMs,
      onSimulation,
      ...(onCheck ? { onCheck } : {}),
    };
    let run = await runner.run({ only, ...options });
    for (let restarts = 1; keepGoing && restarts <= MAX_RESTARTS; restarts++) {
      const remaining = checksToResume(run.checks).filter(({ id }) => only?.includes(id) ?? true);
      if (remaining.length === 0) break;
      // Killing a check's process also skipped the checks after it.
      const next = await runner.run({ only: remaining.map(({ id }) => id), ...options });
      if (next.loadFailure !== null) break;
      const rerun = new Map(next.checks.map((check) => [check.id, check]));
      const checks = run.checks.map((check) => (remaining.includes(check) ? (rerun.get(check.id) ?? check) : check));
      run = { ...next, checks, strayErrors: [...run.strayErrors, ...next.strayErrors] };
    }
    return run;
  }

  result(): GradeResult {
    const { lab, checks, obstacle } = this;
    const result: GradeResult = {
      lab: lab.folder,
      points: obstacle?.layer === 'types' ? 0 : earnedPoints(checks),
      of: lab.manifest.points,
      state: this.state,
      layers: {
        types: obstacle?.layer === 'types' ? 'failed' : this.isTypeCheckDone ? 'passed' : 'not run',
        step: this.hasLayer('step') ? this.stateOf('step') : 'none',
        unit: this.stateOf('unit'),
        simulation: this.stateOf('simulation'),
        comparison: this.stateOf('comparison'),
        search: this.hasLayer('search') ? this.stateOf('search') : 'none',
        budget: this.hasLayer('budget') ? this.stateOf('budget') : 'none',
        benchmark: this.hasBenchmark ? this.stateOf('benchmark') : 'none',
        corner: this.hasLayer('corner') ? this.stateOf('corner') : 'none',
      },
      checks,
      obstacle,
      ran: this.ran,
      modules: this.modules,
      seconds: (performance.now() - this.startedMs) / 1000,
    };
    return withSafetyCap(result, this.options.isUncapped ?? false);
  }

  private hasLayer(layer: Layer): boolean {
    return this.checks.some((check) => check.layer === layer);
  }

  private get hasBenchmark(): boolean {
    return existsSync(this.workspace.labFile(this.lab, 'grade.bench.ts'));
  }

  private emitEarlyResult(): void {
    this.options.onEarlyResult?.(this.result());
  }

  /** A type error takes precedence, because other errors follow from it. */
  private get obstacle(): BlockingError | null {
    return this.typeCheckError ?? this.runError;
  }

  private processRun({ checks, modules, loadFailure, strayErrors }: CheckRun): void {
    const { workspace, lab } = this;
    this.checks = [...checks];
    this.modules = modules;
    const [learnerPath, reference] = [workspace.learnerFile(lab), workspace.referenceFile(lab)].map(toPosixPath);
    const loaded = new Set(modules.map(toPosixPath));
    if (loaded.has(reference as string)) {
      this.reject('Your file loads the reference solution', ['To pass the lab, write the code yourself.']);
    } else if (loadFailure !== null) {
      const at = loadFailure.place === null ? '' : ` (line ${loadFailure.place.line})`;
      const { reason } = loadFailure;
      const title = reason === 'hang' ? 'Your file hangs while loading' : 'Your file cannot be loaded';
      this.runError = {
        layer: 'unit',
        why: reason,
        title,
        details: [`${loadFailure.summary}${at}`, 'Top-level code runs as soon as the file is imported.'],
        summary: `${title}: ${loadFailure.summary}${at}`,
      };
    } else if (modules.length > 0 && !loaded.has(learnerPath as string)) {
      throw new LabError(`${lab.specifier} did not resolve to ${learnerPath}. Run: npm run labs:generate`);
    } else {
      this.ran = `labs/${lab.folder}/${lab.manifest.file}`;
      if (strayErrors.length > 0 && checks.every(({ state }) => state === 'passed')) {
        this.runError = {
          layer: 'unit',
          why: 'error',
          title: 'All checks pass, but there was an unhandled error',
          details: [...strayErrors],
          summary: strayErrors.join('; '),
        };
      }
    }
  }

  private reject(title: string, details: readonly string[]): void {
    this.runError = { layer: 'types', why: 'refused', title, details, summary: title };
  }

  private get mainChecks(): CheckResult[] {
    return this.checks.filter((check) => !isCornerCase(check));
  }

  private passes(checks: readonly CheckResult[]): boolean {
    return this.obstacle === null && checks.length > 0 && checks.every(({ state }) => state === 'passed');
  }

  private get canBenchmark(): boolean {
    return this.passes(this.mainChecks) || (this.options.keepGoing === true && this.obstacle === null);
  }

  private get state(): GradeResult['state'] {
    const { workspace, lab, checks, obstacle, options } = this;
    if (obstacle?.why === 'refused') return 'refused';
    if (options.only) return 'partial run';
    if (this.passes(checks)) return 'passed';
    const failsAsStarter = checks.every(({ state, cost }) => state !== 'failed' || cost !== undefined);
    return isStarter(workspace, lab) && obstacle === null && failsAsStarter ? 'expected start' : 'failed';
  }

  private stateOf(layer: Exclude<Layer, 'types'>): 'passed' | 'failed' | 'not run' {
    const isSelected = ({ id }: CheckResult): boolean => this.options.only?.includes(id) ?? true;
    const checks = this.checks.filter((check) => check.layer === layer && isSelected(check));
    if (checks.some(({ failure }) => failure !== null)) return 'failed';
    if (this.obstacle?.layer === layer) return 'failed';
    return checks.length > 0 && checks.every(({ state }) => state === 'passed') ? 'passed' : 'not run';
  }
}

/** The checks that a killed process did not reach. Budgets come last, because they depend on the other results. */
function checksToResume(checks: readonly CheckResult[]): CheckResult[] {
  const notRun = checks.filter(({ state, layer }) => state === 'not run' && layer !== 'step');
  const others = notRun.filter(({ layer }) => layer !== 'budget');
  return others.length > 0 ? others : notRun.filter(({ gap }) => isGapCorrect(gap, checks));
}

/** Settles only if the run is aborted. */
const rejectOnAbort = (signal: AbortSignal | undefined): Promise<void> =>
  new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)));

const toPosixPath = (path: string): string => path.replaceAll('\\', '/');
