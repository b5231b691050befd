/**
 * A line of those who wait for the same, first come, first served. Each has an ephemeral sequential node below one directory,
 * so that who dies leaves the line:
 *
 *     /locks/orders/_c_<UUID>-lock-0000000007   has it
 *                   _c_<UUID>-lock-0000000008   watches 7
 *                   _c_<UUID>-lock-0000000009   watches 8
 *
 * Each watches only the one that it waits for. If all watched the first, each release would wake the whole herd, for one of
 * them to get it.
 *
 * @apache curator.LockInternals
 */
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Data } from '#10-client-cnxn/requests/request-arguments.js';
import type { SessionStatus } from '#10-client-cnxn/session/session-status.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type CreatedNode, protectedCreate } from '#13-curator/protected-create.js';
import { guaranteedDelete, hasErrorCode, withRetry } from '#13-curator/retry-loop.js';

export interface LockSpec {
  /** Is created when it is not there. */
  readonly directory: string;
  /** How the nodes are called, behind the id and before the number: `lock-`. */
  readonly name: string;
  /** What stands in the node, for people who look. */
  readonly data: Data;
  /** Whether any other's end may give it the turn, too. Only for lines in which few wait. Default: only that of the blocker. */
  readonly watchesAllChildren?: boolean;
  /**
   * Who has to go first.
   * @param names of all nodes in the directory, in no order
   * @returns the one to wait for; null when it is the turn of `ownName`
   */
  blocker(names: readonly string[], ownName: string): string | null;
}

/**
 * @param name of a node: `_c_<UUID>-lock-0000000007`
 * @param lockName what stands before the number: `lock-`
 * @returns null when the node is of another kind
 */
export function sequenceNumberOf(name: string, lockName: string): number | null {
  // A server gives it ten digits, and a minus before them when it has grown beyond 31 bits.
  const digits = name.startsWith(lockName, name.length - lockName.length - 10) ? 10 : 11;
  if (digits === 11 && !name.startsWith(`${lockName}-`, name.length - lockName.length - 11)) return null;
  const number = Number(name.slice(-digits));
  return Number.isInteger(number) ? number >>> 0 : null;
}

/**
 * Who stands in line, the first one first. Each name begins with an id, which says nothing about the order.
 * @param names all that is in a directory, in no order
 * @param lockNames of those that count; others are left out
 * @lab 21.1
 */
export function sortBySequence(names: readonly string[], lockNames: readonly string[]): string[] {
  throw new Error('lab 21.1 is not written yet: sortBySequence');
}

/**
 * Whom to wait for, and no one else: who comes last among those that came before `number`.
 * @param number of the one that waits; null when it has none
 * @param lockNames of those that it has to let go first; it may be of another kind itself
 * @returns null when there is none
 * @lab 21.1
 */
export function findPredecessor(
  number: number | null,
  names: readonly string[],
  lockNames: readonly string[],
): string | null {
  throw new Error('lab 21.1 is not written yet: findPredecessor');
}

/** One's own place: it waits there for its turn, has it, and leaves. */
export class LockNode {
  readonly path: string;
  private readonly client: ZooKeeper;
  private readonly lockSpec: LockSpec;
  private readonly stat: Stat;
  private readonly controller = new AbortController();
  private readonly unsubscribe: () => void;
  /** It has the turn, as far as it knows. */
  private isHeld = false;
  /** Is called when whoever waits should look again. */
  private wake = (): void => {};

  constructor(client: ZooKeeper, lockSpec: LockSpec, { path, stat }: CreatedNode) {
    this.client = client;
    this.lockSpec = lockSpec;
    this.path = path;
    this.stat = stat;
    this.unsubscribe = client.onStatus((status) => this.onStatusChange(status));
  }

  /**
   * Waits for the turn: looks who is there, waits for the one that has to go first, and looks again, since that one may have
   * given up in the middle of the line. Nobody else's end wakes it. While the connection is broken it stays in line. The turn is
   * only had by who is `connected`: a server that can only be read from answers, too.
   * @returns false when somebody has deleted the node, so that the place is gone
   * @throws the reason of the signal, as soon as that is aborted; {OperationError} SessionExpired
   * @lab 21.2
   */
  async waitUntilAcquired(signal: AbortSignal): Promise<boolean> {
    throw new Error('lab 21.2 is not written yet: LockNode.waitUntilAcquired');
  }

  /** Who is there? Also sets the watch on the own node, with no time lost. */
  private async listContenders(signal: AbortSignal): Promise<string[]> {
    const [, { children }] = await Promise.all([
      this.client.exists(this.path, { watch: this.onOwnNodeEvent, signal }),
      this.client.getChildren(this.lockSpec.directory, {
        watch: this.lockSpec.watchesAllChildren ? this.onChildrenChanged : false,
        signal,
      }),
    ]);
    return children;
  }

  private readonly onChildrenChanged = (): void => this.wake();

  private readonly onOwnNodeEvent = ({ type }: WatchedEvent): void => {
    if (type === 'NodeDeleted') this.invalidate(ErrorCode.NoNode, 'somebody has deleted the node');
    if (type === 'NodeDataChanged') this.rewatchOwnNode();
  };

  /** Who writes into the node, as Curator's Revoker does, uses the watch up. */
  private rewatchOwnNode(): void {
    const { client, path, onOwnNodeEvent: watch } = this;
    withRetry(client, () => client.getData(path, { watch })).catch(() =>
      this.invalidate(ErrorCode.NoNode, 'the node is not to be found any more'),
    );
  }

  /** Somebody else may have the turn now, or soon. */
  private invalidate(code: ErrorCode, reason: string): void {
    // Who still waits has nothing to lose, and looks again.
    if (this.isHeld) this.controller.abort(new KeeperException(code, this.path, reason));
    this.wake();
  }

  /**
   * The fencing token: a number that is higher for whoever has the turn later, also when the directory was deleted in between,
   * and created anew.
   * @lab 21.3
   */
  get token(): bigint {
    throw new Error('lab 21.3 is not written yet: LockNode.token');
  }

  /**
   * Is aborted as soon as somebody else may have the turn: the connection is lost, the node is deleted, the place left. Who
   * asks is told how it is now: a program that was stopped for a while may ask before the client has noticed anything.
   * @lab 21.3
   */
  get signal(): AbortSignal {
    throw new Error('lab 21.3 is not written yet: LockNode.signal');
  }

  /**
   * The client has another status, or may have: `invalidate`, if the turn may not last.
   * @lab 21.3
   */
  private onStatusChange(status: SessionStatus): void {
    throw new Error('lab 21.3 is not written yet: LockNode.onStatusChange');
  }

  /**
   * Lets the next one go, whatever becomes of the connection.
   * @returns when the node is gone, by itself or with the session
   * @lab 21.4
   */
  async release(): Promise<void> {
    throw new Error('lab 21.4 is not written yet: LockNode.release');
  }

  /** The same, for whoever has no time to wait for it. */
  releaseInBackground(): void {
    const { log } = this.client.world;
    this.release().catch((error: unknown) => log.warn(`${this.path} could not be deleted`, error));
  }
}

/**
 * Stands in line until it is its turn. When somebody deletes the node before, it begins anew, at the end.
 * @returns the place, which is to be left
 * @throws what `waitUntilAcquired` throws; then nothing remains in line
 * @lab 21.4
 */
export async function acquireLock(client: ZooKeeper, lockSpec: LockSpec, signal: AbortSignal): Promise<LockNode> {
  throw new Error('lab 21.4 is not written yet: acquireLock');
}

/**
 * Creates a node in the line, and only one, also when the answer is lost. Where there is no directory it is created, too, as a
 * container: it goes by itself when nobody has been in it for a while.
 * @lab 21.4
 */
export async function createContenderNode(
  client: ZooKeeper,
  lockSpec: LockSpec,
  signal: AbortSignal,
): Promise<CreatedNode> {
  throw new Error('lab 21.4 is not written yet: createContenderNode');
}

export const makePath = (directory: string, name: string): string => `${directory === '/' ? '' : directory}/${name}`;

const nodeNameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
