/** Tests `zoowalk purge` on a directory written by a real server, and compares it with Apache's tool. */

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { escapeProperty } from '#07-standalone-startup/config/properties-writer.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { runJava } from '#tests/peers/java.node.js';
import { peers } from '#tests/peers/peers.node.js';
import type { RunResult } from '#tests/processes/child-process.node.js';
import { runZoowalk } from '#tests/processes/zoowalk-process.node.js';

const dir = suiteDirectory();
let written: string;

beforeAll(async () => {
  written = join(dir, 'written');
  await using server = await startServer({ dataDir: written, config: { snapCount: 20 }, quiet: true });
  const client = await connect(server.connectString);
  for (let i = 0; i < 200; i++) await client.create(`/node-${i}`);
  await client.close();
});

const purge = (...args: string[]): Promise<RunResult> => runZoowalk(['purge', ...args], { cwd: dir });

const filesIn = (name: string): string[] =>
  readdirSync(join(dir, name, 'version-2'))
    .filter(isData)
    .sort();
const isData = (name: string): boolean => /^(log|snapshot)\./.test(name);

function copyTo(name: string): string {
  copyTree(written, join(dir, name));
  return name;
}

describe('zoowalk purge', () => {
  test('removes what --dry-run lists, and keeps what recovery needs', async () => {
    const data = copyTo('data');
    writeFileSync(join(dir, 'zoo.cfg'), `dataDir=${escapeProperty(join(dir, data))}\nsecureClientPort=2182\n`);
    const planned = await purge('zoo.cfg', '--dry-run');
    expect(filesIn(data)).toEqual(filesIn('written'));
    const { stdout, exitCode } = await purge('zoo.cfg');
    const removed = [...stdout.matchAll(/^removed (.+)$/gm)].map(([, name]) => name);
    expect(removed.length).toBeGreaterThan(5);
    expect([...planned.stdout.matchAll(/^(\S+) {2}remove:/gm)].map(([, name]) => name)).toEqual(removed);
    expect([...filesIn(data), ...removed].sort()).toEqual(filesIn('written'));
    expect(exitCode).toBe(0);
    expect((await purge(data)).stdout).toBe('Nothing to remove. Run with --dry-run to see why.\n');
    await using server = await startServer({ dataDir: join(dir, data), quiet: true });
    const client = await connect(server.connectString);
    expect((await client.getChildren('/')).children).toHaveLength(201);
    await client.close();
  });

  test('fails if the directories are in the order of Apache’s tool, or if it cannot read the snapshots', async () => {
    mkdirSync(join(dir, 'logs', 'version-2'), { recursive: true });
    expect(await purge('logs', 'written')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('contains a snapshot'),
    });
    // Permissions do not stop the superuser, but no user can read a directory as a file.
    for (const name of ['1', '2', '3', '4'])
      mkdirSync(join(dir, 'unreadable', 'version-2', `snapshot.${name}`), { recursive: true });
    expect(await purge('unreadable')).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('snapshot.4') });
  });

  test('reports invalid arguments', async () => {
    expect(await purge('nowhere')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('nowhere is not a ZooKeeper data directory'),
    });
    writeFileSync(join(dir, 'notes.txt'), 'data=here\n');
    expect(await purge('notes.txt')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('dataDir is not set'),
    });
    expect(await purge('written', '-n', '2')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('at least 3'),
    });
    expect((await purge('written', '-n', '1000', '--dry-run')).stdout).toContain('fewer than 1000 valid snapshots');
  });
});

describeWithPeers([peers.apacheServer], "compared with Apache's PurgeTxnLog", () => {
  test.each(['3', '5'])('keeps the same files (%s snapshots)', async (count) => {
    const [ours, theirs] = [copyTo(`ours-${count}`), copyTo(`theirs-${count}`)];
    await purge(ours, '-n', count);
    const main = 'org.apache.zookeeper.server.PurgeTxnLog';
    await runJava([main, join(dir, theirs), '-n', count]);
    expect(filesIn(theirs).length).toBeLessThan(filesIn('written').length);
    expect(filesIn(ours)).toEqual(filesIn(theirs));
  });
});
