/** Tests of `zoowalk files repair` on files written by Apache's server. */

import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { escapeProperty } from '#07-standalone-startup/config/properties-writer.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { runFilesCommand } from '#tests/fixtures/run-files-command.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { diskPath } from '#tests/harness/platform.node.js';
import { golden } from '#tests/harness/project-files.node.js';
import { AWKWARD_PREFIX, testDirectory } from '#tests/harness/temp-directories.node.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';

let tempDir: string;
let data: string;
let into: string;
beforeEach(() => {
  tempDir = testDirectory(AWKWARD_PREFIX);
  [data, into] = [join(tempDir, 'data'), join(tempDir, 'into')];
  mkdirSync(join(data, 'version-2'), { recursive: true });
  for (const name of ['snapshot.0', 'log.1']) {
    copyFileSync(golden(name), join(data, 'version-2', name));
  }
  writeFileSync(join(data, 'myid'), '2\n');
});

/** Flips a bit in transaction 0x9. */
function corruptLog(): void {
  const path = join(data, 'version-2', 'log.1');
  const bytes = readFileSync(path);
  const at = bytes.indexOf('/eph');
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  writeFileSync(path, bytes);
}

test('writes a directory that a server can start from, and leaves the original unchanged', async () => {
  corruptLog();
  const before = readFileSync(join(data, 'version-2', 'log.1'));
  const { status, out } = await runFilesCommand(['repair', data, '--into', into]);
  expect(status).toBe(1);
  expect(out[0]).toMatch(/^missing: 1 transaction, 0x9; .*log\.1 is corrupt from offset \d+ to \d+$/);
  expect(out[2]).toBe('recovered: everything up to transaction 0x8');
  expect((await runFilesCommand(['check', into])).out.at(-1)).toContain('at zxid 0x8;');
  expect(readFileSync(join(into, 'myid'), 'utf8')).toBe('2\n');
  expect(readFileSync(join(data, 'version-2', 'log.1'))).toEqual(before);
});

test('--dry-run --json reports without writing, and accepts a zoo.cfg', async () => {
  corruptLog();
  const config = join(tempDir, 'zoo.cfg');
  writeFileSync(config, `dataDir=${escapeProperty(data)}\nclientPort=2181\n`);
  const { out } = await runFilesCommand(['repair', config, '--dry-run', '--json', '--into', into]);
  expect(JSON.parse(out[0] ?? '')).toMatchObject({
    first: { file: diskPath(data, 'version-2', 'snapshot.0'), isWhole: true },
    completeZxid: '0x8',
    missing: [{ from: '0x9', to: '0x9' }],
    beyond: { transactions: 18, from: '0xa', to: '0x1b', isTaken: false },
  });
  expect(existsSync(into)).toBe(false);
});

test('--into-logs writes the logs to a separate directory', async () => {
  const logs = join(tempDir, 'logs');
  expect((await runFilesCommand(['repair', data, '--into', into, '--into-logs', logs])).status).toBe(0);
  expect([into, logs].map((path) => readdirSync(join(path, 'version-2')))).toEqual([['snapshot.0'], ['log.1']]);
  expect((await runFilesCommand(['check', into, logs])).status).toBe(0);
});

test('requires a target directory and refuses to overwrite files', async () => {
  expect((await runFilesCommand(['repair', data])).errors).toEqual([expect.stringContaining('--into <dir>')]);
  expect((await runFilesCommand(['repair', data, '--into', data])).errors).toEqual([
    expect.stringContaining('is not empty'),
  ]);
});

test('fails without writing if nothing can be recovered', async () => {
  rmSync(join(data, 'version-2', 'snapshot.0'));
  writeFileSync(join(data, 'version-2', 'log.1'), 'not a log');
  const { status, errors } = await runFilesCommand(['repair', data, '--into', into]);
  expect([status, errors]).toEqual([1, [expect.stringContaining('Nothing was written')]]);
  expect(existsSync(into)).toBe(false);
});

/** Makes a truncated snapshot the only one. */
function truncateSnapshot(): void {
  rmSync(join(data, 'version-2', 'snapshot.0'));
  writeFileSync(join(data, 'version-2', 'snapshot.1b'), readFileSync(golden('snapshot.1b')).subarray(0, 1000));
}

test('prefers complete logs to a corrupt snapshot', async () => {
  truncateSnapshot();
  const { status, out } = await runFilesCommand(['repair', data, '--into', into, '--past-damage']);
  expect([status, out.at(-1)]).toEqual([0, '  from an empty tree and 27 logged transactions']);
  expect((await runFilesCommand(['check', into])).out).toEqual([expect.stringContaining('recover 19 nodes')]);
});

test('reports data loss if it has to start from a corrupt snapshot', async () => {
  truncateSnapshot();
  rmSync(join(data, 'version-2', 'log.1'));
  const { status, out } = await runFilesCommand(['repair', data, '--into', into, '--past-damage']);
  expect([status, out.at(-2)]).toEqual([1, 'recovered: the remaining data up to transaction 0x1b']);
  const json = await runFilesCommand(['repair', data, '--dry-run', '--past-damage', '--json']);
  expect(JSON.parse(json.out[0] ?? '')).toMatchObject({ completeZxid: null, lastZxid: '0x1b' });
});

describeWithPeers([peers.apacheServer], 'a repaired data directory', () => {
  test("can be loaded by Apache's server", async () => {
    corruptLog();
    await runFilesCommand(['repair', data, '--into', into, '--past-damage']);
    await using server = await startApacheServer({ dataDir: into });
    using session = await openSession(server.port);
    const { data: nodeData } = await session.ok('getData', { path: '/plain', watch: false });
    expect(nodeData?.toString()).toBe('other data');
  });
});
