/** Tests of `zoowalk files snapshot`, `summary` and `compare` that do not need Apache's tools. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { StatPersisted } from '#05-jute/records/data.js';
import { NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import { SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import { withSource } from '#commands/files/file-source.node.js';
import { readBranchSizes } from '#commands/files/snapshot/snapshot-sizes.js';
import { runFilesCommand } from '#tests/fixtures/run-files-command.node.js';
import { OPEN_ACL } from '#tests/fixtures/sample-log.js';

const golden = (name: string): string => fileURLToPath(new URL(`../../20-data-files/golden/${name}`, import.meta.url));

const STAT: StatPersisted = {
  czxid: zxid(1n),
  mzxid: zxid(2n),
  pzxid: zxid(6n),
  ctime: 1_700_000_000_000,
  mtime: 1_700_000_000_001,
  version: 3,
  cversion: 4,
  aversion: 5,
  ephemeralOwner: NO_SESSION,
};

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'zoowalk-files-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

interface Node {
  readonly data?: string | Buffer;
  readonly aclId?: bigint;
  readonly stat?: Partial<StatPersisted>;
}

/** @param aclId the ID under which the open ACL is stored */
function write(name: string, nodes: Readonly<Record<string, Node>>, sessions: SessionId[] = [], aclId = 1n): string {
  const writer = new SnapshotWriter();
  writer.writeHeader(new Map(sessions.map((id) => [id, 10_000])), new Map([[aclId, OPEN_ACL]]));
  for (const [path, { data = '', aclId: nodeAclId = aclId, stat }] of Object.entries(nodes)) {
    writer.writeNode(path, Buffer.from(data), nodeAclId, { ...STAT, ...stat });
  }
  writer.finish();
  const file = join(dir, name);
  writeFileSync(file, writer.drain());
  return file;
}

describe('zoowalk files compare', () => {
  test('lists nodes and sessions that exist on only one side or have changed', async () => {
    const [w1, w2] = [sessionId(1n), sessionId(2n)];
    const left = write('snapshot.1', { '/': {}, '/payout': { data: 'batch=7' }, '/old': {}, '/same': {} }, [w1], 1n);
    const changed = { data: 'batch=8', stat: { version: 4 } };
    const right = write('snapshot.2', { '/': {}, '/same': { aclId: -1n }, '/payout': changed, '/new': {} }, [w2], 9n);
    expect(await runFilesCommand(['compare', left, right])).toEqual({
      status: 1,
      errors: [],
      out: [
        'only on the right  "/new"',
        'only on the left  "/old"',
        'changed  "/payout"  data "batch=7" -> "batch=8", version 3 -> 4',
        'only on the left  session 0x1',
        'only on the right  session 0x2',
        '2 only on the left, 2 only on the right, 1 changed',
      ],
    });
    const { out } = await runFilesCommand(['compare', '--json', left, right]);
    expect(JSON.parse(out[2] ?? '')).toEqual({
      what: '"/payout"',
      isIn: 'both',
      changes: { data: ['"batch=7"', '"batch=8"'], version: ['3', '4'] },
    });
  });

  test('detects one flipped bit in large data, and no difference between a snapshot and itself', async () => {
    const data = Buffer.alloc(100_000, 'payout');
    const left = write('snapshot.1', { '/': {}, '/big': { data } });
    data.writeUInt8(data.readUInt8(70_000) ^ 1, 70_000);
    const right = write('snapshot.2', { '/': {}, '/big': { data } });
    const { status, out } = await runFilesCommand(['compare', left, right]);
    expect(status).toBe(1);
    expect(out[0]).toMatch(/^changed {2}"\/big" {2}data 100000 bytes \(SHA-256 \w{32}\) -> 100000 bytes/);
    expect(await runFilesCommand(['compare', left, '-r', left])).toEqual({
      status: 0,
      errors: [],
      out: ['The snapshots have the same nodes and sessions.'],
    });
    expect((await runFilesCommand(['compare', left])).errors).toEqual(['specify exactly two snapshots']);
  });
});

describe('zoowalk files summary', () => {
  test('prints subtree totals for each node that has children', async () => {
    expect((await runFilesCommand(['summary', golden('snapshot.1b'), '/', '1'])).out).toEqual([
      ...[' /', '   children: 17', '   data: 94'],
      ...['-- /zookeeper', '--   children: 5', '--   data: 68'],
      ...['-- /plain', '--   children: 1', '--   data: 13'],
      '',
    ]);
    const { out } = await runFilesCommand(['summary', '--json', golden('snapshot.1b'), '/zookeeper']);
    expect(out.map((line) => JSON.parse(line))).toEqual([
      { path: '/zookeeper', descendants: 5, dataBytes: 68 },
      { path: '/zookeeper/quota', descendants: 3, dataBytes: 68 },
      { path: '/zookeeper/quota/plain', descendants: 2, dataBytes: 68 },
    ]);
  });

  test('keeps only the printed nodes in memory, even if subtrees are interleaved in the file', () => {
    const paths = ['/', '/a', '/ab', '/a/b', '/ab/c', '/a/leaf', '/a/b/c', '/leaf', '/a/b/c/d'];
    const file = write('snapshot.1', Object.fromEntries(paths.map((path) => [path, { data: 'xy' }])));
    const retained = (from: string, depth: number): string[] =>
      [...readBranchSizes((use) => withSource(file, use), from, depth).values()].map(
        ({ path, descendants, totalBytes }) => `${path} ${descendants} ${totalBytes}`,
      );
    expect(retained('/', 1)).toEqual(['/ 8 18', '/a 4 10', '/ab 1 4']);
    expect(retained('/a', 1)).toEqual(['/a 4 10', '/a/b 2 6']);
    expect(retained('/a', 0)).toEqual(['/a 4 10', '/a/b 2 6', '/a/b/c 1 4']);
    expect(retained('/leaf', 1)).toEqual(['/leaf 0 2']);
  });

  test('reports a nonexistent start node', async () => {
    expect(await runFilesCommand(['summary', golden('snapshot.1b'), '/nowhere'])).toMatchObject({
      status: 1,
      errors: ['node /nowhere does not exist in this snapshot'],
    });
  });
});

test('the ncdu export nests each node in its parent, regardless of file order', async () => {
  const paths = ['/', '/a', '/a-b', '/c', '/a/b', '/a-b/c', '/a/a'];
  const file = write('snapshot.1', Object.fromEntries(paths.map((path) => [path, {}])));
  const { out } = await runFilesCommand(['snapshot', '-json', file]);
  const [, , , root] = JSON.parse(out.join(''), (_, value) => value.name ?? value);
  expect(root).toEqual(['/', ['a', 'a', 'b'], ['a-b', 'c'], 'c']);
});

test('a path cannot inject a newline or a terminal escape sequence into the output', async () => {
  const snapshot = write('snapshot.1', { '/': {}, '/a\n/forged \u001b[31m\u009b': { data: 'x' } });
  for (const args of [['snapshot'], ['snapshot', '--apache'], ['summary'], ['compare', snapshot, '-b', '0', '-l']]) {
    const { out } = await runFilesCommand([...args, snapshot]);
    expect(out.join('\n')).not.toMatch(/\n\/forged|(?!\n)\p{Cc}/u);
  }
});

test('a snapshot in which a node precedes its parent is rejected', async () => {
  const snapshot = write('snapshot.1', { '/': {}, '/a/b': {} });
  expect(await runFilesCommand(['summary', snapshot])).toMatchObject({
    status: 1,
    errors: [expect.stringContaining('node "/a/b" precedes its parent')],
  });
  for (const args of [
    ['snapshot', '-json'],
    ['compare', '-b', '0', snapshot],
  ]) {
    expect(await runFilesCommand([...args, snapshot])).toMatchObject({
      status: 1,
      errors: [expect.stringContaining('node "/a/b" has no valid position in the tree')],
    });
  }
});
