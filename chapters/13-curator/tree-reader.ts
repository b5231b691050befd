/**
 * Performs the reads and owns the watches of a cache. One persistent watch covers the whole subtree. Servers before 3.6
 * support only one-shot watches, so on those each read sets its own.
 *
 * A reply to a read that was issued on an earlier connection is discarded, because it may be newer than the cached
 * state of the node's ancestors.
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CachedNode } from '#13-curator/cache-changes.js';
import type { TreeSource } from '#13-curator/cached-tree.js';
import { isTransientError } from '#13-curator/retry.js';
import { hasErrorCode, withRetry } from '#13-curator/retry-loop.js';
import { Fifo } from '#runtime/fifo.js';

/** Bounds the reads in flight, because the client is shared with the rest of the application. */
const MAX_IN_FLIGHT = 1000;

export class TreeReader implements TreeSource {
  /** Set when a read fails or its reply is discarded, so that it must be retried. */
  hasFailedReads = false;
  private readonly client: ZooKeeper;
  private readonly root: string;
  private readonly isRecursive: boolean;
  private readonly listener: (event: WatchedEvent) => void;
  private usesOneShotWatches = false;
  private connectionGeneration = 0;
  private inFlight = 0;
  private readonly waiters = new Fifo<() => void>();
  private isClosed = false;

  /** @param listener receives watch events, starting with a session event once the watch is set */
  constructor(client: ZooKeeper, root: string, isRecursive: boolean, listener: (event: WatchedEvent) => void) {
    this.client = client;
    this.root = root;
    this.isRecursive = isRecursive;
    this.listener = listener;
  }

  /** @throws {OperationError} (as a rejection) if the session has ended */
  async setWatch(): Promise<void> {
    const { client, root, isRecursive, onEvent } = this;
    try {
      await withRetry(client, () => client.addWatch(root, { recursive: isRecursive, watch: onEvent }));
      if (this.isClosed) this.close();
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.Unimplemented)) throw error;
      this.usesOneShotWatches = true;
    }
    onEvent({ type: 'None', state: client.state, path: null });
  }

  close(): void {
    this.isClosed = true;
    // Not awaited: a failure means that the session has ended, which removes the watch anyway.
    this.client.removeWatches(this.root, { watch: this.onEvent, local: true }).catch(() => {});
  }

  async readNode(path: string): Promise<CachedNode | null | undefined> {
    const { client, onEvent: watch } = this;
    if (!this.usesOneShotWatches) return this.throttledRead(() => client.getData(path));
    const [children, stat, node] = await Promise.all([
      // Sent first, so that the Stat from getData counts every child created before this watch was set.
      this.isRecursive ? this.throttledRead(() => client.getChildren(path, { watch })) : null,
      // Only exists can set a watch on a node that does not exist.
      path === this.root ? this.throttledRead(() => client.exists(path, { watch })) : null,
      this.throttledRead(() => client.getData(path, { watch })),
    ]);
    return children === undefined || stat === undefined ? undefined : node;
  }

  async readChildren(path: string, { stat }: CachedNode): Promise<readonly string[] | undefined> {
    if (!this.isRecursive || stat.numChildren === 0) return [];
    const result = await this.throttledRead(() =>
      this.client.getChildren(path, { watch: this.usesOneShotWatches && this.onEvent }),
    );
    const prefix = path === '/' ? path : `${path}/`;
    return result === null ? [] : result?.children.map((name) => prefix + name);
  }

  private readonly onEvent = (event: WatchedEvent): void => {
    const { type, state, path } = event;
    if (this.isClosed || (type === 'None' && state === 'Disconnected')) return;
    if (type === 'NodeChildrenChanged' && !this.isRecursive) return;
    if (type === 'None') this.connectionGeneration++;
    this.listener(event);
    // The application removed all watches on the root, including this one.
    if (type === 'PersistentWatchRemoved') this.setWatch().catch(() => {});
    // Force a reread, which sets a new one-shot watch.
    if (type === 'NodeDeleted' && this.usesOneShotWatches) this.listener({ type: 'NodeCreated', state, path });
  };

  /**
   * @returns null if the node does not exist or is unreadable; undefined if the read failed or its reply was discarded
   */
  private async throttledRead<T>(request: () => Promise<T>): Promise<T | null | undefined> {
    if (this.inFlight < MAX_IN_FLIGHT) this.inFlight++;
    else await new Promise<void>((resolve) => this.waiters.push(resolve));
    const { connectionGeneration } = this;
    const result = await request()
      .catch(mapReadError)
      .finally(() => this.releasePermit());
    if (result !== undefined && connectionGeneration === this.connectionGeneration && !this.isClosed) return result;
    this.hasFailedReads = true;
    return undefined;
  }

  private releasePermit(): void {
    const next = this.waiters.shift();
    if (next) next();
    else this.inFlight--;
  }
}

function mapReadError(error: unknown): null | undefined {
  if (hasErrorCode(error, ErrorCode.NoNode) || hasErrorCode(error, ErrorCode.NoAuth)) return null;
  if (isTransientError(error)) return undefined;
  throw error;
}
