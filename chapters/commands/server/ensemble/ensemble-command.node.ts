/** `zoowalk ensemble [count]`: runs a local ensemble that can be watched, killed and partitioned interactively. */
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
/** Offsets from the client port that give the conventional 2181, 2888 and 3888, and 4888 for the admin server. */
const QUORUM_PORT_OFFSET = 707;
const ELECTION_PORT_OFFSET = 1707;
const ADMIN_PORT_OFFSET = 2707;

/** @param exit called with the exit code when all servers have stopped or one has failed to start */
export function ensembleCommand(exit: (code: number) => void): Command {
  return new Command('ensemble')
    .summary('run a local ensemble and watch its servers')
    .description(
      'Runs an ensemble on this machine and shows the state of each server. You can kill, restart and partition the servers ' +
        'interactively.',
    )
    .argument('[count]', 'number of servers', integerInRange(2, 9), 3)
    .option(
      '-p, --port <number>',
      'client port of the first server; the others use the following ports',
      integerInRange(1, 60_000),
      DEFAULT_PORT,
    )
    .option('-d, --data <directory>', "directory for the servers' data", DEFAULT_DATA_DIR)
    .action(async (count: number, options: { port: number; data: string }) => {
      exit(await runEnsemble(count, options.port, absolutePath(options.data)));
    });
}

function integerInRange(min: number, max: number): (text: string) => number {
  return (text) => {
    const number = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    if (number >= min && number <= max) return number;
    throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`);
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
    // The directory is created in the working directory, which may be a git repository.
    if (isNew) writeFileSync(join(dir, '.gitignore'), '*\n');
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n`);
    return ExitCode.invalidInvocation;
  }
  try {
    await ensemble.start();
    const servers = ports.map(({ client }) => `${HOST}:${client}`).join(',');
    const adminUrl = `http://${HOST}:${firstPort + ADMIN_PORT_OFFSET}/`;
    process.stdout.write(`Data: ${dir}\nPage: ${adminUrl}\nTry:  npx zoowalk cli -server ${servers}\n`);
    await Promise.race([stopSignal, waitForNpmExit(), runEnsembleConsole(ensemble)]);
    return ExitCode.success;
  } catch (error) {
    process.stderr.write(
      `${(error as Error).message}\nIf a port is already in use, choose a different range with --port.\n`,
    );
    return ExitCode.unexpectedError;
  } finally {
    await ensemble.stop('SIGTERM');
  }
}
