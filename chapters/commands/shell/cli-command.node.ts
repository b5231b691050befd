/**
 * The `zoowalk cli` command: runs the shell interactively, on a script from standard input, or for a single command.
 */
import { createWriteStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline/promises';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { styleText } from 'node:util';
import { Command } from 'commander';
import { isPropertyOption, parsePropertyOptions } from '#07-standalone-startup/config/jvm-flags.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { readClientConfiguration } from '#commands/shell/client-configuration.node.js';
import { CommandLineError, parseArgs } from '#commands/shell/command-line.js';
import { formatShellError } from '#commands/shell/error-format.js';
import { Shell, ShellExitCode } from '#commands/shell/shell.js';
import { escapeControlCharacters } from '#runtime/printable.js';

const DEFAULT_SERVER = 'localhost:2181';
const DEFAULT_TIMEOUT_MS = '30000';

const CLEAR_LINE = '\r\u001b[K';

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
and 127 if it was not found.`;

/** @param exit receives the exit code */
export function cliCommand(exit: (code: number) => void, version: string): Command {
  return new Command('cli')
    .summary('browse and edit znodes in a shell')
    .description('A shell for any ZooKeeper server, with the commands and options of zkCli.sh and a few extras.')
    .usage('[options] [command [arguments...]]')
    .argument('[words...]')
    .allowUnknownOption()
    .helpOption('-h, --help', 'display help for command')
    .passThroughOptions()
    .addHelpText('after', OPTIONS_HELP)
    .action(async (args: string[]) => exit(await runCli(args, version)));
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
    connect: (host, watcher) =>
      connect(host, { sessionTimeoutMs: timeoutMs, canBeReadOnly: isReadOnly, watcher, ...connection }),
    files: {
      read: (path) => readFile(path, 'utf8'),
      write: (path, lines) => pipeline(Readable.from(lines), createWriteStream(path)),
    },
  });
  try {
    await shell.connect(server);
  } catch (error) {
    process.stderr.write(`${formatShellError(error)}\n`);
    return ShellExitCode.failure;
  }
  if (command.length === 0) await runRepl(shell);
  else {
    process.once('SIGINT', () => shell.interrupt());
    await shell.run(command);
  }
  await shell.close();
  return shell.exitCode;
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

/**
 * Everything from the first non-option on is the command.
 * @throws {CommandLineError} if an option is invalid
 */
function parseCliOptions(args: readonly string[]): CliOptions {
  let end = 0;
  while (args[end]?.startsWith('-')) end += OPTIONS_WITH_VALUE.includes(args[end] as string) ? 2 : 1;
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

async function runRepl(shell: Shell): Promise<void> {
  const isTerminal = process.stdin.isTTY === true && process.stdout.isTTY === true;
  const input = createInterface({
    input: process.stdin,
    ...(isTerminal && {
      output: process.stdout,
      completer: (line: string) => shell.completions(line) as Promise<[string[], string]>,
    }),
  });
  input.on('SIGINT', () => {
    shell.interrupt();
    input.write(null, { ctrl: true, name: 'u' });
  });
  if (isTerminal) process.stdout.write('Type "help" to list commands and "quit" to exit. Press Tab to complete.\n');
  const displayPrompt = (): void => {
    if (!isTerminal) return;
    input.setPrompt(shell.prompt);
    input.prompt();
    redrawPrompt = () => input.prompt(true);
  };
  displayPrompt();
  for await (const line of input) {
    redrawPrompt = null;
    await shell.executeLine(line);
    if (shell.hasExited) break;
    displayPrompt();
  }
  input.close();
}

/** Redraws the prompt and the current input after asynchronous output. Null while no prompt is shown. */
let redrawPrompt: (() => void) | null = null;

/**
 * Node data is untrusted, so control characters are escaped on a terminal, where they could move the cursor or change
 * the window title. Output to a file or a pipe is left unchanged.
 */
function createPrinter(stream: NodeJS.WriteStream, color: 'yellow' | null): (line: string) => void {
  if (!stream.isTTY) return (line) => void stream.write(`${line}\n`);
  const useColor = color !== null && !process.env.NO_COLOR;
  return (line) => {
    const text = escapeControlCharacters(line);
    if (redrawPrompt) stream.write(CLEAR_LINE);
    stream.write(`${useColor ? styleText(color, text) : text}\n`);
    redrawPrompt?.();
  };
}
