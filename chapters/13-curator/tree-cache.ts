/** An in-memory cache of a subtree that stays in sync with the server, with a Map view and a stream of changes. */

import { checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type CacheChange, CacheChangeBuffer, type CachedNode } from '#13-curator/cache-changes.js';
import { CachedTree } from '#13-curator/cached-tree.js';
import { sleep } from '#13-curator/retry.js';
import { TreeReader } from '#13-curator/tree-reader.js';
import { aBoolean, type OptionSchema } from '#runtime/option-validation.js';

/** Options for `openCache`. */
export interface CacheOptions {
  /** Whether to cache all descendants too. Default: true. */
  readonly recursive?: boolean;
}

/** Iterator types are derived from this alias, because their names differ between TypeScript versions. */
type Nodes = ReadonlyMap<string, CachedNode>;

const CACHE_OPTIONS: OptionSchema<CacheOptions> = { recursive: aBoolean };

/** The maximum jittered backoff before failed reads are retried. */
const MAX_BACKOFF_MS = 100;

/**
 * Opens a cache of a node and its descendants, which a watch keeps up to date. The node does not have to exist yet.
 * @returns the cache, once its initial contents have been loaded
 * @example
 * ```ts
 * await using services = await openCache(client, '/services');
 * const address = services.get('/services/billing')?.data?.toString();
 * ```
 * @throws {InvalidArgumentError} (as a rejection) if the path or an option is invalid
 * @throws {OperationError} SessionExpired or AuthFailed; ConnectionLoss if a reply exceeds the client's `maxFrameBytes`
 */
export async function openCache(client: ZooKeeper, path: string, options: CacheOptions = {}): Promise<TreeCache> {
  checkOptions('openCache options', options, CACHE_OPTIONS);
  const cache = new TreeCache(client, checkedPath(path), options.recursive ?? true);
  await cache.filled;
  return cache;
}

/**
 * A read-only Map from paths to nodes that mirrors a subtree on the server. Use `openCache` to create one.
 *
 * The cache is eventually consistent: it can lag behind the server, even for this client's own writes, and it catches
 * up after a reconnect. When the session ends, it keeps its last contents. Nodes that the client is not allowed to read
 * are omitted, along with their descendants.
 *
 * @apache CuratorCache
 */
export class TreeCache implements Nodes {
  /** @internal */
  readonly filled: Promise<void>;
  private readonly client: ZooKeeper;
  private readonly reader: TreeReader;
  private readonly tree: CachedTree;
  private readonly subscribers = new Set<CacheChangeBuffer>();
  private wake = (): void => {};
  private termination: { readonly error: unknown } | null = null;

  /** @internal */
  constructor(client: ZooKeeper, root: string, isRecursive: boolean) {
    this.client = client;
    this.reader = new TreeReader(client, root, isRecursive, (event) => {
      this.tree.onEvent(event);
      this.wake();
    });
    this.tree = new CachedTree(root, this.reader, (change) => {
      for (const subscriber of this.subscribers) subscriber.push(change);
    });
    this.filled = new Promise((resolve, reject) => {
      this.runRefreshLoop(resolve).catch((error: unknown) => {
        this.terminate(error);
        reject(error);
      });
    });
  }

  // --------------------------------------------------------------------------------------------- ReadonlyMap

  get size(): number {
    return this.tree.nodes.size;
  }

  get(path: string): CachedNode | undefined {
    return this.tree.nodes.get(path);
  }

  has(path: string): boolean {
    return this.tree.nodes.has(path);
  }

  /** The names (not the paths) of a node's cached children, in no particular order. */
  children(path: string): string[] {
    return Array.from(this.tree.childrenOf(path), (child) => child.slice(child.lastIndexOf('/') + 1));
  }

  /** Iterates over the cached nodes, with parents before their children. */
  entries(): ReturnType<Nodes['entries']> {
    return this.tree.nodes.entries();
  }

  keys(): ReturnType<Nodes['keys']> {
    return this.tree.nodes.keys();
  }

  values(): ReturnType<Nodes['values']> {
    return this.tree.nodes.values();
  }

  [Symbol.iterator](): ReturnType<Nodes['entries']> {
    return this.entries();
  }

  forEach(callback: (node: CachedNode, path: string, cache: Nodes) => void): void {
    for (const [path, node] of this) callback(node, path, this);
  }

  // ------------------------------------------------------------------------------------------------- changes

  /**
   * Yields the cache's changes as an async iterator: first an `added` for each cached node, then `initialized`, then
   * every later change. Applying the changes in order reproduces the cache's contents. Rapid changes to one node may be
   * coalesced into the last one. The loop ends normally when the cache or the client is closed.
   * @example
   * ```ts
   * for await (const change of cache.changes()) {
   *   if (change.type === 'removed') drop(change.path);
   *   else if (change.type !== 'initialized') apply(change.path, change.node.data);
   * }
   * ```
   * @throws {OperationError} (from the loop) the error that stopped the cache: SessionExpired, AuthFailed, or
   * ConnectionLoss for a reply that exceeds the client's `maxFrameBytes`
   */
  async *changes(): AsyncGenerator<CacheChange, void, void> {
    const subscriber = new CacheChangeBuffer(this.tree.nodes);
    this.subscribers.add(subscriber);
    try {
      for (;;) {
        const changes = subscriber.drain();
        yield* changes;
        if (changes.length > 0) continue;
        if (this.termination?.error && this.client.state !== 'Closed') throw this.termination.error;
        if (this.termination) return;
        await subscriber.waitForWake();
      }
    } finally {
      this.subscribers.delete(subscriber);
    }
  }

  /** Stops updating the cache, removes its watch, and ends its `changes` loops. The client stays open. */
  close(): void {
    this.terminate(null);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  private terminate(error: unknown): void {
    if (this.termination) return;
    this.termination = { error };
    // An application that only does lookups would not notice otherwise. The client itself reports a lost session.
    if (error && this.client.status !== 'lost')
      this.client.world.log.warn('a cache stopped updating after an error', error);
    this.reader.close();
    this.wake();
    for (const subscriber of this.subscribers) subscriber.wake();
  }

  /** @param onInitialized called once the initial contents have been read */
  private async runRefreshLoop(onInitialized: () => void): Promise<void> {
    const { client, reader, tree } = this;
    await reader.setWatch();
    while (!this.termination) {
      reader.hasFailedReads = false;
      await tree.refresh();
      for (const subscriber of this.subscribers) subscriber.compact();
      if (reader.hasFailedReads) await sleep(client.world, client.world.random.integer(MAX_BACKOFF_MS + 1));
      // Do not wait for the dirty set to be empty: under continuous writes it never is.
      else onInitialized();
      if (tree.hasDirtyPaths) continue;
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
  }
}
