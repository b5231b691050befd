/**
 * Grades a learner's file: layer after layer, until one fails.
 *
 *     unit checks → the whole server in the simulator, and random calls beside our answer → benchmark
 *     types
 *
 * Types take longest to tell of a first mistake, so they are checked beside the others. Where points count, all layers
 * run: one small mistake must not cost the points for what is right. Only a file that does not compile has none.
 */
import { existsSync } from 'node:fs';
import { type Lab, LabError, type Workspace } from '../project.node.js';
import { type CheckRun, CheckRunner } from '../sandbox/check-runner.node.js';
import { isStarter } from '../workspace/learner-file.node.js';
import { runBenchmark } from './bench-layer.node.js';
import type { CheckResult, GradeResult, Layer, Obstacle } from './result.js';

export interface GradeOptions {
  /** Other labs whose learner's files run as well. */
  readonly also?: readonly Lab[];
  /** Only these checks; then there is no sum. */
  readonly only?: readonly string[] | null;
  /** Only these of the simulated checks. */
  readonly simulations?: readonly string[] | null;
  readonly seeds?: readonly number[] | null;
  readonly isReplay?: boolean;
  /** Go on after a layer that fails. */
  readonly goesOn?: boolean;
  /** For `labs:verify`, to which time matters: the ratio is the machine's, not the file's. */
  readonly withBenchmark?: boolean;
  /** To grade many files one after the other, which is much quicker with the same ones. */
  readonly runner?: CheckRunner;
  /** Gives the run up; then the promise is rejected. */
  readonly signal?: AbortSignal;
  readonly onCheck?: (check: CheckResult) => void;
  /** Called with what is known when the unit checks have passed, and when checks have failed before the types are known. */
  readonly onFirstWord?: (result: GradeResult) => void;
}

/** @throws {LabError} the machinery itself is not in order */
export async function grade(workspace: Workspace, lab: Lab, options: GradeOptions = {}): Promise<GradeResult> {
  const grading = new Grading(workspace, lab, options);
  await grading.run();
  options.signal?.throwIfAborted();
  grading.expectChecksThatAreThere();
  return grading.result();
}

/** So many checks that hang, or flood the memory, may be ended; each costs time. */
const MOST_ENDED = 3;

class Grading {
  private readonly workspace: Workspace;
  private readonly lab: Lab;
  private readonly options: GradeOptions;
  private readonly conditions: readonly string[];
  private checks: CheckResult[] = [];
  private readonly startedMs = performance.now();
  private areTypesKnown = false;
  private typesObstacle: Obstacle | null = null;
  private runObstacle: Obstacle | null = null;
  private ran: string | null = null;
  private modules: readonly string[] = [];

  constructor(workspace: Workspace, lab: Lab, options: GradeOptions) {
    this.workspace = workspace;
    this.lab = lab;
    this.options = options;
    this.conditions = (options.also ?? []).map(({ condition }) => condition);
  }

  async run(): Promise<void> {
    const { workspace, lab, options } = this;
    const { only = null, goesOn = false, signal } = options;
    const wantsChecks = only === null || only.some((id) => !id.startsWith('b'));
    const runner = options.runner ?? new CheckRunner(workspace, lab, this.conditions);
    signal?.addEventListener('abort', () => runner.endRun());
    try {
      if (wantsChecks) runner.prepare();
      const types = runner.checkTypes().then((obstacle) => {
        this.typesObstacle = obstacle;
        this.areTypesKnown = true;
        // The checks would only show what follows from it.
        if (obstacle !== null) runner.endRun();
      });
      // It is waited for below, and must not end everything before.
      types.catch(() => {});
      if (goesOn) await types;
      if (wantsChecks && this.typesObstacle === null) {
        const run = await this.runChecks(runner);
        signal?.throwIfAborted();
        if (this.typesObstacle === null) this.takeRun(run);
      }
      const hasFailed = this.obstacle === null && this.checks.some(({ failure }) => failure !== null);
      if (hasFailed && !this.areTypesKnown) this.tellFirstWord();
      await Promise.race([types, aborted(signal)]);
    } finally {
      if (options.runner === undefined) runner.close();
    }
    if (this.typesObstacle !== null) return;
    if (options.withBenchmark === false || !this.hasBenchmark) return;
    const wantsBenchmark = only === null ? this.mayBeMeasured : only.some((id) => id.startsWith('b'));
    if (!wantsBenchmark) return;
    const isWanted = ({ id, gap }: CheckResult): boolean => only?.includes(id) ?? this.isRight(gap);
    this.checks.push(...(await runBenchmark(workspace, lab, this.conditions, { ...options, isWanted })));
  }

  /** @throws {LabError} one was asked for that there is not */
  expectChecksThatAreThere(): void {
    const { checks, lab, obstacle } = this;
    const missing = this.options.only?.find((id) => !checks.some((check) => check.id === id));
    if (missing === undefined || obstacle !== null) return;
    const ids = checks.map(({ id }) => id).join(', ');
    throw new LabError(`Lab ${Number(lab.number)} has no check "${missing}". There are: ${ids}`);
  }

  private async runChecks(runner: CheckRunner): Promise<CheckRun> {
    const { only = null, simulations = null, seeds = null, isReplay = false, goesOn = false, onCheck } = this.options;
    const onSimulation = (checks: readonly CheckResult[]): void => {
      this.checks = [...checks];
      this.tellFirstWord();
    };
    const options = { simulations, seeds, isReplay, goesOn, onSimulation, ...(onCheck ? { onCheck } : {}) };
    let run = await runner.run({ only, ...options });
    for (let ended = 1; goesOn && ended <= MOST_ENDED; ended++) {
      const rest = run.checks.filter(({ id, state }) => state === 'not run' && (only?.includes(id) ?? true));
      if (rest.length === 0) break;
      // A check that had to be ended has taken those behind it along.
      const next = await runner.run({ only: rest.map(({ id }) => id), ...options });
      if (next.loadFailure !== null) break;
      const later = new Map(next.checks.map((check) => [check.id, check]));
      const checks = run.checks.map((check) => (rest.includes(check) ? (later.get(check.id) ?? check) : check));
      run = { ...next, checks, strayErrors: [...run.strayErrors, ...next.strayErrors] };
    }
    return run;
  }

  result(): GradeResult {
    const { lab, checks, obstacle } = this;
    const sum = (of: readonly CheckResult[]): number => of.reduce((total, { points }) => total + points, 0);
    return {
      lab: lab.folder,
      points: obstacle?.layer === 'types' ? 0 : sum(checks.filter(({ state }) => state === 'passed')),
      of: lab.manifest.points,
      state: this.state,
      layers: {
        types: obstacle?.layer === 'types' ? 'failed' : this.areTypesKnown ? 'passed' : 'not run',
        unit: this.stateOf('unit'),
        simulation: this.stateOf('simulation'),
        comparison: this.stateOf('comparison'),
        benchmark: this.hasBenchmark ? this.stateOf('benchmark') : 'none',
      },
      checks,
      obstacle,
      ran: this.ran,
      modules: this.modules,
      seconds: (performance.now() - this.startedMs) / 1000,
    };
  }

  private get hasBenchmark(): boolean {
    return existsSync(this.workspace.labFile(this.lab, 'grade.bench.ts'));
  }

  private tellFirstWord(): void {
    this.options.onFirstWord?.(this.result());
  }

  /** A file that does not compile has other troubles that follow from it. */
  private get obstacle(): Obstacle | null {
    return this.typesObstacle ?? this.runObstacle;
  }

  private takeRun({ checks, modules, loadFailure, strayErrors }: CheckRun): void {
    const { workspace, lab } = this;
    this.checks = [...checks];
    this.modules = modules;
    const [own, reference] = [workspace.learnerFile(lab), workspace.referenceFile(lab)].map(forwardSlashes);
    const loaded = new Set(modules.map(forwardSlashes));
    if (loaded.has(reference as string)) {
      this.refuse('Your file loads the reference', ['A lab is passed by a file of your own.']);
    } else if (loadFailure !== null) {
      const at = loadFailure.place === null ? '' : ` (line ${loadFailure.place.line})`;
      const { why } = loadFailure;
      const title =
        why === 'hang' ? 'Your file does not come to its end when it is loaded' : 'Your file can not be loaded';
      this.runObstacle = {
        layer: 'unit',
        why,
        title,
        details: [
          `${loadFailure.summary}${at}`,
          'Code outside of all functions runs at once, when the file is imported.',
        ],
        summary: `${title}: ${loadFailure.summary}${at}`,
      };
    } else if (modules.length > 0 && !loaded.has(own as string)) {
      throw new LabError(`${lab.specifier} did not lead to ${own}. Mend it with: npm run labs:generate`);
    } else {
      this.ran = `labs/${lab.folder}/${lab.manifest.file}`;
      if (strayErrors.length > 0 && checks.every(({ state }) => state === 'passed')) {
        this.runObstacle = {
          layer: 'unit',
          why: 'error',
          title: 'All checks pass, but an error is left over',
          details: [...strayErrors],
          summary: strayErrors.join('; '),
        };
      }
    }
  }

  private refuse(title: string, details: readonly string[]): void {
    this.runObstacle = { layer: 'types', why: 'refused', title, details, summary: title };
  }

  private get isGoodSoFar(): boolean {
    return this.obstacle === null && this.checks.length > 0 && this.checks.every(({ state }) => state === 'passed');
  }

  private get mayBeMeasured(): boolean {
    return this.isGoodSoFar || (this.options.goesOn === true && this.obstacle === null);
  }

  /** How long something takes that is wrong says nothing. */
  private isRight(gap: string): boolean {
    const checks = this.checks.filter((check) => check.gap === gap);
    return checks.length > 0 && checks.every(({ state }) => state === 'passed');
  }

  private get state(): GradeResult['state'] {
    const { workspace, lab, checks, obstacle, options } = this;
    if (obstacle?.why === 'refused') return 'refused';
    if (options.only) return 'partial run';
    if (this.isGoodSoFar) return 'passed';
    const failsAsStarter = checks.every(({ state }) => state === 'unwritten' || state === 'not run');
    return isStarter(workspace, lab) && obstacle === null && failsAsStarter ? 'expected start' : 'failed';
  }

  private stateOf(layer: Exclude<Layer, 'types'>): 'passed' | 'failed' | 'not run' {
    const isAsked = ({ id }: CheckResult): boolean => this.options.only?.includes(id) ?? true;
    const checks = this.checks.filter((check) => check.layer === layer && isAsked(check));
    if (checks.some(({ failure }) => failure !== null)) return 'failed';
    if (this.obstacle?.layer === layer) return 'failed';
    return checks.length > 0 && checks.every(({ state }) => state === 'passed') ? 'passed' : 'not run';
  }
}

/** Settles only when the run is given up. */
const aborted = (signal: AbortSignal | undefined): Promise<void> =>
  new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)));

const forwardSlashes = (path: string): string => path.replaceAll('\\', '/');
