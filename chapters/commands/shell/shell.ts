/**
 * The shell's interpreter, which executes command lines one at a time. It does not depend on a terminal or a process,
 * so tests can drive it directly.
 *
 * @apache ZooKeeperMain
 */

import { childPath, parentOf } from '#06-network-protocol/znode/paths.js';
import { parseConnectString } from '#10-client-cnxn/session/connect-string.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type CommandLine, CommandLineError, isInteger, tokenize } from '#commands/shell/command-line.js';
import { errorToJson, formatShellError } from '#commands/shell/error-format.js';
import { importExportCommands } from '#commands/shell/import-export-commands.js';
import { Interruption, untilAbandoned } from '#commands/shell/interruption.js';
import { Progress } from '#commands/shell/progress.js';
import { quotaCommands } from '#commands/shell/quota-commands.js';
import { readCommands } from '#commands/shell/read-commands.js';
import { parseCommand, type ShellCommand, type ShellFiles } from '#commands/shell/shell-command.js';
import { tree } from '#commands/shell/tree-command.js';
import { watchCommands } from '#commands/shell/watch-commands.js';
import { writeCommands } from '#commands/shell/write-commands.js';
import { wrap } from '#runtime/fit-text.js';

export interface ShellOptions {
  /** Whether to print each command's result as one JSON value. */
  readonly json: boolean;
  /** Whether to print watch and session events, until the `printwatches` command changes it. */
  readonly printWatches: boolean;
  readonly version: string;
  readonly files: ShellFiles;
  /** @param watcher receives session events */
  readonly connect: (host: string, watcher: (event: WatchedEvent) => void, signal: AbortSignal) => Promise<ZooKeeper>;
  /** Prints a line of a command's result. */
  readonly print: (line: string) => void;
  /** Prints an error or a status message. */
  readonly printStderr: (line: string) => void;
  /** Receives the watch and session events, which are then not printed. */
  readonly onEvent?: (event: WatchedEvent) => void;
  /** Called before each command, which it can refuse by throwing. */
  readonly checkCommand?: (name: string, args: readonly string[]) => void;
}

/** The same exit codes as Apache's shell. */
export const ShellExitCode = { success: 0, failure: 1, commandNotFound: 127, interrupted: 130 } as const;

/** The number of commands that `history` shows. */
const HISTORY_LINES = 11;

const HELP_WIDTH = 79;

/** A command that was copied from a web page may have no-break spaces between its words. */
const NON_ASCII_SPACE = /[^\S \t-\r]/;

/** The commands that control the shell itself and need no connection. */
const BUILTIN_COMMANDS = {
  connect: { usage: 'host:port', description: 'connects to another server, or to a comma-separated list of servers' },
  close: { usage: '', description: 'closes the session, which deletes its ephemeral nodes' },
  history: { usage: '', description: 'lists recent commands with their numbers' },
  redo: { usage: 'cmdno', description: 'repeats a command from the history' },
  printwatches: { usage: 'on|off', description: 'turns the printing of watch events on or off' },
  version: { usage: '', description: "prints the shell's version" },
  help: { usage: '[command]', description: 'lists all commands, or describes one' },
  quit: { usage: '', description: 'exits the shell' },
  exit: { usage: '', description: 'same as quit' },
} as const;

const COMMANDS: ReadonlyMap<string, ShellCommand> = new Map(
  Object.entries({
    ...readCommands,
    ...writeCommands,
    ...watchCommands,
    ...quotaCommands,
    ...importExportCommands,
    tree,
  }),
);

const COMMAND_NAMES: readonly string[] = [...COMMANDS.keys(), ...Object.keys(BUILTIN_COMMANDS)].sort();

type BuiltinCommand = Exclude<keyof typeof BUILTIN_COMMANDS, 'quit' | 'exit'>;

const isQuitCommand = (name: string): boolean => name === 'quit' || name === 'exit';
const isBuiltin = (name: string): name is BuiltinCommand =>
  Object.hasOwn(BUILTIN_COMMANDS, name) && !isQuitCommand(name);

export class Shell {
  /** The exit code of the last command. `quit` does not change it. */
  exitCode: number = ShellExitCode.success;
  hasExited = false;
  private readonly options: ShellOptions;
  private readonly lines: string[] = [];
  private client: ZooKeeper | null = null;
  private host = '';
  private printWatches: boolean;
  private interruptController = new AbortController();
  private readonly outputController = new AbortController();
  /** The session and all commands share one watcher, so that each event is printed once. */
  private readonly watch: Watcher = (event) => this.printEvent(event);

  constructor(options: ShellOptions) {
    this.options = options;
    this.printWatches = options.printWatches;
  }

  /** `[zk: localhost:2181(CONNECTED) 3] ` */
  get prompt(): string {
    const status = this.client?.status ?? 'closed';
    return `[zk: ${this.host}(${status.toUpperCase()}) ${this.lines.length}] `;
  }

  /** @throws {ConnectError} (as a rejection) or any other error of the client's `connect` */
  async connect(host: string): Promise<void> {
    const { signal } = this.interruptController;
    await this.close();
    this.host = host;
    this.client = await this.options.connect(host, this.watch, signal);
  }

  /** Uses a client that is already connected. */
  attach(host: string, client: ZooKeeper): void {
    this.host = host;
    this.client = client;
  }

  async close(): Promise<void> {
    const { client } = this;
    this.client = null;
    await client?.close();
  }

  /** Interrupts the running command, which then reports what it has changed. */
  interrupt(): void {
    this.interruptController.abort(new Interruption('Interrupted.'));
    this.interruptController = new AbortController();
  }

  /** Ends the commands that exist to print, now and from now on. All others still run. */
  closeOutput(): void {
    this.outputController.abort();
  }

  /** Adds a line to the history and executes it. */
  async executeLine(line: string): Promise<void> {
    if (/^\s*(#|$)/.test(line)) return;
    this.lines.push(line);
    await this.run(line);
  }

  /** Executes a line, or the words of a program's arguments, which have no quotes. Sets `exitCode`. */
  async run(input: string | readonly string[]): Promise<void> {
    const { signal } = this.interruptController;
    const clock = this.client?.world.clock;
    const progress = new Progress(signal, (error) => this.printError(error));
    try {
      const line = typeof input === 'string' ? tokenize(input) : { words: input };
      await untilAbandoned(this.dispatch(line, progress), signal, clock);
      if (progress.hasSkipped) this.fail(progress.summary, ShellExitCode.failure);
    } catch (error) {
      if (error instanceof Interruption) {
        this.fail(`${error.message} ${progress.summary}`.trimEnd(), ShellExitCode.interrupted);
      } else {
        this.fail(error, ShellExitCode.failure);
        if (progress.mayHaveChanged) this.printError(`Stopped before the end. ${progress.summary}`);
      }
    }
    if (this.exitCode !== ShellExitCode.success && NON_ASCII_SPACE.test(`${input}`.trimStart()))
      this.printError('The line has a non-ASCII space, which does not separate words. If it should, type it again.');
  }

  private async dispatch(line: CommandLine, progress: Progress): Promise<void> {
    const [name = '', ...rest] = line.words;
    this.options.checkCommand?.(name, rest);
    if (isQuitCommand(name)) {
      this.hasExited = true;
      await this.close();
      return;
    }
    this.exitCode = ShellExitCode.success;
    const command = COMMANDS.get(name);
    if (command) await this.runCommand(command, line, progress);
    else if (name === 'redo') await this.redo(rest.join(' '), progress);
    else if (isBuiltin(name)) this.printBuiltinOutput(await this.runBuiltin(name, rest));
    else
      this.fail(
        `Command not found: ${name}. Available commands: ${COMMAND_NAMES.join(', ')}`,
        ShellExitCode.commandNotFound,
      );
  }

  private fail(error: unknown, exitCode: number): void {
    this.printError(error);
    this.exitCode = exitCode;
  }

  printError(error: unknown): void {
    this.options.printStderr(this.options.json ? JSON.stringify(errorToJson(error)) : formatShellError(error));
  }

  private async runCommand(command: ShellCommand, line: CommandLine, progress: Progress): Promise<void> {
    const [name = '', ...rest] = line.words;
    const { json, print, printStderr, files } = this.options;
    const { signal } = this.interruptController;
    const { flags, args } = parseCommand(name, command, rest);
    if (this.client === null) throw new CommandLineError('Not connected');
    const printJson = (value: unknown): void => print(JSON.stringify(value));
    const result = await command.run({
      client: this.client,
      openSession: () => this.options.connect(this.host, () => {}, signal),
      chroot: parseConnectString(this.host).chroot,
      flags,
      args,
      comment: line.comment,
      json,
      printStderr,
      files,
      signal,
      outputClosed: this.outputController.signal,
      progress,
      watch: this.watch,
      print: json ? () => {} : print,
      printJson: json ? printJson : () => {},
    });
    if (command.isStreaming) return;
    if (json) printJson(result ?? null);
    if (signal.aborted) throw new Interruption('Interrupted, but the command had finished.');
  }

  /** @returns the lines to print */
  private async runBuiltin(name: BuiltinCommand, [word, surplus]: readonly string[]): Promise<string[]> {
    if (name === 'version') return [`ZooKeeper CLI version: ${this.options.version}`];
    if (name === 'help') return this.help(word);
    if (name === 'history') return this.lines.map((line, index) => `${index} - ${line}`).slice(-HISTORY_LINES);
    if (name === 'connect' && surplus !== undefined) {
      // As after any failed connect, the rest of a script must not run on the previous server.
      await this.close();
      throw new CommandLineError('Too many arguments. Use one word, such as zoo1:2181,zoo2:2181/chroot');
    }
    if (name === 'connect') await this.connect(word ?? this.host);
    else if (name === 'close') await this.close();
    else if (word === undefined) return [`printwatches is ${this.printWatches ? 'on' : 'off'}`];
    else if (word === 'on' || word === 'off') this.printWatches = word === 'on';
    else throw new CommandLineError('printwatches on|off');
    return [];
  }

  private printBuiltinOutput(lines: readonly string[]): void {
    const { json, print } = this.options;
    for (const line of json ? [JSON.stringify(lines)] : lines) print(line);
  }

  private async redo(historyIndex: string, progress: Progress): Promise<void> {
    if (!isInteger(historyIndex)) throw new CommandLineError('redo cmdno');
    const line = this.lines[Number(historyIndex)];
    // The last history entry is this redo itself.
    if (line === undefined || Number(historyIndex) === this.lines.length - 1)
      throw new CommandLineError('Command index out of range');
    const repeated = tokenize(line);
    if (repeated.words[0] === 'redo') throw new CommandLineError('No redoing redos');
    this.lines[this.lines.length - 1] = line;
    await this.dispatch(repeated, progress);
  }

  private help(name: string | undefined): string[] {
    const all: Readonly<Record<string, Pick<ShellCommand, 'usage' | 'description'>>> = {
      ...Object.fromEntries(COMMANDS),
      ...BUILTIN_COMMANDS,
    };
    const names = name === undefined ? COMMAND_NAMES : COMMAND_NAMES.filter((commandName) => commandName === name);
    if (names.length === 0) throw new CommandLineError(`Command not found: ${name}`);
    return names.flatMap((commandName) => {
      const { usage = '', description = '' } = all[commandName] ?? {};
      return [`${commandName} ${usage}`.trimEnd(), wrap(`    ${description}`, HELP_WIDTH).join('\n')];
    });
  }

  private printEvent(event: WatchedEvent): void {
    if (!this.printWatches) return;
    const { json, print, printStderr, onEvent } = this.options;
    const { state, type, path, zxid } = event;
    if (onEvent) onEvent(event);
    else if (json) printStderr(JSON.stringify({ state, type, path }));
    else print(`\nWATCHER::\n\nWatchedEvent state:${state} type:${type} path:${path} zxid: ${zxid ?? -1}`);
  }

  /**
   * Completes a command name or a node path.
   * @returns the candidates, and the partial word that they would replace
   */
  async completions(line: string): Promise<readonly [readonly string[], string]> {
    const word = /[^ \t]*$/.exec(line)?.[0] ?? '';
    if (line.trimStart() === word)
      return [COMMAND_NAMES.filter((name) => name.startsWith(word)).map((name) => `${name} `), word];
    if (!word.startsWith('/') || this.client === null) return [[], word];
    const parent = parentOf(word);
    const { children } = await this.client.getChildren(parent).catch(() => ({ children: [] }));
    const paths = children.sort().map((name) => childPath(parent, name));
    return [paths.filter((path) => path.startsWith(word)), word];
  }
}
