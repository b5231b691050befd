/**
 * Records what a command with many requests has changed and skipped, so that the shell can report it however the command
 * ends.
 */
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OperationError } from '#10-client-cnxn/client-errors.js';

/** The errors that concern only one node. Any other error would recur for the remaining nodes, so it ends the command. */
const NODE_ERRORS: ReadonlySet<ErrorCode> = new Set([
  ErrorCode.NoAuth,
  ErrorCode.NoNode,
  ErrorCode.NodeExists,
  ErrorCode.NotEmpty,
  ErrorCode.BadVersion,
  ErrorCode.BadArguments,
  ErrorCode.NoChildrenForEphemerals,
  ErrorCode.QuotaExceeded,
]);

export class Progress {
  /** What the command does to a node, for the summary: `Deleted`. Null if the command does not count its changes. */
  verb: string | null = null;
  private changedCount = 0;
  /** The writes that have had no reply. */
  private unknownCount = 0;
  private readonly skippedPaths = new Set<string | undefined>();
  private readonly signal: AbortSignal;
  private readonly printError: (error: unknown) => void;

  constructor(signal: AbortSignal, printError: (error: unknown) => void) {
    this.signal = signal;
    this.printError = printError;
  }

  get hasSkipped(): boolean {
    return this.skippedPaths.size > 0;
  }

  get mayHaveChanged(): boolean {
    return this.changedCount + this.unknownCount > 0;
  }

  /** `Deleted 3 nodes. Skipped 1 node.` */
  get summary(): string {
    const unknown = this.unknownCount > 0 ? `, and possibly ${this.unknownCount} more` : '';
    const changed = this.verb === null ? [] : [`${this.verb} ${countNodes(this.changedCount)}${unknown}.`];
    const skipped = this.hasSkipped ? [`Skipped ${countNodes(this.skippedPaths.size)}.`] : [];
    return [...changed, ...skipped].join(' ');
  }

  /**
   * Sends a write and counts it, unless the command has been interrupted. An interruption does not cancel a write that
   * has been sent, because its outcome would then be unknown.
   */
  async change<T>(write: () => Promise<T>): Promise<T> {
    this.signal.throwIfAborted();
    this.unknownCount++;
    try {
      const result = await write();
      this.unknownCount--;
      this.changedCount++;
      return result;
    } catch (error) {
      if (!(error instanceof OperationError && error.outcome === 'unknown')) this.unknownCount--;
      throw error;
    }
  }

  /**
   * Names the node of a failed request. The command continues, and fails at its end.
   * @throws the error, if it is not specific to that node
   */
  readonly skip = (error: unknown): null => {
    if (!(error instanceof KeeperException && NODE_ERRORS.has(error.code))) throw error;
    return this.skipPath(error.path, error);
  };

  skipPath(path: string | undefined, reason: unknown): null {
    this.skippedPaths.add(path);
    this.printError(reason);
    return null;
  }
}

const countNodes = (count: number): string => `${count} ${count === 1 ? 'node' : 'nodes'}`;
