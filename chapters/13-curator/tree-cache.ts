/** A node and all below it, held in memory and kept as they are on the server: as a Map, and as changes to loop over. */

import { checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type CacheChange, CacheChangeBuffer, type CachedNode } from '#13-curator/cache-changes.js';
import { CachedTree } from '#13-curator/cached-tree.js';
import { sleep } from '#13-curator/retry.js';
import { TreeReader } from '#13-curator/tree-reader.js';
import { aBoolean, type OptionSchema } from '#runtime/option-validation.js';

export interface CacheOptions {
  /** Whether it has all nodes below, too. Default: true. */
  readonly recursive?: boolean;
}

/** Its iterators have other names in older versions of TypeScript. */
type Nodes = ReadonlyMap<string, CachedNode>;

const CACHE_OPTIONS: OptionSchema<CacheOptions> = { recursive: aBoolean };

/** The longest pause, of random length, before it asks again for what has had no answer. */
const MAX_BACKOFF_MS = 100;

/**
 * Keeps a copy of a node and of all below it. The node need not be there yet.
 * @returns the cache, once it has all that there is
 * @example
 * ```ts
 * await using services = await openCache(client, '/services');
 * const address = services.get('/services/billing')?.data?.toString();
 * ```
 * @throws {InvalidArgumentError} (as a rejection)
 * @throws {OperationError} SessionExpired or AuthFailed; ConnectionLoss when an answer is longer than the client's
 *         `maxFrameBytes`
 */
export async function openCache(client: ZooKeeper, path: string, options: CacheOptions = {}): Promise<TreeCache> {
  checkOptions('the options of openCache', options, CACHE_OPTIONS);
  const cache = new TreeCache(client, checkedPath(path), options.recursive ?? true);
  await cache.filled;
  return cache;
}

/**
 * What `openCache` gives: a Map from paths to nodes, which follows the server while the client is connected, and stays as it
 * is when the session ends. What the client may not read is left out, with all below it.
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

  // ------------------------------------------------------------------------------------------ the Map

  get size(): number {
    return this.tree.nodes.size;
  }

  get(path: string): CachedNode | undefined {
    return this.tree.nodes.get(path);
  }

  has(path: string): boolean {
    return this.tree.nodes.has(path);
  }

  /** The names of the nodes below a node, in no order. */
  children(path: string): string[] {
    return Array.from(this.tree.childrenOf(path), (child) => child.slice(child.lastIndexOf('/') + 1));
  }

  /** Parents come before their children. */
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

  // -------------------------------------------------------------------------------------- the changes

  /**
   * What changes, as something to loop over: first each node that is there, as `added`, then `initialized`, then all that
   * happens. Applied one after the other, the changes give what the cache has. Of several that follow each other quickly, the
   * last one may be told alone.
   * @example
   * ```ts
   * for await (const change of cache.changes()) {
   *   if (change.type === 'removed') drop(change.path);
   *   else if (change.type !== 'initialized') apply(change.path, change.node.data);
   * }
   * ```
   * @throws {OperationError} (in the loop) what has ended the cache: SessionExpired or AuthFailed, or an answer longer than the
   *         client's `maxFrameBytes`. When the cache or the client is closed, the loop ends without an error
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

  /** Ends the cache and its loops; the client stays. */
  close(): void {
    this.terminate(null);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  private terminate(error: unknown): void {
    if (this.termination) return;
    this.termination = { error };
    // Who only looks things up is told by nobody else. That a session is lost every client says.
    if (error && this.client.status !== 'lost') this.client.world.log.warn('a cache has ended', error);
    this.reader.close();
    this.wake();
    for (const subscriber of this.subscribers) subscriber.wake();
  }

  /** @param filled is called when all that was there at the beginning has been read */
  private async runRefreshLoop(onInitialized: () => void): Promise<void> {
    const { client, reader, tree } = this;
    await reader.setWatch();
    while (!this.termination) {
      reader.hasFailedReads = false;
      await tree.refresh();
      for (const subscriber of this.subscribers) subscriber.compact();
      if (reader.hasFailedReads) await sleep(client.world, client.world.random.integer(MAX_BACKOFF_MS + 1));
      // Whether or not something is marked again: where others write all the time, something always is.
      else onInitialized();
      if (tree.hasDirtyPaths) continue;
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
  }
}
