/**
 * The `npm run diff` command, which runs random sequences against Apache ZooKeeper and Zoowalk. It shrinks and prints
 * the first sequence on which they differ.
 */
import { Command } from 'commander';
import { startServer } from '#commands/server/start-server.node.js';
import { parseCount } from '#runtime/node/option-parsers.node.js';
import {
  COMPARABLE_SINCE,
  DifferentialRunner,
  differentialConfig,
  differentialProperties,
} from '#tests/differential/differential-runner.node.js';
import { generateSequence, type SequenceShape } from '#tests/differential/generate.js';
import { formatDifferentialReport } from '#tests/differential/report.js';
import { explainFailure } from '#tests/differential/transcript.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { apacheHas, apacheVersion } from '#tests/peers/peers.node.js';

interface Options extends SequenceShape {
  readonly seed: number;
  readonly sequences: number;
}

const program = new Command('npm run diff --')
  .description('Sends the same random requests to Apache ZooKeeper and Zoowalk, and compares the responses.')
  .option(
    '--seed <number>',
    'seed of the first sequence, incremented for each later one',
    parseCount,
    Date.now() % 1_000_000,
  )
  .option('--sequences <number>', 'number of sequences', parseCount, 100)
  .option('--steps <number>', 'steps per sequence', parseCount, 200)
  .option('--sessions <number>', 'sessions per sequence', parseCount, 3)
  .option('--expirations <number>', 'session expirations per sequence', parseCount, 0)
  .action(async (options: Options, command: Command) => {
    if (!apacheHas(COMPARABLE_SINCE)) {
      command.error(
        `ZOOWALK_APACHE_HOME has version ${apacheVersion()}; the comparison needs ${COMPARABLE_SINCE} or later.`,
      );
    }
    process.exitCode = await runAll(options);
  });
await program.parseAsync();

async function runAll({ seed, sequences, ...shape }: Options): Promise<number> {
  const properties = differentialProperties;
  await using apache = await startApacheServer({ config: differentialConfig, properties });
  await using zoowalk = await startServer({ config: { ...differentialConfig, ...properties }, quiet: true });
  await using runner = await DifferentialRunner.start(apache, zoowalk);
  for (let i = 0; i < sequences; i++) {
    const sequence = generateSequence(seed + i, shape);
    const failure = await runner.run(sequence);
    if (failure === null) continue;
    console.log(
      `Seed ${seed + i}: the servers differ at step ${failure.stepIndex + 1} of ${sequence.length}. Shrinking …`,
    );
    console.log(await explainFailure(runner, sequence, failure));
    return 1;
  }
  console.log(`Seeds ${seed} to ${seed + sequences - 1}: no difference.\n${formatDifferentialReport(runner)}`);
  return 0;
}
