/**
 * `npm test` and `npm run test:all`: run checks and tests, part after part, and end with what was left out and one line of
 * how many passed, failed and were skipped.
 */
import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { Command, InvalidArgumentError } from 'commander';
import { missingPeersMessage, peersAreRequired } from '#testing/peers/peers.node.js';
import { type PartResult, runPart } from './run-part.node.js';
import { add, nothing, sumLine } from './test-counts.js';
import { type TestPart, testParts, VITEST } from './test-parts.js';
import { planOfNamed, quickPlan, stagesOf, type TestPlan, wholePlan } from './test-plan.js';

/** Of each failure, at the end of a run: one must not hide the others. */
const MOST_LINES = 40;
const partNames = testParts.map((part) => part.name);

interface Options {
  readonly all?: boolean;
  readonly only?: string[];
  readonly seed?: number;
}

const program = new Command('npm test --')
  .description('Runs the checks and tests that answer within minutes; what is named runs whole.')
  .argument('[filters...]', 'run only the test files whose path holds one of these, and no other part')
  .option('--only <parts>', 'run only these parts, with commas between them', partsOf)
  .option('--all', 'run everything that this machine can, as npm run test:all does')
  .option('--seed <seed>', 'run the property tests with another seed: an integer, or "random"', seedOf)
  .addHelpText('after', `\nParts:\n${testParts.map((part) => `  ${part.name.padEnd(10)}${part.proves}`).join('\n')}`)
  .action(async (filters: string[], options: Options) => {
    if (options.seed !== undefined) process.env.ZOOWALK_TEST_SEED = String(options.seed);
    process.exitCode = await runPlan(planOf(filters, options));
  });
await program.parseAsync();

/** @throws {InvalidArgumentError} for a part that there is not */
function partsOf(names: string): string[] {
  const parts = names.split(',');
  const unknown = parts.find((part) => !partNames.includes(part));
  if (unknown !== undefined) {
    throw new InvalidArgumentError(`There is no part "${unknown}"; there are ${partNames.join(', ')}.`);
  }
  return parts;
}

/** @throws {InvalidArgumentError} if it is neither an integer nor "random" */
function seedOf(text: string): number {
  if (text === 'random') return randomInt(2 ** 31);
  if (!/^-?\d{1,10}$/.test(text))
    throw new InvalidArgumentError('Expected an integer of at most 10 digits, or "random".');
  return Number(text);
}

function planOf(filters: readonly string[], { all, only }: Options): TestPlan {
  if (only !== undefined) return planOfNamed(only, filters);
  if (filters.length > 0) return planOfNamed([VITEST], filters);
  return all ? wholePlan() : quickPlan(peersAreRequired());
}

async function runPlan({ parts, isBesidePeers, leftOut }: TestPlan): Promise<number> {
  if (!isBesidePeers) process.env.ZOOWALK_SKIP_PEERS = '1';
  const results: PartResult[] = [];
  for (const stage of stagesOf(parts)) results.push(...(await runInParallel(stage)));

  // Once more, since the parts after a failed one have printed much.
  for (const failure of results.flatMap(({ failures }) => failures)) console.log(`\nfailed: ${shortened(failure)}`);
  console.log('');
  for (const { part, counts, seconds } of results) {
    console.log(`${part.name.padEnd(10)}${sumLine(counts)} in ${seconds.toFixed(1)} s`);
  }
  const missing = missingPeersMessage();
  if (missing) console.log(`\n${missing}`);
  if (missing && peersAreRequired()) console.log('ZOOWALK_REQUIRE_PEERS=1 is set, so what needs them has failed.');
  if (leftOut) {
    console.log(`\nNot run, but with ${leftOut.command}:`);
    for (const what of leftOut.what) console.log(`  - ${what}`);
  }
  const seed = process.env.ZOOWALK_TEST_SEED;
  if (seed !== undefined) console.log(`\nRepeat this run with --seed ${seed}`);
  const sum = results.reduce((total, result) => add(total, result.counts), nothing);
  console.log(`\n${sumLine(sum)}`);
  return sum.failed === 0 ? 0 : 1;
}

/** @returns the results in the order of the parts */
async function runInParallel(parts: readonly TestPart[]): Promise<PartResult[]> {
  const results: PartResult[] = [];
  const queue = parts.entries();
  const work = async (): Promise<void> => {
    for (const [index, part] of queue) results[index] = await runPart(part);
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  return results;
}

function shortened(text: string): string {
  const lines = text.split('\n');
  if (lines.length <= MOST_LINES) return text;
  return [...lines.slice(0, MOST_LINES), `(and ${lines.length - MOST_LINES} lines more, above)`].join('\n');
}
