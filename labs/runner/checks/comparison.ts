/**
 * The learner's code and ours, asked the same: random sequences of steps are played with both. Where they first differ, the
 * sequence is made as short as it gets, and played once more for the report.
 *
 * So no sentence of a contract is forgotten, and nobody has to think of the case first. What the contract leaves open is
 * for the game not to show.
 */
import { isDeepStrictEqual } from 'node:util';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { shrink } from '#testing/differential/shrink.js';
import { parseUnwritten } from '../grading/unwritten.js';
import { type Attempt, SilentAttempt } from './attempt.js';

/** What is played with a module: a table on which something of the module's lies, and steps. */
export interface ComparisonSpec<Module, State, Step> {
  /** What the report is to tell of is made with the attempt. */
  readonly setup: (module: Module, attempt: Attempt) => State;
  /**
   * A step, drawn by chance. It has to make sense after any others, since some are left out to make a sequence shorter.
   * @param index its place in the sequence
   */
  readonly generate: (random: SeededRandom, index: number) => Step;
  /** To which gap it belongs: `11.2`. */
  readonly gapOf: (step: Step) => string;
  /** @returns what comes of it, if that is promised */
  readonly apply: (state: State, step: Step) => unknown;
  /** What can be seen after a step besides, by what the report calls it. */
  readonly observe?: (state: State) => Readonly<Record<string, unknown>>;
  /** Steps that may take the place of this one in a sequence that fails, simplest first. */
  readonly simplify?: (step: Step) => readonly Step[];
  /** How many are played. Default: 500. */
  readonly sequences?: number;
}

export const oneOf = <T>(random: SeededRandom, items: readonly T[]): T => items[random.integer(items.length)] as T;

/** For `simplify`: the same step with one thing after the other as it is in the simplest one. */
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
  /** That of the step which comes out differently; null when none does. */
  gap: string | null = null;

  /** @param onSequence called before each sequence is played */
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

  /** @throws {Mismatch} they differ; the attempt has noted the shortest sequence that shows it */
  async run(attempt: Attempt): Promise<void> {
    let failing: readonly Step[] | null = null;
    let next = await this.search();
    // One gap uses another. The mistake is in the first by which it shows.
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
   * @param before only steps of gaps before this one
   * @returns steps, the last of which comes out differently; null when none were found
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

  /** @returns how many steps it takes until something comes out differently; null when nothing does */
  private async stepsUntilDivergence(steps: readonly Step[]): Promise<number | null> {
    const [learnerState, referenceState] = this.createStates(new SilentAttempt());
    for (const [index, step] of steps.entries()) {
      const actual = await this.runStep(learnerState, step);
      if (!isDeepStrictEqual(actual, await this.runStep(referenceState, step))) return index + 1;
    }
    return null;
  }

  /** Plays the steps for the report. */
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
        // With its place in the learner's file.
        throw error;
      }
      if (expected.thrown !== null) attempt.fail(`it throws ${expected.thrown}`, 'no error');
      attempt.equal(result, expected.result);
      for (const [key, value] of Object.entries(attempt.withoutRecording(() => spec.observe?.(learnerState)) ?? {}))
        attempt.equal(value, expected.observed?.[key], key);
    }
    throw new Error('the same steps came out differently the second time: something besides them decides');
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

/** The text of an error is free, but for that of a gap that is not written yet. */
function errorKey(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  return parseUnwritten(thrown.message) === null ? thrown.name : thrown.message;
}
