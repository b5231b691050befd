/** Checks the tables and transcripts in this chapter and its manual page against the runs that they describe. */

import { Buffer } from 'node:buffer';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { dumpLog } from '#20-data-files/dump/dump-log.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { takeSnapshot } from '#32-storage/snapshot-task.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { runFilesCommand } from '#tests/fixtures/run-files-command.node.js';
import { chapterText, siteText } from '#tests/harness/chapter-text.node.js';
import { chaptersDirectory } from '#tests/harness/facts.node.js';
import { temporaryDirectory } from '#tests/harness/platform.node.js';

const TEXT = chapterText('20-data-files');
const MANUAL = siteText('operations/repair.md');
const DATA_DIR = '/data/version-2';
const LOG = `${DATA_DIR}/log.1`;

/** Creates `/payout` and then updates it. */
async function runTwoWrites(): Promise<SimulatedServer> {
  const zoo = await runOneWrite();
  await zoo.settle((await clientOf(zoo)).setData('/payout', 'batch=8'));
  await zoo.simulation.runFor(50);
  return zoo;
}

const clients = new WeakMap<SimulatedServer, ZooKeeper>();
const clientOf = async (zoo: SimulatedServer): Promise<ZooKeeper> =>
  clients.get(zoo) ?? (await zoo.settle(zoo.connect('w1')));

async function runOneWrite(): Promise<SimulatedServer> {
  const zoo = new SimulatedServer({ seed: 7 });
  await zoo.settle(zoo.start());
  const w1 = await clientOf(zoo);
  clients.set(zoo, w1);
  await zoo.settle(w1.create('/payout', 'batch=7'));
  return zoo;
}

/** Takes a snapshot of the current tree and returns its bytes. */
async function snapshotOf(zoo: SimulatedServer): Promise<Buffer> {
  const { disk } = zoo.machine.world;
  const tree = zoo.server?.tree as DataTree;
  const sessions = new Map([[(await clientOf(zoo)).sessionId, 30_000]]);
  return disk.readFile(await zoo.settle(takeSnapshot(disk, DATA_DIR, tree, sessions, { lastZxid: true })));
}

let dir: string;
beforeEach(() => {
  dir = temporaryDirectory('zoowalk-files-');
  mkdirSync(join(dir, 'version-2'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

const writeDataFile = (name: string, bytes: Uint8Array): void => writeFileSync(join(dir, 'version-2', name), bytes);

/** Returns the output of `zoowalk files`, with the temporary directory shown as /data. */
async function runFilesTool(...args: readonly string[]): Promise<string[]> {
  const { out, errors } = await runFilesCommand(args.map((arg) => arg.replace('/data', dir)));
  expect(errors).toEqual([]);
  return out.map((line) => line.replaceAll(dir, '/data'));
}

const logOf = (zoo: SimulatedServer): Buffer => zoo.machine.disk.currentBytes(LOG) ?? Buffer.alloc(0);

const dumpLines = (log: Buffer): string[] => [
  ...dumpLog(bufferSource('log.1', log), (ms) => new Date(ms).toISOString()),
];

/** Returns the start offset of each transaction, followed by the end offset of the last. */
const entryOffsets = (log: Buffer): number[] =>
  dumpLines(log).map((line) => Number(/^@(\d+)|offset (\d+)/.exec(line)?.slice(1).find(Boolean)));

test('the file list and the log dump', async () => {
  const zoo = await runTwoWrites();
  const names = zoo.machine.world.disk.list(DATA_DIR);
  TEXT.says`now holds \`${names[0]}\` and \`${names[1]}\`.`;
  expect(names).toHaveLength(2);
  TEXT.says`The entries end after ${entryOffsets(logOf(zoo)).at(-1)} bytes`;
  TEXT.hasWrappedFence('from a simulated server:', dumpLines(logOf(zoo)));
  TEXT.says`up to ${logOf(zoo).length / 1024} KiB`;
});

/** Checks a table of a file's fields: the offset of each, and its bytes or only their count. @returns where they end */
function checkFields(header: string, file: Buffer, from: number, sizesBytes: readonly number[]): number {
  let at = from;
  const rows = sizesBytes.map((sizeBytes) => {
    const hex = file.toString('hex', at, at + sizeBytes).replace(/(.{8})(?=.)/g, '$1 ');
    at += sizeBytes;
    return [at - sizeBytes, sizeBytes > 32 ? `${sizeBytes} bytes` : `\`${hex}\``, null];
  });
  TEXT.hasTable(header, rows);
  return at;
}

test('the byte layout of a log entry', async () => {
  const log = logOf(await runTwoWrites());
  const [, start = 0, next = 0] = entryOffsets(log);
  const sizesBytes = [8, 4, 8, 4, 8, 8, 4, 11, 11, 27, 1, 4, 12, 1];
  expect(checkFields('| Offset | Bytes | Log entry field |', log, start, sizesBytes)).toBe(next);
  const drawing = readFileSync(join(chaptersDirectory, '20-data-files/figures/log-entry.svg'), 'utf8');
  expect(drawing).toContain(`>${log.toString('hex', start + 4, start + 8)}<`);
  expect(drawing).toContain(`>body: ${log.readInt32BE(start + 8)} bytes<`);
});

test('the byte layout of a snapshot', async () => {
  const snapshot = await snapshotOf(await runTwoWrites());
  const sizesBytes = [16, 16, 74, 347, 11, 11, 8, 60, 5, 13, 20, 13, 8, 13];
  expect(checkFields('| Offset | Bytes | Snapshot field |', snapshot, 0, sizesBytes)).toBe(snapshot.length);
});

test('the output of compare for two snapshots', async () => {
  writeDataFile('snapshot.2', await snapshotOf(await runOneWrite()));
  writeDataFile('snapshot.3', await snapshotOf(await runTwoWrites()));
  MANUAL.hasWrappedFence(
    '## Compare two snapshots',
    await runFilesTool('compare', '/data/version-2/snapshot.2', '/data/version-2/snapshot.3'),
  );
});

test('the output of repair for a corrupt log', async () => {
  const zoo = await runTwoWrites();
  const log = logOf(zoo);
  writeDataFile('snapshot.0', zoo.machine.world.disk.readFile(`${DATA_DIR}/snapshot.0`));
  writeDataFile('log.1', flipBit(log, (entryOffsets(log)[1] ?? 0) + 40));
  MANUAL.hasWrappedFence('## Repair a corrupt data directory', [
    '$ zoowalk files repair /data --dry-run',
    ...(await runFilesTool('repair', '/data', '--dry-run')),
  ]);
  for (const [extraArgs, last] of [
    [[], '0x1'],
    [['--past-damage'], '0x3'],
  ] as const) {
    const into = join(dir, `new-${extraArgs.length}`);
    await runFilesCommand(['repair', dir, '--into', into, ...extraArgs]);
    const { out } = await runFilesCommand(['check', into]);
    // `/payout` is missing; with it there would be 6.
    expect(out.at(-1)).toContain(`recover 5 nodes at zxid ${last};`);
  }
});

test('the outcome of startup after each kind of log corruption', async () => {
  const rows: string[][] = [];
  for (const [description, corrupt] of [
    ['The last entry lacks its final 63 bytes', (log: Buffer, [, , last = 0]: number[]) => log.subarray(0, last + 20)],
    ['A bit is flipped in the last entry', (log: Buffer, [, , last = 0]: number[]) => flipBit(log, last + 40)],
    ['A bit is flipped in the second entry', (log: Buffer, [, second = 0]: number[]) => flipBit(log, second + 40)],
  ] as const) {
    const zoo = await runTwoWrites();
    const log = logOf(zoo);
    zoo.crash();
    zoo.machine.restart();
    const file = zoo.machine.world.disk.open(LOG, 'create');
    file.writeNow(corrupt(log, entryOffsets(log)), 0);
    file.syncNow();
    file.close();
    const logged = zoo.machine.logEntries.length;
    const startupError = await zoo.settle(zoo.start()).then(
      () => null,
      (error: Error) => error.message,
    );
    const output = (startupError ?? zoo.machine.logEntries[logged]?.message ?? '')
      .replace(`${LOG}: `, '')
      .split(/;|\. If /)[0];
    rows.push([
      description,
      `${startupError === null ? 'The server starts and logs' : 'The server refuses to start and reports'} "${output}"`,
    ]);
  }
  MANUAL.hasTable('| Damage to `log.1` | Result at the next startup |', rows);
});

function flipBit(log: Buffer, at: number): Buffer {
  const copy = Buffer.from(log);
  copy[at] = (copy[at] as number) ^ 1;
  return copy;
}
