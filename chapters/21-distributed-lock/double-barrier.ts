/**
 * The double barrier recipe: a group of processes starts and finishes a computation together. Interoperates with
 * Curator and kazoo.
 *
 *     /migration/<unique name>   ephemeral, one per member that has entered and not yet left
 *     /migration/ready           created once enough members have entered
 *
 * To enter, all members watch `ready`, so they are notified only when they can proceed. To leave, each member deletes
 * its node and waits for the lowest node to be deleted. The owner of the lowest node waits for the highest one instead,
 * and leaves last.
 *
 * @apache curator.DistributedDoubleBarrier
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { checkArgument, checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { ANY_VERSION, type ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { hasErrorCode, ignoreNoNode, withRetry } from '#13-curator/retry-loop.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { createContenderNode, LockNode, type LockSpec, makePath } from '#21-distributed-lock/lock-internals.js';
import { abortable, runWithLimits } from '#21-distributed-lock/support/run-with-limits.js';
import { aString, integerInRange } from '#runtime/option-validation.js';

const READY_NODE = 'ready';

/**
 * A distributed double barrier. No member starts until `count` members have entered, and none finishes until all are
 * ready to leave. The barrier can be reused for any number of rounds.
 * @example
 * ```ts
 * const barrier = new DoubleBarrier(client, '/migration', 3);
 * for (const step of steps) {
 *   const participation = await barrier.enter(); // waits for three members
 *   await run(step, participation.signal);
 *   await participation.leave(); // waits until all have finished the step
 * }
 * ```
 */
export class DoubleBarrier {
  private readonly client: ZooKeeper;
  private readonly count: number;
  private readonly lockSpec: LockSpec;

  /**
   * @param path the parent of the member nodes, created on demand
   * @param count the number of members to wait for. All members must use the same value.
   * @param name stored in this member's node, for diagnostics
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, count: number, name = '') {
    checkArgument('count', count, integerInRange(1, Number.MAX_SAFE_INTEGER));
    checkArgument('name', name, aString);
    this.client = client;
    this.count = count;
    // Member nodes are lock contenders that never block each other.
    this.lockSpec = { directory: checkedPath(path), name: 'member-', data: name, blocker: () => null };
  }

  /**
   * Registers this member and waits until `count` members have entered.
   * @returns this member's participation. Call `leave()` on it, or the other members block until this session ends.
   * @throws {OperationError} RequestTimeout or SessionExpired. The member is then withdrawn, but the others may already
   * have counted it and proceeded.
   * @throws {AbortError} if `signal` is aborted
   */
  async enter(limits: CallOptions = {}): Promise<Participation> {
    checkOptions('the options of enter', limits, CALL_OPTIONS);
    const { client, lockSpec } = this;
    return runWithLimits(client, { operation: 'enter', path: lockSpec.directory }, limits, async (signal) => {
      for (;;) {
        const lockNode = new LockNode(client, lockSpec, await createContenderNode(client, lockSpec, signal));
        try {
          await this.waitUntilReady(lockNode, signal);
          if (await lockNode.waitUntilAcquired(signal)) return new Participation(client, lockSpec.directory, lockNode);
          // Another client deleted our node, so enter again.
          await lockNode.release();
        } catch (error) {
          lockNode.releaseInBackground();
          throw error;
        }
      }
    });
  }

  private async waitUntilReady({ token }: LockNode, signal: AbortSignal): Promise<void> {
    const { client, lockSpec, count } = this;
    const path = makePath(lockSpec.directory, READY_NODE);
    for await (const { type } of client.changes(path, { signal })) {
      if (type === 'NodeCreated') return;
      const [ready, { children }] = await withRetry(
        client,
        () => Promise.all([client.exists(path, { signal }), client.getChildren(lockSpec.directory, { signal })]),
        signal,
      );
      // A `ready` node older than ours is left over from members that terminated without leaving.
      if (ready && ready.mzxid > token) return;
      if (children.filter((name) => name !== READY_NODE).length < count) continue;
      await withRetry(client, () => this.signalReady(path, signal), signal);
      return;
    }
    // The stream ended because the client was closed. This call throws the matching error.
    await client.exists(path, { signal });
  }

  /** Creates `ready`, or writes to it if it already exists. Either way, the watches of all waiters fire. */
  private async signalReady(path: string, signal: AbortSignal): Promise<void> {
    const { client } = this;
    try {
      await client.create(path, '', { signal });
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.NodeExists)) throw error;
      await client.setData(path, '', ANY_VERSION, { signal }).catch(ignoreNoNode);
    }
  }
}

/** A member's participation in one round of a `DoubleBarrier`, from `enter()` to `leave()`. */
export class Participation {
  private readonly client: ZooKeeper;
  private readonly directory: string;
  private readonly lockNode: LockNode;
  /**
   * The other members of this round, fixed by the first listing in `leave()`. Later arrivals belong to the next round.
   */
  private otherMembers: readonly string[] | null = null;
  private removal: Promise<void> | null = null;

  constructor(client: ZooKeeper, directory: string, lockNode: LockNode) {
    this.client = client;
    this.directory = directory;
    this.lockNode = lockNode;
  }

  /** Aborted as soon as the others may proceed without this member: when its connection is lost, or when it leaves. */
  get signal(): AbortSignal {
    return this.lockNode.signal;
  }

  /**
   * Waits until every other member has called `leave()` or lost its session. May be called again after a timeout or an
   * abort.
   * @throws {OperationError} RequestTimeout or SessionExpired
   * @throws {AbortError} if `signal` is aborted
   */
  async leave(limits: CallOptions = {}): Promise<void> {
    checkOptions('the options of leave', limits, CALL_OPTIONS);
    const { client, directory, lockNode } = this;
    const ownName = lockNode.path.slice(directory.length).replace('/', '');
    const waitForDeletion = (name: string, signal: AbortSignal) =>
      new Barrier(client, makePath(directory, name)).wait({ signal });
    await runWithLimits(client, { operation: 'leave', path: directory }, limits, async (signal) => {
      for (;;) {
        const otherMembers = await this.listRemainingMembers(ownName, signal);
        const [first, last] = [otherMembers[0], otherMembers.at(-1)];
        if (first === undefined || last === undefined) break;
        if (ownName < first) {
          await waitForDeletion(last, signal);
        } else {
          await abortable(this.removeOwnNode(), signal);
          await waitForDeletion(first, signal);
        }
      }
      await abortable(this.removeOwnNode(), signal);
      await withRetry(
        client,
        () => client.delete(makePath(directory, READY_NODE), ANY_VERSION, { signal }),
        signal,
      ).catch(ignoreNoNode);
    });
  }

  private removeOwnNode(): Promise<void> {
    this.removal ??= this.lockNode.release();
    return this.removal;
  }

  /** @returns the sorted node names of the other members of this round that have not left yet */
  private async listRemainingMembers(ownName: string, signal: AbortSignal): Promise<string[]> {
    const { client, directory } = this;
    const listChildren = () => withRetry(client, () => client.getChildren(directory, { signal }), signal);
    // The parent is a container node, so the server may have deleted it once it became empty.
    const children = (await listChildren().catch(ignoreNoNode))?.children ?? [];
    this.otherMembers ??= children.filter((name) => name !== READY_NODE && name !== ownName);
    return this.otherMembers.filter((name) => children.includes(name)).sort();
  }
}
