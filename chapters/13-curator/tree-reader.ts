/**
 * Reads for a cache, and hears for it what has changed. One watch is for the whole tree; servers before 3.6 have only watches
 * that fire once, and there each read sets them.
 *
 * An answer that was asked for on an earlier connection is none: it may be newer than what the cache still believes of the
 * nodes above it.
 */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CachedNode } from '#13-curator/cache-changes.js';
import type { TreeSource } from '#13-curator/cached-tree.js';
import { isTransientError } from '#13-curator/retry.js';
import { hasErrorCode, withRetry } from '#13-curator/retry-loop.js';
import { Fifo } from '#runtime/fifo.js';

/** So many requests are under way at once: others use the same client. */
const MAX_IN_FLIGHT = 1000;

export class TreeReader implements TreeSource {
  /** Something that was asked for has no answer yet. */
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

  /** @param listener first hears that there is a connection */
  constructor(client: ZooKeeper, root: string, isRecursive: boolean, listener: (event: WatchedEvent) => void) {
    this.client = client;
    this.root = root;
    this.isRecursive = isRecursive;
    this.listener = listener;
  }

  /** @throws {OperationError} (as a rejection) there is no session any more */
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
    // Nobody waits for it: where it fails, the session is over, and the watch with it.
    this.client.removeWatches(this.root, { watch: this.onEvent, local: true }).catch(() => {});
  }

  async readNode(path: string): Promise<CachedNode | null | undefined> {
    const { client, onEvent: watch } = this;
    if (!this.usesOneShotWatches) return this.throttledRead(() => client.getData(path));
    const [children, stat, node] = await Promise.all([
      // First, so that the node's Stat has all children for which this watch comes too late.
      this.isRecursive ? this.throttledRead(() => client.getChildren(path, { watch })) : null,
      // A node that is not there gets a watch from this alone.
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
    // Somebody took away the watches of all.
    if (type === 'PersistentWatchRemoved') this.setWatch().catch(() => {});
    // It needs a new watch.
    if (type === 'NodeDeleted' && this.usesOneShotWatches) this.listener({ type: 'NodeCreated', state, path });
  };

  /** @returns null when there is no such node, or none for this client; undefined when there is no answer that counts */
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
