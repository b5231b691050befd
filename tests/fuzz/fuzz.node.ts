/** The fuzzing loop: pick an input, mutate it, run it, and keep it if it increases coverage. */
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { CodeCoverage } from '#tests/fuzz/coverage.node.js';
import type { FuzzInput, FuzzTarget } from '#tests/fuzz/fuzz-target.js';
import { formatInput } from '#tests/fuzz/input-bytes.js';
import { mutate } from '#tests/fuzz/mutate.js';

export interface FuzzOptions {
  readonly seed: number;
  readonly inputs: number;
  /** Called before each input, so that the watchdog can report which input hung. */
  readonly onInput?: (input: FuzzInput) => void;
}

export interface FuzzReport {
  readonly inputs: number;
  /** The number of inputs kept because they increased coverage. */
  readonly addedToCorpus: number;
  /** The number of code blocks covered in the chapters. */
  readonly blocks: number;
  /** The number of inputs per outcome label. */
  readonly outcomes: ReadonlyMap<string, number>;
}

/** A target failed on an input. */
export class FuzzFailure extends Error {
  override readonly name = 'FuzzFailure';
  readonly input: FuzzInput;
  constructor(target: string, input: FuzzInput, cause: unknown) {
    const details = cause instanceof Error ? (cause.stack ?? cause.message) : String(cause);
    super(`${target} failed on this input:\n${formatInput(input)}\n${details}`, { cause });
    this.input = input;
  }
}

/**
 * Collecting coverage costs as much as many inputs, so it is done once per batch. A batch that reaches new code is run
 * again several times, so batches grow only as that becomes rare.
 */
const batchSizeAfter = (inputs: number): number => Math.min(500, Math.ceil(Math.sqrt(inputs + 1)));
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

  /** Finds the inputs that reach `blocks` by bisection. It reruns them, so call it right after `collect`. */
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
    const batch = Array.from({ length: Math.min(batchSizeAfter(done), inputs - done) }, () => {
      // Recent corpus entries are the most promising.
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
