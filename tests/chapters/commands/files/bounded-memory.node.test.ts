/** Runs `zoowalk files` as a process whose heap is too small to hold per-node state for the whole snapshot. */
import { Buffer } from 'node:buffer';
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { newStat } from '#01-data-model/data-node.js';
import { AdHash, DIGEST_VERSION, nodeDigest } from '#01-data-model/digest/tree-digest.js';
import { NO_SESSION, sessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import { sampleLog } from '#tests/fixtures/sample-log.js';
import { BUNDLE } from '#tests/harness/project-files.node.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';

const HEAP_MB = 48;
/** The node names alone exceed the heap limit. */
const NODES = 60_000;
const NAME_CHARACTERS = 1000;

const dir = suiteDirectory();
let snapshot: string;

/** Writes a snapshot, followed by a log with the first transaction of a later epoch. */
beforeAll(() => {
  mkdirSync(join(dir, 'version-2'));
  const writer = new SnapshotWriter();
  const sum = new AdHash();
  const stat = newStat(zxid(0x1_0000_0001n), 0, NO_SESSION);
  writer.writeHeader(new Map(), new Map());
  const names = Array.from({ length: NODES }, (_, i) => String(i).padEnd(NAME_CHARACTERS, 'x'));
  for (const name of ['', 'zookeeper', ...names]) {
    writer.writeNode(`/${name}`, Buffer.alloc(0), -1n, stat);
    sum.add(nodeDigest(`/${name}`, Buffer.alloc(0), stat));
  }
  writer.finish();
  snapshot = join(dir, 'version-2', 'snapshot.100000001');
  writeFileSync(snapshot, writer.drain());
  const type = OpCode.createSession;
  const header = { clientId: sessionId(1n), cxid: 0, zxid: zxid(0x2_0000_0001n), time: 0, type };
  const digest = { version: DIGEST_VERSION, treeDigest: sum.value };
  const { bytes } = sampleLog([{ header, body: { type, record: { timeOut: 4000 } }, digest }]);
  writeFileSync(join(dir, 'version-2', 'log.200000001'), bytes);
});

test.each([
  ['compare', () => ['compare', snapshot, snapshot], 'have the same nodes'],
  ['compare -b', () => ['compare', '-b', '1', snapshot, snapshot], `Count of nodes at depth 1: ${NODES + 1}`],
  ['snapshot -json', () => ['snapshot', '-json', snapshot], '"name":"zookeeper"'],
  ['repair', () => ['repair', '--dry-run', dir], 'everything up to transaction 0x200000001'],
])('files %s runs in bounded memory', (_, args, expected) => {
  const command = [`--max-old-space-size=${HEAP_MB}`, BUNDLE, 'files', ...args()];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { encoding: 'utf8', maxBuffer: 2 ** 28 });
  expect(status, stderr).toBe(0);
  expect(stdout.includes(expected)).toBe(true);
});
