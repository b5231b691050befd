/**
 * The shell: takes lines, and does what they say, one after the other. It knows no terminal and no process, so that tests
 * can type, too.
 *
 * @apache ZooKeeperMain
 */

import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { CommandLineError, parseArgs, tokenize } from '#commands/shell/command-line.js';
import { errorToJson, formatShellError } from '#commands/shell/error-format.js';
import { importExportCommands } from '#commands/shell/import-export-commands.js';
import { quotaCommands } from '#commands/shell/quota-commands.js';
import { readCommands } from '#commands/shell/read-commands.js';
import type { ShellCommand, ShellFiles } from '#commands/shell/shell-command.js';
import { childPath } from '#commands/shell/subtree-walk.js';
import { tree } from '#commands/shell/tree-command.js';
import { watchCommands } from '#commands/shell/watch-commands.js';
import { writeCommands } from '#commands/shell/write-commands.js';

export interface ShellOptions {
  /** Whether answers are JSON, one value for each command. */
  readonly json: boolean;
  /** Whether events of watches and of the session are shown, as long as `printwatches` says nothing else. */
  readonly printWatches: boolean;
  readonly version: string;
  readonly files: ShellFiles;
  /** @param watcher hears of the session */
  readonly connect: (host: string, watcher: (event: WatchedEvent) => void) => Promise<ZooKeeper>;
  /** A line of an answer. */
  readonly print: (line: string) => void;
  /** A line for people: what went wrong, what was done. */
  readonly printStderr: (line: string) => void;
}

/** As Apache's shell has them. */
export const ShellExitCode = { success: 0, failure: 1, commandNotFound: 127 } as const;

/** So many of the last commands are shown. */
const HISTORY_LINES = 11;

/** As much as fits into a terminal of 80 columns, behind four blanks. */
const DESCRIPTION_WRAP = /(.{1,75})(?:\s+|$)/g;

/** Commands about the shell itself, which need no connection. */
const BUILTIN_COMMANDS = {
  connect: { usage: 'host:port', description: 'takes another server, or several with commas between them' },
  close: { usage: '', description: 'ends the session; ephemeral nodes go with it' },
  history: { usage: '', description: 'the last commands, with their numbers' },
  redo: { usage: 'cmdno', description: 'does a command of the history again' },
  printwatches: { usage: 'on|off', description: 'whether events of watches are shown' },
  version: { usage: '', description: 'the version of this shell' },
  help: { usage: '[command]', description: 'this list, or more about one command' },
  quit: { usage: '', description: 'ends the shell' },
  exit: { usage: '', description: 'the same' },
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
  /** Of the last command; leaving does not change it. */
  exitCode: number = ShellExitCode.success;
  hasExited = false;
  private readonly options: ShellOptions;
  private readonly lines: string[] = [];
  private client: ZooKeeper | null = null;
  private host = '';
  private printWatches: boolean;
  private interruptController = new AbortController();

  constructor(options: ShellOptions) {
    this.options = options;
    this.printWatches = options.printWatches;
  }

  /** `[zk: localhost:2181(CONNECTED) 3] ` */
  get prompt(): string {
    const status = this.client?.status ?? 'closed';
    return `[zk: ${this.host}(${status.toUpperCase()}) ${this.lines.length}] `;
  }

  /** @throws {ConnectError} (as a rejection) and what else `connect` of the client says */
  async connect(host: string): Promise<void> {
    await this.close();
    this.host = host;
    this.client = await this.options.connect(host, (event) => this.printEvent(event));
  }

  async close(): Promise<void> {
    const { client } = this;
    this.client = null;
    await client?.close();
  }

  /** Ends a command that would go on for ever. */
  interrupt(): void {
    this.interruptController.abort();
    this.interruptController = new AbortController();
  }

  /** Does what a line says. */
  async executeLine(line: string): Promise<void> {
    const words = tokenize(line);
    if (words.length === 0) return;
    this.lines.push(line);
    await this.run(words);
  }

  /** Does what words say, and notes how it went as the exit code. */
  async run(words: readonly string[]): Promise<void> {
    const [name = '', ...rest] = words;
    if (isQuitCommand(name)) {
      this.hasExited = true;
      await this.close();
      return;
    }
    this.exitCode = ShellExitCode.success;
    try {
      const command = COMMANDS.get(name);
      if (command) await this.runCommand(name, command, rest);
      else if (name === 'redo') await this.redo(rest[0]);
      else if (isBuiltin(name)) this.printBuiltinOutput(await this.runBuiltin(name, rest));
      else
        this.fail(`Command not found: ${name}. There are: ${COMMAND_NAMES.join(', ')}`, ShellExitCode.commandNotFound);
    } catch (error) {
      this.fail(error, ShellExitCode.failure);
    }
  }

  private fail(error: unknown, exitCode: number): void {
    this.options.printStderr(this.options.json ? JSON.stringify(errorToJson(error)) : formatShellError(error));
    this.exitCode = exitCode;
  }

  private async runCommand(name: string, command: ShellCommand, rest: readonly string[]): Promise<void> {
    const { json, print, printStderr, files } = this.options;
    const { flags, args } = parseArgs(rest, command.options ?? '');
    if (args.length < (command.minArgs ?? 0)) throw new CommandLineError(`${name} ${command.usage}`);
    if (this.client === null) throw new CommandLineError('Not connected');
    const printJson = (value: unknown): void => print(JSON.stringify(value));
    const result = await command.run({
      client: this.client,
      flags,
      args,
      printStderr,
      files,
      signal: this.interruptController.signal,
      watch: (event) => this.printEvent(event),
      print: json ? () => {} : print,
      printJson: json ? printJson : () => {},
    });
    if (json && !command.isStreaming) printJson(result ?? null);
  }

  /** @returns the lines of the answer */
  private async runBuiltin(name: BuiltinCommand, [word]: readonly string[]): Promise<string[]> {
    if (name === 'version') return [`ZooKeeper CLI version: ${this.options.version}`];
    if (name === 'help') return this.help(word);
    if (name === 'history') return this.lines.map((line, index) => `${index} - ${line}`).slice(-HISTORY_LINES);
    if (name === 'connect') await this.connect(word ?? this.host);
    else if (name === 'close') await this.close();
    else if (word === undefined) return [`printwatches is ${this.printWatches ? 'on' : 'off'}`];
    else this.printWatches = word === 'on';
    return [];
  }

  private printBuiltinOutput(lines: readonly string[]): void {
    const { json, print } = this.options;
    for (const line of json ? [JSON.stringify(lines)] : lines) print(line);
  }

  private async redo(historyIndex: string | undefined): Promise<void> {
    const line = this.lines[Number(historyIndex ?? Number.NaN)];
    // The last one is this redo.
    if (line === undefined || Number(historyIndex) === this.lines.length - 1)
      throw new CommandLineError('Command index out of range');
    const words = tokenize(line);
    if (words[0] === 'redo') throw new CommandLineError('No redoing redos');
    this.lines[this.lines.length - 1] = line;
    await this.run(words);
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
      return [`${commandName} ${usage}`.trimEnd(), description.replaceAll(DESCRIPTION_WRAP, '    $1\n').trimEnd()];
    });
  }

  private printEvent({ state, type, path }: WatchedEvent): void {
    if (!this.printWatches) return;
    const { json, print, printStderr } = this.options;
    if (json) printStderr(JSON.stringify({ state, type, path }));
    else print(`\nWATCHER::\n\nWatchedEvent state:${state} type:${type} path:${path}`);
  }

  /** What could follow: commands, or nodes. @returns the possible last words, and what they would take the place of */
  async completions(line: string): Promise<readonly [readonly string[], string]> {
    const word = /\S*$/.exec(line)?.[0] ?? '';
    if (line.trimStart() === word)
      return [COMMAND_NAMES.filter((name) => name.startsWith(word)).map((name) => `${name} `), word];
    if (!word.startsWith('/') || this.client === null) return [[], word];
    const parent = word.slice(0, word.lastIndexOf('/')) || '/';
    const { children } = await this.client.getChildren(parent).catch(() => ({ children: [] }));
    const paths = children.sort().map((name) => childPath(parent, name));
    return [paths.filter((path) => path.startsWith(word)), word];
  }
}
