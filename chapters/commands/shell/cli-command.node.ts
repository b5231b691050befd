/** `zoowalk cli`: the shell in a terminal, for a script on its standard input, or for one command. */
import { createWriteStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline/promises';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { styleText } from 'node:util';
import { Command } from 'commander';
import { connect } from '#10-client-cnxn/connect.node.js';
import { readClientConfiguration } from '#commands/shell/client-configuration.node.js';
import { CommandLineError, parseArgs } from '#commands/shell/command-line.js';
import { formatShellError } from '#commands/shell/error-format.js';
import { Shell, ShellExitCode } from '#commands/shell/shell.js';
import { escapeControlCharacters } from '#runtime/printable.js';

const DEFAULT_SERVER = 'localhost:2181';
const DEFAULT_TIMEOUT_MS = '30000';

const CLEAR_LINE = '\r\u001b[K';

const OPTIONS_HELP = `
Options, as for zkCli.sh:
  -server <host:port>  one server, or several with commas between them; a path
                       at the end is put before all paths
                       (default: ${DEFAULT_SERVER})
  -timeout <ms>        of the session, and how long to wait for a server
                       (default: ${DEFAULT_TIMEOUT_MS})
  -r                   a server will do that can only be read from
  -client-configuration <file>
                       says how to use TLS: zookeeper.client.secure=true,
                       zookeeper.ssl.trustStore.location and so on
  -D<key>=<value>      one key of that file
  -Djava.security.auth.login.config=<file>
                       logs in by SASL, as the section Client of the file says
  -waitforconnection   is what it does anyway
  --json               a value in JSON for each command

Without a command it reads them from the terminal, or from its standard input;
"help" lists them. The exit code is 0, 1 when the last command failed, and 127
when there is no such command.`;

/** @param exit is told the exit code */
export function cliCommand(exit: (code: number) => void, version: string): Command {
  return new Command('cli')
    .summary('look into a ZooKeeper, and change it')
    .description('A shell for any ZooKeeper: the commands and options of zkCli.sh, and some more.')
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
    // Whoever asks for one thing wants to read that only.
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

/** Options end where the command begins. @throws {CommandLineError} */
function parseCliOptions(args: readonly string[]): CliOptions {
  let end = 0;
  while (args[end]?.startsWith('-')) end += OPTIONS_WITH_VALUE.includes(args[end] as string) ? 2 : 1;
  const isProperty = (arg: string): boolean => /^-D./.test(arg);
  const options = args.slice(0, end);
  const properties = options.filter(isProperty).map((arg): [string, string] => {
    const [, key = '', value = ''] = /^-D([^=]*)=?(.*)$/s.exec(arg) ?? [];
    return [key, value];
  });
  const { flags } = parseArgs(
    options.filter((arg) => !isProperty(arg)),
    'server: timeout: client-configuration: r waitforconnection json',
  );
  const timeout = flags.get('timeout') ?? DEFAULT_TIMEOUT_MS;
  if (!/^[1-9]\d*$/.test(timeout)) throw new CommandLineError(`-timeout needs milliseconds, not ${timeout}.`);
  return {
    server: flags.get('server') ?? DEFAULT_SERVER,
    timeoutMs: Number(timeout),
    isReadOnly: flags.has('r'),
    connection: readClientConfiguration(flags.get('client-configuration') ?? null, new Map(properties)),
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
  if (isTerminal) process.stdout.write('Type "help" for the commands, Tab to complete, "quit" to leave.\n');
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

/** Shows again what is being typed, below a line that came in between. Null while nothing is. */
let redrawPrompt: (() => void) | null = null;

/**
 * What a node holds may have been written by anybody. In a terminal it is text, whatever it says: it moves no cursor, and
 * changes no title. A file or a program gets it as it is.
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
