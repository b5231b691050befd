/**
 * The `zoowalk cli` command: runs the shell interactively, on a script from standard input, or for a single command.
 */
import { createReadStream } from 'node:fs';
import { constants } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { Command, type ParseOptionsResult } from 'commander';
import { isPropertyOption, parsePropertyOptions } from '#07-standalone-startup/config/jvm-flags.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { readClientConfiguration } from '#commands/shell/client-configuration.node.js';
import { CommandLineError, parseArgs } from '#commands/shell/command-line.js';
import { decodeText, markInvalidBytes } from '#commands/shell/data-format.js';
import { formatShellError } from '#commands/shell/error-format.js';
import { INTERRUPT_GRACE_MS } from '#commands/shell/interruption.js';
import { createPrinter, runRepl } from '#commands/shell/repl.node.js';
import { Shell, ShellExitCode } from '#commands/shell/shell.js';
import { writeFile } from '#commands/shell/write-file.node.js';

const DEFAULT_SERVER = 'localhost:2181';
const DEFAULT_TIMEOUT_MS = '30000';

const OPTIONS_HELP = `
Options (as in zkCli.sh):
  -server <host:port>  comma-separated list of servers, optionally followed by
                       a chroot path
                       (default: ${DEFAULT_SERVER})
  -timeout <ms>        session timeout, also used as the connect timeout
                       (default: ${DEFAULT_TIMEOUT_MS})
  -r                   allow connecting to a read-only server
  -client-configuration <file>
                       properties file with TLS settings, such as
                       zookeeper.client.secure=true and
                       zookeeper.ssl.trustStore.location
  -D<key>=<value>      set one property, overriding that file
  -Djute.maxbuffer=<bytes>
                       the largest reply to accept (default: 1048575)
  -Djava.security.auth.login.config=<file>
                       authenticate with SASL, using the Client section of
                       this JAAS file
  -waitforconnection   accepted for compatibility; the shell always waits
  --json               print each command's result as JSON

The shell also reads -D properties from CLIENT_JVMFLAGS and JVMFLAGS.

Without a command, the shell reads commands from the terminal or standard input;
"help" lists them. The exit code is 0 on success, 1 if the last command failed,
127 if it was not found, and 130 if it was interrupted with Ctrl-C.`;

/** @param exit receives the exit code */
export function cliCommand(exit: (code: number) => void, version: string): Command {
  return new CliCommand('cli')
    .summary('browse and edit znodes in a shell')
    .description('A shell for any ZooKeeper server, with the commands and options of zkCli.sh and a few extras.')
    .usage('[options] [command [arguments...]]')
    .argument('[words...]')
    .helpOption('-h, --help', 'display help for command')
    .addHelpText('after', OPTIONS_HELP)
    .action(async (args: string[]) => exit(await runCli(args, version)));
}

/** Commander would take a `-h` anywhere for a request for help, even in a node's data. */
class CliCommand extends Command {
  override parseOptions(args: string[]): ParseOptionsResult {
    // Some package managers pass on the `--` that precedes a script's arguments.
    const operands = args[0] === '--' ? args.slice(1) : args;
    const beforeData = operands.slice(0, commandIndex(operands) + 2);
    return { operands, unknown: beforeData.filter((arg) => arg === '-h' || arg === '--help') };
  }
}

/** @returns the exit code */
async function runCli(args: readonly string[], version: string): Promise<number> {
  let cliOptions: CliOptions;
  try {
    cliOptions = parseCliOptions(args);
  } catch (error) {
    process.stderr.write(`${formatShellError(error)}\n`);
    return ShellExitCode.failure;
  }
  const { server, timeoutMs, isReadOnly, connection, json, command } = cliOptions;
  const shell = new Shell({
    // A single command should print only its result.
    printWatches: command.length === 0,

    json,
    version,
    print: createPrinter(process.stdout, null),
    printStderr: createPrinter(process.stderr, 'yellow'),
    connect: (host, watcher, signal) =>
      connect(host, { sessionTimeoutMs: timeoutMs, canBeReadOnly: isReadOnly, watcher, signal, ...connection }),
    files: { read: async (path) => decodeText(await buffer(createReadStream(path))), write: writeFile },
  });
  const stopped = stopOnSignal(shell);
  let hasLostOutput = false;
  process.stdout.once('error', ({ code }: NodeJS.ErrnoException) => {
    shell.closeOutput();
    // A reader such as `head` leaves when it has what it needs, which is no failure.
    hasLostOutput = code !== 'EPIPE' && code !== 'ECONNRESET';
    if (hasLostOutput) shell.printError(`Cannot write the output (${code}).`);
  });
  try {
    await shell.connect(server);
  } catch (error) {
    process.stderr.write(`${formatShellError(error)}\n`);
    return stopped.reason ?? ShellExitCode.failure;
  }
  if (command.length === 0) await runRepl(shell, stopped);
  else if (!stopped.aborted) await shell.run(command.map(markInvalidBytes));
  await shell.close();
  // Ctrl-C is the normal way to end `watch`.
  const isWatchEnded = command[0] === 'watch' && stopped.reason === ShellExitCode.interrupted;
  if (stopped.aborted && !isWatchEnded) return stopped.reason;
  return hasLostOutput ? ShellExitCode.failure : shell.exitCode;
}

/** @returns a signal that is aborted when the process receives one, with the exit code as its reason */
function stopOnSignal(shell: Shell): AbortSignal {
  const controller = new AbortController();
  const stop = (name: NodeJS.Signals): void => {
    shell.interrupt();
    controller.abort(128 + constants.signals[name]);
    // Closing the session and flushing the output can block too.
    setTimeout(() => process.exit(controller.signal.reason), 2 * INTERRUPT_GRACE_MS);
    process.once('exit', () => {
      // Node.js cannot exit while it is blocked on a file, such as a named pipe.
      const isBlocked = process.getActiveResourcesInfo().some((type) => type.startsWith('FSReq'));
      if (isBlocked) process.removeAllListeners(name).kill(process.pid, name);
    });
  };
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, stop);
  return controller.signal;
}

interface CliOptions {
  readonly server: string;
  readonly timeoutMs: number;
  readonly isReadOnly: boolean;
  readonly connection: ReturnType<typeof readClientConfiguration>;
  readonly json: boolean;
  readonly command: readonly string[];
}

const OPTIONS_WITH_VALUE = ['-server', '-timeout', '-client-configuration'];

/** Everything from the first non-option on is the command. */
function commandIndex(args: readonly string[]): number {
  let index = 0;
  while (args[index]?.startsWith('-')) index += OPTIONS_WITH_VALUE.includes(args[index] as string) ? 2 : 1;
  return index;
}

/** @throws {CommandLineError} if an option is invalid */
function parseCliOptions(args: readonly string[]): CliOptions {
  const end = commandIndex(args);
  const options = args.slice(0, end);
  const { flags } = parseArgs(
    options.filter((arg) => !isPropertyOption(arg)),
    'server: timeout: client-configuration: r waitforconnection json',
  );
  const timeout = flags.get('timeout') ?? DEFAULT_TIMEOUT_MS;
  if (!/^[1-9]\d*$/.test(timeout))
    throw new CommandLineError(`-timeout must be a positive number of milliseconds, not ${timeout}.`);
  return {
    server: flags.get('server') ?? DEFAULT_SERVER,
    timeoutMs: Number(timeout),
    isReadOnly: flags.has('r'),
    connection: readClientConfiguration(
      flags.get('client-configuration') ?? null,
      parsePropertyOptions(options),
      process.env,
      createPrinter(process.stderr, 'yellow'),
    ),
    json: flags.has('json'),
    command: args.slice(end),
  };
}
