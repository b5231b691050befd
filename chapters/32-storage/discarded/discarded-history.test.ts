/**
 * Tests that history discarded by a SNAP, a TRUNC or a restore is set aside, can be recovered, and uses bounded space.
 */

import { Buffer } from 'node:buffer';
import { beforeEach, describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import type { Database } from '#32-storage/database.js';
import { listDiscardedFiles, prefixOf } from '#32-storage/discarded/discarded-history.js';
import { compareHistories } from '#32-storage/discarded/history-relation.js';
import type { RecoveryResult } from '#32-storage/recovery.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import type { PowerLossMode } from '#simulator/world/disk/power-loss.js';
import { Simulation } from '#simulator/world/simulation.js';
import { DATABASE_SETTINGS, DataDirFixture, LOG_DIR, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { interceptDisk, MUTATING_CALLS } from '#tests/fixtures/intercepted-disk.js';
import { ModelHistory } from '#tests/fixtures/model-history.js';
import type { ModelOperation } from '#tests/fixtures/model-tree.js';

const SETTINGS = { ...DATABASE_SETTINGS, txnLogSizeLimitBytes: 300 };
const DIRECTORIES = { snapshotDirectory: SNAPSHOT_DIR, logDirectory: LOG_DIR };

const create = (path: string): ModelOperation => ({ does: 'create', path, kind: 'persistent', data: path, acl: 1 });
const setData = (path: string): ModelOperation => ({ does: 'setData', path, data: 'changed' });
const creates = (name: string, count: number): ModelOperation[] =>
  Array.from({ length: count }, (_, i) => create(`/${name}${i}`));

const OURS = new ModelHistory(creates('ours', 12));
const THEIRS = new ModelHistory(['new epoch', ...creates('theirs', 40)]);

let fixture: DataDirFixture;
beforeEach(() => {
  fixture = new DataDirFixture();
});

const settle = <T>(promise: Promise<T>): Promise<T> => fixture.simulation.settle(promise);

function write(database: Database, transactions: readonly Transaction[]): void {
  for (const transaction of transactions) {
    database.append(transaction);
    database.commitNow();
    database.apply(transaction);
  }
}

/** A database with all of `OURS`, in several logs and with a snapshot after the ninth transaction. */
async function withOurHistory(disk = fixture.disk): Promise<Database> {
  const database = await settle(openDatabase({ ...fixture.machine.world, disk }, SETTINGS));
  write(database, OURS.transactions.slice(0, 9));
  await settle(database.takeSnapshot());
  write(database, OURS.transactions.slice(9));
  return database;
}

const prefixes = (): string[] => [...new Set(listDiscardedFiles(fixture.disk, DIRECTORIES).map(prefixOf))];

/** Loads the sets with these prefixes on another machine, together with some of the live files. */
function recoverSets(wanted: readonly string[], liveNames: readonly string[] = []): RecoveryResult {
  const target = new DataDirFixture();
  for (const directory of [SNAPSHOT_DIR, LOG_DIR]) {
    for (const name of fixture.disk.list(directory)) {
      const prefix = liveNames.includes(name) ? '' : wanted.find((one) => name.startsWith(one));
      if (prefix === undefined) continue;
      const file = target.disk.open(`${directory}/${name.slice(prefix.length)}`, 'create');
      file.writeNow(fixture.disk.readFile(`${directory}/${name}`), 0);
      file.close();
    }
  }
  return target.recover();
}

function expectAllOfOurs(recovered: RecoveryResult): void {
  expect(recovered.tree.lastProcessedZxid).toBe(12n);
  expect(OURS.matches(recovered)).toBe(true);
}

describe('replacing the data', () => {
  test('sets the old history aside and logs its location', async () => {
    await settle((await withOurHistory()).replaceWith(THEIRS.dataAfter(1)));
    expect(fixture.warnings).toEqual([
      expect.stringContaining(`${LOG_DIR}/discarded.1.unrelated.* and ${SNAPSHOT_DIR}/discarded.1.unrelated.*`),
    ]);
    expectAllOfOurs(recoverSets(['discarded.1.unrelated.']));
    expect(THEIRS.matches(fixture.recoverAfterCrash())).toBe(true);
  });

  test('sets nothing aside on a new server', async () => {
    const database = await settle(openDatabase(fixture.machine.world, SETTINGS));
    await settle(database.replaceWith(THEIRS.dataAfter(3)));
    expect([fixture.disk.list(SNAPSHOT_DIR), fixture.warnings]).toEqual([['snapshot.100000003'], []]);
  });

  test('keeps only the most recent state of a follower that had fallen behind', async () => {
    const database = await withOurHistory();
    await settle(database.replaceWith(THEIRS.dataAfter(1)));
    for (let length = 1; length < 37; length += 4) {
      write(database, THEIRS.transactions.slice(length, length + 1));
      await settle(database.takeSnapshot());
      await settle(database.replaceWith(THEIRS.dataAfter(length + 4)));
    }
    expect(prefixes()).toEqual(['discarded.1.unrelated.', 'discarded.10.superseded.']);
    expect(fixture.disk.list(SNAPSHOT_DIR).filter((name) => name.includes('superseded'))).toHaveLength(1);
    expect(recoverSets(['discarded.10.superseded.']).tree.lastProcessedZxid).toBe(0x1_0000_0022n);
    expectAllOfOurs(recoverSets(['discarded.1.unrelated.']));
  });

  test('keeps the oldest and the two newest histories that a restore has discarded', async () => {
    const database = await withOurHistory();
    for (let length = 11; length > 5; length--) await settle(database.replaceWith(OURS.dataAfter(length)));
    expect(prefixes()).toEqual([1, 5, 6].map((number) => `discarded.${number}.diverged.`));
    expectAllOfOurs(recoverSets(['discarded.1.diverged.']));
  });
});

describe('truncating the log', () => {
  test.each([2, 4, 10])(
    'after transaction %i sets the rest aside and names the files that precede it',
    async (last) => {
      const database = await withOurHistory();
      expect(await settle(database.truncateTo(zxid(BigInt(last))))).toBe(true);
      const [warning = ''] = fixture.warnings;
      expect(warning).toContain(`${LOG_DIR}/discarded.1.truncated.*`);
      expectAllOfOurs(
        recoverSets(['discarded.1.truncated.'], /continue from (.*?)\. /.exec(warning)?.[1]?.split(', ')),
      );
      expect(fixture.recoverAfterCrash().tree.lastProcessedZxid).toBe(BigInt(last));
    },
  );

  test('keeps ten sets', async () => {
    const database = await withOurHistory();
    for (let round = 0; round < 15; round++) {
      await settle(database.truncateTo(zxid(11n)));
      write(database, OURS.transactions.slice(11));
    }
    expect(prefixes()).toHaveLength(10);
  });
});

describe.each<PowerLossMode>(['lost', 'reordered', 'any'])('a power loss (%s) loses nothing at any step', (mode) => {
  /** Runs `discard` once per disk call, with a power loss at that call, and restarts the server before `check`. */
  async function atEveryStep(discard: (database: Database) => Promise<unknown>, check: (database: Database) => void) {
    for (let step = 0; ; step++) {
      fixture = new DataDirFixture(step);
      const { machine, simulation } = fixture;
      let stepsLeft = Number.POSITIVE_INFINITY;
      const disk = interceptDisk(fixture.disk, (call) => {
        if (MUTATING_CALLS.has(call) && stepsLeft-- === 0) machine.crash(mode);
      });
      const database = await withOurHistory(disk);
      stepsLeft = step;
      let isDone = false;
      discard(database).then(
        () => {
          isDone = true;
        },
        () => {},
      );
      await simulation.run({ until: () => isDone || !machine.isRunning });
      if (isDone) return expect(step).toBeGreaterThan(8);
      machine.restart();
      check(await settle(openDatabase(machine.world, SETTINGS)));
    }
  }

  test('of a replacement', () =>
    atEveryStep(
      (database) => database.replaceWith(THEIRS.dataAfter(1)),
      (database) => {
        const isReplaced = database.lastAppendedZxid !== 12n;
        expect(prefixes()).toEqual(isReplaced ? ['discarded.1.unrelated.'] : []);
        expectAllOfOurs(isReplaced ? recoverSets(prefixes()) : fixture.recover());
      },
    ));

  test('of a truncation', () =>
    atEveryStep(
      (database) => database.truncateTo(zxid(2n)),
      () => {
        const logs = fixture.disk.list(LOG_DIR).map((name) => fixture.disk.readFile(`${LOG_DIR}/${name}`));
        for (let i = 0; i < 12; i++) expect(Buffer.concat(logs).includes(`/ours${i}`)).toBe(true);
      },
    ));
});

describe('compareHistories', () => {
  const { clock } = new Simulation({ seed: 1 }).machine('server').world;
  const relate = (old: ModelHistory, next: ModelHistory, oldLength = old.transactions.length): Promise<string> =>
    compareHistories(old.dataAfter(oldLength).tree, next.dataAfter(next.transactions.length).tree, clock);
  const base: ModelOperation[] = [create('/a'), create('/b')];

  test('a prefix of a history is superseded by it', async () => {
    for (let seed = 1; seed <= 15; seed++) {
      const history = new ModelHistory([create('/kept')]).continueWith(await ModelHistory.random(seed, 60), 1);
      for (const length of [1, 10, 30, 59]) expect(await relate(history, history, length)).toBe('superseded');
    }
  });

  test.each<[string, ModelOperation[], ModelOperation[]]>([
    ['a create', [create('/c')], []],
    ['a create, masked by a later create', [create('/c')], [create('/d')]],
    ['a setData', [setData('/a')], []],
    ['a setData, masked by a later setData', [setData('/a')], [setData('/a')]],
    ['a setACL', [{ does: 'setAcl', path: '/a', acl: 2 }], []],
    ['a delete', [{ does: 'delete', path: '/b' }], []],
  ])('a history that has lost %s has diverged', async (_, lost, later) => {
    const next = new ModelHistory([...base, 'new epoch', ...later]);
    expect(await relate(new ModelHistory([...base, ...lost]), next)).toBe('diverged');
  });
});
