/**
 * The test harness of lab 13: an in-memory fake server that drives the learner's `CachedTree` and records its changes.
 *
 * Events are delivered at once, and a read is executed when its reply is delivered. That produces every sequence of
 * messages that a client can receive, because the server sends events and replies in order.
 */
import { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import type { EventTypeName } from '#06-network-protocol/event-types.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import type { CacheChange, CachedNode } from '#13-curator/cache/cache-changes.js';
import type { CachedTree, TreeSource } from '#13-curator/cached-tree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { withDisplayName } from '../runner/report/format-value.js';
import { isSameState, parentOf, Subscriber } from './grade-subscriber.js';

export type TreeModule = typeof import('#13-curator/cached-tree.js');

export const ROOT = '/payout';

export interface FakeServerOptions {
  readonly root?: string;
  /** Servers before 3.6 have only one-shot watches, which each read sets. */
  readonly isOld?: boolean;
  /** Whether requests wait in `inFlight` until the check replies to them. */
  readonly holdsReplies?: boolean;
  readonly epoch?: bigint;
}

export interface Request {
  readonly method: 'readNode' | 'readChildren';
  readonly path: string;
}

export class FakeServer implements TreeSource {
  readonly tree: CachedTree;
  readonly attempt: Attempt;
  readonly subscriber: Subscriber;
  readonly nodes = new Map<string, CachedNode>();
  /** The paths passed to `readNode`, in order. */
  readonly readPaths: string[] = [];
  readonly inFlight: (Request & { readonly finish: (isAnswered: boolean) => void })[] = [];
  /** The one-shot watches of an old server. */
  readonly watches = { data: new Set<string>(), child: new Set<string>() };
  /** The paths that the client is not allowed to read. Their parents still list them. */
  readonly unreadable = new Set<string>();
  requestCount = 0;
  /** Whether the server answers reads and delivers events. */
  isConnected = false;
  /** Selects the requests that get no reply although the client is connected. */
  timesOut: (request: Request) => boolean = () => false;
  private readonly options: Required<FakeServerOptions>;
  private lastZxid: bigint;

  constructor(attempt: Attempt, { CachedTree }: TreeModule, options: FakeServerOptions = {}) {
    this.attempt = attempt;
    this.options = { root: ROOT, isOld: false, holdsReplies: false, epoch: 0n, ...options };
    const { root, isOld, epoch } = this.options;
    this.lastZxid = epoch << 32n;
    if (isOld) attempt.record('the server is older than 3.6');
    if (root === '/') this.store(root, Buffer.alloc(0), STAT);
    this.subscriber = new Subscriber(root, { allowsReadding: isOld });
    const source = withDisplayName(this, '<source>');
    const emit = (change: CacheChange): void => this.subscriber.apply(change, this.tree.nodes);
    this.tree = attempt.construct('tree', CachedTree, root, source, withDisplayName(emit, '<emit>'));
  }

  // ---------------------------------------------------------------------------------- writes and connections

  create(path: string, text = ''): void {
    if (this.nodes.has(path) || (path !== this.options.root && !this.nodes.has(parentOf(path)))) return;
    this.attempt.record(`another client creates ${path}`);
    const czxid = zxid(++this.lastZxid);
    this.store(path, Buffer.from(text), { ...STAT, czxid, mzxid: czxid, pzxid: czxid });
    this.notifyWatches('NodeCreated', path);
    this.updateParent(path, 1);
  }

  set(path: string, text: string): void {
    const stat = this.nodes.get(path)?.stat;
    if (!stat) return;
    this.attempt.record(`another client writes ${text} to ${path}`);
    this.store(path, Buffer.from(text), { ...stat, mzxid: zxid(++this.lastZxid), version: stat.version + 1 });
    this.notifyWatches('NodeDataChanged', path);
  }

  /** Deletes a subtree, children first, as a real client must. */
  delete(path: string): void {
    if (!this.nodes.has(path) || path === '/') return;
    for (const child of this.childrenOf(path)) this.delete(child);
    this.attempt.record(`another client deletes ${path}`);
    this.lastZxid++;
    this.nodes.delete(path);
    this.notifyWatches('NodeDeleted', path);
    this.updateParent(path, -1);
  }

  /** Deletes a subtree, and creates it again with the same data. */
  recreate(path: string): void {
    const subtree = [...this.nodes].filter(([other]) => isInSubtree(other, path));
    this.delete(path);
    for (const [other, { data }] of subtree) this.create(other, `${data}`);
  }

  /** Simulates the first connection or a reconnect. Requests from before it get no reply. */
  connect(): void {
    const stale = this.inFlight.splice(0);
    this.isConnected = true;
    this.notify('None', null);
    for (const { finish } of stale) finish(false);
  }

  disconnect(): void {
    this.attempt.record('the connection is lost');
    this.isConnected = false;
    this.watches.data.clear();
    this.watches.child.clear();
    for (const { finish } of this.inFlight.splice(0)) finish(false);
  }

  notify(type: EventTypeName, path: string | null): void {
    if (!this.isConnected) return;
    const displayName = `{ type: '${type}', path: ${path && `'${path}'`} }`;
    this.tree.onEvent(withDisplayName({ type, state: 'SyncConnected', path }, displayName));
  }

  private notifyWatches(type: EventTypeName, path: string): void {
    const { data, child } = this.watches;
    if (!this.options.isOld) {
      if (type !== 'NodeChildrenChanged') this.notify(type, path);
    } else if (type === 'NodeDeleted') {
      if (![data.delete(path), child.delete(path)].includes(true)) return;
      this.notify(type, path);
      // TreeReader adds this event to force a read, which sets a new watch.
      this.notify('NodeCreated', path);
    } else if ((type === 'NodeChildrenChanged' ? child : data).delete(path)) this.notify(type, path);
  }

  private updateParent(child: string, added: number): void {
    const path = parentOf(child);
    const parent = this.nodes.get(path);
    if (!parent) return;
    const { cversion, numChildren } = parent.stat;
    const changes = { cversion: cversion + 1, numChildren: numChildren + added, pzxid: zxid(this.lastZxid) };
    this.store(path, parent.data, { ...parent.stat, ...changes });
    this.notifyWatches('NodeChildrenChanged', path);
  }

  private store(path: string, data: Buffer | null, stat: Stat): void {
    this.nodes.set(path, { data, stat: { ...stat, dataLength: data?.length ?? 0 } });
  }

  // --------------------------------------------------------------------------------------------------- reads

  readNode(path: string): Promise<CachedNode | null | undefined> {
    this.readPaths.push(path);
    return this.request({ method: 'readNode', path }, () => {
      const node = this.read(path);
      if (this.options.isOld && (node || path === this.options.root)) this.watches.data.add(path);
      if (this.options.isOld && node) this.watches.child.add(path);
      return node;
    });
  }

  /** Like TreeReader, it sends no request for a node that had no children. */
  async readChildren(path: string, { stat }: CachedNode): Promise<readonly string[] | undefined> {
    if (stat.numChildren === 0) return [];
    return this.request({ method: 'readChildren', path }, () => {
      if (this.options.isOld && this.nodes.has(path)) this.watches.child.add(path);
      return this.childrenOf(path);
    });
  }

  /** @returns the number of round trips that a refresh takes, each of which answers all the requests in flight */
  async replyUntilDone(refreshed: Promise<void>): Promise<number> {
    let roundTrips = 0;
    await Promise.race([refreshed, flushMicrotasks()]);
    while (this.inFlight.length > 0) {
      roundTrips++;
      for (const { finish } of this.inFlight.splice(0)) finish(true);
      await flushMicrotasks();
    }
    await refreshed;
    return roundTrips;
  }

  /** Passes the current state of a path to the tree's `put`. */
  put(path: string): void {
    const node = this.read(path);
    if (node) this.tree.put(path, node);
  }

  /** Every reply is a new object, as it is with a real server. */
  private read(path: string): CachedNode | null {
    const node = this.nodes.get(path);
    if (!node || this.unreadable.has(path)) return null;
    const { data, stat } = node;
    const displayName = `<node with data "${data}", czxid ${stat.czxid}, mzxid ${stat.mzxid}>`;
    return withDisplayName({ data: data && Buffer.from(data), stat: { ...stat } }, displayName);
  }

  private request<T>(request: Request, execute: () => T): Promise<T | undefined> {
    this.requestCount++;
    return new Promise((resolve) => {
      const finish = (isAnswered: boolean): void => resolve(isAnswered ? execute() : undefined);
      if (this.options.holdsReplies) this.inFlight.push({ ...request, finish });
      else finish(this.isConnected && !this.timesOut(request));
    });
  }

  // -------------------------------------------------------------------------------------------- observations

  /** Returns the changes emitted since the previous call. */
  drainEmitted(): string[] {
    return this.subscriber.received.splice(0);
  }

  /** The cache's contents, as sorted strings such as `/payout=7`. */
  copy(): string[] {
    return Array.from(this.tree.nodes, ([path, { data }]) => `${path}=${data}`).sort();
  }

  expectEmitted(...expected: readonly string[]): void {
    this.attempt.equal(this.drainEmitted(), [...expected], 'the emitted changes');
  }

  expectCopy(...expected: readonly string[]): void {
    this.attempt.equal(this.copy(), [...expected], 'the cache contents');
  }

  /** Asserts the invariants that hold after every message. */
  expectConsistent(): void {
    const { attempt, tree } = this;
    for (const problem of this.subscriber.problems) attempt.fail('consistent changes', problem, 'the emitted changes');
    const difference = differenceOf(tree.nodes, new Map(this.subscriber.copy()));
    if (difference) attempt.fail('the result of applying the emitted changes', difference, 'the cache contents');
    const earlier = new Set<string>();
    for (const path of tree.nodes.keys()) {
      if (path !== this.options.root && !earlier.has(parentOf(path)))
        attempt.fail('parents before their children', `${path} before its parent`, 'the order of nodes');
      earlier.add(path);
    }
  }

  expectUpToDate(): void {
    const difference = differenceOf(this.tree.nodes, this.nodes);
    if (difference) this.attempt.fail("the server's nodes, since no path is dirty", difference, 'the cache contents');
  }

  private childrenOf(path: string): string[] {
    return [...this.nodes.keys()].filter((other) => other !== path && parentOf(other) === path);
  }
}

export const isInSubtree = (path: string, root: string): boolean =>
  path === root || root === '/' || path.startsWith(`${root}/`);

/** Lets the learner's promise chains run until they wait for a reply. */
export async function flushMicrotasks(): Promise<void> {
  for (let tick = 0; tick < 60; tick++) await null;
}

type Nodes = ReadonlyMap<string, CachedNode>;

function differenceOf(cached: Nodes, expected: Nodes): string | null {
  for (const [path, node] of expected) {
    const copy = cached.get(path);
    if (!copy || !isSameState(copy, node)) return `${path} is ${copy ? 'stale' : 'missing'}`;
  }
  for (const path of cached.keys()) if (!expected.has(path)) return `${path} is still cached`;
  return null;
}

const STAT: Stat = {
  czxid: zxid(0n),
  mzxid: zxid(0n),
  ctime: 0,
  mtime: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: NO_SESSION,
  dataLength: 0,
  numChildren: 0,
  pzxid: zxid(0n),
};
