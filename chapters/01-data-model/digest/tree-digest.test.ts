import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, test } from 'vitest';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { newStat } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { CRC32_START, finishCrc32, updateCrc32 } from '#01-data-model/digest/crc32.js';
import { DigestVerifier } from '#01-data-model/digest/digest-verifier.js';
import { AdHash, nodeDigest } from '#01-data-model/digest/tree-digest.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, sessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { DivergenceCheck } from '#32-storage/divergence-check.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { proves } from '#tests/harness/proves.js';

const crc = (bytes: Uint8Array, start = 0, end = bytes.length): number =>
  finishCrc32(updateCrc32(CRC32_START, bytes, start, end)) >>> 0;

describe('CRC-32', () => {
  test('matches the standard test vectors', () => {
    expect(crc(Buffer.from('123456789'))).toBe(0xcbf43926);
    expect(crc(Buffer.from('The quick brown fox jumps over the lazy dog'))).toBe(0x414fa339);
    expect(crc(Buffer.alloc(0))).toBe(0);
  });

  test('does not depend on how the input is split', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), fc.nat(60), fc.nat(60), (bytes, first, second) => {
        const [a, b] = [first, second].map((at) => Math.min(at, bytes.length)).sort((x, y) => x - y) as [
          number,
          number,
        ];
        let pieces = updateCrc32(CRC32_START, bytes, 0, a);
        pieces = updateCrc32(pieces, bytes, a, b);
        expect(finishCrc32(updateCrc32(pieces, bytes, b, bytes.length)) >>> 0).toBe(crc(bytes));
      }),
    );
  });
});

describe('AdHash', () => {
  test('wraps around at 64 bits', () => {
    const sum = new AdHash();
    sum.remove(1);
    expect(sum.value).toBe(-1n);
    for (const digest of [-1, -1, 2]) sum.add(digest);
    expect(sum.value).toBe(2n * 0xffff_ffffn + 1n);
    const copy = sum.copy();
    copy.remove(-1);
    expect([sum.value - copy.value, copy.value]).toEqual([0xffff_ffffn, 0x1_0000_0000n]);
  });

  test('matches arbitrary-precision arithmetic modulo 2^64', async () => {
    const change = fc.tuple(fc.boolean(), fc.integer());
    await fc.assert(
      fc.property(fc.array(change), (changes) => {
        const sum = new AdHash();
        let expected = 0n;
        for (const [isAdded, digest] of changes) {
          if (isAdded) sum.add(digest);
          else sum.remove(digest);
          expected += (isAdded ? 1n : -1n) * BigInt(digest >>> 0);
        }
        expect(sum.value).toBe(BigInt.asIntN(64, expected));
      }),
    );
  });
});

const stat = newStat(zxid(0x5_0000_0001n), 1_767_225_600_000, NO_SESSION);

describe("a node's digest", () => {
  test('covers its path, its data and every stat field', () => {
    const whole = nodeDigest('/a', Buffer.from('x'), stat);
    const others = [
      nodeDigest('/b', Buffer.from('x'), stat),
      nodeDigest('/a', Buffer.from('y'), stat),
      ...(['czxid', 'mzxid', 'pzxid'] as const).map((field) =>
        nodeDigest('/a', Buffer.from('x'), { ...stat, [field]: 7n }),
      ),
      ...(['ctime', 'mtime', 'version', 'cversion', 'aversion'] as const).map((field) =>
        nodeDigest('/a', Buffer.from('x'), { ...stat, [field]: 7 }),
      ),
      nodeDigest('/a', Buffer.from('x'), { ...stat, ephemeralOwner: sessionId(7n) }),
    ];
    expect(new Set([whole, ...others]).size).toBe(12);
    proves('DG-1');
  });

  test('is the CRC-32 of its path, data and stat bytes concatenated', () => {
    const path = `/${'żółw-水/'.repeat(200)}x`;
    const bytes = Buffer.alloc(60);
    for (const at of [0, 8, 16]) bytes.writeBigInt64BE(stat.czxid, at);
    for (const at of [24, 32]) bytes.writeBigInt64BE(1_767_225_600_000n, at);
    for (const [i, data] of [null, Buffer.alloc(0), Buffer.from([1, 2, 3])].entries()) {
      const all = Buffer.concat([Buffer.from(path), data ?? Buffer.alloc(0), bytes]);
      expect([i, nodeDigest(path, data, stat) >>> 0]).toEqual([i, crc(all)]);
    }
  });

  test("is 0 below /zookeeper, and hashes the root's path as empty", () => {
    expect(nodeDigest('/zookeeper/config', Buffer.from('x'), stat)).toBe(0);
    expect(nodeDigest('/zookeeper', null, stat)).not.toBe(0);
    expect(nodeDigest('/zookeeperx/y', null, stat)).not.toBe(0);
    expect(nodeDigest('/', Buffer.from('/x'), stat)).toBe(nodeDigest('/x', null, stat));
    proves('DG-2');
  });
});

let tree: DataTree;
let warnings: string[];
let lastZxid: bigint;

beforeEach(() => {
  tree = DataTree.fresh({ extendedTypes: false });
  warnings = [];
  lastZxid = 0n;
});

const digest = (): bigint => tree.digest?.value ?? -1n;

function create(path: string): void {
  lastZxid++;
  const header = { clientId: NO_SESSION, cxid: 0, zxid: zxid(lastZxid), time: 5, type: OpCode.create };
  const record = { path, data: null, acl: null, ephemeral: false, parentCVersion: -1 };
  applyTxn(tree, header, { type: OpCode.create, record });
}

describe("a tree's digest", () => {
  test('counts the root once, and drops the contribution of a deleted node', () => {
    const before = digest();
    const root = tree.require('/');
    const zookeeper = tree.require('/zookeeper');
    const digestOf = (path: string, node: typeof root): bigint => BigInt(nodeDigest(path, node.data, node) >>> 0);
    expect(before).toBe(digestOf('/', root) + digestOf('/zookeeper', zookeeper));
    create('/a');
    expect(digest()).toBe(digestOf('/', root) + digestOf('/zookeeper', zookeeper) + digestOf('/a', tree.require('/a')));
    tree.deleteNode('/a', zxid(2n));
    tree.markChanged('/');
    expect(digest()).toBe(digestOf('/', root) + digestOf('/zookeeper', zookeeper));
    proves('DG-2', 'DG-3');
  });

  test('depends on the ACL version but not on the ACL', () => {
    create('/a');
    const before = digest();
    tree.setAcl('/a', [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }], 0);
    tree.markChanged('/a');
    expect(digest()).toBe(before);
    tree.setAcl('/a', null, 1);
    tree.markChanged('/a');
    expect(digest()).not.toBe(before);
    proves('DG-7');
  });

  test('accepts a precalculated digest, and reports one that contradicts a computed digest', () => {
    const mismatchedPaths: string[] = [];
    if (tree.digest) tree.digest.onMismatch = (path) => mismatchedPaths.push(path);
    create('/a');
    const expectedDigest = digest();
    tree.setData('/a', null, 0, zxid(1n), 5);
    tree.markChanged('/a');
    tree.setPrecalculatedDigest('/a', tree.require('/a').digest ?? nodeDigest('/a', null, tree.require('/a')));
    expect([digest(), mismatchedPaths]).toEqual([expectedDigest, []]);
    tree.setPrecalculatedDigest('/a', 1);
    tree.setPrecalculatedDigest('/none', 1);
    expect([digest(), mismatchedPaths]).toEqual([expectedDigest, ['/a']]);
  });

  test('is recorded after every 128th transaction, keeping the last 1024', () => {
    for (let i = 0; i < 300; i++) create(`/${i}`);
    expect(tree.digest?.history.map(({ zxid: at, version }) => [at, version])).toEqual([
      [128n, 2],
      [256n, 2],
    ]);
    const last = tree.digest?.history.at(-1);
    for (let i = 300; i < 255 + 1024 * 128; i++) tree.digest?.onTxnApplied(zxid(BigInt(i)));
    expect(tree.digest?.history[0]).toEqual(last);
    expect(tree.digest?.history).toHaveLength(1024);
    proves('DG-6');
  });

  test('is not maintained when digests are disabled', () => {
    tree = DataTree.fresh({ extendedTypes: false, digest: false });
    create('/a');
    expect([tree.digest, tree.require('/a').digest]).toEqual([null, null]);
  });
});

describe('DigestVerifier', () => {
  const createVerifier = (loaded: ConstructorParameters<typeof DigestVerifier>[1] = null): DigestVerifier =>
    new DigestVerifier(tree, loaded, (message) => warnings.push(message));

  test('warns about the first mismatch and only counts later ones', () => {
    const verifier = createVerifier();
    create('/a');
    verifier.onTxnApplied(zxid(1n), { version: 2, treeDigest: digest() }, 'log.1');
    create('/b');
    verifier.onTxnApplied(zxid(2n), { version: 2, treeDigest: 5n }, 'log.1');
    verifier.onTxnApplied(zxid(2n), { version: 2, treeDigest: 5n }, 'log.1');
    expect([verifier.compared, verifier.mismatches, warnings.length]).toEqual([3, 2, 1]);
    expect(warnings[0]).toMatch(/^log\.1: digest mismatch at zxid 0x2: the tree has 0x\w+, expected 0x5\./);
    proves('DG-4');
  });

  test.each([
    ['/a', false],
    ['/中', true],
  ])('a mismatch in a tree with %s names the charset as a possible cause, in a log and live: %s', (path, isNamed) => {
    create(path);
    const txn = { header: { zxid: zxid(1n) }, digest: { version: 2, treeDigest: 5n } } as Transaction;
    createVerifier().onTxnApplied(zxid(1n), txn.digest, 'log.1');
    const log = { ...SILENT_LOG, error: (message: string) => warnings.push(message) };
    new DivergenceCheck({ monotonicMs: () => 0 }, log).onApplied(tree, txn);
    expect(warnings.map((message) => message.includes('-Dfile.encoding=UTF-8'))).toEqual([isNamed, isNamed]);
  });

  test('skips transactions with no digest or a different digest version', () => {
    const verifier = createVerifier();
    verifier.onTxnApplied(zxid(1n), null, 'log.1');
    verifier.onTxnApplied(zxid(1n), { version: 1, treeDigest: 5n }, 'log.1');
    verifier.onTxnApplied(zxid(1n), { version: 3, treeDigest: 5n }, 'log.1');
    expect([verifier.compared, warnings]).toEqual([0, []]);
  });

  test("starts after the snapshot's last transaction, because the tree may already contain the next one", () => {
    create('/a');
    create('/b');
    tree.lastProcessedZxid = zxid(1n);
    const verifier = createVerifier({ zxid: zxid(2n), version: 2, digest: 5n });
    verifier.onTxnApplied(zxid(1n), { version: 2, treeDigest: 5n }, 'log.1');
    verifier.onTxnApplied(zxid(2n), { version: 2, treeDigest: 5n }, 'log.1');
    expect(verifier.compared).toBe(0);
    verifier.onTxnApplied(zxid(3n), { version: 2, treeDigest: digest() }, 'log.1');
    expect([verifier.compared, verifier.mismatches]).toEqual([1, 0]);
    verifier.onTxnApplied(zxid(4n), { version: 2, treeDigest: 5n }, 'log.1');
    expect(verifier.mismatches).toBe(1);
    verifier.finish();
    expect([verifier.compared, warnings.length]).toEqual([2, 1]);
    proves('DG-5');
  });

  test("compares the snapshot's digest if no transaction follows it", () => {
    const whole = (loaded: { zxid: Zxid; digest: bigint }): DigestVerifier => {
      const verifier = createVerifier({ ...loaded, version: 2 });
      verifier.finish();
      return verifier;
    };
    create('/a');
    expect(whole({ zxid: zxid(1n), digest: digest() })).toMatchObject({ compared: 1, mismatches: 0 });
    expect(whole({ zxid: zxid(1n), digest: 5n })).toMatchObject({ compared: 1, mismatches: 1 });
    expect(warnings[0]).toMatch(/^the snapshot: digest mismatch at zxid 0x1:/);
    // The digest is empty, or left over from the previous epoch.
    for (const id of [0n, 1n]) {
      tree.lastProcessedZxid = zxid(0x1_0000_0000n * id);
      expect(whole({ zxid: zxid(id), digest: 5n })).toMatchObject({ compared: 0 });
    }
  });

  test('warns about missing transactions', () => {
    createVerifier({ zxid: zxid(3n), version: 2, digest: 5n }).onTxnApplied(zxid(4n), null, 'log.4');
    expect(warnings).toEqual(["log.4: transaction 0x3, which the snapshot's digest refers to, is missing"]);
    createVerifier({ zxid: zxid(3n), version: 2, digest: 5n }).finish();
    expect(warnings[1]).toMatch(/^the snapshot was completed at zxid 0x3, but the log ends at 0x0/);
  });

  test('does nothing when digests are disabled', () => {
    tree = DataTree.fresh({ extendedTypes: false, digest: false });
    const verifier = createVerifier({ zxid: zxid(3n), version: 2, digest: 5n });
    verifier.onTxnApplied(zxid(3n), { version: 2, treeDigest: 5n }, 'log.1');
    verifier.finish();
    expect([verifier.compared, warnings]).toEqual([0, []]);
  });
});

test('a failed transaction does not change the digest', () => {
  const before = digest();
  const header = { clientId: NO_SESSION, cxid: 0, zxid: zxid(1n), time: 5, type: OpCode.error };
  applyTxn(tree, header, { type: OpCode.error, record: { err: ErrorCode.NoNode } });
  expect(digest()).toBe(before);
});
