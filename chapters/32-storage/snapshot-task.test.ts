import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { newStat } from '#01-data-model/data-node.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { ACL } from '#05-jute/records/data.js';
import { NO_SESSION, sessionId, zxid } from '#06-network-protocol/ids.js';
import { readSnapshot } from '#20-data-files/snapshot-reader.js';
import { approximateSnapshotBytes, removeUnfinishedSnapshots, takeSnapshot } from '#32-storage/snapshot-task.js';
import { applyAll, DataDirFixture, newTree, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { describeTree, type ModelOperation, ModelTree, operationArbitrary } from '#tests/fixtures/model-tree.js';
import { proves } from '#tests/harness/proves.js';

const WITH_LAST_ZXID = { lastZxid: true };

/** The amount written before other transactions can run. */
const SLICE_BYTES = 0x4_0000;

let fixture: DataDirFixture;

beforeEach(() => {
  fixture = new DataDirFixture();
});

/** Creates a node whose data fills a slice, so that each node is written in a slice of its own. */
function create(tree: DataTree, path: string, text = path): void {
  const id = next(tree);
  tree.createNode(path, Buffer.alloc(SLICE_BYTES, text), null, newStat(zxid(id), 0, NO_SESSION), -1);
}

const next = (tree: DataTree): bigint => {
  tree.lastProcessedZxid = zxid(tree.lastProcessedZxid + 1n);
  return tree.lastProcessedZxid;
};

/** Recovers without a log, and returns each node's path and the start of its data. */
function recoveredNodes(): Record<string, string> {
  const { tree } = fixture.recoverAfterCrash();
  return Object.fromEntries(
    Object.entries(describeTree(tree).nodes)
      .filter(([path]) => path !== '/' && !path.startsWith('/zookeeper'))
      .map(([path, { data }]) => [path, (data ?? '').slice(0, path.length)]),
  );
}

const names = (): string[] => fixture.disk.list(SNAPSHOT_DIR);

/** Takes a snapshot, and runs `changes[n]` after the nth slice. */
async function snapshotWithChanges(tree: DataTree, changes: Record<number, () => void>): Promise<void> {
  let slices = 0;
  const stop = fixture.simulation.onEvent((event) => {
    if (event.kind === 'write') changes[++slices]?.();
  });
  await fixture.writeSnapshot(tree);
  stop();
  expect(slices).toBeGreaterThan(Math.max(...Object.keys(changes).map(Number)));
}

describe('a snapshot', () => {
  test('holds the tree and the sessions, and is named after the last zxid', async () => {
    const tree = newTree();
    create(tree, '/a');
    create(tree, '/a/b');
    const sessions = new Map([[sessionId(7n), 4000]]);
    expect(await fixture.writeSnapshot(tree, sessions)).toBe(`${SNAPSHOT_DIR}/snapshot.2`);
    const recovered = fixture.recoverAfterCrash();
    expect(describeTree(recovered.tree)).toEqual(describeTree(tree));
    expect(recovered.sessionTimeoutsMs).toEqual(sessions);
    proves('SE-20');
  });

  test('has the estimated size, apart from its header and trailer', async () => {
    const tree = newTree();
    for (let i = 0; i < 1000; i++) create(tree, `/node-${i}`);
    const bytes = fixture.disk.readFile(await fixture.writeSnapshot(tree)).length;
    expect(Math.abs(bytes - approximateSnapshotBytes(tree))).toBeLessThan(300);
  });

  test('atomically replaces an older one with the same name', async () => {
    const tree = newTree();
    await fixture.writeSnapshot(tree);
    const before = fixture.disk.readFile(`${SNAPSHOT_DIR}/snapshot.0`);
    const second = takeSnapshot(fixture.disk, SNAPSHOT_DIR, tree, new Map([[sessionId(1n), 1]]), WITH_LAST_ZXID);
    await fixture.simulation.step();
    expect(fixture.disk.readFile(`${SNAPSHOT_DIR}/snapshot.0`)).toEqual(before);
    await fixture.simulation.settle(second);
    expect(fixture.recoverAfterCrash().sessionTimeoutsMs.size).toBe(1);
    expect(names()).toEqual(['snapshot.0']);
  });
});

describe('while a snapshot is taken', () => {
  let tree: DataTree;

  beforeEach(() => {
    tree = newTree();
    for (const path of ['/a', '/b', '/b/c']) create(tree, path);
  });

  // Each node ends a slice.
  test('each node is written in the state that it has when it is reached', async () => {
    await snapshotWithChanges(tree, {
      1: () => {
        tree.setData('/a', Buffer.alloc(SLICE_BYTES, 'late'), 1, zxid(next(tree)), 0);
        tree.setData('/b', Buffer.alloc(SLICE_BYTES, '!b'), 1, zxid(next(tree)), 0);
      },
    });
    expect(recoveredNodes()).toEqual({ '/a': '/a', '/b': '!b', '/b/c': '/b/c' });
    expect(names()).toEqual(['snapshot.3']);
  });

  test('a node deleted before it is reached is omitted', async () => {
    await snapshotWithChanges(tree, { 1: () => tree.deleteNode('/b/c', zxid(next(tree))) });
    expect(recoveredNodes()).toEqual({ '/a': '/a', '/b': '/b' });
  });

  test('a node deleted after it was written remains', async () => {
    await snapshotWithChanges(tree, { 1: () => tree.deleteNode('/a', zxid(next(tree))) });
    expect(recoveredNodes()).toEqual({ '/a': '/a', '/b': '/b', '/b/c': '/b/c' });
  });

  test('a new node is omitted, wherever it is in the tree', async () => {
    await snapshotWithChanges(tree, {
      1: () => {
        create(tree, '/a/new');
        create(tree, '/b/new');
      },
    });
    expect(recoveredNodes()).toEqual({ '/a': '/a', '/b': '/b', '/b/c': '/b/c' });
  });

  test('a node deleted and recreated before it is reached is omitted', async () => {
    await snapshotWithChanges(tree, {
      1: () => {
        tree.deleteNode('/b/c', zxid(next(tree)));
        create(tree, '/b/c', '+c');
      },
    });
    expect(recoveredNodes()).toEqual({ '/a': '/a', '/b': '/b' });
  });

  test('a node that is given an ACL missing from the table keeps its earlier ACL and data', async () => {
    const owner: ACL[] = [{ perms: 1, id: { scheme: 'ip', id: '192.0.2.1' } }];
    const last: ACL[] = [{ perms: 2, id: { scheme: 'ip', id: '192.0.2.1' } }];
    for (const path of ['/b', '/b/c']) tree.setAcl(path, owner, 1);
    next(tree);
    await snapshotWithChanges(tree, {
      1: () => {
        tree.setAcl('/b', last, 2);
        next(tree);
        tree.setData('/b', Buffer.from('secret'), 1, zxid(next(tree)), 0);
      },
    });
    const acls = new Map<bigint, readonly ACL[]>();
    const aclIdByPath: Record<string, bigint> = {};
    const file = fixture.disk.open(`${SNAPSHOT_DIR}/snapshot.4`, 'read');
    readSnapshot(file, {
      session() {},
      acl: (id, acl) => acls.set(id, acl),
      node: (path, _, aclId) => (aclIdByPath[path] = aclId),
    });
    file.close();
    expect(acls.get(aclIdByPath['/b/c'] ?? 0n)).toEqual(owner);
    expect(acls.get(aclIdByPath['/b'] ?? 0n)).toEqual(owner);
    expect(recoveredNodes()['/b']).toBe('/b');
    expect(Object.values(aclIdByPath).filter((id) => id !== -1n && !acls.has(id))).toEqual([]);
  });

  test('a whole subtree may be deleted', async () => {
    await snapshotWithChanges(tree, {
      1: () => {
        tree.deleteNode('/b/c', zxid(next(tree)));
        tree.deleteNode('/b', zxid(next(tree)));
      },
    });
    expect(recoveredNodes()).toEqual({ '/a': '/a' });
  });
});

/** Makes some nodes fill a slice, so that transactions are applied between slices. */
const enlarge = (choice: ModelOperation): ModelOperation => {
  if (choice.does !== 'create' && choice.does !== 'setData') return choice;
  return choice.data.length > 1 ? { ...choice, data: choice.data.padEnd(SLICE_BYTES, '.') } : choice;
};

test('a fuzzy snapshot plus its log recovers the exact tree for any interleaving of writes', async () => {
  const choices = fc.array(operationArbitrary.map(enlarge), { maxLength: 15 });
  const later = fc.array(fc.tuple(operationArbitrary.map(enlarge), fc.nat(3)), { maxLength: 25 });
  let digests = 0;
  await fc.assert(
    fc.property(choices, later, async (before, during) => {
      fixture = new DataDirFixture();
      const { simulation } = fixture;
      const model = new ModelTree();
      const tree = applyAll(
        newTree(),
        before.map((choice) => model.next(choice)),
      );
      const log = fixture.newLog();
      const snapshotDone = takeSnapshot(fixture.disk, SNAPSHOT_DIR, tree, new Map(), WITH_LAST_ZXID);
      for (const [choice, steps] of during) {
        const transaction = model.next(choice);
        log.append(transaction);
        log.commitNow();
        applyAll(tree, [transaction]);
        for (let i = 0; i < steps; i++) await simulation.step();
      }
      await simulation.settle(snapshotDone);
      const recovered = fixture.recoverAfterCrash();
      expect(describeTree(recovered.tree)).toEqual(describeTree(tree));
      expect(recovered.replayed).toBe(during.length);
      // Digests are compared only from the snapshot's last transaction onward.
      expect(recovered.digestMismatches).toBe(0);
      digests += recovered.digestsCompared;
      expect(fixture.warnings).toEqual([]);
    }),
    { numRuns: 100 },
  );
  expect(digests).toBeGreaterThan(0);
  proves('SN-13', 'DG-5');
});

describe('an interrupted snapshot', () => {
  const large = (): DataTree => {
    const tree = newTree();
    for (const path of ['/a', '/b', '/c']) create(tree, path);
    return tree;
  };

  test('is never loaded after a power loss at any step', async () => {
    const wasLoaded = new Set<boolean>();
    for (let seed = 0; seed < 60; seed++) {
      fixture = new DataDirFixture(seed);
      await fixture.writeSnapshot(newTree());
      const snapshotDone = takeSnapshot(fixture.disk, SNAPSHOT_DIR, large(), new Map(), WITH_LAST_ZXID);
      snapshotDone.catch(() => {});
      const steps = fixture.simulation.random.integer(10);
      for (let i = 0; i < steps; i++) await fixture.simulation.step();
      const nodes = Object.keys(recoveredNodes()).sort();
      wasLoaded.add(nodes.length > 0);
      if (nodes.length > 0) expect(nodes).toEqual(['/a', '/b', '/c']);
    }
    expect(wasLoaded).toEqual(new Set([true, false]));
  });

  test.each(['failWrites', 'failSyncs', 'failNameChanges'] as const)('leaves no file after %s', async (fault) => {
    await fixture.writeSnapshot(newTree());
    fixture.machine.disk.faults[fault] = 1;
    await expect(fixture.writeSnapshot(large())).rejects.toMatchObject({ code: 'EIO' });
    expect(names()).toEqual(['snapshot.0']);
    expect(recoveredNodes()).toEqual({});
  });

  test('frees its space if the disk is full', async () => {
    await fixture.writeSnapshot(newTree());
    const { usedBytes } = fixture.machine.disk;
    fixture.machine.disk.faults.limitBytes = usedBytes + 2 * SLICE_BYTES;
    await expect(fixture.writeSnapshot(large())).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(fixture.machine.disk.usedBytes).toBe(usedBytes);
  });

  test('is removed at the next startup', () => {
    for (const name of ['unfinished.snapshot.5', 'snapshot.2', 'log.1', 'notes']) {
      fixture.disk.open(`${SNAPSHOT_DIR}/${name}`, 'create').close();
    }
    removeUnfinishedSnapshots(fixture.disk, SNAPSHOT_DIR, fixture.machine.world.log);
    expect(names()).toEqual(['log.1', 'notes', 'snapshot.2']);
  });

  test('does not prevent startup if it cannot be removed', () => {
    fixture.disk.open(`${SNAPSHOT_DIR}/unfinished.snapshot.5`, 'create').close();
    fixture.machine.disk.faults.failNameChanges = 1;
    removeUnfinishedSnapshots(fixture.disk, SNAPSHOT_DIR, fixture.machine.world.log);
    expect(names()).toEqual(['unfinished.snapshot.5']);
  });
});
