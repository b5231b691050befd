/** The interface that every shell command implements, and the checks of a command's arguments. */

import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { CommandLineError, type Flags, type ParsedArgs, parseArgs } from '#commands/shell/command-line.js';
import { checkedText } from '#commands/shell/data-format.js';
import type { Progress } from '#commands/shell/progress.js';

export interface ShellCommand {
  /** The argument synopsis, in the style of Apache's shell: `[-s] [-w] path`. */
  readonly usage: string;
  readonly description: string;
  /** The option spec for `parseArgs`. Default: no options. */
  readonly options?: string;
  /** The number of required positional arguments. Default: 0. */
  readonly minArgs?: number;
  /** The most positional arguments. Every command that writes sets it. The others ignore surplus words. */
  readonly maxArgs?: number;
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
  /** Opens a further session with the same servers. The command must close it. */
  readonly openSession: () => Promise<ZooKeeper>;
  /** The client's chroot, or '' for none. */
  readonly chroot: string;
  readonly flags: Flags;
  readonly args: readonly string[];
  readonly comment: string | undefined;
  readonly json: boolean;
  /** Prints a line of human-readable output. Does nothing in JSON mode. */
  readonly print: (line: string) => void;
  /** Prints one value of a streaming command. Does nothing outside JSON mode. */
  readonly printJson: (value: unknown) => void;
  /** Prints a status message. */
  readonly printStderr: (line: string) => void;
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
  write(path: string, bytes: Uint8Array): Promise<void>;
}

/** @throws {CommandLineError} if the words do not fit the command */
export function parseCommand(name: string, command: ShellCommand, words: readonly string[]): ParsedArgs {
  const { usage, options = '', minArgs = 0, maxArgs } = command;
  const { flags, args } = parseArgs(words, options, maxArgs);
  if (args.length < minArgs) throw new CommandLineError(`${name} ${usage}`);
  if (maxArgs === undefined) return { flags, args };
  if (args.length > maxArgs) {
    // The words are not shown, because they may be part of a password.
    const versionAdvice = options.includes('v:') ? ' Pass a version with -v.' : '';
    throw new CommandLineError(`Too many arguments. ${QUOTING_ADVICE}${versionAdvice} Usage: ${name} ${usage}`);
  }
  for (const word of [...args, ...flags.values()]) checkedText(word);
  return { flags, args };
}

export const QUOTING_ADVICE = 'Put a value or path with spaces in "quotes", and join a list with commas.';
