/** What all commands of the shell have in common. */

import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { Flags } from '#commands/shell/command-line.js';

export interface ShellCommand {
  /** What may stand behind its name, as Apache's shell says it: `[-s] [-w] path`. */
  readonly usage: string;
  readonly description: string;
  /** Its options, as `parseArgs` takes them. Default: none. */
  readonly options?: string;
  /** So many words have to be there. Default: none. */
  readonly minArgs?: number;
  /** Its answer has no end, and comes by `printJson`. */
  readonly isStreaming?: true;
  /**
   * Does it, and prints what people read.
   * @returns the same as a value for JSON; undefined when there is nothing to say
   */
  readonly run: (context: CommandContext) => Promise<unknown>;
}

/** What a command is given. */
export interface CommandContext {
  readonly client: ZooKeeper;
  readonly flags: Flags;
  readonly args: readonly string[];
  /** A line of the answer. */
  readonly print: (line: string) => void;
  /** One of several values, where the user wants JSON: for answers that have no end. */
  readonly printJson: (value: unknown) => void;
  /** A line that is not the answer. */
  readonly printStderr: (line: string) => void;
  /** Shows events of watches that a command has set. */
  readonly watch: Watcher;
  /** Is aborted when the user has seen enough. */
  readonly signal: AbortSignal;
  readonly files: ShellFiles;
}

export interface ShellFiles {
  /** @throws {Error} (as a rejection) it can't be read */
  read(path: string): Promise<string>;
  /** @throws {Error} (as a rejection) it can't be written */
  write(path: string, lines: readonly string[]): Promise<void>;
}
