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
import { guaranteedDelete, hasErrorCode, withRetry } from '#13-curator/retry-loop.js';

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
 * Returns the contenders in queue order, earliest first. Each name starts with a random ID that is unrelated to that
 * order.
 * @param names all children of a directory, unsorted
 * @param lockNames the lock names that identify contenders. Any other node is omitted.
 * @lab 21.1
 */
export function sortBySequence(names: readonly string[], lockNames: readonly string[]): string[] {
  return parseContenders(names, lockNames).map(({ name }) => name);
}

/**
 * Returns the one node to wait for: the last contender that joined the queue before sequence number `number`.
 * @param number the waiter's sequence number, or null if it has none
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
   * Waits until this contender holds the lock. Lists the contenders, waits for the one that blocks it, and then lists
   * them again, because the blocker may have left the queue without ever holding the lock. The departure of any other
   * contender must not wake it. The contender keeps its position across a connection loss. It acquires the lock only
   * while the client's status is `connected`, because a read-only server also answers reads.
   * @returns true once the lock is held, or false if another client has deleted this contender's node
   * @throws the reason of `signal`, as soon as it is aborted
   * @throws {OperationError} SessionExpired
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

  /** Lists the directory's children. Also sets a watch on this contender's node, pipelined in the same round trip. */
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
    if (this.isHeld) this.controller.abort(new KeeperException(code, this.path, reason));
    this.wake();
  }

  /**
   * The fencing token: a number that is higher for every later holder of the lock, even if the directory has been
   * deleted and recreated in between.
   *
   * @lab 21.3
   */
  get token(): bigint {
    return this.stat.czxid;
  }

  /**
   * Aborted as soon as another client may hold the lock: when the connection is lost, the node is deleted, or the lock
   * is released. The getter must reflect the client's status at the time of the call, because a process that resumes
   * from a pause may read it before any status listener has run.
   *
   * @lab 21.3
   */
  get signal(): AbortSignal {
    this.onStatusChange(this.client.status);
    return this.controller.signal;
  }

  /**
   * Called when the client's status has changed, or may have. Calls `invalidate` if the lock could be lost in this
   * status.
   *
   * @lab 21.3
   */
  private onStatusChange(status: SessionStatus): void {
    if (status === 'suspended')
      this.invalidate(ErrorCode.ConnectionLoss, 'the connection was lost and the session may expire');
    if (status === 'lost') this.invalidate(ErrorCode.SessionExpired, 'the session has ended');
  }

  /**
   * Releases the lock or leaves the queue, so that the next contender can proceed. Must succeed despite connection
   * loss.
   * @returns a promise that resolves once the node is gone, either deleted or removed with its session
   * @lab 21.4
   */
  async release(): Promise<void> {
    this.unsubscribe();
    this.invalidate(ErrorCode.NoNode, 'the lock was released');
    try {
      await guaranteedDelete(this.client, this.path);
    } catch (error) {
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
 * Joins the queue and waits until the lock is acquired. If another client deletes the contender's node before then,
 * rejoins at the back of the queue.
 * @returns the node that holds the lock, which the caller must release
 * @throws whatever `waitUntilAcquired` throws, in which case the contender's node must not remain in the queue
 * @lab 21.4
 */
export async function acquireLock(client: ZooKeeper, lockSpec: LockSpec, signal: AbortSignal): Promise<LockNode> {
  for (;;) {
    const lockNode = new LockNode(client, lockSpec, await createContenderNode(client, lockSpec, signal));
    try {
      if (await lockNode.waitUntilAcquired(signal)) return lockNode;
      await lockNode.release();
    } catch (error) {
      lockNode.releaseInBackground();
      throw error;
    }
  }
}

/**
 * Creates exactly one contender node, even if the reply to the create is lost. If the directory does not exist, creates
 * it as a container node, which the server deletes some time after it becomes empty.
 *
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
    await withRetry(client, () => client.ensurePath(directory, { mode: CreateMode.container, signal }), signal);
  }
}

export const makePath = (directory: string, name: string): string => `${directory === '/' ? '' : directory}/${name}`;

const nodeNameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
