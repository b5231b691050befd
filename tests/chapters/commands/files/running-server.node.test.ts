/** Tests that `zoowalk files` is right about files that a server is writing, rolling and purging. */
import { once } from 'node:events';
import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { sortLogNames } from '#20-data-files/file-names.js';
import { bufferSource, DEFAULT_WINDOW_BYTES } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { FrozenDisk, freezeLog } from '#commands/files/frozen-disk.node.js';
import { DryRunFile } from '#runtime/dry-run-disk.js';
import { withFile } from '#runtime/with-file.js';
import { createNode, sampleLog } from '#tests/fixtures/sample-log.js';
import { diskPath } from '#tests/harness/platform.node.js';
import { testDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';
import { programArguments, runZoowalk, startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

test('a log that grows with every read ends cleanly, after every entry that it had at first', async () => {
  const { bytes, boundaries } = sampleLog(
    Array.from({ length: 60 }, (_, i) => createNode(i + 1, Buffer.alloc(20_000, 1))),
  );
  const paddings = fc.constantFrom(0, 1000, 3 * DEFAULT_WINDOW_BYTES);
  await fc.assert(
    fc.property(fc.nat(30), fc.nat(20), paddings, (initialCount, entriesPerRead, paddingBytes) => {
      let count = initialCount;
      const contents = () => Buffer.concat([bytes.subarray(0, boundaries[count]), Buffer.alloc(paddingBytes)]);
      const read = (into: Uint8Array, at: number): number => {
        count = Math.min(60, count + entriesPerRead);
        return bufferSource('log.1', contents()).read(into, at);
      };
      const log = readTxnLog(
        freezeLog(new DryRunFile('log.1', { read, sizeBytes: () => contents().length, close() {} })),
      );
      expect([...log].length).toBeGreaterThanOrEqual(initialCount);
      expect(log.end.needsTruncation).toBe(false);
    }),
  );
});

test('files that a server creates, extends or purges later do not change what a command sees', () => {
  const directory = diskPath(testDirectory());
  const { bytes: short } = sampleLog([createNode(1, null)]);
  const { bytes: long } = sampleLog([createNode(1, null), createNode(2, null)]);
  writeFileSync(join(directory, 'log.1'), short);
  writeFileSync(join(directory, 'snapshot.0'), 'half');
  using disk = new FrozenDisk({ snapshotDirectory: directory, logDirectory: directory });
  writeFileSync(join(directory, 'log.1'), long, { flag: 'r+' });
  writeFileSync(join(directory, 'snapshot.0'), ' and the rest', { flag: 'a' });
  writeFileSync(join(directory, 'log.3'), '');
  renameSync(join(directory, 'log.1'), join(directory, 'discarded.1.superseded.log.1'));
  rmSync(join(directory, 'snapshot.0'));
  const sizes = disk
    .list(directory)
    .map((name) => [name, withFile(disk, `${directory}/${name}`, (file) => file.read(Buffer.alloc(1000), 0))]);
  expect(Object.fromEntries(sizes)).toEqual({ 'snapshot.0': 4, 'log.1': short.length });
});

test.each([
  [
    'one log',
    { snapCount: '10000000' },
    [['check'], ['repair', '--dry-run'], ['log'], ['log', '--json'], ['log', '-d']],
  ],
  [
    'constant rolls and purges',
    { snapCount: '20', 'autopurge.purgeInterval': '10ms' },
    [['check'], ['repair', '--dry-run']],
  ],
])('no command reports damage while a client writes, with %s', async (_, config, commands) => {
  await using server = await startZoowalkProcess({ config: { ...config, forceSync: 'no' } });
  await using client = await connect(`127.0.0.1:${server.port}`);
  await client.create('/payout');
  for (const [name = '', ...options] of [...commands, ...commands]) {
    const directory = join(server.dataDir, 'version-2');
    const [log] = sortLogNames(readdirSync(directory));
    let isDone = false;
    const result = runZoowalk([
      'files',
      name,
      ...options,
      name === 'log' ? join(directory, log?.name ?? '') : server.dataDir,
    ]).finally(() => {
      isDone = true;
    });
    while (!isDone) await client.setData('/payout', 'x'.repeat(100));
    expect(await result).toMatchObject({ exitCode: 0, stderr: '' });
  }
});

test.each([0, 1])('a command whose output is closed still exits with %i', async (exitCode) => {
  const { bytes } = sampleLog(Array.from({ length: 5000 }, (_, i) => createNode(i + 1, null)));
  // The damage comes after far more output than a pipe holds.
  bytes.writeUInt8(bytes.readUInt8(bytes.length - 200) ^ exitCode, bytes.length - 200);
  const args = [...programArguments(), 'files', 'log', writeFileIn(testDirectory(), 'log.1', bytes)];
  const child = spawnManaged(process.execPath, args, { stdio: ['ignore', 'pipe', 'ignore'] });
  child.stdout?.destroy();
  expect(await once(child, 'exit')).toEqual([exitCode, null]);
});
