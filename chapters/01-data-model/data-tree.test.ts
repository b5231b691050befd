import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { DataNode, newStat } from '#01-data-model/data-node.js';
import { DataTree, type TreeListener } from '#01-data-model/data-tree.js';
import { CONTAINER_OWNER, MAX_TTL_MS, ttlOwner } from '#01-data-model/znode/ephemeral-owner.js';
import { CONFIG_PATH, isReservedPath } from '#01-data-model/znode/reserved-paths.js';
import { OPEN_UNSAFE_ACL_ID } from '#03-acl/acl-cache.js';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import { READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { proves } from '#tests/harness/proves.js';

const PLAIN = { extendedTypes: false };
const EXTENDED = { extendedTypes: true };
const ALICE = sessionId(0x0100_0000_0000_0001n);
const BOB = sessionId(0x0100_0000_0000_0002n);
const SECRET: ACL[] = [{ perms: 31, id: { scheme: 'digest', id: 'alice:x' } }];

/** Builds a tree, using the zxids 1, 2, 3 and so on. */
class TreeBuilder {
  readonly tree: DataTree;
  lastZxid = 0n;

  constructor(options = EXTENDED) {
    this.tree = DataTree.fresh(options);
  }

  create(path: string, { owner = NO_SESSION, data = '', acl = null as ACL[] | null, parentCVersion = -1 } = {}) {
    this.lastZxid++;
    const stat = newStat(zxid(this.lastZxid), Number(this.lastZxid), owner);
    return this.tree.createNode(path, Buffer.from(data), acl, stat, parentCVersion);
  }

  delete(path: string): void {
    this.tree.deleteNode(path, zxid(++this.lastZxid));
  }
}

function errorOf(run: () => unknown): ErrorCode | null {
  try {
    run();
    return null;
  } catch (error) {
    if (error instanceof KeeperException) return error.code;
    throw error;
  }
}

describe('a fresh tree', () => {
  test('contains only the reserved nodes', () => {
    const tree = DataTree.fresh(PLAIN);
    expect([...tree.require('/').children]).toEqual(['zookeeper']);
    expect([...tree.require('/zookeeper').children].sort()).toEqual(['config', 'quota']);
    expect(tree.nodeCount).toBe(5);
    expect(tree.get('')).toBe(tree.get('/'));
    for (const path of ['/', '/zookeeper', '/zookeeper/quota']) {
      expect(tree.require(path)).toMatchObject({ aclId: OPEN_UNSAFE_ACL_ID, czxid: 0n, ctime: 0, aversion: 0 });
    }
    expect(tree.acl(tree.require(CONFIG_PATH))).toEqual(READ_ACL_UNSAFE);
    expect(tree.require(CONFIG_PATH).aversion).toBe(-1);
    proves('DT-06', 'DT-10');
  });

  test('tracks the total size of paths and data', () => {
    const builder = new TreeBuilder();
    const empty = builder.tree.approximateDataSizeBytes;
    builder.create('/a', { data: '12345' });
    expect(builder.tree.approximateDataSizeBytes - empty).toBe(7);
    builder.tree.setData('/a', null, 1, zxid(9n), 0);
    expect(builder.tree.approximateDataSizeBytes - empty).toBe(2);
    builder.tree.setData('/a', Buffer.alloc(100), 2, zxid(10n), 0);
    builder.delete('/a');
    expect(builder.tree.approximateDataSizeBytes).toBe(empty);
    proves('DT-11');
  });

  test('tracks the size of quota stats nodes, although they change without a transaction', () => {
    const builder = new TreeBuilder();
    const before = builder.tree.approximateDataSizeBytes;
    const quota = '/zookeeper/quota/a';
    for (const path of ['/a', quota]) builder.create(path);
    builder.create(`${quota}/zookeeper_limits`, { data: 'count=5,bytes=-1' });
    builder.create(`${quota}/zookeeper_stats`, { data: '' });
    for (let i = 0; i < 20; i++) builder.create(`/a/${i}`, { data: 'x'.repeat(100) });
    const { tree } = builder;
    const stats = tree.require(`${quota}/zookeeper_stats`);
    expect(stats.data?.toString()).toBe('count=21,bytes=2000');
    let sizeBytes = 0;
    for (const [path, { data }] of tree.entries()) sizeBytes += path.length + (data?.length ?? 0);
    expect(tree.approximateDataSizeBytes).toBe(sizeBytes);
    for (let i = 0; i < 20; i++) builder.delete(`/a/${i}`);
    for (const path of ['zookeeper_limits', 'zookeeper_stats']) builder.delete(`${quota}/${path}`);
    for (const path of [quota, '/a']) builder.delete(path);
    expect(tree.approximateDataSizeBytes).toBe(before);
  });

  test.each(['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config'])('%s is reserved', (path) => {
    expect(isReservedPath(path)).toBe(true);
    expect(isReservedPath(`${path}/x`)).toBe(false);
  });
});

describe('creating a node', () => {
  test('requires that the parent exists and the node does not', () => {
    const builder = new TreeBuilder();
    builder.create('/a');
    expect(errorOf(() => builder.create('/b/c'))).toBe(ErrorCode.NoNode);
    expect(errorOf(() => builder.create('/a'))).toBe(ErrorCode.NodeExists);
    expect(errorOf(() => builder.create('/'))).toBe(ErrorCode.NodeExists);
    expect(errorOf(() => builder.tree.require('/b'))).toBe(ErrorCode.NoNode);
  });

  test('does not add its ACL to the cache if it fails', () => {
    const builder = new TreeBuilder();
    const before = [...builder.tree.acls.entries()];
    expect(errorOf(() => builder.create('/b/c', { acl: SECRET }))).toBe(ErrorCode.NoNode);
    expect([...builder.tree.acls.entries()]).toEqual(before);
  });

  test("advances the parent's cversion and pzxid, and never rolls them back", () => {
    const builder = new TreeBuilder();
    const root = builder.tree.require('/');
    builder.create('/a', { parentCVersion: 5 });
    expect(root).toMatchObject({ cversion: 5, pzxid: 1n });
    builder.create('/b', { parentCVersion: 3 });
    expect(root).toMatchObject({ cversion: 5, pzxid: 1n });
    builder.create('/c', { parentCVersion: 6 });
    expect(root).toMatchObject({ cversion: 6, pzxid: 3n });
    proves('ST-5', 'ST-7');
  });

  test('that already exists replaces its ACL, as replay requires', () => {
    const builder = new TreeBuilder();
    const node = builder.create('/a', { acl: SECRET });
    expect(errorOf(() => builder.create('/a', { acl: [...READ_ACL_UNSAFE] }))).toBe(ErrorCode.NodeExists);
    expect(builder.tree.acl(node)).toEqual(READ_ACL_UNSAFE);
    expect([...builder.tree.acls.entries()].map(({ acl }) => acl)).toEqual([READ_ACL_UNSAFE]);
    proves('DT-08', 'DV-18');
  });
});

describe('deleting a node', () => {
  test("updates the parent's pzxid even if the node is already gone", () => {
    const builder = new TreeBuilder();
    builder.create('/a');
    builder.create('/a/b');
    builder.delete('/a/b');
    const parent = builder.tree.require('/a');
    expect(parent).toMatchObject({ cversion: 1, pzxid: 3n, childCount: 0 });
    expect(errorOf(() => builder.delete('/a/b'))).toBe(ErrorCode.NoNode);
    expect(parent.pzxid).toBe(4n);
    expect(errorOf(() => builder.tree.deleteNode('/a/b', zxid(2n)))).toBe(ErrorCode.NoNode);
    expect(parent.pzxid).toBe(4n);
    expect(errorOf(() => builder.delete('/none/b'))).toBe(ErrorCode.NoNode);
    proves('ST-5', 'ST-7');
  });

  test('with children, which happens only during replay, removes the whole subtree', () => {
    const builder = new TreeBuilder();
    const bytesBefore = builder.tree.approximateDataSizeBytes;
    builder.create('/a', { acl: SECRET });
    builder.create('/a/b', { data: 'xyz' });
    builder.create('/a/b/c', { owner: ALICE });
    builder.create('/a/d', { owner: CONTAINER_OWNER });
    builder.delete('/a');
    expect(builder.tree.nodeCount).toBe(5);
    expect(builder.tree.approximateDataSizeBytes).toBe(bytesBefore);
    expect([...builder.tree.ephemeralOwners()]).toEqual([]);
    expect([...builder.tree.selfDeletingPaths()]).toEqual([]);
    expect([...builder.tree.acls.entries()]).toHaveLength(1);
  });
});

describe('modifying a node', () => {
  test('versions the data and the ACL separately', () => {
    const builder = new TreeBuilder();
    const node = builder.create('/a');
    builder.tree.setData('/a', Buffer.from('new'), 4, zxid(8n), 80);
    expect(node).toMatchObject({ version: 4, aversion: 0, mzxid: 8n, mtime: 80, czxid: 1n, ctime: 1, pzxid: 1n });
    builder.tree.setAcl('/a', SECRET, 6);
    expect(node).toMatchObject({ version: 4, aversion: 6, mzxid: 8n, mtime: 80 });
    expect(builder.tree.acl(node)).toEqual(SECRET);
    builder.tree.setAcl('/a', null, 7);
    expect([builder.tree.acl(node), node.aclId]).toEqual([null, OPEN_UNSAFE_ACL_ID]);
    proves('ST-2', 'ST-3', 'ST-4');
  });

  test('that does not exist fails with NoNode', () => {
    const { tree } = new TreeBuilder();
    expect(errorOf(() => tree.setData('/a', null, 1, zxid(1n), 0))).toBe(ErrorCode.NoNode);
    expect(errorOf(() => tree.setAcl('/a', SECRET, 1))).toBe(ErrorCode.NoNode);
    expect([...tree.acls.entries()]).toHaveLength(1);
  });
});

describe('the stat that clients see', () => {
  test('cversion counts both creates and deletes of children', () => {
    const builder = new TreeBuilder();
    const node = builder.create('/a', { data: 'four' });
    for (const name of ['x', 'y', 'z']) builder.create(`/a/${name}`);
    builder.delete('/a/y');
    expect(node.cversion).toBe(3);
    expect(builder.tree.stat(node)).toMatchObject({ cversion: 4, numChildren: 2, dataLength: 4 });
    expect(builder.tree.stat(builder.tree.setData('/a', null, 1, zxid(9n), 0)).dataLength).toBe(0);
    proves('ST-6', 'ST-9', 'ST-10');
  });

  test.each<[string, SessionId, boolean, SessionId]>([
    ['a persistent node', NO_SESSION, true, NO_SESSION],
    ['an ephemeral node', ALICE, true, ALICE],
    ['an ephemeral node from a server with a high id', sessionId(-5n << 56n), true, sessionId(-5n << 56n)],
    ['a container', CONTAINER_OWNER, true, NO_SESSION],
    ['a container without extended types', CONTAINER_OWNER, false, NO_SESSION],
    ['a TTL node', ttlOwner(MAX_TTL_MS), true, NO_SESSION],
    ['a TTL node without extended types', ttlOwner(1), false, ttlOwner(1)],
  ])('the ephemeralOwner of %s', (_name, owner, extendedTypes, expectedOwner) => {
    const builder = new TreeBuilder({ extendedTypes });
    const node = builder.create('/a', { owner });
    expect(builder.tree.stat(node).ephemeralOwner).toBe(expectedOwner);
    proves('EO-5', 'ST-8');
  });
});

describe('the ephemeral nodes of a session', () => {
  test('are indexed until deleted, and a session with none left is dropped from the index', () => {
    const builder = new TreeBuilder();
    for (const path of ['/a', '/b']) builder.create(path, { owner: ALICE });
    builder.create('/c', { owner: BOB });
    expect([...builder.tree.ephemerals(ALICE)]).toEqual(['/a', '/b']);
    expect([builder.tree.ephemeralCount, [...builder.tree.ephemeralOwners()]]).toEqual([3, [ALICE, BOB]]);
    for (const path of ['/a', '/b']) builder.delete(path);
    expect([...builder.tree.ephemerals(ALICE)]).toEqual([]);
    expect([...builder.tree.ephemeralOwners()]).toEqual([BOB]);
    proves('DT-09');
  });

  test('are deleted by killSession in the listed order', () => {
    const builder = new TreeBuilder();
    for (const path of ['/a', '/b', '/c']) builder.create(path, { owner: ALICE });
    const deleted: string[] = [];
    builder.tree.listener = { ...noopListener, nodeDeleted: (path) => deleted.push(path) };
    expect(builder.tree.killSession(ALICE, ['/c', '/a', '/b'], zxid(9n))).toEqual([]);
    expect(deleted).toEqual(['/c', '/a', '/b']);
    expect([...builder.tree.ephemeralOwners()]).toEqual([]);
    expect(builder.tree.require('/').pzxid).toBe(9n);
    proves('DT-09', 'WM-3');
  });

  test('are deleted by killSession even if unlisted, and the unlisted paths are returned', () => {
    const builder = new TreeBuilder();
    for (const path of ['/a', '/b']) builder.create(path, { owner: ALICE });
    expect(builder.tree.killSession(ALICE, ['/b', '/never', '/none/x'], zxid(9n))).toEqual(['/a']);
    expect([builder.tree.get('/a'), builder.tree.get('/b')]).toEqual([undefined, undefined]);
    proves('DT-09');
  });

  test('are not affected when another session is killed', () => {
    const builder = new TreeBuilder();
    builder.create('/a', { owner: BOB });
    expect(builder.tree.killSession(ALICE, null, zxid(9n))).toEqual([]);
    expect([...builder.tree.ephemerals(BOB)]).toEqual(['/a']);
  });
});

test('containers are always indexed, and TTL nodes only with extended types', () => {
  for (const extendedTypes of [true, false]) {
    const builder = new TreeBuilder({ extendedTypes });
    builder.create('/container', { owner: CONTAINER_OWNER });
    builder.create('/ttl', { owner: ttlOwner(5) });
    expect([...builder.tree.selfDeletingPaths()]).toEqual(extendedTypes ? ['/container', '/ttl'] : ['/container']);
    expect(builder.tree.ephemerals(ttlOwner(5)).size).toBe(extendedTypes ? 0 : 1);
    builder.delete('/container');
    builder.delete('/ttl');
    expect([[...builder.tree.selfDeletingPaths()], builder.tree.ephemeralCount]).toEqual([[], 0]);
  }
});

test('countDescendants counts every node below a path', () => {
  const builder = new TreeBuilder();
  for (const path of ['/a', '/a/b', '/a/b/c', '/a/d', '/ab']) builder.create(path);
  expect(['/a', '/a/b', '/ab', '/none', '/'].map((path) => builder.tree.countDescendants(path))).toEqual([
    3, 1, 0, 0, 8,
  ]);
});

test("every node knows its subtree's size after any creates, changes and deletes", async () => {
  const paths = fc.array(fc.constantFrom('/a', '/b'), { minLength: 1, maxLength: 3 }).map((names) => names.join(''));
  const steps = fc.tuple(fc.constantFrom('create', 'create', 'set', 'delete'), paths, fc.constantFrom(0, 3, 5000));
  await fc.assert(
    fc.property(fc.array(steps, { size: 'medium' }), (changes) => {
      const builder = new TreeBuilder();
      const { tree } = builder;
      for (const [kind, path, length] of changes) {
        const data = 'x'.repeat(length);
        if (kind === 'create') errorOf(() => builder.create(path, { data }));
        else if (kind === 'delete') errorOf(() => builder.delete(path));
        else errorOf(() => tree.setData(path, length === 0 ? null : Buffer.from(data), 1, zxid(1n), 0));
      }
      const nodes = [...tree.entries()].map(([, node]) => node);
      for (const node of nodes) {
        const subtree = nodes.filter(({ path }) => node.path === '/' || `${path}/`.startsWith(`${node.path}/`));
        const dataBytes = subtree.reduce((sum, { dataLength }) => sum + dataLength, 0);
        expect([node.descendantCount, node.subtreeDataBytes]).toEqual([subtree.length - 1, dataBytes]);
      }
      expect(tree.pathCharacters).toBe(nodes.reduce((sum, { path }) => sum + path.length, -1));
    }),
  );
});

const noopListener: TreeListener = { nodeCreated() {}, nodeDeleted() {}, dataChanged() {} };

test('the listener is notified after each change, with the ACLs of the node and its parent', () => {
  const builder = new TreeBuilder();
  const { tree } = builder;
  const events: unknown[] = [];
  tree.listener = {
    nodeCreated: (path, id, acl, parentAcl) =>
      events.push(['created', path, id, acl, parentAcl, tree.get(path) != null]),
    nodeDeleted: (path, id, acl, parentAcl) =>
      events.push(['deleted', path, id, acl, parentAcl, tree.get(path) != null]),
    dataChanged: (path, id, acl) => events.push(['changed', path, id, acl, tree.require(path).version]),
  };
  builder.create('/a', { acl: SECRET });
  builder.create('/a/b');
  tree.setData('/a', null, 7, zxid(5n), 0);
  tree.setAcl('/a', [...READ_ACL_UNSAFE], 1);
  builder.delete('/a/b');
  builder.delete('/a');
  expect(events).toEqual([
    ['created', '/a', 1n, SECRET, null, true],
    ['created', '/a/b', 2n, null, SECRET, true],
    ['changed', '/a', 5n, SECRET, 7],
    ['deleted', '/a/b', 3n, null, READ_ACL_UNSAFE, false],
    ['deleted', '/a', 4n, READ_ACL_UNSAFE, null, false],
  ]);
});

describe('restoring from a snapshot', () => {
  const nodeOf = (owner = NO_SESSION, aclId = OPEN_UNSAFE_ACL_ID) =>
    new DataNode(Buffer.from('d'), aclId, newStat(zxid(3n), 3, owner));

  test('a node requires its parent', () => {
    const tree = new DataTree(EXTENDED);
    expect(errorOf(() => tree.restoreNode('/a', nodeOf()))).toBe(ErrorCode.NoNode);
    tree.restoreNode('/', nodeOf());
    tree.restoreNode('/a', nodeOf(ALICE));
    expect([...tree.require('/').children]).toEqual(['a']);
    expect([...tree.ephemerals(ALICE)]).toEqual(['/a']);
  });

  test('a path cannot be restored twice', () => {
    const tree = new DataTree(EXTENDED);
    tree.restoreNode('/', nodeOf());
    expect(errorOf(() => tree.restoreNode('/', nodeOf()))).toBe(ErrorCode.NodeExists);
    tree.restoreNode('/a', nodeOf());
    expect(errorOf(() => tree.restoreNode('/a', nodeOf()))).toBe(ErrorCode.NodeExists);
    expect(tree.require('/').children).toEqual(['a']);
  });

  test('a node cannot be restored at two paths', () => {
    const tree = new DataTree(EXTENDED);
    tree.restoreNode('/', nodeOf());
    const node = nodeOf();
    tree.restoreNode('/a', node);
    expect(() => tree.restoreNode('/b', node)).toThrow('invariant violated: node-inserted-once');
  });

  test("the parent's stat does not change", () => {
    const tree = new DataTree(EXTENDED);
    tree.restoreNode('/', nodeOf());
    tree.restoreNode('/a', nodeOf());
    expect(tree.require('/')).toMatchObject({ cversion: 0, pzxid: 3n });
  });

  test('reserved nodes missing from an old snapshot are created, and existing ones are kept', () => {
    const tree = new DataTree(EXTENDED);
    tree.restoreNode('/', nodeOf());
    tree.restoreNode('/zookeeper', nodeOf());
    tree.createReservedNodes();
    expect(tree.nodeCount).toBe(5);
    expect([tree.require('/').czxid, tree.require('/zookeeper').czxid, tree.require(CONFIG_PATH).czxid]).toEqual([
      3n,
      3n,
      0n,
    ]);
  });

  test('the quota scan handles a very deep tree', () => {
    const tree = DataTree.fresh(EXTENDED);
    let path = '/zookeeper/quota';
    for (let depth = 0; depth < 12_000; depth++) {
      path += '/a';
      tree.restoreNode(path, nodeOf());
    }
    tree.quotas.restore();
    expect(tree.nodeCount).toBe(12_005);
  });

  test('a node whose ACL is missing denies all access', () => {
    const tree = new DataTree(EXTENDED);
    tree.restoreNode('/', nodeOf(NO_SESSION, 17));
    expect(tree.acl(tree.require('/'))).toEqual([{ perms: 0, id: { scheme: 'world', id: 'anyone' } }]);
  });
});
