/** `zoowalk ensemble [count]`: several servers on this machine that are one ZooKeeper, to look at, and to take apart. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { ExitCode } from '#commands/exit-code.js';
import { runEnsembleConsole } from '#commands/server/ensemble/ensemble-console.node.js';
import { createEnsembleLayout, HOST } from '#commands/server/ensemble/ensemble-layout.node.js';
import { LocalEnsemble } from '#commands/server/ensemble/local-ensemble.node.js';
import { waitForNpmExit } from '#commands/server/npm-parent.node.js';
import { waitForShutdownSignal } from '#commands/server/shutdown-signal.node.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';

const DEFAULT_PORT = 2181;
const DEFAULT_DATA_DIR = 'zoowalk-ensemble';
/** From the ports for clients to the others, as in many a zoo.cfg: 2181, 2888, 3888; and 4888, for browsers. */
const QUORUM_PORT_OFFSET = 707;
const ELECTION_PORT_OFFSET = 1707;
const ADMIN_PORT_OFFSET = 2707;

/** @param exit is told the exit code when all servers have stopped, or one could not start */
export function ensembleCommand(exit: (code: number) => void): Command {
  return new Command('ensemble')
    .summary('run several servers that are one ZooKeeper, and watch them')
    .description(
      'Runs several servers on this machine that are one ZooKeeper, and shows how they are. From there they can be killed, ' +
        'started again, and cut off from each other.',
    )
    .argument('[count]', 'how many servers', integerInRange(2, 9), 3)
    .option(
      '-p, --port <number>',
      'the port for clients of the first; the others have the next ones',
      integerInRange(1, 60_000),
      DEFAULT_PORT,
    )
    .option('-d, --data <folder>', 'where they keep their data', DEFAULT_DATA_DIR)
    .action(async (count: number, options: { port: number; data: string }) => {
      exit(await runEnsemble(count, options.port, absolutePath(options.data)));
    });
}

function integerInRange(min: number, max: number): (text: string) => number {
  return (text) => {
    const number = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    if (number >= min && number <= max) return number;
    throw new InvalidArgumentError(`It has to be a number from ${min} to ${max}.`);
  };
}

/** @returns the exit code */
async function runEnsemble(count: number, firstPort: number, dir: string): Promise<number> {
  const stopSignal = waitForShutdownSignal();
  const isNew = !existsSync(dir);
  const ports = Array.from({ length: count }, (_, index) => {
    const client = firstPort + index;
    return {
      client,
      quorum: client + QUORUM_PORT_OFFSET,
      election: client + ELECTION_PORT_OFFSET,
      admin: client + ADMIN_PORT_OFFSET,
    };
  });
  let ensemble: LocalEnsemble;
  try {
    ensemble = new LocalEnsemble(createEnsembleLayout(dir, ports, {}));
    // It appears where the command was given, which may well be somebody's project.
    if (isNew) writeFileSync(join(dir, '.gitignore'), '*\n');
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n`);
    return ExitCode.invalidInvocation;
  }
  try {
    await ensemble.start();
    const servers = ports.map(({ client }) => `${HOST}:${client}`).join(',');
    const adminUrl = `http://${HOST}:${firstPort + ADMIN_PORT_OFFSET}/`;
    process.stdout.write(`Data: ${dir}\nLook: ${adminUrl}\nTry:  npx zoowalk cli -server ${servers}\n`);
    await Promise.race([stopSignal, waitForNpmExit(), runEnsembleConsole(ensemble)]);
    return ExitCode.success;
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\nAre its ports taken? Choose others with --port.\n`);
    return ExitCode.unexpectedError;
  } finally {
    await ensemble.stop('SIGTERM');
  }
}
