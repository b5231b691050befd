/**
 * The FIFO queue of contenders that underlies every lock recipe. Each contender creates an ephemeral sequential node
 * under the lock's directory, so a contender that crashes leaves the queue when its session expires:
 *
 *     /locks/orders/_c_<UUID>-lock-0000000007   holds the lock
 *                   _c_<UUID>-lock-0000000008   watches 7
 *                   _c_<UUID>-lock-0000000009   watches 8
 *
 * Each contender watches only its predecessor. If all of them watched the holder, every release would wake them all
 * although only one can acquire the lock: the herd effect.
 *
 * @apache curator.LockInternals
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Data } from '#10-client-cnxn/requests/request-arguments.js';
import type { SessionStatus } from '#10-client-cnxn/session/session-status.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type CreatedNode, protectedCreate } from '#13-curator/protected-create.js';
import { guaranteedDelete, hasErrorCode, withRetry } from '#13-curator/retries/retry-loop.js';

export interface LockSpec {
  /** The parent of the contender nodes, created on demand. */
  readonly directory: string;
  /** The part of a node's name between the UUID and the sequence number, such as `lock-`. */
  readonly name: string;
  /** The data of the contender's node, for diagnostics. */
  readonly data: Data;
  /**
   * Whether a change to any sibling wakes the contender. Suitable only for short queues. By default, only the blocker
   * does.
   */
  readonly watchesAllChildren?: boolean;
  /**
   * Decides which node the contender `ownName` must wait for.
   * @param names all children of the directory, unsorted
   * @returns the name of the node to wait for, or null if `ownName` may take the lock
   */
  blocker(names: readonly string[], ownName: string): string | null;
}

/**
 * Parses the sequence number from the name of a contender node.
 * @param name a node name such as `_c_<UUID>-lock-0000000007`
 * @param lockName the text that precedes the sequence number, such as `lock-`
 * @returns null if the name does not end in `lockName` and a sequence number
 */
export function sequenceNumberOf(name: string, lockName: string): number | null {
  // The suffix has ten digits, preceded by a minus sign once the server's signed 32-bit counter has overflowed.
  const digits = name.startsWith(lockName, name.length - lockName.length - 10) ? 10 : 11;
  if (digits === 11 && !name.startsWith(`${lockName}-`, name.length - lockName.length - 11)) return null;
  const number = Number(name.slice(-digits));
  return Number.isInteger(number) ? number >>> 0 : null;
}

/**
 * Returns the contenders in the order in which they joined the queue. Two with the same sequence number may come in
 * either order.
 * @param names all children of a directory, unsorted
 * @param lockNames the lock names that identify contenders. Any other node is omitted.
 * @lab 21.1
 */
export function sortBySequence(names: readonly string[], lockNames: readonly string[]): string[] {
  throw new Error('lab 21.1 is not written yet: sortBySequence');
}

/**
 * Returns the one node to wait for: the last contender that joined the queue before sequence number `number`.
 * @param number the waiter's sequence number, or null if it has none, in which case the result is unspecified
 * @param lockNames the lock names of the contenders that can block the waiter. The waiter's own node may have another
 * lock name.
 * @returns null if there is no such contender
 * @lab 21.1
 */
export function findPredecessor(
  number: number | null,
  names: readonly string[],
  lockNames: readonly string[],
): string | null {
  throw new Error('lab 21.1 is not written yet: findPredecessor');
}

/** One contender's node in the queue, through its whole life cycle: waiting, holding the lock, and releasing it. */
export class LockNode {
  readonly path: string;
  private readonly client: ZooKeeper;
  private readonly lockSpec: LockSpec;
  private readonly stat: Stat;
  private readonly controller = new AbortController();
  private readonly unsubscribe: () => void;
  /** Whether this contender has acquired the lock. It may have lost it since. */
  private isHeld = false;
  private isWatchingOwnNode = false;
  /** Called whenever a waiting contender should check the queue again. */
  private wake = (): void => {};

  constructor(client: ZooKeeper, lockSpec: LockSpec, { path, stat }: CreatedNode) {
    this.client = client;
    this.lockSpec = lockSpec;
    this.path = path;
    this.stat = stat;
    this.unsubscribe = client.onStatus((status) => this.onStatusChange(status));
  }

  /**
   * Waits until this contender holds the lock, and records that in `isHeld`.
   *
   * - Safety: it acquires the lock only while the client's status is `connected`, its node is in the queue, and
   *   `lockSpec.blocker` finds no blocker there.
   * - Liveness: once all of that is true, it does acquire the lock. Other clients may delete or write to any node at
   *   any moment, and a connection loss costs the contender neither an error nor its position.
   * - Cost: it sends no requests while nothing changes, and only a few after a change, however long the queue is. Unless
   *   `lockSpec.watchesAllChildren` is set, it is not notified of any other contender than its blocker.
   * @returns true once the lock is held, or false as soon as another client has deleted this contender's node
   * @throws the reason of `signal` or an `AbortError`, as soon as it is aborted, even while the client is disconnected
   * @throws {OperationError} SessionExpired; NoAuth if the server refuses a read; or NoNode, as an alternative to false,
   * if the directory is gone too
   * @lab 21.2
   */
  async waitUntilAcquired(signal: AbortSignal): Promise<boolean> {
    throw new Error('lab 21.2 is not written yet: LockNode.waitUntilAcquired');
  }

  /** Lists the directory's children and, in the same round trip, sets a watch on this contender's node if needed. */
  private async listContenders(signal: AbortSignal): Promise<string[]> {
    const [, { children }] = await Promise.all([
      this.watchOwnNode(signal),
      this.client.getChildren(this.lockSpec.directory, {
        watch: this.lockSpec.watchesAllChildren ? this.onChildrenChanged : false,
        signal,
      }),
    ]);
    return children;
  }

  private readonly onChildrenChanged = (): void => this.wake();

  private async watchOwnNode(signal: AbortSignal): Promise<void> {
    if (this.isWatchingOwnNode) return;
    this.isWatchingOwnNode = true;
    await this.client.exists(this.path, { watch: this.onOwnNodeEvent, signal }).catch((error: unknown) => {
      this.isWatchingOwnNode = false;
      throw error;
    });
  }

  private readonly onOwnNodeEvent = ({ type }: WatchedEvent): void => {
    this.isWatchingOwnNode = false;
    if (type === 'NodeDeleted') this.invalidate(ErrorCode.NoNode, 'the lock node was deleted');
    if (type === 'NodeDataChanged') this.rewatchOwnNode();
  };

  /** A write to the node, such as one by Curator's Revoker, consumes the one-time watch, so set it again. */
  private rewatchOwnNode(): void {
    const { client, path, onOwnNodeEvent: watch } = this;
    withRetry(client, () => client.getData(path, { watch })).catch(() =>
      this.invalidate(ErrorCode.NoNode, 'the lock node no longer exists'),
    );
  }

  /** Reports that another client may hold the lock, now or soon. */
  private invalidate(code: ErrorCode, reason: string): void {
    // A contender that is still waiting has no lock to lose, and only checks the queue again.
    if (this.isHeld && !this.controller.signal.aborted)
      this.controller.abort(new KeeperException(code, this.path, reason));
    this.wake();
  }

  /**
   * The fencing token: a number that is higher for every later holder of the lock, on any machine and whatever has
   * happened to the directory or the ensemble in between.
   *
   * @lab 21.3
   */
  get token(): bigint {
    throw new Error('lab 21.3 is not written yet: LockNode.token');
  }

  /**
   * Tells the holder to stop. It is aborted, for good, at the first sign that this client's session may expire, before its
   * release lets another client acquire the lock, and when the node is deleted. What happened while the contender was waiting
   * does not count. The getter's result must be up to date even for the first code that runs after a long process pause.
   *
   * @lab 21.3
   */
  get signal(): AbortSignal {
    throw new Error('lab 21.3 is not written yet: LockNode.signal');
  }

  /**
   * Receives the client's status after each change. A holder that saved `signal` earlier, and a contender that is
   * waiting, must both find out if the session is in danger or has ended.
   *
   * @lab 21.3
   */
  private onStatusChange(status: SessionStatus): void {
    throw new Error('lab 21.3 is not written yet: LockNode.onStatusChange');
  }

  /**
   * Releases the lock or leaves the queue, so that the next contender can proceed. Neither a connection loss nor the
   * end of the session is an error.
   * @returns a promise that resolves once the node is gone, either deleted or removed with its session
   * @throws {OperationError} if the server refuses to delete the node
   * @lab 21.4
   */
  async release(): Promise<void> {
    throw new Error('lab 21.4 is not written yet: LockNode.release');
  }

  /** Starts `release` without waiting for it. A failure is logged. */
  releaseInBackground(): void {
    const { log } = this.client.world;
    this.release().catch((error: unknown) => log.warn(`cannot delete the lock node ${this.path}`, error));
  }
}

/**
 * Joins the queue and waits until the lock is acquired. If another client deletes the contender's node before then,
 * rejoins at the back of the queue. It may wait for that node's `release` first, even if `signal` is aborted meanwhile.
 * @returns the node that holds the lock, which the caller must release
 * @throws whatever `createContenderNode` or `waitUntilAcquired` throws, without waiting for a lost connection to come
 * back. The contender's node must still leave the queue as soon as that is possible.
 * @lab 21.4
 */
export async function acquireLock(client: ZooKeeper, lockSpec: LockSpec, signal: AbortSignal): Promise<LockNode> {
  throw new Error('lab 21.4 is not written yet: acquireLock');
}

/**
 * Adds exactly one node to the back of the queue, whenever connections break. It has the name and data from `lockSpec`,
 * and does not outlive the session. A missing directory is created as a container node, which the server may delete at
 * any moment while it is empty.
 * @throws as `waitUntilAcquired` does if `signal` is aborted, and then leaves no node behind
 * @throws {OperationError} SessionExpired, or the error with which the server refuses the node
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
