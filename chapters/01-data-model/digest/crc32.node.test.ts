import { Buffer } from 'node:buffer';
import zlib from 'node:zlib';
import { expect, test, vi } from 'vitest';
import { CRC32_START, finishCrc32, updateCrc32 } from '#01-data-model/digest/crc32.js';

const bytes = Buffer.from(Array.from({ length: 5000 }, (_, i) => (i * i) >>> 3));

test('a checksum is the same when its long pieces go through the native function', () => {
  const expected = zlib.crc32(bytes);
  using native = vi.spyOn(zlib, 'crc32');
  const ends = [7, 518, 1030, 1031, 4000, 5000];
  const crc = ends.reduce((sum, end, i) => updateCrc32(sum, bytes, ends[i - 1] ?? 0, end), CRC32_START);
  expect(finishCrc32(crc) >>> 0).toBe(expected);
  expect(native.mock.calls.map(([piece]) => Buffer.byteLength(piece))).toEqual([512, 2969, 1000]);
});
