/**
 * Performs the reads and owns the watches of a cache, for one session. One persistent watch covers the whole subtree.
 * Servers before 3.6 support only one-shot watches, so on those each read sets its own.
 *
 * A reply to a read that was issued on an earlier connection is discarded, because it may be newer than the cached
 * state of the node's ancestors.
 */

import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { isTransientError, type OperationError } from '#10-client-cnxn/client-errors.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { CachedNode } from '#13-curator/cache/cache-changes.js';
import type { TreeSource } from '#13-curator/cached-tree.js';
import { withRetry } from '#13-curator/retries/retry-loop.js';
import { Fifo } from '#runtime/fifo.js';

/** Bounds the reads in flight, because the client is shared with the rest of the application. */
const MAX_IN_FLIGHT = 1000;

export interface Subtree {
  readonly root: string;
  /** The number of levels below the root. */
  readonly maxDepth: number;
}

export class TreeReader implements TreeSource {
  /** Set when a read fails or its reply is discarded, so that it must be retried. */
  hasFailedReads = false;
  private readonly client: ZooKeeper;
  private readonly subtree: Subtree;
  private readonly cached: ReadonlyMap<string, CachedNode>;
  private readonly listener: (event: WatchedEvent) => void;
  private usesOneShotWatches = false;
  /** For each node that has one-shot watches, the zxid of the last change to its children that a read has shown. */
  private readonly pzxids = new Map<string, Zxid>();
  private connectionGeneration = 0;
  private inFlight = 0;
  private readonly waiters = new Fifo<() => void>();
  private readonly closeController = new AbortController();

  /**
   * @param cached the cache's live contents
   * @param listener receives watch events, starting with a session event once the watch is set
   */
  constructor(
    client: ZooKeeper,
    subtree: Subtree,
    cached: ReadonlyMap<string, CachedNode>,
    listener: (event: WatchedEvent) => void,
  ) {
    this.client = client;
    this.subtree = subtree;
    this.cached = cached;
    this.listener = listener;
  }

  /** @throws (as a rejection) if the session has ended or the reader is closed */
  async setWatch(): Promise<void> {
    const { client, subtree, onEvent } = this;
    const { signal } = this.closeController;
    const options = { recursive: subtree.maxDepth > 0, watch: onEvent, signal };
    try {
      await withRetry(client, () => client.addWatch(subtree.root, options), signal);
      if (this.isClosed) this.close();
    } catch (error) {
      if (!hasErrorCode(error, ErrorCode.Unimplemented)) throw error;
      this.usesOneShotWatches = true;
      if (this.isClosed) return;
      // A one-shot watcher does not learn of a reconnect.
      const unsubscribe = client.onState((state) => onEvent({ type: 'None', state, path: null }));
      signal.addEventListener('abort', unsubscribe);
    }
    onEvent({ type: 'None', state: client.state, path: null });
  }

  close(): void {
    this.closeController.abort();
    for (const path of new Set([this.subtree.root, ...this.pzxids.keys()])) this.removeWatches(path);
    this.pzxids.clear();
  }

  async readNode(path: string): Promise<CachedNode | null | undefined> {
    const node = await (this.usesOneShotWatches
      ? this.readAndWatch(path)
      : this.throttledRead(() => this.client.getData(path)));
    const before = this.cached.get(path);
    if (node && before && isFromAnotherHistory(before.stat, node.stat)) {
      this.listener({ type: 'NodeDeleted', state: this.client.state, path });
    }
    return node;
  }

  async readChildren(path: string, { stat }: CachedNode): Promise<readonly string[] | undefined> {
    if (this.levelsBelow(path) === 0 || stat.numChildren === 0) return [];
    const result = await this.throttledRead(() =>
      this.client.getChildren(path, { watch: this.usesOneShotWatches && this.onEvent }),
    );
    if (this.usesOneShotWatches) {
      if (this.isClosed) this.removeWatches(path);
      if (result && result.stat.czxid !== stat.czxid) return this.readAgain();
      if (result) this.pzxids.set(path, result.stat.pzxid);
    }
    const prefix = path === '/' ? path : `${path}/`;
    return result === null ? [] : result?.children.map((name) => prefix + name);
  }

  private get isClosed(): boolean {
    return this.closeController.signal.aborted;
  }

  /** Reads a node and sets its one-shot watches. */
  private async readAndWatch(path: string): Promise<CachedNode | null | undefined> {
    const { client, onEvent: watch } = this;
    const isRoot = path === this.subtree.root;
    const [children, stat, node] = await Promise.all([
      // Sent first, so that the Stat from getData counts every child created before this watch was set.
      this.levelsBelow(path) > 0 ? this.throttledRead(() => client.getChildren(path, { watch })) : false,
      // Only exists can set a watch on a node that does not exist.
      isRoot ? this.throttledRead(() => client.exists(path, { watch })) : false,
      this.throttledRead(() => client.getData(path, { watch })),
    ]);
    if (this.isClosed) this.removeWatches(path);
    else if (!this.pzxids.has(path)) this.pzxids.set(path, NO_ZXID);
    if (children === undefined || stat === undefined) return undefined;
    if (node === null) this.pzxids.delete(path);
    if (!node) return node;
    // The node was created between two of the reads, so it has no child watch.
    if (children === null) return this.readAgain();
    // Between a parent's event and its next read, no watch reports that it was re-created. A node that is newer than
    // the last read of its parent may therefore belong to another parent than the cached one.
    const parentPzxid = isRoot ? undefined : this.pzxids.get(path.slice(0, Math.max(1, path.lastIndexOf('/'))));
    if (parentPzxid !== undefined && node.stat.czxid > parentPzxid) return this.readAgain();
    this.pzxids.set(path, node.stat.pzxid);
    return node;
  }

  private readAgain(): undefined {
    this.hasFailedReads = true;
    return undefined;
  }

  /** How many levels of descendants of `path` the cache holds. Negative if the path itself is too deep. */
  private levelsBelow(path: string): number {
    return this.subtree.maxDepth - (depthOf(path) - depthOf(this.subtree.root));
  }

  private removeWatches(path: string): void {
    // Not awaited: a failure means that there is no such watch, or that the session has ended.
    this.client.removeWatches(path, { watch: this.onEvent, local: true }).catch(() => {});
  }

  private readonly onEvent = (event: WatchedEvent): void => {
    const { type, state, path } = event;
    if (this.isClosed || (type === 'None' && state === 'Disconnected')) return;
    if (path !== null && this.levelsBelow(path) < (type === 'NodeChildrenChanged' ? 1 : 0)) return;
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
    const result = await (this.isClosed ? Promise.resolve(undefined) : request())
      .catch((error: unknown) => mapReadError(error, this.subtree.root))
      .finally(() => this.releasePermit());
    const isCurrent = connectionGeneration === this.connectionGeneration && !this.isClosed;
    return result !== undefined && isCurrent ? result : this.readAgain();
  }

  private releasePermit(): void {
    const next = this.waiters.shift();
    if (next) next();
    else this.inFlight--;
  }
}

/** An unreadable root is an error, because an empty cache would claim that the whole subtree does not exist. */
function mapReadError(error: unknown, root: string): null | undefined {
  if (hasErrorCode(error, ErrorCode.NoNode)) return null;
  if (hasErrorCode(error, ErrorCode.NoAuth) && (error as OperationError).path !== root) return null;
  if (isTransientError(error)) return undefined;
  throw error;
}

/** An ensemble that has lost its data, or was restored from a backup, assigns the same zxids to other changes. */
const isFromAnotherHistory = (before: Stat, after: Stat): boolean =>
  before.czxid === after.czxid &&
  (before.ctime !== after.ctime || (before.mzxid === after.mzxid && before.mtime !== after.mtime));

const depthOf = (path: string): number => (path === '/' ? 0 : path.split('/').length - 1);
