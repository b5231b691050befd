/** `npm test`, `test:all` and `test:exhaustive`: run the checks and tests, then list what was omitted and print the totals. */

import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { Command, InvalidArgumentError } from 'commander';
import { createTempDirectory } from '#runtime/node/temp-directory.node.js';
import { rejectSwallowedFlags } from '#runtime/node/typed-commands.node.js';
import { formatTable } from '#runtime/table.js';
import { missingPeersMessage, peersAreRequired } from '#tests/peers/peers.node.js';
import { type PartResult, runPart } from './run-part.node.js';
import { addCounts, formatCounts, ZERO_COUNTS } from './test-counts.js';
import { type TestPart, testParts } from './test-parts.js';
import { type PlanOptions, selectPlan, stagesOf, type TestPlan } from './test-plan.js';

/** Limits each failure in the summary, so that one cannot push the others off the screen. */
const MAX_FAILURE_LINES = 40;
const partNames = testParts.map((part) => part.name);

interface Options extends PlanOptions {
  readonly seed?: number;
}

const program = new Command('npm test --')
  .description('Runs the quick checks and tests. Parts and files selected by name run in full.')
  .argument('[filters...]', 'run only the test files whose path contains one of these, and no other part')
  .option('--only <parts>', 'run only these parts (comma-separated)', parseParts)
  .option('--skip <parts>', 'leave out these parts (comma-separated)', parseParts)
  .option('--all', 'run every test of the product, as npm run test:all does')
  .option('--exhaustive', 'also test the checks themselves, as npm run test:exhaustive does')
  .option('-u, --update', "update the pages' figures and the snapshots instead of failing when they differ")
  .option('--seed <seed>', 'run the property tests with another seed: an integer, or "random"', parseSeed)
  .addHelpText(
    'after',
    `\nParts:\n${formatTable(
      testParts.map(({ name, description }) => [name, description]),
      { indent: '  ' },
    ).join('\n')}`,
  )
  .action(async (filters: string[], options: Options) => {
    if (options.seed !== undefined) process.env.ZOOWALK_TEST_SEED = String(options.seed);
    if (options.exhaustive) process.env.ZOOWALK_EXHAUSTIVE = '1';
    process.exitCode = await runPlan(selectPlan({ ...options, filters, peersAreRequired: peersAreRequired() }));
  });
rejectSwallowedFlags(program, 'test');
await program.parseAsync();

/** @throws {InvalidArgumentError} if a part does not exist */
function parseParts(names: string): string[] {
  const parts = names.split(',');
  const unknown = parts.find((part) => !partNames.includes(part));
  if (unknown !== undefined) {
    throw new InvalidArgumentError(`Unknown part "${unknown}". The parts are ${partNames.join(', ')}.`);
  }
  return parts;
}

/** @throws {InvalidArgumentError} if it is neither an integer nor "random" */
function parseSeed(text: string): number {
  if (text === 'random') return randomInt(2 ** 31);
  if (!/^-?\d{1,10}$/.test(text))
    throw new InvalidArgumentError('Expected an integer of at most 10 digits, or "random".');
  return Number(text);
}

async function runPlan({ parts, includesPeerTests, omitted }: TestPlan): Promise<number> {
  if (!includesPeerTests) process.env.ZOOWALK_SKIP_PEERS = '1';
  // Thousands of processes load the same modules. Each run has its own cache, so no run depends on another.
  process.env.NODE_COMPILE_CACHE = createTempDirectory();
  const results: PartResult[] = [];
  for (const stage of stagesOf(parts)) results.push(...(await runInParallel(stage)));

  // Repeat the failures, which later output has buried.
  for (const failure of results.flatMap(({ failures }) => failures)) console.log(`\nfailed: ${truncateLines(failure)}`);
  console.log('');
  for (const { part, counts, seconds, cpuSeconds } of results) {
    const cpu = cpuSeconds === null ? '' : ` (CPU ${cpuSeconds.toFixed(0)} s)`;
    console.log(`${part.name.padEnd(12)}${formatCounts(counts)} in ${seconds.toFixed(1)} s${cpu}`);
  }
  const missing = missingPeersMessage();
  if (missing) console.log(`\n${missing}`);
  if (missing && peersAreRequired()) console.log('ZOOWALK_REQUIRE_PEERS=1 is set, so the tests that need them failed.');
  const unsupported = results.flatMap((result) => result.unsupported);
  if (unsupported.length > 0) console.log('\nNot run on this system:');
  for (const test of unsupported) console.log(`  - ${test}`);
  if (omitted) {
    console.log(`\nNot run (use ${omitted.command}):`);
    for (const description of omitted.descriptions) console.log(`  - ${description}`);
  }
  const seed = process.env.ZOOWALK_TEST_SEED;
  if (seed !== undefined) console.log(`\nRepeat this run with --seed ${seed}`);
  const sum = results.reduce((total, result) => addCounts(total, result.counts), ZERO_COUNTS);
  console.log(`\n${formatCounts(sum)}`);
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

function truncateLines(text: string): string {
  const lines = text.split('\n');
  if (lines.length <= MAX_FAILURE_LINES) return text;
  return [...lines.slice(0, MAX_FAILURE_LINES), `(${lines.length - MAX_FAILURE_LINES} more lines above)`].join('\n');
}
