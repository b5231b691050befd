/**
 * `npm run diff`: random sequences on Apache's server and on ours, until the time is over or something differs. What
 * differs is made as short as it gets, and printed.
 */
import { Command, InvalidArgumentError } from 'commander';
import { startServer } from '#commands/server/start-server.node.js';
import {
  DifferentialRunner,
  differentialConfig,
  differentialProperties,
} from '#testing/differential/differential-runner.node.js';
import { generateSequence, type SequenceShape } from '#testing/differential/generate.js';
import { formatDifferentialReport } from '#testing/differential/report.js';
import { explainFailure } from '#testing/differential/transcript.js';
import { startApacheServer } from '#testing/peers/apache-server.node.js';
import { apacheVersion } from '#testing/peers/peers.node.js';

interface Options extends SequenceShape {
  readonly seed: number;
  readonly sequences: number;
}

const program = new Command('npm run diff --')
  .description("Sends the same random requests to Apache's server and to ours, and compares all that comes back.")
  .option('--seed <number>', 'of the first sequence; each further one has the next', parseCount, Date.now() % 1_000_000)
  .option('--sequences <number>', 'how many', parseCount, 100)
  .option('--steps <number>', 'of each sequence', parseCount, 200)
  .option('--sessions <number>', 'of each sequence', parseCount, 3)
  .option('--expirations <number>', 'how many steps of each sequence wait for the end of a session', parseCount, 0)
  .action(async (options: Options) => {
    process.exitCode = await runAll(options);
  });
await program.parseAsync();

/** @throws {InvalidArgumentError} no whole number */
function parseCount(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('It has to be a whole number.');
  return Number(text);
}

async function runAll({ seed, sequences, ...shape }: Options): Promise<number> {
  const properties = differentialProperties;
  await using apache = await startApacheServer({ config: differentialConfig, properties });
  await using zoowalk = await startServer({ config: { ...differentialConfig, ...properties }, quiet: true });
  const version = apacheVersion() ?? '3.8.0';
  await using runner = await DifferentialRunner.start({ port: apache.port, version }, zoowalk);
  for (let i = 0; i < sequences; i++) {
    const sequence = generateSequence(seed + i, shape);
    const failure = await runner.run(sequence);
    if (failure === null) continue;
    console.log(
      `With seed ${seed + i} they differ at step ${failure.stepIndex + 1} of ${sequence.length}. Making it shorter …`,
    );
    console.log(await explainFailure(runner, sequence, failure));
    return 1;
  }
  console.log(`Seeds ${seed} to ${seed + sequences - 1}: no difference.\n${formatDifferentialReport(runner)}`);
  return 0;
}
