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
 * Invariant: a leaving member waits only for members that have been admitted. A node that is newer than `ready`, such as
 * that of a restarted process, is still waiting to enter, and may need this member to enter again first.
 *
 * @apache curator.DistributedDoubleBarrier
 */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import { checkArgument } from '#10-client-cnxn/requests/request-arguments.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { catchUp } from '#13-curator/retries/catch-up.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { waitForDeletion } from '#21-distributed-lock/barrier.js';
import { createContenderNode, LockNode, type LockSpec, makePath } from '#21-distributed-lock/lock-internals.js';
import { BarrierMember } from '#21-distributed-lock/support/barrier-member.js';
import { withoutContainers } from '#21-distributed-lock/support/client-view.js';
import { withoutStrayWatches } from '#21-distributed-lock/support/contenders.js';
import { untilDeadline } from '#21-distributed-lock/support/deadline.js';
import { deleteOwnNode } from '#21-distributed-lock/support/delete-own-node.js';
import { READY_NODE, ReadyNode } from '#21-distributed-lock/support/ready-node.js';
import { Recipe } from '#21-distributed-lock/support/recipe.js';
import { parseOptions, RECIPE_OPTIONS, type RecipeOptions } from '#21-distributed-lock/support/recipe-options.js';
import { abortable } from '#21-distributed-lock/support/run-with-limits.js';
import { aString, integerInRange, type OptionSchema } from '#runtime/option-validation.js';

/** Options for `DoubleBarrier`. */
export interface DoubleBarrierOptions extends RecipeOptions {
  /** Stored in this member's node, for diagnostics. Default: an empty string. */
  readonly name?: string;
}

/** Curator names a member's node with a bare UUID. */
const CURATOR_MEMBER = /^[0-9a-f-]{36}$/;

const DOUBLE_BARRIER_OPTIONS: OptionSchema<DoubleBarrierOptions> = { name: aString, ...RECIPE_OPTIONS };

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
  private readonly recipe: Recipe;
  private readonly count: number;
  private readonly name: string;

  /**
   * @param path the parent of the member nodes, created on demand as a persistent node
   * @param count the number of members to wait for. All members must use the same value.
   * @param options a string stands for `{ name }`
   * @throws {InvalidArgumentError} if an argument is invalid
   */
  constructor(client: ZooKeeper, path: string, count: number, options: DoubleBarrierOptions | string = {}) {
    checkArgument('count', count, integerInRange(1, Number.MAX_SAFE_INTEGER));
    const parsed = parseOptions('DoubleBarrier', options, 'name', DOUBLE_BARRIER_OPTIONS);
    this.recipe = new Recipe(client, path, parsed);
    this.count = count;
    this.name = parsed.name ?? '';
  }

  /**
   * Registers this member and waits until `count` members have entered.
   * @returns this member's participation. Call `leave()` on it, or the other members block until this session ends.
   * @throws {OperationError} RequestTimeout or SessionExpired. The member is then withdrawn, but the others may already
   * have counted it and proceeded.
   * @throws {AbortError} if `signal` is aborted
   */
  async enter(limits: CallOptions = {}): Promise<Participation> {
    const { recipe } = this;
    const member = new BarrierMember(recipe.client);
    // Members are lock contenders that never block each other.
    const lockSpec: LockSpec = { directory: recipe.path, name: member.name, data: this.name, blocker: () => null };
    let enteredZxid: bigint | undefined;
    const entered = recipe.wait('enter', limits, async (session, waitLimits) => {
      await member.activate(session, recipe.path, waitLimits.signal);
      const ready = new ReadyNode(session, recipe.path);
      return untilDeadline(waitLimits, async (signal, onBlocked) => {
        const node = await createContenderNode(withoutContainers(session), lockSpec, signal);
        ready.onRegistered();
        enteredZxid ??= node.stat.czxid;
        const lockNode = new LockNode(withoutStrayWatches(session), lockSpec, node);
        const deleted = deletionSignal(session, node.path);
        try {
          await this.waitUntilReady(session, ready, enteredZxid, AbortSignal.any([signal, deleted]), onBlocked);
          return await this.participate(session, member, lockNode, waitLimits.signal);
        } catch (error) {
          lockNode.releaseInBackground();
          // NoNode makes the member enter again.
          throw deleted.aborted ? deleted.reason : error;
        }
      }).finally(() => ready.stopWatching());
    });
    entered.catch(() => member.deactivate());
    return entered;
  }

  private async waitUntilReady(
    session: ZooKeeper,
    ready: ReadyNode,
    enteredZxid: bigint,
    signal: AbortSignal,
    onBlocked: () => void,
  ): Promise<void> {
    const { path } = ready;
    for await (const { type } of session.changes(path, { signal })) {
      if (type === 'NodeCreated') return;
      const [stat, { children }] = await withRetry(
        session,
        () => Promise.all([session.exists(path, { signal }), session.getChildren(this.recipe.path, { signal })]),
        signal,
      );
      // A `ready` node older than ours is left over from members that terminated without leaving.
      if (ready.wasCreated || (stat && stat.mzxid > enteredZxid)) return;
      if (children.filter((name) => name !== READY_NODE).length >= this.count)
        return await withRetry(session, () => ready.create(stat, signal), signal);
      onBlocked();
    }
    // The stream ended because the client was closed. This call throws the matching error.
    await session.exists(path, { signal });
  }

  private async participate(
    session: ZooKeeper,
    member: BarrierMember,
    lockNode: LockNode,
    signal: AbortSignal,
  ): Promise<Participation> {
    const { path } = this.recipe;
    const statOf = (node: string) => withRetry(session, () => session.exists(node, { signal }), signal);
    const [ready, directory, isMember] = await Promise.all([
      statOf(makePath(path, READY_NODE)),
      statOf(path),
      lockNode.waitUntilAcquired(signal),
    ]);
    if (!directory || !isMember) throw nodeDeletedError(lockNode.path);
    // A kazoo member may have deleted `ready` already.
    return new Participation(this.recipe, member, lockNode, ready?.czxid ?? directory.pzxid);
  }
}

/** A member's participation in one round of a `DoubleBarrier`, from `enter()` to `leave()`. */
export class Participation {
  private readonly recipe: Recipe;
  private readonly member: BarrierMember;
  private readonly lockNode: LockNode;
  /**
   * The other members of this round, fixed by the first listing in `leave()`. Later arrivals belong to the next round.
   */
  private otherMembers: readonly string[] | null = null;
  /** Nodes created after this zxid belong to a later round. Curator and kazoo use the same names in every round. */
  private roundZxid: bigint;
  /** The same limit for Curator's members, which join a round without waiting for as long as `ready` exists. */
  private curatorZxid: bigint;
  private removal: Promise<void> | null = null;

  /** @internal */
  constructor(recipe: Recipe, member: BarrierMember, lockNode: LockNode, roundZxid: bigint) {
    this.recipe = recipe;
    this.member = member;
    this.lockNode = lockNode;
    this.roundZxid = roundZxid;
    this.curatorZxid = roundZxid;
  }

  /** Aborted when this member's connection is lost or its node is deleted. It can be late, like `HeldLock.signal`. */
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
    const { recipe, lockNode } = this;
    const ownName = lockNode.path.slice(lockNode.path.lastIndexOf('/') + 1);
    const left = recipe.wait('leave', limits, async (session, waitLimits) => {
      const { signal } = waitLimits;
      await catchUp(session, signal);
      for (;;) {
        const otherMembers = await this.remainingMembers(session, ownName, signal);
        const [first, last] = [otherMembers[0], otherMembers.at(-1)];
        if (first === undefined || last === undefined) break;
        if (ownName > first) await abortable(this.removeOwnNode(), signal);
        const awaited = ownName < first ? last : first;
        const maxCzxid = CURATOR_MEMBER.test(awaited) ? this.curatorZxid : this.roundZxid;
        if (!(await waitForDeletion(session, makePath(recipe.path, awaited), waitLimits, maxCzxid))) return null;
        this.otherMembers = otherMembers.filter((name) => name !== awaited);
      }
      // `ready` goes first, because the next round can start as soon as the last member's node is gone.
      const deleteReady = () =>
        deleteOwnNode(session, makePath(recipe.path, READY_NODE), ({ czxid }) => czxid <= this.roundZxid);
      await abortable(withRetry(session, deleteReady, signal), signal);
      return abortable(this.removeOwnNode(), signal);
    });
    await left.finally(() => this.member.deactivate());
  }

  private removeOwnNode(): Promise<void> {
    this.removal ??= this.lockNode.release();
    return this.removal;
  }

  /** @returns the sorted node names of the other members of this round that have not left yet */
  private async remainingMembers(session: ZooKeeper, ownName: string, signal: AbortSignal): Promise<string[]> {
    const { path } = this.recipe;
    const readReady = () => session.exists(makePath(path, READY_NODE), { signal });
    const list = () => session.getChildren(path, { signal }).catch(ignoreNoNode);
    const [ready, listing] = await Promise.all([
      this.otherMembers === null && withRetry(session, readReady, signal),
      withRetry(session, list, signal),
    ]);
    if (!listing) return [];
    const { children, stat } = listing;
    // The round cannot end while this member's node exists, so a newer `ready` has admitted further members to it.
    if (ready && children.includes(ownName)) {
      this.roundZxid = ready.czxid;
      this.curatorZxid = stat.pzxid;
    }
    this.otherMembers ??= children.filter((name) => name !== READY_NODE && name !== ownName);
    return this.otherMembers.filter((name) => children.includes(name)).sort();
  }
}

/** Returns a signal that is aborted when a member's node is deleted. That deletion also consumes the watch. */
function deletionSignal(session: ZooKeeper, path: string): AbortSignal {
  const controller = new AbortController();
  const setWatch = (): void => {
    withRetry(session, () => session.getData(path, { watch })).catch((error: unknown) => {
      if (hasErrorCode(error, ErrorCode.NoNode)) controller.abort(error);
    });
  };
  const watch: Watcher = ({ type }) => {
    if (type === 'NodeDeleted') controller.abort(nodeDeletedError(path));
    if (type === 'NodeDataChanged') setWatch();
  };
  setWatch();
  return controller.signal;
}

const nodeDeletedError = (path: string): KeeperException =>
  new KeeperException(ErrorCode.NoNode, path, "the member's node was deleted");
