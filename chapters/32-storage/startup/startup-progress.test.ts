import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import type { Clock } from '#00-introduction/world.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { DATABASE_SETTINGS, DataDirFixture, newTree } from '#tests/fixtures/data-dir-fixture.js';
import { createNode } from '#tests/fixtures/sample-log.js';

/** Returns the messages that recovery logs when each read takes `readMs`. */
async function recoveryMessages(readMs: number): Promise<string[]> {
  const fixture = new DataDirFixture();
  await fixture.writeSnapshot(newTree());
  fixture.writeLog(...Array.from({ length: 20 }, (_, i) => createNode(i + 1, Buffer.alloc(100_000), null)));
  const { world } = fixture.machine;
  let nowMs = 0;
  const clock: Clock = {
    monotonicMs: () => (nowMs += readMs),
    wallMs: () => world.clock.wallMs(),
    schedule: (delayMs, run, isBackground) => world.clock.schedule(delayMs, run, isBackground),
    atEndOfTurn: (run) => world.clock.atEndOfTurn(run),
  };
  const opening = openDatabase({ clock, disk: world.disk, log: world.log, random: world.random }, DATABASE_SETTINGS);
  await fixture.simulation.settle(opening);
  return fixture.machine.logEntries.map(({ message }) => message);
}

test('a slow recovery logs its progress every few seconds, and then a summary', async () => {
  expect(await recoveryMessages(1000)).toEqual([
    'reading /data/version-2/snapshot.0: 0 of 0 MB',
    'reading /logs/version-2/log.1: 0 of 2 MB',
    'reading /logs/version-2/log.1: 1 of 2 MB',
    'reading /logs/version-2/log.1: 2 of 2 MB',
    'loaded 25 nodes and 20 transactions after the snapshot in 15.0 s',
  ]);
});

test('a fast recovery logs nothing', async () => {
  expect(await recoveryMessages(1)).toEqual([]);
});
