/**
 * The semaphore recipe: a lock with a fixed number of leases. Interoperates with Curator.
 *
 *     /printers/locks    a mutex; only its holder may request a lease
 *     /printers/leases   one node per granted lease, plus one for the next waiter
 *
 * The mutex ensures that only one client watches the leases, so returning a lease causes no herd effect.
 *
 * With `format: 'kazoo'`, the mutex is `/printers-__lock__` and the leases are the children of `/printers`. A kazoo
 * client counts them and then creates its own, which has no sequence number.
 *
 * @apache curator.InterProcessSemaphoreV2
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { parentOf } from '#06-network-protocol/znode/paths.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import { checkArgument } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { Grant, HeldLock } from '#21-distributed-lock/held-lock.js';
import { type LockNode, makePath, sortBySequence } from '#21-distributed-lock/lock-internals.js';
import {
  type ContenderSpec,
  contend,
  fifoSpec,
  KAZOO_LOCK_NAME,
  listChildren,
  readContenders,
  readHolders,
} from '#21-distributed-lock/support/contenders.js';
import { untilDeadline, type WaitLimits } from '#21-distributed-lock/support/deadline.js';
import { nullOnTimeout, Recipe } from '#21-distributed-lock/support/recipe.js';
import { LOCK_OPTIONS, type LockOptions, parseOptions } from '#21-distributed-lock/support/recipe-options.js';
import { abortable } from '#21-distributed-lock/support/run-with-limits.js';
import { integerInRange } from '#runtime/option-validation.js';

const LOCK_NAME = 'lock-';
const LEASE_NAME = 'lease-';

/**
 * A fair distributed counting semaphore: at most `count` leases are held at a time. A lease is a `HeldLock`.
 * @example
 * ```ts
 * const printers = new Semaphore(client, '/printers', 3);
 * await using lease = await printers.acquire({ timeoutMs: 60_000 });
 * await print(page, lease.signal);
 * ```
 */
export class Semaphore {
  private readonly recipe: Recipe;
  private readonly count: number;
  private readonly isKazoo: boolean;
  private readonly mutex: ContenderSpec;
  private readonly leases: ContenderSpec;

  /**
   * @param path the root of the semaphore's nodes, created on demand
   * @param count the number of leases. All clients must use the same value.
   * @param options a string stands for `{ holder }`. All clients must use the same `format`.
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, count: number, options: LockOptions | string = {}) {
    checkArgument('count', count, integerInRange(1, Number.MAX_SAFE_INTEGER));
    const parsed = parseOptions('Semaphore', options, 'holder', LOCK_OPTIONS);
    this.recipe = new Recipe(client, path, parsed);
    this.count = count;
    this.isKazoo = parsed.format === 'kazoo';
    this.mutex = this.isKazoo
      ? fifoSpec(`${path}-${KAZOO_LOCK_NAME}`, KAZOO_LOCK_NAME, [KAZOO_LOCK_NAME], parsed)
      : { ...fifoSpec(makePath(path, 'locks'), LOCK_NAME, [LOCK_NAME], parsed), root: path };
    this.leases = {
      ...this.mutex,
      directory: this.isKazoo ? path : makePath(path, 'leases'),
      name: LEASE_NAME,
      watchesAllChildren: true,
      blocker: (names, ownName) => {
        const leases = this.sortLeases(names);
        return leases[leases.indexOf(ownName) - count] ?? null;
      },
    };
  }

  /**
   * Waits for a free lease and acquires it. Waiters get their leases in FIFO order, but a call that cannot wait any
   * longer takes a lease that is free at that moment.
   * @param limits `timeoutMs: 0` does not wait at all
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   * @throws {InvalidArgumentError} (as a rejection) if the format is `kazoo` and the node records another count
   */
  acquire(limits: CallOptions = {}): Promise<HeldLock> {
    return this.recipe.acquire('acquire', limits, async (session, waitLimits) => {
      const { signal, deadline } = waitLimits;
      if (this.isKazoo) await withRetry(session, () => this.recordCount(session, signal), signal);
      const mayWait = !deadline.aborted;
      let lease = mayWait ? await this.waitForLease(session, waitLimits) : null;
      // Many waiters can time out together, so their last attempt reads before it writes.
      if (!lease && (!mayWait || (await this.hasVacancy(session, signal))))
        lease = await this.takeFreeLease(session, waitLimits);
      return lease && new HeldLock(new Grant(this.recipe, 'lease', lease));
    });
  }

  /** Like `acquire`, but returns null if no lease is free within `timeoutMs` (default: 0). See `Mutex.tryAcquire`. */
  tryAcquire(limits: CallOptions = {}): Promise<HeldLock | null> {
    return nullOnTimeout(limits, (limited) => this.acquire(limited));
  }

  /** Returns the `holder` of each lease. */
  holders(limits: CallOptions = {}): Promise<string[]> {
    return this.recipe.inspect('holders', limits, (session, signal) => this.readLeases(session, signal));
  }

  /** Returns the `holder` of each lease, followed by that of each waiter in queue order. */
  contenders(limits: CallOptions = {}): Promise<string[]> {
    const { directory, name } = this.mutex;
    return this.recipe.inspect('contenders', limits, async (session, signal) => {
      const lists = [this.readLeases(session, signal), readContenders(session, directory, [name], signal)];
      return (await Promise.all(lists)).flat();
    });
  }

  private async waitForLease(session: ZooKeeper, limits: WaitLimits): Promise<LockNode | null> {
    const mutexNode = await contend(session, this.mutex, limits);
    if (!mutexNode) return null;
    try {
      if (this.isKazoo && !(await this.waitForVacancy(session, limits))) return null;
      return await contend(session, this.leases, limits);
    } finally {
      mutexNode.releaseInBackground();
    }
  }

  /** Skips the mutex, which can be busy while leases are free. The sequence numbers alone decide who gets a lease. */
  private async takeFreeLease(session: ZooKeeper, limits: WaitLimits): Promise<LockNode | null> {
    const { signal } = limits;
    const lease = await contend(session, this.leases, limits);
    if (!lease) return null;
    try {
      if (await this.isConfirmed(lease, session, signal)) return lease;
    } catch (error) {
      lease.releaseInBackground();
      throw error;
    }
    await abortable(lease.release(), signal);
    return null;
  }

  /** A kazoo client may have counted the leases before ours existed. It holds the mutex until it has created its own. */
  private async isConfirmed(lease: LockNode, session: ZooKeeper, signal: AbortSignal): Promise<boolean> {
    const { mutex, leases } = this;
    const waiters = await listChildren(session, mutex.directory, signal);
    const names = this.sortLeases(await listChildren(session, leases.directory, signal));
    const ownName = lease.path.slice(lease.path.lastIndexOf('/') + 1);
    return names.indexOf(ownName) < this.count - (waiters.some(isKazooNode) ? 1 : 0);
  }

  /** kazoo reports every child as a lease holder, so a waiter must not create its node early. */
  private waitForVacancy(session: ZooKeeper, limits: WaitLimits): Promise<true | null> {
    const { directory } = this.leases;
    return untilDeadline<true>(limits, async (signal, onBlocked) => {
      if (await this.hasVacancy(session, signal)) return true;
      onBlocked();
      for await (const _ of session.changes(directory, { signal })) if (await this.hasVacancy(session, signal)) break;
      return true;
    });
  }

  private async hasVacancy(session: ZooKeeper, signal: AbortSignal): Promise<boolean> {
    return (await listChildren(session, this.leases.directory, signal)).length < this.count;
  }

  /** kazoo stores the number of leases in their parent, and refuses to run with another number. */
  private async recordCount(session: ZooKeeper, signal: AbortSignal): Promise<void> {
    const { path } = this.recipe;
    const node = await session.getData(path, { signal }).catch(ignoreNoNode);
    if (node) {
      const recorded = String(node.data);
      if (!/^\d+$/.test(recorded) || Number(recorded) === this.count) return;
      throw new InvalidArgumentError(`the semaphore ${path} has ${recorded} leases, not ${this.count}`);
    }
    await session.ensurePath(parentOf(path), { signal });
    try {
      await session.create(path, String(this.count), { signal });
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
      await this.recordCount(session, signal);
    }
  }

  private async readLeases(session: ZooKeeper, signal: AbortSignal): Promise<string[]> {
    const { directory } = this.leases;
    const names = this.sortLeases(await listChildren(session, directory, signal));
    return readHolders(session, directory, names.slice(0, this.count), signal);
  }

  /** kazoo's leases come first, because kazoo creates only those that it holds. */
  private sortLeases(names: readonly string[]): string[] {
    const numbered = sortBySequence(names, [LEASE_NAME]);
    return [...(this.isKazoo ? names : numbered).filter(isKazooNode), ...numbered.filter((name) => !isKazooNode(name))];
  }
}

/** Curator and Zoowalk use protected creates, in either format. */
const isKazooNode = (name: string): boolean => !name.startsWith('_c_');
