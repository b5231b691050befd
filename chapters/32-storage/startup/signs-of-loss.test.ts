/** The signs in file names are tested through `zoowalk files check`. */
import { expect, test } from 'vitest';
import { DataTree } from '#01-data-model/data-tree.js';
import { zxid } from '#06-network-protocol/ids.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { applyAll, DATABASE_SETTINGS, DataDirFixture } from '#tests/fixtures/data-dir-fixture.js';
import { createNode } from '#tests/fixtures/sample-log.js';

/** Starts from a snapshot without a digest that is named after `named`, but has a znode from zxid 9. */
async function warningsAtStartup(named: bigint, nextTimeOffsetMs: number | null): Promise<string[]> {
  const fixture = new DataDirFixture();
  const ahead = createNode(9, null, null);
  const tree = applyAll(DataTree.fresh({ extendedTypes: true, digest: false }), [ahead]);
  tree.lastProcessedZxid = zxid(named);
  await fixture.writeSnapshot(tree);
  if (nextTimeOffsetMs !== null) {
    const next = createNode(Number(named) + 1, null, null);
    fixture.writeLog({ ...next, header: { ...next.header, time: ahead.header.time + nextTimeOffsetMs } });
  }
  await fixture.simulation.settle(openDatabase(fixture.machine.world, { ...DATABASE_SETTINGS, digestEnabled: false }));
  return fixture.warnings;
}

test.each([null, -1])('a fuzzy snapshot whose log is missing or too short causes a warning', async (timeOffsetMs) => {
  expect(await warningsAtStartup(5n, timeOffsetMs)).toEqual([
    'transaction 0x9 seems to be missing: the fuzzy snapshot has its change of /node-9, but no log contains it',
  ]);
});

test('the zxids of a copied backup cause none, at first or after later writes', async () => {
  expect(await warningsAtStartup(0n, null)).toEqual([]);
  expect(await warningsAtStartup(5n, 1)).toEqual([]);
});
