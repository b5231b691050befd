/**
 * The shell: takes lines, and does what they say, one after the other. It knows no terminal and no process, so that tests
 * can type, too.
 *
 * @apache ZooKeeperMain
 */

import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { CommandLineError, separateFlags, wordsOf } from '#commands/shell/command-line.js';
import { errorJson, errorText } from '#commands/shell/error-format.js';
import { fileCommands } from '#commands/shell/import-export-commands.js';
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
  readonly showsEvents: boolean;
  readonly version: string;
  readonly files: ShellFiles;
  /** @param watcher hears of the session */
  readonly connect: (host: string, watcher: (event: WatchedEvent) => void) => Promise<ZooKeeper>;
  /** A line of an answer. */
  readonly print: (line: string) => void;
  /** A line for people: what went wrong, what was done. */
  readonly note: (line: string) => void;
}

/** As Apache's shell has them. */
export const ShellExit = { done: 0, failed: 1, noSuchCommand: 127 } as const;

/** So many of the last commands are shown. */
const SHOWN_HISTORY = 11;

/** As much as fits into a terminal of 80 columns, behind four blanks. */
const ABOUT_LINE = /(.{1,75})(?:\s+|$)/g;

/** Commands about the shell itself, which need no connection. */
const OWN_COMMANDS = {
  connect: { usage: 'host:port', about: 'takes another server, or several with commas between them' },
  close: { usage: '', about: 'ends the session; ephemeral nodes go with it' },
  history: { usage: '', about: 'the last commands, with their numbers' },
  redo: { usage: 'cmdno', about: 'does a command of the history again' },
  printwatches: { usage: 'on|off', about: 'whether events of watches are shown' },
  version: { usage: '', about: 'the version of this shell' },
  help: { usage: '[command]', about: 'this list, or more about one command' },
  quit: { usage: '', about: 'ends the shell' },
  exit: { usage: '', about: 'the same' },
} as const;

const COMMANDS: ReadonlyMap<string, ShellCommand> = new Map(
  Object.entries({ ...readCommands, ...writeCommands, ...watchCommands, ...quotaCommands, ...fileCommands, tree }),
);

const COMMAND_NAMES: readonly string[] = [...COMMANDS.keys(), ...Object.keys(OWN_COMMANDS)].sort();

type OwnCommand = Exclude<keyof typeof OWN_COMMANDS, 'quit' | 'exit'>;

const isLeaving = (name: string): boolean => name === 'quit' || name === 'exit';
const isOwn = (name: string): name is OwnCommand => Object.hasOwn(OWN_COMMANDS, name) && !isLeaving(name);

export class Shell {
  /** Of the last command; leaving does not change it. */
  exitCode: number = ShellExit.done;
  isOver = false;
  private readonly options: ShellOptions;
  private readonly lines: string[] = [];
  private client: ZooKeeper | null = null;
  private host = '';
  private showsEvents: boolean;
  private interrupted = new AbortController();

  constructor(options: ShellOptions) {
    this.options = options;
    this.showsEvents = options.showsEvents;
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
    this.client = await this.options.connect(host, (event) => this.showEvent(event));
  }

  async close(): Promise<void> {
    const { client } = this;
    this.client = null;
    await client?.close();
  }

  /** Ends a command that would go on for ever. */
  interrupt(): void {
    this.interrupted.abort();
    this.interrupted = new AbortController();
  }

  /** Does what a line says. */
  async take(line: string): Promise<void> {
    const words = wordsOf(line);
    if (words.length === 0) return;
    this.lines.push(line);
    await this.run(words);
  }

  /** Does what words say, and notes how it went as the exit code. */
  async run(words: readonly string[]): Promise<void> {
    const [name = '', ...rest] = words;
    if (isLeaving(name)) {
      this.isOver = true;
      await this.close();
      return;
    }
    this.exitCode = ShellExit.done;
    try {
      const command = COMMANDS.get(name);
      if (command) await this.runCommand(name, command, rest);
      else if (name === 'redo') await this.redo(rest[0]);
      else if (isOwn(name)) this.printOwn(await this.runOwn(name, rest));
      else this.fail(`Command not found: ${name}. There are: ${COMMAND_NAMES.join(', ')}`, ShellExit.noSuchCommand);
    } catch (error) {
      this.fail(error, ShellExit.failed);
    }
  }

  private fail(error: unknown, exitCode: number): void {
    this.options.note(this.options.json ? JSON.stringify(errorJson(error)) : errorText(error));
    this.exitCode = exitCode;
  }

  private async runCommand(name: string, command: ShellCommand, rest: readonly string[]): Promise<void> {
    const { json, print, note, files } = this.options;
    const { flags, words } = separateFlags(rest, command.options ?? '');
    if (words.length < (command.leastWords ?? 0)) throw new CommandLineError(`${name} ${command.usage}`);
    if (this.client === null) throw new CommandLineError('Not connected');
    const printJson = (value: unknown): void => print(JSON.stringify(value));
    const result = await command.run({
      ...{ client: this.client, flags, words, note, files, signal: this.interrupted.signal },
      watch: (event) => this.showEvent(event),
      print: json ? () => {} : print,
      printJson: json ? printJson : () => {},
    });
    if (json && !command.isEndless) printJson(result ?? null);
  }

  /** @returns the lines of the answer */
  private async runOwn(name: OwnCommand, [word]: readonly string[]): Promise<string[]> {
    if (name === 'version') return [`ZooKeeper CLI version: ${this.options.version}`];
    if (name === 'help') return this.help(word);
    if (name === 'history') return this.lines.map((line, index) => `${index} - ${line}`).slice(-SHOWN_HISTORY);
    if (name === 'connect') await this.connect(word ?? this.host);
    else if (name === 'close') await this.close();
    else if (word === undefined) return [`printwatches is ${this.showsEvents ? 'on' : 'off'}`];
    else this.showsEvents = word === 'on';
    return [];
  }

  private printOwn(lines: readonly string[]): void {
    const { json, print } = this.options;
    for (const line of json ? [JSON.stringify(lines)] : lines) print(line);
  }

  private async redo(number: string | undefined): Promise<void> {
    const line = this.lines[Number(number ?? Number.NaN)];
    // The last one is this redo.
    if (line === undefined || Number(number) === this.lines.length - 1)
      throw new CommandLineError('Command index out of range');
    const words = wordsOf(line);
    if (words[0] === 'redo') throw new CommandLineError('No redoing redos');
    this.lines[this.lines.length - 1] = line;
    await this.run(words);
  }

  private help(name: string | undefined): string[] {
    const all: Readonly<Record<string, Pick<ShellCommand, 'usage' | 'about'>>> = {
      ...Object.fromEntries(COMMANDS),
      ...OWN_COMMANDS,
    };
    const names = name === undefined ? COMMAND_NAMES : COMMAND_NAMES.filter((each) => each === name);
    if (names.length === 0) throw new CommandLineError(`Command not found: ${name}`);
    return names.flatMap((each) => {
      const { usage = '', about = '' } = all[each] ?? {};
      return [`${each} ${usage}`.trimEnd(), about.replaceAll(ABOUT_LINE, '    $1\n').trimEnd()];
    });
  }

  private showEvent({ state, type, path }: WatchedEvent): void {
    if (!this.showsEvents) return;
    const { json, print, note } = this.options;
    if (json) note(JSON.stringify({ state, type, path }));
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
