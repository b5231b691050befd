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
import { isPassing } from '#13-curator/retry.js';
import { isCode, persist } from '#13-curator/retry-loop.js';
import { Fifo } from '#runtime/fifo.js';

/** So many requests are under way at once: others use the same client. */
const MAX_UNDER_WAY = 1000;

export class TreeReader implements TreeSource {
  /** Something that was asked for has no answer yet. */
  hasGaps = false;
  private readonly client: ZooKeeper;
  private readonly root: string;
  private readonly isRecursive: boolean;
  private readonly listener: (event: WatchedEvent) => void;
  private hasOldServers = false;
  private connection = 0;
  private underWay = 0;
  private readonly waiting = new Fifo<() => void>();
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
    const { client, root, isRecursive, hear } = this;
    try {
      await persist(client, () => client.addWatch(root, { recursive: isRecursive, watch: hear }));
      if (this.isClosed) this.close();
    } catch (error) {
      if (!isCode(error, ErrorCode.Unimplemented)) throw error;
      this.hasOldServers = true;
    }
    hear({ type: 'None', state: client.state, path: null });
  }

  close(): void {
    this.isClosed = true;
    // Nobody waits for it: where it fails, the session is over, and the watch with it.
    this.client.removeWatches(this.root, { watch: this.hear, local: true }).catch(() => {});
  }

  async readNode(path: string): Promise<CachedNode | null | undefined> {
    const { client, hear: watch } = this;
    if (!this.hasOldServers) return this.ask(() => client.getData(path));
    const [children, stat, node] = await Promise.all([
      // First, so that the node's Stat has all children for which this watch comes too late.
      this.isRecursive ? this.ask(() => client.getChildren(path, { watch })) : null,
      // A node that is not there gets a watch from this alone.
      path === this.root ? this.ask(() => client.exists(path, { watch })) : null,
      this.ask(() => client.getData(path, { watch })),
    ]);
    return children === undefined || stat === undefined ? undefined : node;
  }

  async readChildren(path: string, { stat }: CachedNode): Promise<readonly string[] | undefined> {
    if (!this.isRecursive || stat.numChildren === 0) return [];
    const answer = await this.ask(() => this.client.getChildren(path, { watch: this.hasOldServers && this.hear }));
    const start = path === '/' ? path : `${path}/`;
    return answer === null ? [] : answer?.children.map((name) => start + name);
  }

  private readonly hear = (event: WatchedEvent): void => {
    const { type, state, path } = event;
    if (this.isClosed || (type === 'None' && state === 'Disconnected')) return;
    if (type === 'NodeChildrenChanged' && !this.isRecursive) return;
    if (type === 'None') this.connection++;
    this.listener(event);
    // Somebody took away the watches of all.
    if (type === 'PersistentWatchRemoved') this.setWatch().catch(() => {});
    // It needs a new watch.
    if (type === 'NodeDeleted' && this.hasOldServers) this.listener({ type: 'NodeCreated', state, path });
  };

  /** @returns null when there is no such node, or none for this client; undefined when there is no answer that counts */
  private async ask<T>(request: () => Promise<T>): Promise<T | null | undefined> {
    if (this.underWay < MAX_UNDER_WAY) this.underWay++;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
    const { connection } = this;
    const answer = await request()
      .catch(whenNoNode)
      .finally(() => this.letNextGo());
    if (answer !== undefined && connection === this.connection && !this.isClosed) return answer;
    this.hasGaps = true;
    return undefined;
  }

  private letNextGo(): void {
    const next = this.waiting.shift();
    if (next) next();
    else this.underWay--;
  }
}

function whenNoNode(error: unknown): null | undefined {
  if (isCode(error, ErrorCode.NoNode) || isCode(error, ErrorCode.NoAuth)) return null;
  if (isPassing(error)) return undefined;
  throw error;
}
