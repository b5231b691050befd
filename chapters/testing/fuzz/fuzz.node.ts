/** The loop: take an input, change it, run it, and keep it when it got somewhere new. */
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { CodeCoverage } from '#testing/fuzz/coverage.node.js';
import type { FuzzInput, FuzzTarget } from '#testing/fuzz/fuzz-target.js';
import { formatInput } from '#testing/fuzz/input-bytes.js';
import { mutate } from '#testing/fuzz/mutate.js';

export interface FuzzOptions {
  readonly seed: number;
  readonly inputs: number;
  /** Is called before each input: whoever ends a run that hangs knows which one it was. */
  readonly onInput?: (input: FuzzInput) => void;
}

export interface FuzzReport {
  readonly inputs: number;
  /** Inputs that were kept because they got somewhere new. */
  readonly addedToCorpus: number;
  /** Blocks of code of the chapters that were reached. */
  readonly blocks: number;
  /** How the inputs went, by word. */
  readonly outcomes: ReadonlyMap<string, number>;
}

/** A target did not bear an input. */
export class FuzzFailure extends Error {
  override readonly name = 'FuzzFailure';
  readonly input: FuzzInput;
  constructor(target: string, input: FuzzInput, cause: unknown) {
    const details = cause instanceof Error ? (cause.stack ?? cause.message) : String(cause);
    super(`${target} did not bear this input:\n${formatInput(input)}\n${details}`, { cause });
    this.input = input;
  }
}

/** To ask for the coverage takes as long as many inputs: it is asked for once for so many. */
const BATCH_SIZE = 500;
const RECENT_INPUTS = 50;

/** @throws {FuzzFailure} (as a rejection) */
export async function fuzz(target: FuzzTarget, { seed, inputs, onInput }: FuzzOptions): Promise<FuzzReport> {
  using coverage = new CodeCoverage((url) => /\/chapters\/\d/.test(url));
  const random = new SeededRandom(`${target.name} ${seed}`);
  const corpus: FuzzInput[] = [...target.seeds];
  const outcomes = new Map<string, number>();
  const run = async (input: FuzzInput): Promise<void> => {
    onInput?.(input);
    try {
      const outcome = await target.run(input);
      outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    } catch (error) {
      throw new FuzzFailure(target.name, input, error);
    }
  };

  /** Those of the inputs that reach the blocks, found by halving. They are run again for that, right after a `collect`. */
  const findInputsReaching = async (blocks: Set<string>, candidates: readonly FuzzInput[]): Promise<FuzzInput[]> => {
    for (const input of candidates) await run(input);
    const reached = [...coverage.collect()].filter((block) => blocks.has(block));
    if (reached.length === 0) return [];
    if (candidates.length === 1) {
      for (const block of reached) blocks.delete(block);
      return [...candidates];
    }
    const middle = candidates.length >> 1;
    const first = await findInputsReaching(blocks, candidates.slice(0, middle));
    return [...first, ...(blocks.size > 0 ? await findInputsReaching(blocks, candidates.slice(middle)) : [])];
  };

  for (const input of target.seeds) await run(input);
  const covered = coverage.collect();
  let done = target.seeds.length;
  while (done < inputs) {
    const batch = Array.from({ length: Math.min(BATCH_SIZE, inputs - done) }, () => {
      // What was kept last is most worth another try.
      const recent =
        corpus.length > RECENT_INPUTS && random.withProbability(0.5) ? corpus.slice(-RECENT_INPUTS) : corpus;
      const { isFramed } = target;
      return mutate(recent[random.integer(recent.length)] as FuzzInput, { random, corpus, isFramed });
    });
    for (const input of batch) await run(input);
    done += batch.length;
    const newBlocks = setDifference(coverage.collect(), covered);
    if (newBlocks.size === 0) continue;
    for (const block of newBlocks) covered.add(block);
    corpus.push(...(await findInputsReaching(newBlocks, batch)));
  }
  return { inputs: done, addedToCorpus: corpus.length - target.seeds.length, blocks: covered.size, outcomes };
}

const setDifference = (blocks: ReadonlySet<string>, covered: ReadonlySet<string>): Set<string> =>
  new Set([...blocks].filter((block) => !covered.has(block)));
