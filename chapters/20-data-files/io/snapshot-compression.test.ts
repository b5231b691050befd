/** Tests of snapshot compression: data either round-trips or fails the snapshot's checksum. */
import { Buffer } from 'node:buffer';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { newStat } from '#01-data-model/data-node.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { compressBlock, decompressBlock, MAX_INPUT_BLOCK_BYTES } from '#20-data-files/io/snappy.js';
import { hasValidSnapshotChecksum } from '#20-data-files/io/snapshot-checksum.js';
import { createCompressor, decompress } from '#20-data-files/io/snapshot-compression.js';
import { readSnapshot, SnapshotError } from '#20-data-files/snapshot-reader.js';
import { SnapshotWriter } from '#20-data-files/snapshot-writer.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { withShortReads } from '#tests/fixtures/sample-log.js';
import { thrownBy } from '#tests/harness/thrown-by.js';

type Codec = 'gz' | 'snappy';
const CODECS: readonly Codec[] = ['gz', 'snappy'];

async function compress(compression: Codec, chunks: readonly Buffer[]): Promise<Buffer> {
  const compressor = createCompressor(compression, new RealDisk());
  const compressed: Uint8Array[] = [];
  for (const chunk of chunks) compressed.push(await compressor(chunk));
  return Buffer.concat(compressed);
}

const sourceOf = (compressed: Buffer) => decompress(bufferSource('snapshot.1', compressed));

function decompressAll(compressed: Buffer): Buffer {
  const source = sourceOf(compressed);
  const chunks: Buffer[] = [];
  for (let at = 0; ;) {
    const chunk = Buffer.alloc(10_000);
    const readBytes = source.read(chunk, at);
    if (readBytes === 0) return Buffer.concat(chunks);
    chunks.push(chunk.subarray(0, readBytes));
    at += readBytes;
  }
}

/** Generates a mix of repetitive and random bytes, like the contents of a tree. */
function sampleBytes(seed: number, sizeBytes: number): Buffer {
  const random = new SeededRandom(seed);
  const lines: Buffer[] = [];
  for (let remaining = sizeBytes; remaining > 0;) {
    const line =
      random.integer(3) === 0
        ? Buffer.from(Array.from({ length: 1 + random.integer(200) }, () => random.integer(256)))
        : Buffer.from(`/payout/batch-${random.integer(50)} `.repeat(1 + random.integer(9)));
    lines.push(line);
    remaining -= line.length;
  }
  return Buffer.concat(lines).subarray(0, sizeBytes);
}

const VISITOR = { session() {}, acl() {}, node() {} };

/** @param nodeBytes the data size of each node */
function snapshotOf(nodes: number, nodeBytes: number): Buffer[] {
  const writer = new SnapshotWriter();
  const chunks: Buffer[] = [];
  writer.writeHeader(new Map(), new Map());
  for (let i = 0; i < nodes; i++) {
    const path = i === 0 ? '/' : `/node-${i}`;
    writer.writeNode(path, Buffer.alloc(nodeBytes, `${i} `), -1n, newStat(zxid(1n), 0, NO_SESSION));
    if (i % 100 === 99) chunks.push(Buffer.from(writer.drain()));
  }
  writer.finish();
  return [...chunks, Buffer.from(writer.drain())];
}

const isValid = (bytes: Buffer, readSizeBytes = 100_000): Promise<boolean> =>
  hasValidSnapshotChecksum(
    { ...withShortReads(bufferSource('snapshot.1', bytes), readSizeBytes), sizeBytes: () => bytes.length },
    async () => {},
  );

describe.each(CODECS)('%s', (compression) => {
  test('round-trips data of any size, compressed in two chunks', async () => {
    for (const [seed, sizeBytes] of [0, 1, 3, 4, 70, 32_768, 32_769, 300_000].entries()) {
      const bytes = sampleBytes(seed, sizeBytes);
      const middle = Math.floor(sizeBytes / 3);
      const compressed = await compress(compression, [bytes.subarray(0, middle), bytes.subarray(middle)]);
      expect(decompressAll(compressed).equals(bytes), `${sizeBytes} bytes`).toBe(true);
      if (compression === 'gz') expect(gunzipSync(compressed).equals(bytes)).toBe(true);
    }
  });

  test('shrinks a snapshot and keeps its checksum verifiable', async () => {
    const plain = snapshotOf(500, 100);
    const compressed = await compress(compression, plain);
    expect(compressed.length).toBeLessThan(Buffer.concat(plain).length / 4);
    expect(await isValid(compressed)).toBe(true);
  });

  test('never yields partial data as valid when the file is truncated', async () => {
    const plain = snapshotOf(30, 10);
    const compressed = await compress(compression, plain);
    let validCount = 0;
    for (let sizeBytes = 0; sizeBytes < compressed.length; sizeBytes++) {
      const torn = compressed.subarray(0, sizeBytes);
      if (await isValid(torn)) {
        expect(decompressAll(torn).equals(Buffer.concat(plain))).toBe(true);
        validCount++;
      } else {
        const { reason } = thrownBy(SnapshotError, () => readSnapshot(sourceOf(torn), VISITOR));
        expect(reason, `truncated at ${sizeBytes}`).toBe('end-of-data');
      }
    }
    // A gzip member ends with an end-of-block marker, a checksum and a length, none of which hold snapshot data.
    expect(validCount).toBeLessThanOrEqual(compression === 'gz' ? 10 : 0);
  });

  test('never yields wrong data as valid when a bit is flipped', async () => {
    const plain = snapshotOf(30, 10);
    const compressed = await compress(compression, plain);
    const random = new SeededRandom(1);
    let detectedCount = 0;
    for (let i = 0; i < 500; i++) {
      const corrupted = Buffer.from(compressed);
      const at = random.integer(compressed.length);
      corrupted[at] = (corrupted[at] as number) ^ (1 << random.integer(8));
      if (await isValid(corrupted)) {
        expect(decompressAll(corrupted).equals(Buffer.concat(plain))).toBe(true);
      } else detectedCount++;
    }
    expect(detectedCount).toBeGreaterThan(400);
  });
});

test('an excessive length is rejected before the data is decompressed', () => {
  const header = snapshotOf(1, 0)[0]?.subarray(0, 16) as Buffer;
  // A node with 3 MiB of data.
  const node = Buffer.from('00000000 00000000 00000000 00300000'.replaceAll(' ', ''), 'hex');
  const zeroes = gzipSync(Buffer.alloc(0x30_0000), { level: 0 });
  const compressed = Buffer.concat([gzipSync(Buffer.concat([header, node])), zeroes]);
  let readBytes = 0;
  const file = bufferSource('snapshot.1.gz', compressed);
  const instrumented = {
    path: file.path,
    read(into: Uint8Array, at: number): number {
      const count = file.read(into, at);
      readBytes = at + count;
      return count;
    },
  };
  const error = thrownBy(SnapshotError, () => readSnapshot(decompress(instrumented), VISITOR));
  expect(error.reason).toBe('unreasonable-length');
  expect(readBytes).toBeLessThan(compressed.length / 10);
});

describe('a Snappy block', () => {
  test('decodes each kind of element in the format specification', () => {
    // Handwritten blocks: literals, and copies with 2-byte, 1-byte and 4-byte offsets.
    const compressed = Buffer.from([15, (3 - 1) << 2, ...Buffer.from('abc'), ((12 - 1) << 2) | 2, 3, 0]);
    expect(decompressBlock(compressed, 100)?.toString()).toBe('abcabcabcabcabc');
    const short = Buffer.from([8, (1 - 1) << 2, 0x78, ((7 - 4) << 2) | 1, 1]);
    expect(decompressBlock(short, 100)?.toString()).toBe('xxxxxxxx');
    const far = Buffer.from([6, 60 << 2, 1, ...Buffer.from('ab'), ((4 - 1) << 2) | 3, 2, 0, 0, 0]);
    expect(decompressBlock(far, 100)?.toString()).toBe('ababab');
    expect(decompressBlock(far, 5)).toBeNull();
  });

  test('round-trips', async () => {
    const bytes = fc.oneof(
      fc.uint8Array({ maxLength: 3000 }),
      fc.array(fc.constantFrom(1, 2, 3), { maxLength: 3000 }).map((list) => Uint8Array.from(list)),
    );
    await fc.assert(
      fc.property(bytes, (list) => {
        const block = compressBlock(Buffer.from(list));
        expect(decompressBlock(block, MAX_INPUT_BLOCK_BYTES)?.equals(Buffer.from(list))).toBe(true);
      }),
    );
  });

  test('of arbitrary bytes is either rejected or has its declared length', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (list) => {
        const decompressed = decompressBlock(Buffer.from(list), 1000);
        if (decompressed !== null)
          expect(decompressed.length).toBe((list[0] as number) & 0x80 ? decompressed.length : list[0]);
      }),
      { numRuns: 5000 },
    );
  });
});

test('a corrupt Snappy block is rejected and does not affect the next one', () => {
  const original = sampleBytes(1, MAX_INPUT_BLOCK_BYTES);
  const valid = compressBlock(original);
  // A length of 4 GiB, an unterminated length, output that is too short, and output that is too long.
  for (const hex of ['ffffffff0f0061', 'ffffffffffff', '050061', '020061fe0100']) {
    expect(decompressBlock(Buffer.from(hex, 'hex'), MAX_INPUT_BLOCK_BYTES), hex).toBeNull();
    expect(decompressBlock(valid, MAX_INPUT_BLOCK_BYTES)?.equals(original), hex).toBe(true);
  }
});
