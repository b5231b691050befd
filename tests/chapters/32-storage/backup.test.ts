/** Tests snapshots that are used without their log: a backup, or a fuzzy snapshot whose log is lost. */
import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { newStat } from '#01-data-model/data-node.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { DIGEST_VERSION } from '#01-data-model/digest/tree-digest.js';
import type { ACL } from '#05-jute/records/data.js';
import { NO_SESSION, NO_ZXID, zxid } from '#06-network-protocol/ids.js';
import { SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import type { Database } from '#32-storage/database.js';
import { readBackup } from '#32-storage/restore/read-backup.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { DATABASE_SETTINGS, DataDirFixture, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { describeTree, type ModelOperation, ModelTree, operationArbitrary } from '#tests/fixtures/model-tree.js';
import { createNode } from '#tests/fixtures/sample-log.js';

const SLICE_BYTES = 0x4_0000;
const DENY_ALL: ACL[] = [{ perms: 0, id: { scheme: 'world', id: 'anyone' } }];

let fixture: DataDirFixture;
beforeEach(() => {
  fixture = new DataDirFixture();
});

const open = (): Promise<Database> => fixture.simulation.settle(openDatabase(fixture.machine.world, DATABASE_SETTINGS));

test('a backup holds exactly the state at its zxid despite concurrent writes', async () => {
  const before = fc.array(operationArbitrary, { minLength: 20, maxLength: 40 });
  const during = fc.array(fc.tuple(operationArbitrary, fc.nat(1)), { minLength: 10, maxLength: 40 });
  // The first node fills a slice, so that transactions are applied before the walk reaches the others.
  const filler: ModelOperation = {
    does: 'create',
    path: '/f',
    kind: 'persistent',
    data: '.'.repeat(SLICE_BYTES),
    acl: 1,
  };
  await fc.assert(
    fc.property(before, during, async (earlier, later) => {
      fixture = new DataDirFixture();
      const database = await open();
      const model = new ModelTree();
      for (const choice of [filler, ...earlier]) database.apply(model.next(choice));
      const expected = { tree: describeTree(database.tree), sessions: new Map(database.sessionTimeoutsMs) };
      const snapshotDone = database.snapshotter.takePointInTime();
      for (const [choice, steps] of later) {
        database.apply(model.next(choice));
        if (steps > 0) await fixture.simulation.step();
      }
      await fixture.simulation.settle(snapshotDone);
      const restored = fixture.recover();
      expect({ tree: describeTree(restored.tree), sessions: restored.sessionTimeoutsMs }).toEqual(expected);
      expect(restored).toMatchObject({ replayed: 0, isComplete: true, digestsCompared: 1, digestMismatches: 0 });
      expect(database.tree.observers.size).toBe(0);
    }),
    { numRuns: 30 },
  );
});

test('a truncation does not use a fuzzy snapshot that holds effects of the discarded transactions', async () => {
  const database = await open();
  const write = (id: number): void => {
    const transaction = createNode(id, Buffer.alloc(SLICE_BYTES), null);
    database.append(transaction);
    database.commitNow();
    database.apply(transaction);
  };
  write(1);
  const snapshotDone = database.takeSnapshot();
  write(2);
  await fixture.simulation.settle(snapshotDone);
  expect(await fixture.simulation.settle(database.truncateTo(zxid(1n)))).toBe(false);
});

describe.each([
  ['Apache ZooKeeper, with an ACL id that is not in the table', 7n],
  ['an earlier Zoowalk, with no ACL', -1n],
])('a fuzzy snapshot written by %s', (_, aclId) => {
  function writeFuzzySnapshot(name: string, hasDigest = true): void {
    const writer = new SnapshotWriter();
    writer.writeHeader(new Map(), new Map());
    writer.writeNode('/', null, -1n, newStat(NO_ZXID, 0, NO_SESSION));
    writer.writeNode('/secret', Buffer.from('pin'), aclId, { ...newStat(zxid(1n), 0, NO_SESSION), aversion: 1 });
    writer.finish(hasDigest ? { digest: { zxid: zxid(2n), version: DIGEST_VERSION, digest: 1n } } : {});
    const file = fixture.disk.open(`${SNAPSHOT_DIR}/${name}`, 'create');
    file.writeNow(writer.drain(), 0);
    file.close();
  }

  const aclsIn = (tree: DataTree): (ACL[] | null)[] => ['/', '/secret'].map((path) => tree.acl(tree.require(path)));

  test('denies access to the node after a restore, and after the next restart', async () => {
    const database = await open();
    writeFuzzySnapshot('uploaded');
    const data = await fixture.simulation.settle(
      readBackup(fixture.machine.world, database, { name: 'uploaded', zxid: NO_ZXID, compression: 'none' }),
    );
    await fixture.simulation.settle(database.replaceWith(data));
    expect(aclsIn(database.tree)).toEqual([null, DENY_ALL]);
    expect(aclsIn(fixture.recoverAfterCrash().tree)).toEqual([null, DENY_ALL]);
  });

  test('denies access to the node when no digest reveals that the log is missing', async () => {
    writeFuzzySnapshot('snapshot.1', false);
    expect(aclsIn((await open()).tree)).toEqual([null, DENY_ALL]);
  });

  test('denies access to the node when a member starts without the log, and in its next snapshot', async () => {
    writeFuzzySnapshot('snapshot.1');
    const database = await open();
    expect(aclsIn(database.tree)).toEqual([null, DENY_ALL]);
    await fixture.simulation.settle(database.takeSnapshot());
    expect(aclsIn(fixture.recoverAfterCrash().tree)).toEqual([null, DENY_ALL]);
  });
});
