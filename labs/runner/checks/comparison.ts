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
import { unwrittenOf } from '../grading/unwritten.js';
import { type Attempt, SilentAttempt } from './attempt.js';

/** What is played with a module: a table on which something of the module's lies, and steps. */
export interface Game<Module, Table, Step> {
  /** What the report is to tell of is made with the attempt. */
  readonly begin: (module: Module, attempt: Attempt) => Table;
  /**
   * A step, drawn by chance. It has to make sense after any others, since some are left out to make a sequence shorter.
   * @param index its place in the sequence
   */
  readonly draw: (random: SeededRandom, index: number) => Step;
  /** To which gap it belongs: `11.2`. */
  readonly gapOf: (step: Step) => string;
  /** @returns what comes of it, if that is promised */
  readonly play: (table: Table, step: Step) => unknown;
  /** What can be seen after a step besides, by what the report calls it. */
  readonly look?: (table: Table) => Readonly<Record<string, unknown>>;
  /** Steps that may take the place of this one in a sequence that fails, simplest first. */
  readonly simpler?: (step: Step) => readonly Step[];
  /** How many are played. Default: 500. */
  readonly sequences?: number;
}

export const oneOf = <T>(random: SeededRandom, of: readonly T[]): T => of[random.integer(of.length)] as T;

/** For `simpler`: the same step with one thing after the other as it is in the simplest one. */
export const closerTo =
  <Step extends object>(simplest: Partial<Step>) =>
  (step: Step): Step[] =>
    Object.entries(simplest)
      .filter(([what, value]) => !isDeepStrictEqual(step[what as keyof Step], value))
      .map(([what, value]) => ({ ...step, [what]: value }));

const SEQUENCES = 500;
const MOST_STEPS = 24;

export class Comparison<Module, Table, Step> {
  private readonly learners: Module;
  private readonly ours: Module;
  private readonly game: Game<Module, Table, Step>;
  private readonly onSequence: () => void;
  /** That of the step which comes out differently; null when none does. */
  gap: string | null = null;

  /** @param onSequence called before each sequence is played */
  constructor(learners: Module, ours: Module, game: Game<Module, Table, Step>, onSequence = (): void => {}) {
    this.learners = learners;
    this.ours = ours;
    this.game = game;
    this.onSequence = onSequence;
  }

  /** @throws {Mismatch} they differ; the attempt has noted the shortest sequence that shows it */
  async run(attempt: Attempt): Promise<void> {
    let found: readonly Step[] | null = null;
    let next = await this.search();
    // One gap uses another. The mistake is in the first by which it shows.
    while (next !== null) {
      found = next;
      next = await this.search(this.gapOfLast(found));
    }
    if (found === null) return;
    const differs = async (part: readonly Step[]): Promise<boolean> => (await this.lengthToDifference(part)) !== null;
    const steps = await shrink(found, differs, this.game.simpler);
    this.gap = this.gapOfLast(steps);
    await this.tell(attempt, steps);
  }

  /**
   * @param before only steps of gaps before this one
   * @returns steps, the last of which comes out differently; null when none were found
   */
  private async search(before?: string): Promise<readonly Step[] | null> {
    const { draw, gapOf, sequences = SEQUENCES } = this.game;
    for (let sequence = 0; sequence < sequences; sequence++) {
      const random = new SeededRandom(sequence);
      const drawn = Array.from({ length: 1 + random.integer(MOST_STEPS) }, (_, index) => draw(random, index));
      const steps = before === undefined ? drawn : drawn.filter((step) => gapOf(step) < before);
      const length = await this.lengthToDifference(steps);
      if (length !== null) return steps.slice(0, length);
    }
    return null;
  }

  private gapOfLast(steps: readonly Step[]): string {
    return this.game.gapOf(steps.at(-1) as Step);
  }

  /** @returns how many steps it takes until something comes out differently; null when nothing does */
  private async lengthToDifference(steps: readonly Step[]): Promise<number | null> {
    const [theirTable, ourTable] = this.tables(new SilentAttempt());
    for (const [index, step] of steps.entries()) {
      const theirs = await this.outcomeOf(theirTable, step);
      if (!isDeepStrictEqual(theirs, await this.outcomeOf(ourTable, step))) return index + 1;
    }
    return null;
  }

  /** Plays the steps for the report. */
  private async tell(attempt: Attempt, steps: readonly Step[]): Promise<never> {
    const [theirTable, ourTable] = this.tables(attempt);
    for (const step of steps) {
      const expected = await this.outcomeOf(ourTable, step);
      const { game } = this;
      let result: unknown;
      try {
        result = await game.play(theirTable, step);
      } catch (error) {
        if (nameOf(error) === expected.thrown) continue;
        // With its place in the learner's file.
        throw error;
      }
      if (expected.thrown !== null) attempt.wrong(`it throws ${expected.thrown}`, 'no error');
      attempt.equal(result, expected.result);
      for (const [what, value] of Object.entries(attempt.quietly(() => game.look?.(theirTable)) ?? {}))
        attempt.equal(value, expected.seen?.[what], what);
    }
    throw new Error('the same steps came out differently the second time: something besides them decides');
  }

  private tables(attempt: Attempt): [theirs: Table, ours: Table] {
    this.onSequence();
    const { begin } = this.game;
    return [begin(this.learners, attempt), begin(this.ours, new SilentAttempt())];
  }

  private async outcomeOf(table: Table, step: Step): Promise<Outcome> {
    const { play, look } = this.game;
    try {
      return { thrown: null, result: await play(table, step), seen: look?.(table) };
    } catch (error) {
      return { thrown: nameOf(error) };
    }
  }
}

interface Outcome {
  readonly thrown: string | null;
  readonly result?: unknown;
  readonly seen?: Readonly<Record<string, unknown>> | undefined;
}

/** The text of an error is free, but for that of a gap that is not written yet. */
function nameOf(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown);
  return unwrittenOf(thrown.message) === null ? thrown.name : thrown.message;
}
