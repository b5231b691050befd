/** The handle of a claimed queue item. */
import type { Buffer } from 'node:buffer';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { InvalidArgumentError, OperationError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions, pickLimits } from '#10-client-cnxn/requests/call-limits.js';
import type { Op } from '#10-client-cnxn/requests/multi-steps.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CreatedNode } from '#13-curator/protected-create.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { type Grant, HeldLock } from '#21-distributed-lock/held-lock.js';
import { runWithLimits, trackWrite, type WriteStatus } from '#21-distributed-lock/support/run-with-limits.js';

/**
 * An item claimed with `Queue.take`. The claim is a lock: releasing it without calling `done()` returns the item to the
 * queue, in its original position. Another consumer may receive the item before `signal` is aborted, so processing must
 * be idempotent.
 */
export class QueueItem extends HeldLock {
  /** Normally just `[data]`. Curator's `putMulti` stores several parts in one item, and they are completed together. */
  readonly parts: readonly (Buffer | null)[];
  private readonly session: ZooKeeper;
  private readonly nodes: readonly [entry: CreatedNode, claim: CreatedNode];
  /** What is known about the deletion, over all calls to `done`. */
  private readonly deletion: WriteStatus = { isSent: false, outcome: 'notDone' };

  /** @internal */
  constructor(
    grant: Grant,
    session: ZooKeeper,
    nodes: readonly [entry: CreatedNode, claim: CreatedNode],
    parts: readonly (Buffer | null)[],
  ) {
    super(grant);
    this.session = session;
    this.nodes = nodes;
    this.parts = parts;
  }

  /**
   * The data that was passed to `put`.
   * @throws {InvalidArgumentError} if the item has several `parts`, because `done` would delete the others unprocessed
   */
  get data(): Buffer | null {
    const { parts, nodes } = this;
    if (parts.length <= 1) return parts[0] ?? null;
    throw new InvalidArgumentError(`${nodes[0].path} has ${parts.length} parts; read parts instead of data`);
  }

  /**
   * Removes the item from the queue permanently and releases the claim. May be called again after a timeout or an abort.
   * @throws {OperationError} (as a rejection) RequestTimeout; SessionExpired or NoNode if the claim is lost, so that
   * another consumer may get the item. If the error's `outcome` is `unknown`, the item may have been removed.
   * @throws {AbortError} if `signal` is aborted
   * @throws {InvalidArgumentError} (as a rejection) if the item has already been released
   */
  async done(options: CallOptions = {}): Promise<void> {
    const limits = pickLimits(options);
    checkOptions('the options of done', limits, CALL_OPTIONS);
    const { session } = this;
    const { path } = this.nodes[0];
    if (this.isReleased) throw new InvalidArgumentError(`cannot complete ${path}: the item has already been released`);
    await runWithLimits(session, { operation: 'done', path }, limits, (signal, writeStatus) => {
      Object.assign(writeStatus, this.deletion);
      return withRetry(session, () => this.deleteNodes(writeStatus, signal), signal);
    });
    // No need to wait: the claim has been deleted with the item.
    this.release().catch(() => {});
  }

  /** Compares czxids, because names are reused: a claim's by the next consumer, and an entry's in a new directory. */
  private async deleteNodes(writeStatus: WriteStatus, signal: AbortSignal): Promise<void> {
    const { session, nodes, deletion } = this;
    const isPresent = async ({ path, stat }: CreatedNode) =>
      (await session.exists(path, { signal }))?.czxid === stat.czxid;
    const [, hasEntry, hasClaim] = await Promise.all([session.sync('/', { signal }), ...nodes.map(isPresent)]);
    if (!hasEntry && deletion.outcome === 'unknown') return;
    if (!hasEntry || !hasClaim) {
      const failed = { operation: 'done', path: nodes[0].path, ...deletion };
      throw new OperationError(ErrorCode.NoNode, failed, `another client deleted the ${hasEntry ? 'claim' : 'item'}`);
    }
    const steps = nodes.map(({ path }): Op => ({ op: 'delete', path }));
    await trackWrite([deletion, writeStatus], () => session.multi(steps, { signal }));
  }
}
