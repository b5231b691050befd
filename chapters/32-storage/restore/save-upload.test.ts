import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { SnapshotCompression } from '#20-data-files/file-names.js';
import { createCompressor } from '#20-data-files/io/snapshot-compression.js';
import { saveUpload, UploadError } from '#32-storage/restore/save-upload.js';
import { DataDirFixture } from '#tests/fixtures/data-dir-fixture.js';

const PATH = '/data/upload';

function setUp() {
  const { disk, simulation } = new DataDirFixture();
  const sent = { bytes: 0 };
  async function* split(bytes: Uint8Array, chunkBytes: number) {
    while (sent.bytes < bytes.length) {
      sent.bytes += chunkBytes;
      yield bytes.subarray(sent.bytes - chunkBytes, sent.bytes);
    }
  }
  return {
    disk,
    sent,
    compress: (bytes: Buffer, codec: SnapshotCompression) => simulation.settle(createCompressor(codec, disk)(bytes)),
    upload: (bytes: Uint8Array, chunkBytes: number) =>
      simulation.settle(saveUpload(disk, PATH, split(bytes, chunkBytes))),
  };
}

test('a body is saved whole if it starts like a snapshot, and not at all otherwise', async () => {
  const codecs = fc.constantFrom<SnapshotCompression>('none', 'gz', 'snappy');
  const magics = fc.constantFrom('ZKSN', 'ZKLG', '', '\x1f\x8b', '\x82SNAPPY\0');
  await fc.assert(
    fc.property(
      codecs,
      magics,
      fc.uint8Array(),
      fc.integer({ min: 1, max: 30 }),
      async (codec, magic, rest, chunkBytes) => {
        const { disk, compress, upload } = setUp();
        const body = Buffer.from(await compress(Buffer.concat([Buffer.from(magic, 'latin1'), rest]), codec));
        if (magic === 'ZKSN') {
          expect(await upload(body, chunkBytes)).toBe(codec);
          expect(disk.readFile(PATH).equals(body)).toBe(true);
        } else {
          await expect(upload(body, chunkBytes)).rejects.toThrow(UploadError);
          expect(disk.exists(PATH)).toBe(false);
        }
      },
    ),
  );
});

test('text is refused from its first chunk', async () => {
  const { sent, upload } = setUp();
  await expect(upload(Buffer.alloc(1_000_000, 'text'), 100)).rejects.toThrow('not a complete snapshot');
  expect(sent.bytes).toBe(100);
});

test('an upload leaves more than half of the free space', async () => {
  const { disk, upload } = setUp();
  disk.freeBytes = async () => 10_000;
  await expect(upload(Buffer.alloc(20_000, 'ZKSN'), 100)).rejects.toThrow('room to restore only 4500 bytes');
  expect(disk.readFile(PATH)).toHaveLength(4500);
});
