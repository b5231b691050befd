import { Buffer } from 'node:buffer';
import { beforeEach, describe, expect, test } from 'vitest';
import { newStat } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { type SetWatchesRequest, setWatches } from '#02-watch/set-watches.js';
import { TreeWatches, WatcherType } from '#02-watch/watch-manager.js';
import type { ACL } from '#05-jute/records/data.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import { WatchRecorder } from '#tests/fixtures/watch-recorder.js';
import { proves } from '#tests/harness/proves.js';

let tree: DataTree;
let watches: TreeWatches;
let watcher: WatchRecorder;
let lastZxid: bigint;

beforeEach(() => {
  tree = DataTree.fresh({ extendedTypes: false });
  watches = new TreeWatches();
  tree.listener = watches;
  watcher = new WatchRecorder();
  lastZxid = 0n;
});

/** Gives each change its own zxid. */
function next(): bigint {
  tree.lastProcessedZxid = zxid(++lastZxid);
  return lastZxid;
}
function create(path: string, acl: ACL[] | null = null): void {
  tree.createNode(path, Buffer.alloc(0), acl, newStat(zxid(next()), 0, NO_SESSION), -1);
}
const setData = (path: string) => tree.setData(path, null, 1, zxid(next()), 0);
const remove = (path: string): void => tree.deleteNode(path, zxid(next()));

const digestAcl = (id: string): ACL[] => [{ perms: 31, id: { scheme: 'digest', id } }];

describe('which change triggers which watch', () => {
  beforeEach(() => {
    create('/a');
    create('/a/b');
  });

  test('a data watch fires on setData and delete', () => {
    watches.data.add('/a', watcher);
    create('/a/c');
    tree.setAcl('/a', digestAcl('x'), 1);
    expect(watcher.drainEvents()).toEqual([]);
    setData('/a');
    expect(watcher.drainEvents()).toEqual(['NodeDataChanged /a']);
    watches.data.add('/a/b', watcher);
    remove('/a/b');
    expect(watcher.drainEvents()).toEqual(['NodeDeleted /a/b']);
    proves('WM-1', 'WM-2', 'WM-3');
  });

  test('a persistent watch counts as one data watch and one child watch', () => {
    watches.addPersistent('/a', watcher);
    watches.addRecursive('/a', watcher);
    watches.data.add('/a/b', watcher);
    expect([watches.data.watchCount, watches.children.watchCount]).toEqual([2, 1]);
    proves('WM-10');
  });

  test('a child watch fires when a child is created or deleted, and when the node is deleted', () => {
    for (const change of [() => create('/a/c'), () => remove('/a/c'), () => create('/a/d')]) {
      watches.children.add('/a', watcher);
      change();
      expect(watcher.drainEvents()).toEqual(['NodeChildrenChanged /a']);
    }
    watches.children.add('/a', watcher);
    setData('/a');
    setData('/a/b');
    create('/a/b/c');
    expect(watcher.drainEvents()).toEqual([]);
    watches.children.add('/a/b/c', watcher);
    remove('/a/b/c');
    expect(watcher.drainEvents()).toEqual(['NodeDeleted /a/b/c']);
    proves('WM-1', 'WM-2');
  });

  test('a child watch works on the root', () => {
    watches.children.add('/', watcher);
    create('/z');
    expect(watcher.drainEvents()).toEqual(['NodeChildrenChanged /']);
  });

  test('a delete notifies once for both watches on the node, and separately for the parent', () => {
    watches.data.add('/a/b', watcher);
    watches.children.add('/a/b', watcher);
    watches.children.add('/a', watcher);
    remove('/a/b');
    expect(watcher.drainEvents()).toEqual(['NodeDeleted /a/b', 'NodeChildrenChanged /a']);
    expect([watches.data.watchCount, watches.children.watchCount]).toEqual([0, 0]);
    proves('WM-2');
  });

  test('a persistent watch acts as a data and a child watch, and keeps firing', () => {
    watches.addPersistent('/a', watcher);
    setData('/a');
    create('/a/c');
    remove('/a/c');
    setData('/a/b');
    remove('/a/b');
    remove('/a');
    expect(watcher.drainEvents()).toEqual([
      'NodeDataChanged /a',
      'NodeChildrenChanged /a',
      'NodeChildrenChanged /a',
      'NodeChildrenChanged /a',
      'NodeDeleted /a',
    ]);
    proves('WM-1', 'WM-4');
  });

  test('a recursive watch fires for the nodes themselves, never with NodeChildrenChanged', () => {
    watches.addRecursive('/a', watcher);
    setData('/a');
    create('/a/b/c');
    remove('/a/b/c');
    remove('/a/b');
    remove('/a');
    create('/a');
    create('/ab');
    expect(watcher.drainEvents()).toEqual([
      'NodeDataChanged /a',
      'NodeCreated /a/b/c',
      'NodeDeleted /a/b/c',
      'NodeDeleted /a/b',
      'NodeDeleted /a',
      'NodeCreated /a',
    ]);
    proves('WM-1', 'WM-4');
  });

  test('a delete notifies once for a recursive watch on an ancestor and a child watch on the node', () => {
    watches.addRecursive('/a', watcher);
    watches.children.add('/a/b', watcher);
    remove('/a/b');
    expect(watcher.drainEvents()).toEqual(['NodeDeleted /a/b']);
  });
});

test("a node's event carries its own ACL, and NodeChildrenChanged carries the parent's", () => {
  create('/a', digestAcl('parent'));
  watches.data.add('/a/b', watcher);
  watches.children.add('/a', watcher);
  create('/a/b', digestAcl('child'));
  expect(watcher.acls).toEqual([digestAcl('child'), digestAcl('parent')]);
  expect(watcher.zxids).toEqual([2n, 2n]);
  proves('WE-6');
});

describe('checking and removing watches by type', () => {
  const kinds = Object.entries(WatcherType);
  const set = {
    children: () => watches.children.add('/a', watcher),
    data: () => watches.data.add('/a', watcher),
    persistent: () => watches.addPersistent('/a', watcher),
    persistentRecursive: () => watches.addRecursive('/a', watcher),
  };
  const matchingTypes = (): string[] =>
    kinds.filter(([, type]) => watches.contains('/a', type, watcher)).map(([name]) => name);

  test.each(Object.keys(set) as (keyof typeof set)[])('a %s watch matches its own type and the type any', (kind) => {
    set[kind]();
    expect(matchingTypes().sort()).toEqual(['any', kind].sort());
    expect(watches.contains('/b', WatcherType.any, watcher)).toBe(false);
    expect(watches.contains('/a', WatcherType.any, new WatchRecorder())).toBe(false);
  });

  test.each(Object.keys(set) as (keyof typeof set)[])('removing the %s watch leaves the others', (kind) => {
    for (const add of Object.values(set)) add();
    expect(watches.remove('/a', WatcherType[kind], watcher)).toBe(true);
    expect(watches.remove('/a', WatcherType[kind], watcher)).toBe(false);
    expect(matchingTypes().sort()).toEqual(['any', ...Object.keys(set).filter((other) => other !== kind)].sort());
    proves('WM-6');
  });

  test('removing the type any removes all watches', () => {
    for (const add of Object.values(set)) add();
    expect(watches.remove('/a', WatcherType.any, watcher)).toBe(true);
    expect(watches.remove('/a', WatcherType.any, watcher)).toBe(false);
    expect([matchingTypes(), watches.data.watchCount, watches.children.watchCount]).toEqual([[], 0, 0]);
  });

  test("removeWatcher removes all of a connection's watches", () => {
    for (const add of Object.values(set)) add();
    watches.removeWatcher(watcher);
    expect([matchingTypes(), watches.data.watcherCount, watches.children.watcherCount]).toEqual([[], 0, 0]);
  });
});

describe('a reconnecting client', () => {
  const buildRequest = (lastZxidSeen: bigint, overrides: Partial<SetWatchesRequest>): SetWatchesRequest => ({
    relativeZxid: zxid(lastZxidSeen),
    dataWatches: [],
    existWatches: [],
    childWatches: [],
    ...overrides,
  });
  const reconnect = (lastZxidSeen: bigint, overrides: Partial<SetWatchesRequest>) =>
    setWatches(tree, watches, buildRequest(lastZxidSeen, overrides), watcher);

  test('is notified of missed changes, and its other watches are registered again', () => {
    for (const path of ['/same', '/changed', '/gone']) create(path);
    const lastZxidSeen = lastZxid;
    setData('/changed');
    create('/changed/kid');
    remove('/gone');
    create('/new');
    const paths = ['/same', '/changed', '/gone', '/new', '/never'];
    reconnect(lastZxidSeen, { dataWatches: paths });
    expect(watcher.drainEvents()).toEqual([
      'NodeDataChanged /changed',
      'NodeDeleted /gone',
      'NodeDataChanged /new',
      'NodeDeleted /never',
    ]);
    reconnect(lastZxidSeen, { existWatches: paths });
    expect(watcher.drainEvents()).toEqual(['NodeCreated /same', 'NodeCreated /changed', 'NodeCreated /new']);
    reconnect(lastZxidSeen, { childWatches: paths });
    expect(watcher.drainEvents()).toEqual([
      'NodeChildrenChanged /changed',
      'NodeDeleted /gone',
      'NodeChildrenChanged /new',
      'NodeDeleted /never',
    ]);
    expect(paths.filter((path) => watches.data.contains(path, watcher))).toEqual(['/same', '/gone', '/never']);
    expect(paths.filter((path) => watches.children.contains(path, watcher))).toEqual(['/same']);
    proves('WE-5');
  });

  test('is not notified of a change at exactly its last seen zxid', () => {
    create('/a');
    create('/a/b');
    setData('/a');
    reconnect(lastZxid, { dataWatches: ['/a'], childWatches: ['/a'] });
    expect(watcher.drainEvents()).toEqual([]);
    reconnect(lastZxid - 1n, { dataWatches: ['/a'] });
    expect(watcher.drainEvents()).toEqual(['NodeDataChanged /a']);
  });

  test("is notified with the node's ACL and without a zxid", () => {
    create('/a', digestAcl('x'));
    create('/b');
    reconnect(0n, { dataWatches: ['/a'], childWatches: ['/none'] });
    expect([watcher.acls, watcher.zxids]).toEqual([
      [digestAcl('x'), null],
      [-1n, -1n],
    ]);
  });

  test('gets its persistent watches back, but not the events that they missed', () => {
    create('/a');
    setData('/a');
    reconnect(0n, { persistentWatches: ['/a'], persistentRecursiveWatches: ['/b'] });
    expect(watcher.drainEvents()).toEqual([]);
    create('/b');
    create('/b/c');
    create('/a/d');
    expect(watcher.drainEvents()).toEqual(['NodeCreated /b', 'NodeCreated /b/c', 'NodeChildrenChanged /a']);
    proves('WE-5');
  });

  test('gets MarshallingError for a null path or a null list', () => {
    const overrides: Partial<SetWatchesRequest>[] = [
      { dataWatches: [null] },
      { childWatches: null },
      { persistentWatches: null },
    ];
    for (const malformed of overrides) expect(() => reconnect(0n, malformed)).toThrow('MarshallingError');
    expect(watcher.drainEvents()).toEqual([]);
    expect([watches.data.watchCount, watches.children.watchCount]).toEqual([0, 0]);
  });
});
