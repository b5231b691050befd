/**
 * The test harness of lab 13: an in-memory fake server that drives the learner's `CachedTree` and records its changes.
 */
import { Buffer } from 'node:buffer';
import type { Stat } from '#05-jute/records/data.js';
import type { EventTypeName } from '#06-network-protocol/event-types.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import type { CacheChange, CachedNode } from '#13-curator/cache-changes.js';
import type { CachedTree, TreeSource } from '#13-curator/cached-tree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { withDisplayName } from '../runner/report/format-value.js';
import { Subscriber } from './grade-subscriber.js';

export type TreeModule = typeof import('#13-curator/cached-tree.js');

export const ROOT = '/payout';

interface FakeNode {
  readonly czxid: number;
  readonly mzxid: number;
  readonly text: string;
}

export class FakeServer implements TreeSource {
  readonly tree: CachedTree;
  /** The paths passed to `readNode`, in order. */
  readonly readPaths: string[] = [];
  /** The paths passed to `readChildren`, in order. */
  readonly listedPaths: string[] = [];
  /** Whether the server answers reads and delivers events. */
  isConnected = false;
  /** Whether the server answers `readChildren`. */
  answersListings = true;
  /** The largest number of reads that were in flight at once. */
  maxInFlight = 0;
  private inFlight = 0;
  readonly attempt: Attempt;
  private readonly subscriber = new Subscriber(ROOT);
  private readonly nodes = new Map<string, FakeNode>();
  private zxid = 0;

  constructor(attempt: Attempt, { CachedTree }: TreeModule) {
    this.attempt = attempt;
    const source = withDisplayName(this, '<source>');
    const emit = (change: CacheChange): void => this.subscriber.apply(change, this.tree.nodes);
    this.tree = attempt.construct('tree', CachedTree, ROOT, source, withDisplayName(emit, '<emit>'));
  }

  // ---------------------------------------------------------------------------------- writes and connections

  create(path: string, text = ''): void {
    if (this.nodes.has(path) || (path !== ROOT && !this.nodes.has(parentOf(path)))) return;
    this.attempt.record(`another client creates ${path}`);
    this.zxid++;
    this.nodes.set(path, { czxid: this.zxid, mzxid: this.zxid, text });
    this.notify('NodeCreated', path);
  }

  /** Creates a node and reports it as servers before 3.6 do, with NodeChildrenChanged on the parent. */
  createByOldServer(path: string): void {
    const { isConnected } = this;
    this.isConnected = false;
    this.create(path);
    this.isConnected = isConnected;
    if (path !== ROOT) this.notify('NodeChildrenChanged', parentOf(path));
  }

  set(path: string, text: string): void {
    const node = this.nodes.get(path);
    if (!node) return;
    this.attempt.record(`another client writes ${text} to ${path}`);
    this.nodes.set(path, { ...node, mzxid: ++this.zxid, text });
    this.notify('NodeDataChanged', path);
  }

  /** Deletes a subtree, children first, as a real client must. */
  delete(path: string): void {
    if (!this.nodes.has(path)) return;
    for (const child of this.childrenOf(path)) this.delete(child);
    this.attempt.record(`another client deletes ${path}`);
    this.zxid++;
    this.nodes.delete(path);
    this.notify('NodeDeleted', path);
  }

  /** Simulates the first connection or a reconnect. */
  connect(): void {
    this.isConnected = true;
    this.notify('None', null);
  }

  disconnect(): void {
    this.attempt.record('the connection is lost');
    this.isConnected = false;
  }

  notify(type: EventTypeName, path: string | null): void {
    if (!this.isConnected) return;
    const displayName = `{ type: '${type}', path: ${path && `'${path}'`} }`;
    this.tree.onEvent(withDisplayName({ type, state: 'SyncConnected', path }, displayName));
  }

  // --------------------------------------------------------------------------------------------------- reads

  /** The node as a read would return it now, or null if it does not exist. */
  nodeAt(path: string): CachedNode | null {
    const node = this.nodes.get(path);
    if (!node) return null;
    const { czxid, mzxid, text } = node;
    const numChildren = this.childrenOf(path).length;
    const stat = { ...STAT, czxid: zxid(BigInt(czxid)), mzxid: zxid(BigInt(mzxid)), numChildren };
    const displayName = `<node with data "${text}", czxid ${czxid}, mzxid ${mzxid}>`;
    return withDisplayName({ data: Buffer.from(text), stat: { ...stat, dataLength: text.length } }, displayName);
  }

  async readNode(path: string): Promise<CachedNode | null | undefined> {
    this.readPaths.push(path);
    this.maxInFlight = Math.max(this.maxInFlight, ++this.inFlight);
    const node = this.isConnected ? this.nodeAt(path) : undefined;
    await null;
    this.inFlight--;
    return node;
  }

  async readChildren(path: string): Promise<readonly string[] | undefined> {
    this.listedPaths.push(path);
    return this.isConnected && this.answersListings ? this.childrenOf(path) : undefined;
  }

  /** Passes the current state of a path to the tree's `put`. */
  put(path: string): void {
    const node = this.nodeAt(path);
    if (node) this.tree.put(path, node);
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

  private childrenOf(path: string): string[] {
    return [...this.nodes.keys()].filter((other) => other !== path && parentOf(other) === path);
  }
}

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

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
