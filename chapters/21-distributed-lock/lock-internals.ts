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
 * Returns the contenders in the order in which they joined the queue. Sorting by name would order them by UUID.
 * @param lockNames the lock names that identify contenders. Any other node is omitted.
 * @lab 21.1
 */
export function sortBySequence(names: readonly string[], lockNames: readonly string[]): string[] {
  return parseContenders(names, lockNames).map(({ name }) => name);
}

/**
 * Returns the node to wait for: the last contender with a sequence number below `number`, or null if there is none.
 * That is not always `number - 1`, because contenders that leave the queue leave gaps.
 * @param lockNames the lock names of the contenders that can block the waiter, such as only the writers for a reader
 * @lab 21.1
 */
export function findPredecessor(
  number: number | null,
  names: readonly string[],
  lockNames: readonly string[],
): string | null {
  return parseContenders(names, lockNames).findLast((contender) => contender.number < (number ?? 0))?.name ?? null;
}

/** @lab 21.1 helper */
function parseContenders(names: readonly string[], lockNames: readonly string[]): { name: string; number: number }[] {
  const contenders: { name: string; number: number }[] = [];
  for (const name of names) {
    for (const lockName of lockNames) {
      const number = sequenceNumberOf(name, lockName);
      if (number !== null) contenders.push({ name, number });
    }
  }
  return contenders.sort((a, b) => a.number - b.number);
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
   * Waits until no other contender blocks this one. It lists the queue again after every wakeup, because a predecessor
   * that disappears may have given up or crashed without ever holding the lock.
   * @returns true once the lock is held, or false if another client has deleted this contender's node
   * @throws the reason of `signal` or an `AbortError`, if it is aborted
   * @throws {OperationError} SessionExpired, NoAuth, or NoNode if the directory is gone
   * @lab 21.2
   */
  async waitUntilAcquired(signal: AbortSignal): Promise<boolean> {
    const { client, lockSpec } = this;
    const ownName = nodeNameOf(this.path);
    const onAbort = (): void => this.wake();
    signal.addEventListener('abort', onAbort);
    try {
      for (;;) {
        signal.throwIfAborted();
        // Set up the wakeup before reading, so that no later event is missed.
        const wakeup = new Promise<void>((resolve) => {
          this.wake = resolve;
        });
        const names = await withRetry(client, () => this.listContenders(signal), signal);
        if (!names.includes(ownName)) return false;
        const blocker = lockSpec.blocker(names, ownName);
        if (blocker !== null) await this.waitForPredecessor(blocker, wakeup, signal);
        // Zoowalk only: the list may come from a read-only server, which would not know that the session has expired.
        else if (client.status !== 'connected') await client.until('connected', { signal });
        else {
          this.isHeld = true;
          return true;
        }
      }
    } finally {
      signal.removeEventListener('abort', onAbort);
    }
  }

  /** @lab 21.2 helper */
  private async waitForPredecessor(name: string, wakeup: Promise<void>, signal: AbortSignal): Promise<void> {
    const { client, lockSpec } = this;
    const path = makePath(lockSpec.directory, name);
    // Capture the current resolver. Removing a watch also invokes it, and that must not wake a later wait.
    const { wake } = this;
    const watch = (): void => wake();
    try {
      // Use `getData`, not `exists`, which would leak a watch if the node has already been deleted.
      await withRetry(client, () => client.getData(path, { watch, signal }), signal);
      await wakeup;
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
    } finally {
      // This fails harmlessly if the watch has already fired.
      client.removeWatches(path, { watch, local: true }).catch(() => {});
    }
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
   * The fencing token (Zoowalk only): the zxid that created this node. Contenders acquire the lock in order of
   * creation, and unlike sequence numbers, zxids keep increasing when the directory is deleted and created again.
   *
   * @lab 21.3
   */
  get token(): bigint {
    return this.stat.czxid;
  }

  /**
   * Tells the holder to stop (Zoowalk only). It is aborted when the connection or the session is lost, the node is
   * deleted or the lock is released, and stays aborted even if the client reconnects.
   *
   * @lab 21.3
   */
  get signal(): AbortSignal {
    // A process that resumes from a pause may get here before any status listener has run.
    this.onStatusChange(this.client.status);
    return this.controller.signal;
  }

  /**
   * Warns the holder, or wakes the waiter, as soon as the connection is lost. Waiting for the expiry would be too late,
   * because a disconnected client may learn of it only after another client has acquired the lock.
   *
   * @lab 21.3
   */
  private onStatusChange(status: SessionStatus): void {
    if (status === 'suspended')
      this.invalidate(ErrorCode.ConnectionLoss, 'the connection was lost and the session may expire');
    if (status === 'lost') this.invalidate(ErrorCode.SessionExpired, 'the session has ended');
  }

  /**
   * Releases the lock or leaves the queue by deleting the node. The delete is retried across connection losses, because
   * a node that stayed behind would block the queue for as long as the session lives.
   * @throws {OperationError} if the server refuses to delete the node
   * @lab 21.4
   */
  async release(): Promise<void> {
    this.unsubscribe();
    // Stop the work under the lock before the delete lets the next holder start.
    this.invalidate(ErrorCode.NoNode, 'the lock was released');
    try {
      await guaranteedDelete(this.client, this.path);
    } catch (error) {
      // If the session has ended, the node goes away with it.
      if (this.client.status !== 'lost') throw error;
    }
  }

  /** Starts `release` without waiting for it. A failure is logged. */
  releaseInBackground(): void {
    const { log } = this.client.world;
    this.release().catch((error: unknown) => log.warn(`cannot delete the lock node ${this.path}`, error));
  }
}

/**
 * Joins the queue and waits until the lock is acquired. If another client deletes the contender's node before then, it
 * rejoins at the back of the queue.
 * @returns the node that holds the lock, for the caller to release
 * @throws any error from `createContenderNode` or `waitUntilAcquired`
 * @lab 21.4
 */
export async function acquireLock(client: ZooKeeper, lockSpec: LockSpec, signal: AbortSignal): Promise<LockNode> {
  for (;;) {
    const lockNode = new LockNode(client, lockSpec, await createContenderNode(client, lockSpec, signal));
    try {
      if (await lockNode.waitUntilAcquired(signal)) return lockNode;
      lockNode.releaseInBackground();
    } catch (error) {
      // The client may be disconnected, and a caller that has given up should not wait for it to reconnect.
      lockNode.releaseInBackground();
      throw error;
    }
  }
}

/**
 * Adds an ephemeral sequential node to the back of the queue. The create is protected, because a blind retry after a
 * connection loss could add a second node, which would block the queue for as long as the session lives.
 * @throws the reason of `signal` or an `AbortError`, if it is aborted
 * @throws {OperationError} SessionExpired, or the error with which the server refuses the node
 * @lab 21.4
 */
export async function createContenderNode(
  client: ZooKeeper,
  lockSpec: LockSpec,
  signal: AbortSignal,
): Promise<CreatedNode> {
  const { directory, name, data } = lockSpec;
  for (;;) {
    try {
      const mode = CreateMode.ephemeralSequential;
      return await protectedCreate(client, makePath(directory, name), data, { mode, signal });
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
    }
    // The server may delete the empty container again before the next create, hence the loop.
    await withRetry(client, () => client.ensurePath(directory, { mode: CreateMode.container, signal }), signal);
  }
}

export const makePath = (directory: string, name: string): string => `${directory === '/' ? '' : directory}/${name}`;

const nodeNameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
