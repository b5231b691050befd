/** Checks the tables and transcripts in this chapter and its manual page against the runs that they describe. */

import { Buffer } from 'node:buffer';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { DataTree } from '#01-data-model/data-tree.js';
import { sessionId } from '#06-network-protocol/ids.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { dumpLog } from '#20-data-files/dump/dump-log.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { takeSnapshot } from '#32-storage/snapshot-task.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { runFilesCommand } from '#tests/fixtures/run-files-command.node.js';
import { chapterText, siteText } from '#tests/harness/chapter-text.node.js';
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
  const sessions = new Map([[SESSION, 30_000]]);
  return disk.readFile(await zoo.settle(takeSnapshot(disk, DATA_DIR, tree, sessions, { lastZxid: true })));
}

/** The session of client `w1`. */
const SESSION = sessionId(0x19b76daa7d00000n);

let dir: string;
beforeEach(() => {
  dir = temporaryDirectory('zoowalk-files-');
  mkdirSync(join(dir, 'version-2'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

const writeDataFile = (name: string, bytes: Uint8Array): void => writeFileSync(join(dir, 'version-2', name), bytes);

/** Returns the output of `zoowalk files`, with the temporary directory shown as /data. */
async function runFilesTool(...args: readonly string[]): Promise<string> {
  const { out, errors } = await runFilesCommand(args.map((arg) => arg.replace('/data', dir)));
  expect(errors).toEqual([]);
  return normalizeWhitespace(out).replaceAll(dir, '/data');
}

/** Normalizes whitespace, because the chapter wraps long lines. */
const normalizeWhitespace = (lines: readonly string[]): string => lines.join(' ').replace(/\s+/g, ' ').trim();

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
  expect(TEXT.table('| File | Contents |').map(([name]) => name?.replaceAll('`', ''))).toEqual(names.reverse());
  expect(normalizeWhitespace(TEXT.fenceAfter('## The transaction log format'))).toBe(
    normalizeWhitespace(dumpLines(logOf(zoo))),
  );
  expect(TEXT.prose).toContain(`up to ${logOf(zoo).length / 1024} KiB`);
});

/** Builds one table row per field: its offset, its bytes (or only their count), and its description. */
function rowsOf(
  file: Buffer,
  from: number,
  fields: readonly Field[],
): { readonly rows: string[][]; readonly end: number } {
  let at = from;
  const rows = fields.map(([sizeBytes, description, isHidden]) => {
    const hex = file.toString('hex', at, at + sizeBytes).replace(/(.{8})(?=.)/g, '$1 ');
    at += sizeBytes;
    return [`${at - sizeBytes}`, isHidden ? `${sizeBytes} bytes` : `\`${hex}\``, description];
  });
  return { rows, end: at };
}

type Field = readonly [sizeBytes: number, description: string, isHidden?: true];

test('the byte layout of a log entry', async () => {
  const log = logOf(await runTwoWrites());
  const [, start = 0, next = 0] = entryOffsets(log);
  const { rows, end } = rowsOf(log, start, [
    [8, 'the checksum'],
    [4, 'the length of the body: 98'],
    [8, 'the ID of the requesting session'],
    [4, 'the cxid: the request number within that session'],
    [8, 'the zxid'],
    [8, 'the time, in milliseconds since 1970'],
    [4, 'the opcode: 1 is create'],
    [11, 'the length-prefixed path'],
    [11, 'the length-prefixed data'],
    [27, 'the ACL: one entry, 31 for all permissions, "world", "anyone"'],
    [1, 'not ephemeral'],
    [4, 'the cversion of the parent'],
    [12, 'the digest version and the tree digest'],
    [1, 'the end marker, `B`'],
  ]);
  expect(end).toBe(next);
  expect(TEXT.table('| Offset | Bytes | Log entry field |')).toEqual(rows);
});

test('the snapshot dump and the byte layout of a snapshot', async () => {
  const snapshot = await snapshotOf(await runTwoWrites());
  writeDataFile('snapshot.3', snapshot);
  expect(await runFilesTool('snapshot', '/data/version-2/snapshot.3')).toBe(
    normalizeWhitespace([
      'session 0x19b76daa7d00000  timeout 30000 ms',
      'acl 1  perms 1, id (scheme "world", id "anyone")',
      'acl 2  perms 31, id (scheme "world", id "anyone")',
      '"/"  0 bytes  acl -1  czxid 0x0, mzxid 0x0, ctime 0, mtime 0, version 0, cversion 1, aversion 0,',
      'ephemeralOwner 0x0, pzxid 0x2',
      '"/zookeeper"  0 bytes  acl -1  czxid 0x0, mzxid 0x0, ctime 0, mtime 0, version 0, cversion 0, aversion 0,',
      'ephemeralOwner 0x0, pzxid 0x0',
      '"/zookeeper/quota"  0 bytes  acl -1  czxid 0x0, mzxid 0x0, ctime 0, mtime 0, version 0, cversion 0, aversion 0,',
      'ephemeralOwner 0x0, pzxid 0x0',
      '"/zookeeper/config"  0 bytes  acl 1  czxid 0x0, mzxid 0x0, ctime 0, mtime 0, version 0, cversion 0, aversion -1,',
      'ephemeralOwner 0x0, pzxid 0x0',
      '"/payout"  7 bytes  acl 2  czxid 0x2, mzxid 0x3, ctime 1767225599960, mtime 1767225599963, version 1, cversion 0,',
      'aversion 0, ephemeralOwner 0x0, pzxid 0x2',
      '5 nodes with 7 bytes of data; digest 2:0x80fbdf15 at 0x3; last zxid 0x3',
    ]),
  );
  const { rows, end } = rowsOf(snapshot, 0, [
    [16, '`ZKSN`, the format version, and the unused dbid'],
    [16, 'one session: its ID and its timeout of 30,000 ms'],
    [74, 'two ACLs, each preceded by its ID', true],
    [347, 'the root, `/zookeeper` and its descendants', true],
    [11, 'the length-prefixed path of a node'],
    [11, 'its length-prefixed data'],
    [8, 'its ACL ID'],
    [60, 'its stat: czxid, mzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner and pzxid', true],
    [5, '`/`: no more nodes'],
    [13, 'the checksum of all bytes before it, and `/`'],
    [20, 'zxid 3, the digest version and the tree digest'],
    [13, 'the checksum of all bytes before it'],
    [8, 'the last transaction that may be in the file'],
    [13, 'the checksum of all bytes before it'],
  ]);
  expect(end).toBe(snapshot.length);
  expect(TEXT.table('| Offset | Bytes | Snapshot field |')).toEqual(rows);
});

test('the output of compare for two snapshots', async () => {
  writeDataFile('snapshot.2', await snapshotOf(await runOneWrite()));
  writeDataFile('snapshot.3', await snapshotOf(await runTwoWrites()));
  expect(normalizeWhitespace(MANUAL.fenceAfter('## Compare two snapshots'))).toBe(
    await runFilesTool('compare', '/data/version-2/snapshot.2', '/data/version-2/snapshot.3'),
  );
});

test('the output of repair for a corrupt log', async () => {
  const zoo = await runTwoWrites();
  const log = logOf(zoo);
  writeDataFile('snapshot.0', zoo.machine.world.disk.readFile(`${DATA_DIR}/snapshot.0`));
  writeDataFile('log.1', flipBit(log, (entryOffsets(log)[1] ?? 0) + 40));
  const [command = '', ...output] = MANUAL.fenceAfter('## Repair a corrupt data directory');
  expect(command).toBe('$ zoowalk files repair /data --dry-run');
  expect(normalizeWhitespace(output)).toBe(await runFilesTool('repair', '/data', '--dry-run'));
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
      .split(';')[0];
    rows.push([
      description,
      `${startupError === null ? 'The server starts and logs' : 'The server refuses to start and reports'} "${output}"`,
    ]);
  }
  expect(MANUAL.table('| Damage to `log.1` | Result at the next startup |')).toEqual(rows);
});

function flipBit(log: Buffer, at: number): Buffer {
  const copy = Buffer.from(log);
  copy[at] = (copy[at] as number) ^ 1;
  return copy;
}
