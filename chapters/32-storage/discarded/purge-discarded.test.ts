import { expect, test } from 'vitest';
import { purgeDiscarded } from '#32-storage/discarded/purge-discarded.js';
import { DataDirFixture, LOG_DIR, newTree, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';

const HISTORY = ['log.1', 'log.3', 'log.5', 'snapshot.0', 'snapshot.2', 'snapshot.4'];
const LAST_STATE = ['log.3', 'log.5', 'snapshot.4'];

test.each([
  ['diverged', [7, 8], HISTORY, LAST_STATE],
  ['diverged', [1, 2, 3], HISTORY, []],
  ['diverged', [7, 8, 9], [...HISTORY, 'incomplete'], [...HISTORY, 'incomplete']],
  ['superseded', [7, 8, 9], LAST_STATE, []],
  ['unrelated', [7, 8, 9], HISTORY, LAST_STATE],
  ['truncated', [4, 8, 9], ['log.5'], ['log.5']],
  ['truncated', [7, 8, 9], ['log.5'], []],
])('a set of %s history, beside the live snapshots %j', async (kind, live, before, after) => {
  const fixture = new DataDirFixture();
  const { disk, simulation, machine } = fixture;
  const path = await fixture.writeSnapshot(newTree());
  const bytes = disk.readFile(path);
  disk.remove(path);
  const namesWith = (set: string[]) =>
    [...set.map((name) => `discarded.1.${kind}.${name}`), ...live.map((zxid) => `snapshot.${zxid}`)].sort();
  for (const name of namesWith(before))
    disk.open(`${name.includes('log.') ? LOG_DIR : SNAPSHOT_DIR}/${name}`, 'create').writeNow(bytes, 0);
  const directories = { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR };
  const planned = await simulation.settle(purgeDiscarded(machine.world, directories, 3, { isDryRun: true }));
  expect(await simulation.settle(purgeDiscarded(machine.world, directories, 3))).toEqual(planned);
  expect([...disk.list(LOG_DIR), ...disk.list(SNAPSHOT_DIR)].sort()).toEqual(namesWith(after));
});

test('the copy of a torn write expires with its log', async () => {
  const fixture = new DataDirFixture();
  const { disk, simulation, machine } = fixture;
  const bytes = disk.readFile(await fixture.writeSnapshot(newTree()));
  for (const zxid of [7, 8, 9]) disk.open(`${SNAPSHOT_DIR}/snapshot.${zxid}`, 'create').writeNow(bytes, 0);
  for (const name of ['log.1', 'log.5', 'cut-off.log.1.from-99', 'cut-off.log.5.from-99'])
    disk.open(`${LOG_DIR}/${name}`, 'create');
  await simulation.settle(purgeDiscarded(machine.world, { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR }, 3));
  expect(disk.list(LOG_DIR)).toEqual(['cut-off.log.5.from-99', 'log.1', 'log.5']);
});
