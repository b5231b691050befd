/**
 * Differential testing: runs random sequences of steps against both the learner's code and the reference. A sequence on
 * which they diverge is shrunk, then replayed for the report.
 *
 * This covers every sentence of a contract, including cases that the lab's author did not think of. A spec must not
 * expose behavior that the contract leaves unspecified.
 */
import { isDeepStrictEqual } from 'node:util';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { shrink } from '#testing/differential/shrink.js';
import { parseUnwritten } from '../grading/unwritten.js';
import { type Attempt, SilentAttempt } from './attempt.js';

/** Describes a differential test: the state to build from a module, and the steps to apply to it. */
export interface ComparisonSpec<Module, State, Step> {
  /** Objects whose calls should appear in the report must be created through the attempt. */
  readonly setup: (module: Module, attempt: Attempt) => State;
  /**
   * Generates a random step. It must be valid after any other steps, because shrinking removes some.
   * @param index its position in the sequence
   */
  readonly generate: (random: SeededRandom, index: number) => Step;
  /** The gap that a step exercises: `11.2`. */
  readonly gapOf: (step: Step) => string;
  /** @returns the step's result, if the contract specifies one */
  readonly apply: (state: State, step: Step) => unknown;
  /** Further state to compare after each step, keyed by its label in the report. */
  readonly observe?: (state: State) => Readonly<Record<string, unknown>>;
  /** Candidates to replace a step while shrinking, simplest first. */
  readonly simplify?: (step: Step) => readonly Step[];
  /** The number of sequences to run. Default: 500. */
  readonly sequences?: number;
}

export const oneOf = <T>(random: SeededRandom, items: readonly T[]): T => items[random.integer(items.length)] as T;

/** For `simplify`: variants of a step, each with one field set to its simplest value. */
export const simplifyToward =
  <Step extends object>(simplest: Partial<Step>) =>
  (step: Step): Step[] =>
    Object.entries(simplest)
      .filter(([key, value]) => !isDeepStrictEqual(step[key as keyof Step], value))
      .map(([key, value]) => ({ ...step, [key]: value }));

const DEFAULT_SEQUENCES = 500;
const MAX_STEPS = 24;

export class Comparison<Module, State, Step> {
  private readonly learnerModule: Module;
  private readonly referenceModule: Module;
  private readonly spec: ComparisonSpec<Module, State, Step>;
  private readonly onSequence: () => void;
  /** The gap of the diverging step; null if there is none. */
  gap: string | null = null;

  /** @param onSequence called before each sequence runs */
  constructor(
    learnerModule: Module,
    referenceModule: Module,
    spec: ComparisonSpec<Module, State, Step>,
    onSequence = (): void => {},
  ) {
    this.learnerModule = learnerModule;
    this.referenceModule = referenceModule;
    this.spec = spec;
    this.onSequence = onSequence;
  }

  /** @throws {Mismatch} if the modules diverge; the attempt then holds the shrunk sequence */
  async run(attempt: Attempt): Promise<void> {
    let failing: readonly Step[] | null = null;
    let next = await this.search();
    // Later gaps call earlier ones, so blame the earliest gap that diverges.
    while (next !== null) {
      failing = next;
      next = await this.search(this.gapOfLast(failing));
    }
    if (failing === null) return;
    const differs = async (part: readonly Step[]): Promise<boolean> => (await this.stepsUntilDivergence(part)) !== null;
    const steps = await shrink(failing, differs, this.spec.simplify);
    this.gap = this.gapOfLast(steps);
    await this.replay(attempt, steps);
  }

  /**
   * @param before use only steps of gaps before this one
   * @returns a sequence whose last step diverges; null if none was found
   */
  private async search(before?: string): Promise<readonly Step[] | null> {
    const { generate, gapOf, sequences = DEFAULT_SEQUENCES } = this.spec;
    for (let sequence = 0; sequence < sequences; sequence++) {
      const random = new SeededRandom(sequence);
      const generated = Array.from({ length: 1 + random.integer(MAX_STEPS) }, (_, index) => generate(random, index));
      const steps = before === undefined ? generated : generated.filter((step) => gapOf(step) < before);
      const length = await this.stepsUntilDivergence(steps);
      if (length !== null) return steps.slice(0, length);
    }
    return null;
  }

  private gapOfLast(steps: readonly Step[]): string {
    return this.spec.gapOf(steps.at(-1) as Step);
  }

  /** @returns the number of steps up to and including the first divergence; null if there is none */
  private async stepsUntilDivergence(steps: readonly Step[]): Promise<number | null> {
    const [learnerState, referenceState] = this.createStates(new SilentAttempt());
    for (const [index, step] of steps.entries()) {
      const actual = await this.runStep(learnerState, step);
      if (!isDeepStrictEqual(actual, await this.runStep(referenceState, step))) return index + 1;
    }
    return null;
  }

  /** Runs the steps again, recording them for the report. */
  private async replay(attempt: Attempt, steps: readonly Step[]): Promise<never> {
    const [learnerState, referenceState] = this.createStates(attempt);
    for (const step of steps) {
      const expected = await this.runStep(referenceState, step);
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

  private createStates(attempt: Attempt): [actual: State, referenceModule: State] {
    this.onSequence();
    const { setup } = this.spec;
    return [setup(this.learnerModule, attempt), setup(this.referenceModule, new SilentAttempt())];
  }

  private async runStep(state: State, step: Step): Promise<StepOutcome> {
    const { apply, observe } = this.spec;
    try {
      return { thrown: null, result: await apply(state, step), observed: observe?.(state) };
    } catch (error) {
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
