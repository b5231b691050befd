/** The interface that every shell command implements, and the checks of a command's arguments. */

import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import {
  CommandLineError,
  type Flags,
  isInteger,
  type ParsedArgs,
  parseArgs,
  type Warn,
} from '#commands/shell/command-line.js';
import type { Progress } from '#commands/shell/progress.js';

export interface ShellCommand {
  /** The argument synopsis, in the style of Apache's shell: `[-s] [-w] path`. */
  readonly usage: string;
  readonly description: string;
  /** The option spec for `parseArgs`. Default: no options. */
  readonly options?: string;
  /** The number of required positional arguments. Default: 0. */
  readonly minArgs?: number;
  /** The most positional arguments. Surplus words are ignored, with a warning if this is set. */
  readonly maxArgs?: number;
  /** Whether the surplus words look like the rest of a value. The command is then refused. */
  readonly isCutShort?: (surplus: string) => boolean;
  /** Whether the command streams results through `printJson` instead of returning one. */
  readonly isStreaming?: true;
  /**
   * Executes the command and prints its human-readable output.
   * @returns the result for `--json`, or undefined if there is none
   */
  readonly run: (context: CommandContext) => Promise<unknown>;
}

/** The arguments and services that a command receives. */
export interface CommandContext {
  readonly client: ZooKeeper;
  /** The client's chroot, or '' for none. */
  readonly chroot: string;
  readonly flags: Flags;
  readonly args: readonly string[];
  /** Prints a line of human-readable output. Does nothing in JSON mode. */
  readonly print: (line: string) => void;
  /** Prints one value of a streaming command. Does nothing outside JSON mode. */
  readonly printJson: (value: unknown) => void;
  /** Prints a status message. */
  readonly printStderr: (line: string) => void;
  readonly warn: Warn;
  /** The watcher for watches that a command sets. It prints their events. */
  readonly watch: Watcher;
  /** Aborted when the command is interrupted. A command with many requests checks it between them. */
  readonly signal: AbortSignal;
  /** Aborted once the output cannot be written. A command that only prints then ends, and succeeds. */
  readonly outputClosed: AbortSignal;
  readonly progress: Progress;
  readonly files: ShellFiles;
}

export interface ShellFiles {
  /** @throws {Error} (as a rejection) if the file cannot be read */
  read(path: string): Promise<string>;
  /** @throws {Error} (as a rejection) if the file cannot be written */
  write(path: string, lines: readonly string[]): Promise<void>;
}

/** @throws {CommandLineError} if the words do not fit the command */
export function parseCommand(name: string, command: ShellCommand, words: readonly string[], warn: Warn): ParsedArgs {
  const { flags, args } = parseArgs(words, command.options ?? '');
  if (args.length < (command.minArgs ?? 0)) throw new CommandLineError(`${name} ${command.usage}`);
  const rest = args.slice(command.maxArgs ?? args.length).join(' ');
  // Apache's shell ignores surplus words, so scripts use them as comments.
  const surplus = rest.replace(/(^| )#.*/s, '');
  if (surplus !== '' && command.isCutShort?.(surplus))
    throw new CommandLineError('Too many arguments. Quote a value with spaces, and join a list with commas.');
  if (isInteger(surplus) && command.options?.includes('v:'))
    warn(`ignored ${surplus}. Use -v to check a version, or quotes to join words.`);
  // These words are not shown, because they may be part of a password.
  else if (surplus !== '') warn('ignored the surplus words. Quote an argument that contains spaces.');
  return { flags, args };
}

/** Whether the words fit the command, and no space precedes its path. */
export function acceptsWords(command: ShellCommand | undefined, words: readonly string[]): boolean {
  try {
    return command !== undefined && !/^\s+\//.test(parseCommand('', command, words, () => {}).args[0] ?? '');
  } catch {
    return false;
  }
}
