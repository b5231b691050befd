/**
 * Differential testing: runs random sequences of steps against both the learner's code and the reference. A sequence on
 * which they diverge is shrunk, then replayed for the report.
 *
 * This covers every sentence of a contract, including cases that the lab's author did not think of. A spec must not
 * expose behavior that the contract leaves unspecified.
 */
import { isDeepStrictEqual } from 'node:util';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { shrink } from '#tests/differential/shrink.js';
import { parseUnwritten } from '../grading/unwritten.js';
import { type Attempt, Mismatch, SilentAttempt } from './attempt.js';
import { consecutiveSeeds } from './seeds.js';
import { withoutCounting } from './situations.js';

/** Describes a differential test: the state to build from a module, and the steps to apply to it. */
export interface ComparisonSpec<Module, State, Step, Config = undefined> {
  /** The initial conditions, such as ensemble sizes, simplest first. The sequences use them in turn. Default: one. */
  readonly configurations?: readonly Config[];
  /** Objects whose calls should appear in the report must be created through the attempt. */
  readonly setup: (module: Module, attempt: Attempt, config: Config) => State;
  /**
   * Generates a random step. It must be valid after any other steps, because shrinking removes some.
   * @param index its position in the sequence
   */
  readonly generate: (random: SeededRandom, index: number, config: Config) => Step;
  /** The gap that a step exercises: `11.2`. */
  readonly gapOf: (step: Step) => string;
  /**
   * Where the contract allows several results, assert through the attempt that this one is allowed, and do not return it.
   * @returns the step's result, if the contract specifies one
   */
  readonly apply: (state: State, step: Step) => unknown;
  /** Further state to compare after each step, keyed by its label in the report. */
  readonly observe?: (state: State) => Readonly<Record<string, unknown>>;
  /** Candidates to replace a step while shrinking, simplest first. */
  readonly simplify?: (step: Step) => readonly Step[];
  /** The number of sequences to run. Default: 500. */
  readonly sequences?: number;
  /** The length of the longest sequence. Default: 24. */
  readonly maxSteps?: number;
}

export const oneOf = <T>(random: SeededRandom, items: readonly T[]): T => items[random.integer(items.length)] as T;

/** For `simplify`: variants of a step, each with one field set to its simplest value. */
export const simplifyToward =
  <Step extends object>(simplest: Partial<Step>) =>
  (step: Step): Step[] =>
    Object.entries(simplest)
      .filter(([key, value]) => !isDeepStrictEqual(step[key as keyof Step], value))
      .map(([key, value]) => ({ ...step, [key]: value }));

/** The same differential test with each step adjusted, so that it leaves out the corner cases. */
export const withSteps = <Module, State, Step, Config>(
  spec: ComparisonSpec<Module, State, Step, Config>,
  adjust: (step: Step) => Step,
): ComparisonSpec<Module, State, Step, Config> => ({ ...spec, generate: (...args) => adjust(spec.generate(...args)) });

const DEFAULT_SEQUENCES = 500;
const DEFAULT_MAX_STEPS = 24;

export interface ComparisonOptions {
  /** Extends the public seeds, of which each sequence has one. */
  readonly extendSeeds?: (publicSeeds: readonly number[]) => readonly number[];
  /** Called before each sequence runs. */
  readonly onSequence?: () => void;
}

interface Sequence<Step, Config> {
  readonly seed: number;
  readonly config: Config;
  readonly steps: readonly Step[];
}

export class Comparison<Module, State, Step, Config = undefined> {
  private readonly learnerModule: Module;
  private readonly referenceModule: Module;
  private readonly spec: ComparisonSpec<Module, State, Step, Config>;
  private readonly publicSeeds: readonly number[];
  private readonly seeds: readonly number[];
  private readonly onSequence: () => void;
  /** The gap of the diverging step; null if there is none. */
  gap: string | null = null;
  /** The seed of the first sequence that diverged; null if there is none. */
  failedSeed: number | null = null;

  constructor(
    learnerModule: Module,
    referenceModule: Module,
    spec: ComparisonSpec<Module, State, Step, Config>,
    { extendSeeds = (seeds) => seeds, onSequence = () => {} }: ComparisonOptions = {},
  ) {
    this.learnerModule = learnerModule;
    this.referenceModule = referenceModule;
    this.spec = spec;
    this.publicSeeds = consecutiveSeeds(0, spec.sequences ?? DEFAULT_SEQUENCES);
    this.seeds = extendSeeds(this.publicSeeds);
    this.onSequence = onSequence;
  }

  /** @throws {Mismatch} if the modules diverge; the attempt then holds the shrunk sequence */
  async run(attempt: Attempt): Promise<void> {
    const first = await this.search(this.seeds);
    if (first === null) return;
    this.failedSeed = first.seed;
    const failing = await this.blameEarliestGap(first);
    const { config } = failing;
    const differs = async (part: readonly Step[]): Promise<boolean> =>
      (await this.stepsUntilDivergence(config, part)) !== null;
    const steps = await shrink(failing.steps, differs, this.spec.simplify);
    this.gap = this.gapOfLast(steps);
    attempt.discardSearch();
    await this.replay(attempt, config, steps);
  }

  /** Later gaps call earlier ones. Only the public seeds are tried, so that a teacher sees what the student saw. */
  private async blameEarliestGap(failing: Sequence<Step, Config>): Promise<Sequence<Step, Config>> {
    const earlier = await this.search(this.publicSeeds, this.gapOfLast(failing.steps));
    return earlier === null ? failing : this.blameEarliestGap(earlier);
  }

  /**
   * @param before use only steps of gaps before this one
   * @returns a sequence whose last step diverges; null if none was found
   */
  private async search(seeds: readonly number[], before?: string): Promise<Sequence<Step, Config> | null> {
    const { generate, gapOf, configurations = [undefined as Config], maxSteps = DEFAULT_MAX_STEPS } = this.spec;
    for (const [position, seed] of seeds.entries()) {
      const random = new SeededRandom(seed);
      const config = configurations[position % configurations.length] as Config;
      const length = 1 + random.integer(maxSteps);
      const generated = Array.from({ length }, (_, index) => generate(random, index, config));
      const steps = before === undefined ? generated : generated.filter((step) => gapOf(step) < before);
      const divergence = await this.stepsUntilDivergence(config, steps);
      if (divergence !== null) return { seed, config, steps: steps.slice(0, divergence) };
    }
    return null;
  }

  private gapOfLast(steps: readonly Step[]): string {
    return this.spec.gapOf(steps.at(-1) as Step);
  }

  /** @returns the number of steps up to and including the first divergence; null if there is none */
  private async stepsUntilDivergence(config: Config, steps: readonly Step[]): Promise<number | null> {
    const [learnerState, referenceState] = await this.createStates(new SilentAttempt(), config);
    for (const [index, step] of steps.entries()) {
      const actual = await withoutCounting(() => this.runStep(learnerState, step));
      if (!isDeepStrictEqual(actual, await this.runReferenceStep(referenceState, step))) return index + 1;
    }
    return null;
  }

  /** Runs the steps again, recording them for the report. */
  private async replay(attempt: Attempt, config: Config, steps: readonly Step[]): Promise<never> {
    const [learnerState, referenceState] = await this.createStates(attempt, config);
    for (const step of steps) {
      const expected = await this.runReferenceStep(referenceState, step);
      const { spec } = this;
      let result: unknown;
      try {
        result = await spec.apply(learnerState, step);
      } catch (error) {
        if (errorKey(error) === expected.thrown) continue;
        // Rethrown so that the report can show its location in the learner's file.
        throw error;
      }
      if (expected.thrown !== null) attempt.fail(`it throws ${expected.thrown}`, 'no error');
      attempt.equal(result, expected.result);
      for (const [key, value] of Object.entries(attempt.withoutRecording(() => spec.observe?.(learnerState)) ?? {}))
        attempt.equal(value, expected.observed?.[key], key);
    }
    throw new Error('the same steps gave a different result on replay: the code is not deterministic');
  }

  private async createStates(attempt: Attempt, config: Config): Promise<[learner: State, reference: State]> {
    this.onSequence();
    const { setup } = this.spec;
    return [
      await withoutCounting(() => setup(this.learnerModule, attempt, config)),
      setup(this.referenceModule, new SilentAttempt(), config),
    ];
  }

  /** @throws {Error} if the reference fails an assertion, which would hide the same failure in the learner's code */
  private runReferenceStep(state: State, step: Step): Promise<StepOutcome> {
    return this.runStep(state, step, (error) => {
      if (error instanceof Mismatch) throw new Error(`the check rejects the reference solution: ${error.message}`);
    });
  }

  private async runStep(state: State, step: Step, onError = (_error: unknown): void => {}): Promise<StepOutcome> {
    const { apply, observe } = this.spec;
    try {
      return { thrown: null, result: await apply(state, step), observed: observe?.(state) };
    } catch (error) {
      onError(error);
      return { thrown: errorKey(error) };
    }
  }
}

interface StepOutcome {
  readonly thrown: string | null;
  readonly result?: unknown;
  readonly observed?: Readonly<Record<string, unknown>> | undefined;
}

/** Errors are compared by name, except that an unwritten gap is identified by its message. */
function errorKey(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  return parseUnwritten(thrown.message) === null ? thrown.name : thrown.message;
}
