/**
 * The `npm run fuzz` command, a coverage-guided fuzzer. A clean run prints outcome counts. A failing run prints the
 * input, which `--input` replays.
 */
import { Command, InvalidArgumentError } from 'commander';
import { parseCount } from '#runtime/node/option-parsers.node.js';
import { formatFuzzReport } from '#tests/fuzz/report.js';
import { runWithWatchdog, type WatchdogOptions } from '#tests/fuzz/watchdog.node.js';

/** Network parsers first, then file parsers. */
const TARGETS = ['server', 'client', 'decoder', 'log', 'snapshot', 'packed'];

interface Options {
  readonly target?: string[];
  readonly seed: number;
  readonly inputs: number;
  readonly input?: string;
}

const program = new Command('npm run fuzz --')
  .description('Fuzzes every parser of untrusted bytes with mutated inputs.')
  .option('--target <names>', `comma-separated targets: ${TARGETS.join(', ')} (default: all)`, parseTargets)
  .option('--seed <number>', 'seed for the mutations', parseCount, Date.now() % 1_000_000)
  .option('--inputs <number>', 'number of inputs per target', parseCount, 100_000)
  .option('--input <line>', 'replay an input printed by an earlier run; requires --target')
  .action(async (options: Options) => {
    process.exitCode = await runAll(options);
  });
await program.parseAsync();

async function runAll({ target = TARGETS, seed, inputs, input }: Options): Promise<number> {
  for (const name of target) {
    const options: WatchdogOptions = { target: name, seed, inputs, input: input ?? null };
    const startMs = performance.now();
    const result = await runWithWatchdog(new URL('./thread.node.ts', import.meta.url), options);
    if (result.kind === 'failure') {
      console.log(`${result.message}\nTo replay it: npm run fuzz -- --target ${name} --input "<the line above>"`);
      return 1;
    }
    console.log(formatFuzzReport(name, seed, result.report, performance.now() - startMs));
  }
  return 0;
}

/** @throws {InvalidArgumentError} */
function parseTargets(names: string): string[] {
  const targets = names.split(',');
  const unknown = targets.find((name) => !TARGETS.includes(name));
  if (unknown !== undefined) throw new InvalidArgumentError(`Unknown target "${unknown}"; --help lists the targets.`);
  return targets;
}
