import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { Log } from '#00-introduction/world.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { recover } from '#32-storage/recovery.js';
import { absolutePath, RealDisk } from '#runtime/node/real-disk.node.js';
import { writeSampleDataDir } from './sample-data-dir.node.js';

let dataDir: string;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'zoowalk-stored-'));
});
afterEach(() => rmSync(dataDir, { recursive: true, force: true }));

test('a server recovers the generated snapshot and replays the generated log', async () => {
  await writeSampleDataDir(dataDir, { nodes: 3000, loggedTxns: 400 });
  const directory = absolutePath(join(dataDir, VERSION_DIR));
  const messages: string[] = [];
  const record = (message: string): void => void messages.push(message);
  const log: Log = { info: record, warn: record, error: record };
  const recovered = recover(new RealDisk(), log, {
    snapshotDirectory: directory,
    logDirectory: directory,
    extendedTypes: false,
    digest: true,
    maxElementBytes: 0,
    trustEmptySnapshot: false,
  });
  expect(messages).toEqual([]);
  expect(recovered).toMatchObject({ replayed: 400, digestsCompared: 400, digestMismatches: 0 });
  // Creates and deletes cancel out. Add 4 parents and the 5 nodes of an empty tree.
  expect(recovered.tree.nodeCount).toBe(3000 + 4 + 5);
});
