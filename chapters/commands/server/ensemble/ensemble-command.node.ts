/** `zoowalk ensemble [count]`: runs a local ensemble that can be watched, killed and partitioned interactively. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { ExitCode } from '#commands/exit-code.js';
import { reportOnSignal } from '#commands/server/diagnostic-signal.node.js';
import { runEnsembleConsole } from '#commands/server/ensemble/ensemble-console.node.js';
import { allocatePorts, createEnsembleLayout } from '#commands/server/ensemble/ensemble-layout.node.js';
import { LocalEnsemble } from '#commands/server/ensemble/local-ensemble.node.js';
import { waitForNpmExit } from '#commands/server/npm-parent.node.js';
import { type Properties, propertyOption } from '#commands/server/property-option.node.js';
import { waitForShutdownSignal } from '#commands/server/shutdown-signal.node.js';
import { launchEnsemble } from '#commands/server/start-ensemble.node.js';
import { formatTestModeHelp, runTestMode, TEST_OPTION_HELP } from '#commands/server/test-mode/test-mode.node.js';
import { formatAddress } from '#runtime/network-error.js';
import { integerBetween } from '#runtime/node/option-parsers.node.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { NPM_SUFFIX } from '#runtime/node/typed-commands.node.js';

const DEFAULT_PORT = 2181;
const DEFAULT_DATA_DIR = 'zoowalk-ensemble';

const TEST_COMMANDS_HELP = `\
  leader             wait until the members agree on a leader, and report its ID
  drop [MEMBER]      close the member's client connections
  kill MEMBER        kill the member's process and keep its data
  start [MEMBER]     start the member unless it is running
  restart MEMBER     kill the member and start it again
  partition MEMBER   partition the member from the other members
  heal [MEMBER]      end the partition
MEMBER is a server ID, leader, follower or all. [MEMBER] defaults to all.`;

interface EnsembleOptions {
  readonly port: number;
  readonly data: string;
  readonly observers?: readonly number[];
  readonly D?: Properties;
  readonly test?: true;
}

/** @param exit called with the exit code when all servers have stopped or one has failed to start */
export function ensembleCommand(exit: (code: number) => void): Command {
  return new Command('ensemble')
    .summary('run a local ensemble and watch its servers')
    .description(
      'Runs an ensemble on this machine and shows the state of each server. You can kill, restart and partition the servers ' +
        'interactively.',
    )
    .argument('[count]', 'number of servers', integerBetween(2, 9), 3)
    .option(
      '-p, --port <number>',
      'client port of the first server; the others use the following ports; 0 picks free ports',
      integerBetween(0, 60_000),
      DEFAULT_PORT,
    )
    .option('-d, --data <directory>', "directory for the servers' data", DEFAULT_DATA_DIR)
    .addOption(
      new Option('--observers <ids>', 'servers that do not vote, such as 4,5')
        .argParser((text) => text.split(',').map((id) => integerBetween(1, 9)(id)))
        .conflicts('test'),
    )
    .addOption(propertyOption('set a configuration key on all servers (repeatable)'))
    .option('--test', TEST_OPTION_HELP)
    .addHelpText('after', formatTestModeHelp(TEST_COMMANDS_HELP))
    .action(async (count: number, options: EnsembleOptions, command: Command) => {
      const isGiven = (name: keyof EnsembleOptions): boolean => command.getOptionValueSource(name) === 'cli';
      exit(await (options.test ? runTestEnsemble(count, options, isGiven) : runEnsemble(count, options)));
    });
}

/** @returns the exit code */
async function runEnsemble(count: number, { port, data, observers, D: config = {} }: EnsembleOptions): Promise<number> {
  const dir = absolutePath(data);
  const log = new RealLog();
  const stopRequests = [waitForShutdownSignal(log), waitForNpmExit(log)];
  reportOnSignal(log);
  const isNew = !existsSync(dir);
  const ports = await allocatePorts(count, port, true);
  let ensemble: LocalEnsemble;
  try {
    ensemble = new LocalEnsemble(createEnsembleLayout(dir, ports, config, observers));
    // The directory is created in the working directory, which may be a git repository.
    if (isNew) writeFileSync(join(dir, '.gitignore'), '*\n');
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n`);
    return ExitCode.invalidInvocation;
  }
  try {
    await ensemble.start();
    const host = ensemble.members[0]?.layout.clientHost ?? '';
    const servers = ports.map(({ client }) => formatAddress({ host, port: client })).join(',');
    const adminUrl = `http://${formatAddress({ host, port: Number(config['admin.serverPort'] ?? ports[0]?.admin) })}/`;
    process.stdout.write(
      `Data: ${dir}\nLogs: ${join(dir, 'N', 'server.log')}\nPage: ${adminUrl}\nTry:  npx${NPM_SUFFIX} zoowalk cli -server ${servers}\n`,
    );
    const userQuit = runEnsembleConsole(ensemble).then(() => log.info('shutting down: the user quit'));
    await Promise.race([...stopRequests, userQuit]);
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

/**
 * Runs `zoowalk ensemble --test`, where an option that is not given has the default of `startEnsemble`.
 * @returns the exit code
 */
async function runTestEnsemble(
  count: number,
  { port, data, D: config = {} }: EnsembleOptions,
  isGiven: (name: keyof EnsembleOptions) => boolean,
): Promise<number> {
  const options = { config, ...(isGiven('data') && { dataDir: data }) };
  const onLog = (id: number, line: string): void => void process.stderr.write(`[${id}] ${line}\n`);
  try {
    return await runTestMode(() => launchEnsemble(count, options, isGiven('port') ? port : 0, onLog), new RealLog());
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n`);
    return error instanceof ConfigError ? ExitCode.invalidInvocation : ExitCode.unexpectedError;
  }
}
