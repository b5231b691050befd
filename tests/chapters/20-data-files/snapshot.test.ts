import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { DataNode } from '#01-data-model/data-node.js';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { ACL, StatPersisted } from '#05-jute/records/data.js';
import { NO_SESSION, type SessionId, sessionId, zxid } from '#06-network-protocol/ids.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import {
  detectCompression,
  EMPTY_DIGEST,
  isPlausibleSnapshot,
  isValidSnapshotTail,
} from '#20-data-files/snapshot-format.js';
import { readSnapshot, SnapshotError, type SnapshotOptions } from '#20-data-files/snapshot-reader.js';
import { type SnapshotTrailer, SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import { OPEN_ACL, withShortReads } from '#tests/fixtures/sample-log.js';
import { proves } from '#tests/harness/proves.js';
import { thrownBy } from '#tests/harness/thrown-by.js';

const PATH = '/data/version-2/snapshot.5';
const DIGEST = { zxid: zxid(7n), version: 2, digest: -5n };
const STAT: StatPersisted = {
  czxid: zxid(1n),
  mzxid: zxid(2n),
  ctime: 1_700_000_000_000,
  mtime: 1_700_000_000_001,
  version: 3,
  cversion: 4,
  aversion: 5,
  ephemeralOwner: NO_SESSION,
  pzxid: zxid(6n),
};

interface Node {
  readonly path: string;
  readonly data: Buffer | null;
  readonly aclId: bigint;
  readonly stat: StatPersisted;
}

interface Contents {
  readonly sessions: ReadonlyMap<SessionId, number>;
  readonly acls: ReadonlyMap<bigint, readonly ACL[]>;
  readonly nodes: readonly Node[];
}

const SMALL: Contents = {
  sessions: new Map([[sessionId(0x1_0000_0000_0001n), 30_000]]),
  acls: new Map([[1n, OPEN_ACL]]),
  nodes: [
    { path: '/', data: Buffer.alloc(0), aclId: -1n, stat: STAT },
    { path: '/a', data: null, aclId: 1n, stat: { ...STAT, ephemeralOwner: sessionId(0x1_0000_0000_0001n) } },
    { path: '/a/b', data: Buffer.from('data'), aclId: 1n, stat: STAT },
  ],
};

/** @param drainEvery the number of nodes written between calls to `drain` */
function write(contents: Contents, end: SnapshotTrailer = {}, drainEvery = 1): Buffer {
  const writer = new SnapshotWriter();
  const chunks: Buffer[] = [];
  writer.writeHeader(contents.sessions, contents.acls);
  contents.nodes.forEach(({ path, data, aclId, stat }, i) => {
    if (i % drainEvery === 0) chunks.push(Buffer.from(writer.drain()));
    writer.writeNode(path, data, aclId, stat);
  });
  writer.finish(end);
  chunks.push(Buffer.from(writer.drain()));
  expect(writer.pendingBytes).toBe(0);
  return Buffer.concat(chunks);
}

function read(bytes: Buffer, options: SnapshotOptions = {}, readSizeBytes = bytes.length + 1) {
  const sessions = new Map<SessionId, number>();
  const acls = new Map<bigint, readonly ACL[]>();
  const nodes: Node[] = [];
  const source = withShortReads(bufferSource(PATH, bytes), readSizeBytes);
  const sections = readSnapshot(
    source,
    {
      session: (id, timeoutMs) => sessions.set(id, timeoutMs),
      acl: (aclId, acl) => acls.set(aclId, acl),
      node: (path, data, aclId, stat) => nodes.push({ path, data, aclId, stat }),
    },
    options,
  );
  return { contents: { sessions, acls, nodes }, sections };
}

/** Reads the nodes through the `SnapshotLoader` interface that recovery uses. */
function readForTree(bytes: Buffer, options: SnapshotOptions, readSizeBytes: number): Node[] {
  const nodes: Node[] = [];
  const treeNode = (path: string, node: DataNode): void => {
    const stat = Object.fromEntries(Object.keys(STAT).map((name) => [name, node[name as keyof StatPersisted]]));
    nodes.push({ path, data: node.data, aclId: BigInt(node.aclId), stat: stat as unknown as StatPersisted });
  };
  readSnapshot(withShortReads(bufferSource(PATH, bytes), readSizeBytes), { session() {}, acl() {}, treeNode }, options);
  return nodes;
}

const errorOf = (run: () => unknown): SnapshotError => thrownBy(SnapshotError, run);

/** Returns the snapshot up to its first seal, followed by the given sections, each with its own seal. */
function withSections(contents: Contents, ...sections: ((archive: BinaryOutputArchive) => void)[]): Buffer {
  const archive = new BinaryOutputArchive();
  archive.writeRaw(write(contents));
  for (const section of sections) {
    section(archive);
    archive.writeLong(BigInt(adler32(archive.bytes())));
    archive.writeString('/');
  }
  return Buffer.from(archive.bytes());
}

function sized(bytes: Buffer) {
  return { ...bufferSource(PATH, bytes), sizeBytes: () => bytes.length };
}

describe('a snapshot', () => {
  it('consists of a header, sessions, ACLs, nodes, "/" and a seal', () => {
    const root = { path: '/', data: null, aclId: -1n, stat: STAT };
    const bytes = write({ sessions: new Map([[sessionId(9n), 4000]]), acls: new Map([[1n, []]]), nodes: [root] });
    const stat = '0000000000000001000000000000000200000 18bcfe5680000000 18bcfe56801000000030000000400000005';
    const body = [
      '5a4b534e 00000002 ffffffffffffffff',
      '00000001 0000000000000009 00000fa0',
      '00000001 0000000000000001 00000000',
      `00000000 ffffffff ffffffffffffffff ${stat} 0000000000000000 0000000000000006`,
      '00000001 2f',
    ].join('');
    const expected = Buffer.from(body.replaceAll(' ', ''), 'hex');
    expect(bytes.subarray(0, -13).toString('hex')).toBe(expected.toString('hex'));
    const seal = `${adler32(expected).toString(16).padStart(16, '0')}000000012f`;
    expect(bytes.subarray(-13).toString('hex')).toBe(seal);
    proves('SN-02', 'SN-03');
  });

  it('has the same bytes regardless of how often the writer is drained', () => {
    const end = { digest: DIGEST, lastProcessedZxid: zxid(5n) };
    expect(write(SMALL, end, 1).equals(write(SMALL, end, 100))).toBe(true);
  });

  it('round-trips with any window size and read size', async () => {
    const node = fc.record({
      path: fc.string({ maxLength: 40 }).map((name) => `/n${name}`),
      data: fc.option(fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes))),
      aclId: fc.bigInt({ min: -1n, max: 1000n }),
      stat: fc.constant(STAT),
    });
    const session = fc.tuple(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map(sessionId), fc.integer());
    await fc.assert(
      fc.property(
        fc.array(session, { maxLength: 5 }),
        fc.array(fc.tuple(fc.bigInt({ min: 1n, max: 99n }), fc.constant(OPEN_ACL)), { maxLength: 5 }),
        fc.array(node, { maxLength: 20 }),
        fc.constantFrom<SnapshotTrailer>({}, { digest: DIGEST }, { digest: EMPTY_DIGEST, lastProcessedZxid: zxid(5n) }),
        fc.integer({ min: 1, max: 500 }),
        fc.integer({ min: 1, max: 500 }),
        (sessions, acls, nodes, end, windowBytes, readSizeBytes) => {
          const contents = { sessions: new Map(sessions), acls: new Map(acls), nodes };
          const result = read(write(contents, end, 3), { windowBytes }, readSizeBytes);
          expect(result.contents).toEqual(contents);
          expect(result.sections).toEqual({ digest: null, lastProcessedZxid: null, ...end });
          expect(readForTree(write(contents, end, 3), { windowBytes }, readSizeBytes)).toEqual(nodes);
        },
      ),
    );
    proves('SN-06', 'SN-11');
  });

  it('is rejected if truncated anywhere except at the end of a section', () => {
    const bytes = write(SMALL, { digest: DIGEST, lastProcessedZxid: zxid(5n) });
    const sectionEnds = [bytes.length, bytes.length - 21, bytes.length - 21 - 33];
    for (let sizeBytes = 0; sizeBytes <= bytes.length; sizeBytes++) {
      const truncated = bytes.subarray(0, sizeBytes);
      if (sectionEnds.includes(sizeBytes)) {
        expect(read(truncated).contents).toEqual(SMALL);
        expect(isValidSnapshotTail(sized(truncated))).toBe(true);
      } else if (sizeBytes === bytes.length - 33) {
        // A digest section truncated to 21 bytes has the length of a last-zxid section, so it fails the checksum
        // instead.
        expect(errorOf(() => read(truncated)).reason).toBe('checksum');
      } else {
        expect(errorOf(() => read(truncated)).reason, `truncated at ${sizeBytes}`).toBe('end-of-data');
      }
    }
  });

  it('is rejected if any single bit is flipped', () => {
    const bytes = write(SMALL, { digest: DIGEST, lastProcessedZxid: zxid(5n) });
    for (let at = 0; at < bytes.length; at++) {
      for (let bit = 0; bit < 8; bit++) {
        const flipped = Buffer.from(bytes);
        flipped[at] = (flipped[at] as number) ^ (1 << bit);
        expect(() => read(flipped), `bit ${bit} of byte ${at}`).toThrow(SnapshotError);
      }
    }
  });

  it('reports corruption with the file, the cause and the remedy', () => {
    const bytes = write(SMALL);
    bytes[30] = 0xee;
    const { message, path } = errorOf(() => read(bytes));
    expect(path).toBe(PATH);
    expect(message).toContain(`${PATH}: checksum mismatch: stored 0x`);
    expect(message).toContain('falls back to the next older snapshot');
    expect(errorOf(() => read(Buffer.from('ZKLG and more bytes'))).reason).toBe('not-a-snapshot');
  });
});

describe('the snapshot trailer', () => {
  it('holds a digest and a last zxid, each sealed with a checksum of all preceding bytes', () => {
    const bytes = write(SMALL, { digest: DIGEST, lastProcessedZxid: zxid(5n) });
    const end = bytes.length;
    expect(bytes.toString('hex', end - 54, end - 34)).toBe('000000000000000700000002fffffffffffffffb');
    expect(bytes.readUInt32BE(end - 30)).toBe(adler32(bytes, 0, end - 34));
    expect(bytes.toString('hex', end - 21, end - 13)).toBe('0000000000000005');
    expect(bytes.readUInt32BE(end - 9)).toBe(adler32(bytes, 0, end - 13));
    proves('SN-04', 'SN-05');
  });

  it('is readable if it holds only a last zxid, as Apache 3.9 writes with digests disabled', () => {
    const bytes = withSections(SMALL, (archive) => archive.writeLong(5n));
    expect(read(bytes).sections).toEqual({ digest: null, lastProcessedZxid: 5n });
  });

  it('may hold a digest as a hex string, as before digest version 2', () => {
    const digest = (digits: string) =>
      withSections(SMALL, (archive) => {
        archive.writeLong(7n);
        archive.writeInt(1);
        archive.writeString(digits);
      });
    for (const digits of ['0', 'abc', 'abcd', 'abcde', '7fffffffffffffff']) {
      expect(read(digest(digits)).sections.digest).toEqual({ zxid: 7n, version: 1, digest: BigInt(`0x${digits}`) });
    }
    expect(read(digest('-a')).sections.digest?.digest).toBe(-10n);
    expect(errorOf(() => read(digest('no hex'))).reason).toBe('bad-content');
  });

  it('may be followed by sections from a later version', () => {
    const bytes = Buffer.concat([write(SMALL, { digest: DIGEST, lastProcessedZxid: zxid(5n) }), Buffer.alloc(40)]);
    expect(read(bytes).sections).toEqual({ digest: DIGEST, lastProcessedZxid: 5n });
  });
});

describe('invalid counts and lengths', () => {
  const header = write(SMALL).subarray(0, 16);
  const followedBy = (...parts: string[]) =>
    Buffer.concat([header, Buffer.from(parts.join('').replaceAll(' ', ''), 'hex')]);

  it('are rejected', () => {
    expect(errorOf(() => read(followedBy('ffffffff'))).message).toContain('invalid number of sessions: -1');
    expect(errorOf(() => read(followedBy('00000000 80000000'))).message).toContain('invalid number of ACLs');
    const hugeAcl = followedBy('00000000 00000001 0000000000000001 7fffffff', '00'.repeat(5000));
    expect(errorOf(() => read(hugeAcl)).message).toContain('invalid number of ACL entries: 2147483647');
    expect(errorOf(() => read(followedBy('00000000 00000000 ffffffff'))).message).toContain('a node has a null path');
  });

  it('do not cause allocations beyond the size of the file', () => {
    expect(errorOf(() => read(followedBy('7fffffff'))).reason).toBe('end-of-data');
    expect(errorOf(() => read(followedBy('00000000 00000000 7fffffff'))).reason).toBe('unreasonable-length');
    let largestRead = 0;
    const source = bufferSource(PATH, followedBy('00000000 00000000 7fffffff', '00'.repeat(100)));
    const instrumented = {
      path: PATH,
      read(into: Uint8Array, position: number) {
        largestRead = Math.max(largestRead, into.length);
        return source.read(into, position);
      },
    };
    const visitor = { session() {}, acl() {}, node() {} };
    const options = { maxElementBytes: 0x7fffffff, windowBytes: 64 };
    expect(errorOf(() => readSnapshot(instrumented, visitor, options)).reason).toBe('end-of-data');
    expect(largestRead).toBeLessThan(300);
  });
});

describe('the quick snapshot validity check', () => {
  it('requires at least ten bytes and a trailing "/"', () => {
    const tail = [0, 0, 0, 1, 0x2f];
    expect(isValidSnapshotTail(sized(Buffer.from([1, 2, 3, 4, 5, ...tail])))).toBe(true);
    expect(isValidSnapshotTail(sized(Buffer.from([2, 3, 4, 5, ...tail])))).toBe(false);
    expect(isValidSnapshotTail(sized(Buffer.from([1, 2, 3, 4, 5, 0, 0, 0, 1, 0x30])))).toBe(false);
    expect(isValidSnapshotTail(sized(Buffer.from([1, 2, 3, 4, 5, 0, 0, 0, 2, 0x2f])))).toBe(false);
  });

  it('checks the magic number of a compressed file', () => {
    const gz = sized(Buffer.from([0x1f, 0x8b, 8, 0]));
    const snappy = sized(Buffer.from('\x82SNAPPY\0\0\0\0\x01', 'latin1'));
    const files = [gz, snappy, sized(write(SMALL)), sized(Buffer.from([0x1f, 0x8a, 8, 0]))];
    expect(files.map(detectCompression)).toEqual(['gz', 'snappy', 'none', 'none']);
    expect(files.map(isPlausibleSnapshot)).toEqual([true, true, true, false]);
  });
});
