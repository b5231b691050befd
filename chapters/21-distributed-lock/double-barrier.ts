/**
 * A barrier before something that several programs do together, and one behind it. Programs with Curator and kazoo share it:
 *
 *     /migration/<a name of its own>   ephemeral, one for each that has come and not left yet
 *     /migration/ready                 is created when enough have come
 *
 * All wait for the one node `ready`, so nobody is woken who can't go on. Who leaves deletes its node and waits for the first
 * one, whose owner waits for the last one, and so is the last to go.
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
 * Lets several programs begin something together, and end it together.
 * @example
 * ```ts
 * const barrier = new DoubleBarrier(client, '/migration', 3);
 * for (const step of steps) {
 *   const together = await barrier.enter(); // until three have come
 *   await run(step, together.signal);
 *   await together.leave(); // until all have done it
 * }
 * ```
 */
export class DoubleBarrier {
  private readonly client: ZooKeeper;
  private readonly count: number;
  private readonly lockSpec: LockSpec;

  /**
   * @param path the directory of those who have come; it is created when it is needed
   * @param count how many have to come; all programs must say the same
   * @param name what stands in the node of this one, for people who look
   * @throws {InvalidArgumentError}
   */
  constructor(client: ZooKeeper, path: string, count: number, name = '') {
    checkArgument('count', count, integerInRange(1, Number.MAX_SAFE_INTEGER));
    checkArgument('name', name, aString);
    this.client = client;
    this.count = count;
    // Its places are those of a line in which nobody waits for another one.
    this.lockSpec = { directory: checkedPath(path), name: 'member-', data: name, blocker: () => null };
  }

  /**
   * Waits until so many have come.
   * @returns the part that this one has in it. Who never leaves holds up all who want to
   * @throws {OperationError} RequestTimeout; SessionExpired. It has not come then, though others may have gone on with it
   * @throws {AbortError}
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
          // Somebody has deleted the node: it comes once more.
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
      // One that is older was left by others, who have ended without leaving.
      if (ready && ready.mzxid > token) return;
      if (children.filter((name) => name !== READY_NODE).length < count) continue;
      await withRetry(client, () => this.signalReady(path, signal), signal);
      return;
    }
    // The client was closed, and says so.
    await client.exists(path, { signal });
  }

  /** Whether it is there already or not, all who wait hear of it. */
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

/** What somebody has who has come through a double barrier, until it leaves. */
export class Participation {
  private readonly client: ZooKeeper;
  private readonly directory: string;
  private readonly lockNode: LockNode;
  /** Who has to leave, too; known from the first look on. Others who come later belong to the next round. */
  private otherMembers: readonly string[] | null = null;
  private removal: Promise<void> | null = null;

  constructor(client: ZooKeeper, directory: string, lockNode: LockNode) {
    this.client = client;
    this.directory = directory;
    this.lockNode = lockNode;
  }

  /** Is aborted as soon as the others may go on without this one, since its connection is lost; and when it leaves. */
  get signal(): AbortSignal {
    return this.lockNode.signal;
  }

  /**
   * Waits until all others want to leave, too, or have ended. May be called again when it was given up.
   * @throws {OperationError} RequestTimeout; SessionExpired
   * @throws {AbortError}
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

  /** @returns who of the others is still there, in their order */
  private async listRemainingMembers(ownName: string, signal: AbortSignal): Promise<string[]> {
    const { client, directory } = this;
    const listChildren = () => withRetry(client, () => client.getChildren(directory, { signal }), signal);
    // The directory goes by itself when nobody is in it any more.
    const children = (await listChildren().catch(ignoreNoNode))?.children ?? [];
    this.otherMembers ??= children.filter((name) => name !== READY_NODE && name !== ownName);
    return this.otherMembers.filter((name) => children.includes(name)).sort();
  }
}
