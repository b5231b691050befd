/** An in-memory cache of a subtree that stays in sync with the server, with a Map view and a stream of changes. */

import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { InvalidArgumentError, OperationError } from '#10-client-cnxn/client-errors.js';
import {
  applyCallLimits,
  CALL_OPTIONS,
  type CallOptions,
  type CancelableCall,
  withinLimits,
} from '#10-client-cnxn/requests/call-limits.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import { checkedPath, checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { runInSessions, type SessionProvider } from '#10-client-cnxn/session/session-renewal.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import {
  type CacheChange,
  CacheChangeBuffer,
  type CachedNode,
  type CacheEvents,
} from '#13-curator/cache/cache-changes.js';
import { type Subtree, TreeReader } from '#13-curator/cache/tree-reader.js';
import { CachedTree, type TreeSource } from '#13-curator/cached-tree.js';
import { catchUp } from '#13-curator/retries/catch-up.js';
import { sleep } from '#13-curator/retry.js';
import { Emitter } from '#runtime/emitter.js';
import { aBoolean, integerInRange, type OptionSchema } from '#runtime/option-validation.js';

/** Options for `openCache`. `signal` and `timeoutMs` limit only the initial load. */
export interface CacheOptions extends CallOptions {
  /** Whether to cache descendants too. `false` is the same as a `maxDepth` of 0. Default: true. */
  readonly recursive?: boolean;
  /** How many levels of descendants to cache: 0 for the node alone, 1 to add its children. Default: no limit. */
  readonly maxDepth?: number;
}

/** Iterator types are derived from this alias, because their names differ between TypeScript versions. */
type Nodes = ReadonlyMap<string, CachedNode>;

const CACHE_OPTIONS: OptionSchema<CacheOptions> = {
  recursive: aBoolean,
  maxDepth: {
    expected: 'an integer, at least 0',
    matches: (value) => value === Number.POSITIVE_INFINITY || integerInRange(0, Number.MAX_SAFE_INTEGER).matches(value),
  },
  ...CALL_OPTIONS,
};

/** The maximum jittered backoff before failed reads are retried. */
const MAX_BACKOFF_MS = 100;

const STOPPED = 'this copy is closed or its session has ended; to outlive an expiry, connect with renewSession';

/**
 * Opens a cache of a node and its descendants, which a watch keeps up to date. The node does not have to exist yet.
 * @returns the cache, once its initial contents have been loaded
 * @example
 * ```ts
 * await using services = await openCache(client, '/services');
 * const address = services.get('/services/billing')?.data?.toString();
 * ```
 * @throws {InvalidArgumentError} (as a rejection) if the path or an option is invalid
 * @throws {OperationError} SessionExpired, AuthFailed or RequestTimeout; NoAuth if the client may not read `path`;
 * ConnectionLoss if a reply exceeds the client's `maxFrameBytes`
 */
export async function openCache(client: ZooKeeper, path: string, options: CacheOptions = {}): Promise<TreeCache> {
  checkOptions('openCache options', options, CACHE_OPTIONS);
  const { recursive = true, maxDepth = recursive ? Number.POSITIVE_INFINITY : 0, ...limits } = options;
  if (!recursive && maxDepth > 0) throw new InvalidArgumentError('openCache options: maxDepth requires recursive');
  return new TreeCache(client, { root: checkedPath(path), maxDepth }).load('openCache', limits);
}

/**
 * A read-only Map from paths to nodes that mirrors a subtree on the server. Use `openCache` to create one.
 *
 * The cache is eventually consistent: it can lag behind the server, even for this client's own writes, and it catches
 * up after a reconnect. With `renewSession`, it does the same in each new session. Once it is closed or its last
 * session has ended, every read throws. It omits the descendants that the client may not read, and those below them.
 *
 * `CacheEvents` lists the events of `on`.
 *
 * @apache CuratorCache
 */
export class TreeCache extends Emitter<CacheEvents> implements Nodes {
  private readonly sessions: SessionProvider;
  private readonly subtree: Subtree;
  private readonly tree: CachedTree;
  private readonly subscribers = new Set<CacheChangeBuffer>();
  /** The reader of the current session. */
  private reader: TreeReader | null = null;
  private readonly stopController = new AbortController();
  /** The error that stopped the cache, or null if it is running or was closed. */
  private failure: unknown = null;
  private hasChanged = false;
  private wake = (): void => {};

  /** @internal */
  constructor(sessions: SessionProvider, subtree: Subtree) {
    super(sessions.world.log);
    this.sessions = sessions;
    this.subtree = subtree;
    const source: TreeSource = {
      readNode: (path) => (this.reader as TreeReader).readNode(path),
      readChildren: (path, node) => (this.reader as TreeReader).readChildren(path, node),
    };
    this.tree = new CachedTree(subtree.root, source, (change) => this.publish(change));
  }

  /**
   * Starts the cache and waits for its initial contents. A failure closes it.
   * @internal
   */
  async load(operation: string, limits: CallOptions): Promise<this> {
    const { sessions } = this;
    const { signal } = this.stopController;
    const start = (): Promise<void> =>
      new Promise((resolve, reject) => {
        signal.addEventListener('abort', () => reject(signal.reason));
        const inSession = (session: ZooKeeper): Promise<never> => this.runRefreshLoop(session, resolve);
        runInSessions(sessions, inSession, signal).catch((error: unknown) => this.terminate(error));
      });
    try {
      await withinLimits(sessions.world, { operation, path: this.subtree.root }, limits, start);
      return this;
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /**
   * Asks the client too, because the refresh loop notices the end of the last session later than the application can.
   * @internal
   */
  get isStopped(): boolean {
    return this.stopController.signal.aborted || (this.sessions.status === 'lost' && !this.sessions.willRenew);
  }

  /** @internal */
  throwIfStopped(): void {
    if (!this.isStopped) return;
    if (this.failure && !hasErrorCode(this.failure, ErrorCode.SessionExpired)) throw this.failure;
    const read = { operation: 'read', path: this.subtree.root, isSent: false, outcome: 'notDone' } as const;
    throw new OperationError(ErrorCode.SessionExpired, read, STOPPED);
  }

  private get nodes(): Nodes {
    this.throwIfStopped();
    return this.tree.nodes;
  }

  // --------------------------------------------------------------------------------------------- ReadonlyMap

  get size(): number {
    return this.nodes.size;
  }

  get(path: string): CachedNode | undefined {
    return this.nodes.get(path);
  }

  has(path: string): boolean {
    return this.nodes.has(path);
  }

  /** The names (not the paths) of a node's cached children, in no particular order. */
  children(path: string): string[] {
    this.throwIfStopped();
    return Array.from(this.tree.childrenOf(path), (child) => child.slice(child.lastIndexOf('/') + 1));
  }

  /** Iterates over the cached nodes, with parents before their children. */
  entries(): ReturnType<Nodes['entries']> {
    return this.nodes.entries();
  }

  keys(): ReturnType<Nodes['keys']> {
    return this.nodes.keys();
  }

  values(): ReturnType<Nodes['values']> {
    return this.nodes.values();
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
   * @param limits end the loop with an `AbortError` or RequestTimeout; the cache stays open
   * @throws {OperationError} (from the loop) the error that stopped the cache: SessionExpired, AuthFailed, NoAuth, or
   * ConnectionLoss for a reply that exceeds the client's `maxFrameBytes`
   */
  async *changes(limits: CallOptions = {}): AsyncGenerator<CacheChange, void, void> {
    checkOptions('changes options', limits, CALL_OPTIONS);
    const subscriber = new CacheChangeBuffer(this.nodes);
    const call = this.subscribe(subscriber, limits);
    try {
      for (;;) {
        const changes = subscriber.drain();
        for (const change of changes) if (!call.error) yield change;
        if (call.error) throw call.error;
        if (changes.length > 0) continue;
        if (this.failure) this.throwIfStopped();
        if (this.stopController.signal.aborted) return;
        await subscriber.waitForWake();
      }
    } finally {
      call.unsubscribe();
    }
  }

  /** Removes the cache's watch and ends its `changes` loops. Later reads throw. The client stays open. */
  close(): void {
    this.terminate(null);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  /** @returns the subscription, whose `error` is set once `limits` have ended it */
  private subscribe(subscriber: CacheChangeBuffer, limits: CallOptions): { error?: Error; unsubscribe(): void } {
    const call: CancelableCall & { error?: Error; unsubscribe(): void } = {
      status: { operation: 'changes', path: this.subtree.root, isSent: false, outcome: 'notDone' },
      cleanup: null,
      cancel: (error) => {
        call.error = error;
        call.unsubscribe();
        subscriber.wake();
      },
      unsubscribe: () => {
        call.cleanup?.();
        this.subscribers.delete(subscriber);
      },
    };
    this.subscribers.add(subscriber);
    applyCallLimits(call, limits, this.sessions.world.clock);
    return call;
  }

  private publish(change: CacheChange): void {
    for (const subscriber of this.subscribers) subscriber.push(change);
    if (change.type === 'initialized' || this.stopController.signal.aborted) return;
    this.hasChanged = true;
    this.emit('change', change);
    this.emit(change.type, change as never);
  }

  private terminate(error: unknown): void {
    const { sessions, stopController } = this;
    if (stopController.signal.aborted) return;
    stopController.abort(error ?? undefined);
    this.failure = sessions.state === 'Closed' ? null : error;
    // The client itself reports a lost session.
    if (error && sessions.status !== 'lost') sessions.world.log.warn('a cache stopped updating after an error', error);
    this.reader?.close();
    this.wake();
    for (const subscriber of this.subscribers) subscriber.wake();
    if (this.failure) this.emit('error', this.failure as Error);
    this.emit('close');
  }

  /**
   * Keeps the copy current for the duration of one session.
   * @param onInitialized called once the initial contents have been read
   * @throws the error that ends the session or the cache
   */
  private async runRefreshLoop(session: ZooKeeper, onInitialized: () => void): Promise<never> {
    const { tree } = this;
    const { signal } = this.stopController;
    signal.throwIfAborted();
    this.reader?.close();
    const reader = new TreeReader(session, this.subtree, tree.nodes, (event) => {
      tree.onEvent(event);
      this.wake();
    });
    this.reader = reader;
    // The server may lag behind that of the previous session, or behind a write that the caller knows of.
    await catchUp(session, signal);
    await reader.setWatch();
    for (;;) {
      signal.throwIfAborted();
      reader.hasFailedReads = false;
      await tree.refresh();
      this.endBatch();
      if (reader.hasFailedReads) await sleep(session.world, session.world.random.integer(MAX_BACKOFF_MS + 1), signal);
      // Do not wait for the dirty set to be empty: under continuous writes it never is.
      else onInitialized();
      if (tree.hasDirtyPaths || this.hasChanged || signal.aborted) continue;
      await new Promise<void>((resolve) => {
        this.wake = resolve;
      });
    }
  }

  private endBatch(): void {
    for (const subscriber of this.subscribers) subscriber.compact();
    const { hasChanged } = this;
    this.hasChanged = false;
    if (hasChanged && !this.stopController.signal.aborted) this.emit('refreshed');
  }
}
