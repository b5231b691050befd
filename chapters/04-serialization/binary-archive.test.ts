import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  ArchiveError,
  BinaryInputArchive,
  BinaryOutputArchive,
  DEFAULT_MAX_BUFFER_BYTES,
  DEFAULT_MAX_ELEMENT_BYTES,
} from '#04-serialization/binary-archive.js';
import { proves } from '#tests/harness/proves.js';
import { thrownBy } from '#tests/harness/thrown-by.js';

type Write = (archive: BinaryOutputArchive) => void;
type Read = (archive: BinaryInputArchive) => unknown;

/** A value, with the functions that write it and read it back. */
interface Item {
  readonly value: unknown;
  readonly write: Write;
  readonly read: Read;
}

function serialize(write: Write, capacityBytes = 1): Buffer {
  const archive = new BinaryOutputArchive(capacityBytes);
  write(archive);
  return Buffer.from(archive.bytes());
}

const serializeToHex = (write: Write): string => serialize(write).toString('hex');

const readHex = (hex: string, read: Read): unknown => read(new BinaryInputArchive(Buffer.from(hex, 'hex')));

const errorOf = (run: () => unknown): ArchiveError => thrownBy(ArchiveError, run);

const int = fc.integer({ min: -0x8000_0000, max: 0x7fff_ffff });
const long = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const bytes = fc.uint8Array({ maxLength: 40 }).map((array) => Buffer.from(array));
const text = fc.string({ maxLength: 20 });

/** Pairs each generated value with its write and read functions. */
function itemOf<T>(values: fc.Arbitrary<T>, write: (to: BinaryOutputArchive, value: T) => void, read: Read) {
  return values.map((value): Item => ({ value, write: (to) => write(to, value), read }));
}

const item: fc.Arbitrary<Item> = fc.oneof(
  itemOf(
    fc.integer({ min: -128, max: 127 }),
    (to, value) => to.writeByte(value),
    (from) => from.readByte(),
  ),
  itemOf(
    fc.boolean(),
    (to, value) => to.writeBoolean(value),
    (from) => from.readBoolean(),
  ),
  itemOf(
    int,
    (to, value) => to.writeInt(value),
    (from) => from.readInt(),
  ),
  itemOf(
    long,
    (to, value) => to.writeLong(value),
    (from) => from.readLong(),
  ),
  itemOf(
    fc.maxSafeInteger(),
    (to, value) => to.writeLongNumber(value),
    (from) => from.readLongNumber(),
  ),
  itemOf(
    fc.float(),
    (to, value) => to.writeFloat(value),
    (from) => from.readFloat(),
  ),
  itemOf(
    fc.double(),
    (to, value) => to.writeDouble(value),
    (from) => from.readDouble(),
  ),
  itemOf(
    fc.option(text),
    (to, value) => to.writeString(value),
    (from) => from.readString(),
  ),
  itemOf(
    fc.option(bytes),
    (to, value) => to.writeBuffer(value),
    (from) => from.readBuffer(),
  ),
  itemOf(
    fc.option(fc.array(int, { maxLength: 5 })),
    (to, value) => to.writeVector(value, (archive, element) => archive.writeInt(element)),
    (from) => from.readVector((archive) => archive.readInt()),
  ),
  itemOf(
    fc.array(fc.array(fc.option(text), { maxLength: 3 }), { maxLength: 3 }),
    (to, value) => to.writeVector(value, (outer, inner) => outer.writeVector(inner, (a, s) => a.writeString(s))),
    (from) => from.readVector((outer) => outer.readVector((archive) => archive.readString())),
  ),
);
const items = fc.array(item, { maxLength: 12 });

function writeAll(list: readonly Item[], capacityBytes?: number): Buffer {
  return serialize((archive) => {
    for (const { write } of list) write(archive);
  }, capacityBytes);
}

describe('the encoding', () => {
  test.each<[string, Write, string]>([
    ['a byte', (to) => to.writeByte(-2), 'fe'],
    ['true', (to) => to.writeBoolean(true), '01'],
    ['false', (to) => to.writeBoolean(false), '00'],
    ['an int', (to) => to.writeInt(-2), 'fffffffe'],
    ['a long', (to) => to.writeLong(-2n), 'fffffffffffffffe'],
    ['the smallest long', (to) => to.writeLong(-(2n ** 63n)), '8000000000000000'],
    ['a long from a number', (to) => to.writeLongNumber(-2), 'fffffffffffffffe'],
    ['a timestamp', (to) => to.writeLongNumber(1_767_225_600_000), '0000019b76daa800'],
    ['a float', (to) => to.writeFloat(1.5), '3fc00000'],
    ['a double', (to) => to.writeDouble(-1.5), 'bff8000000000000'],
    ['a string', (to) => to.writeString('ab'), '000000026162'],
    ['a null string', (to) => to.writeString(null), 'ffffffff'],
    ['an empty string', (to) => to.writeString(''), '00000000'],
    ['a buffer', (to) => to.writeBuffer(Buffer.from([1, 2])), '000000020102'],
    ['a null buffer', (to) => to.writeBuffer(null), 'ffffffff'],
    ['an empty buffer', (to) => to.writeBuffer(Buffer.alloc(0)), '00000000'],
    ['raw bytes', (to) => to.writeRaw(Buffer.from([1, 2])), '0102'],
    ['a vector', (to) => to.writeVector([1, 2], (a, e) => a.writeByte(e)), '000000020102'],
    ['a null vector', (to) => to.writeVector(null, () => {}), 'ffffffff'],
    ['an empty vector', (to) => to.writeVector([], () => {}), '00000000'],
  ])('%s', (_name, write, hex) => {
    expect(serializeToHex(write)).toBe(hex);
    proves('JU-01', 'JU-03');
  });

  test('any sequence of values round-trips', async () => {
    await fc.assert(
      fc.property(items, (list) => {
        const archive = new BinaryInputArchive(writeAll(list));
        for (const { value, read } of list) expect(read(archive)).toEqual(value);
        expect(archive.remainingBytes).toBe(0);
      }),
    );
    proves('JU-01');
  });

  test('does not depend on the initial capacity', async () => {
    await fc.assert(
      fc.property(items, fc.integer({ min: 0, max: 64 }), (list, capacityBytes) => {
        expect(writeAll(list, capacityBytes)).toEqual(writeAll(list, 4096));
      }),
    );
  });

  test('can be patched when a length is known only later', () => {
    const archive = new BinaryOutputArchive(4);
    archive.writeInt(0);
    archive.writeLong(0n);
    archive.writeString('behind');
    archive.patchInt(0, -7);
    archive.patchLong(4, -9n);
    const reader = new BinaryInputArchive(archive.bytes());
    expect([reader.readInt(), reader.readLong(), reader.readString()]).toEqual([-7, -9n, 'behind']);
  });
});

describe('the output buffer', () => {
  test('is reused after a reset', () => {
    const archive = new BinaryOutputArchive(16);
    archive.writeLong(1n);
    const before = archive.bytes().buffer;
    archive.reset();
    expect(archive.position).toBe(0);
    archive.writeLong(2n);
    expect(archive.bytes().buffer).toBe(before);
    expect(archive.bytes()).toEqual(serialize((to) => to.writeLong(2n)));
  });

  test('is not modified after replaceMemory, so earlier views stay valid', () => {
    const archive = new BinaryOutputArchive(8);
    archive.writeLong(1n);
    const earlierView = archive.bytes();
    archive.replaceMemory(2);
    expect([archive.position, archive.capacityBytes]).toEqual([0, 2]);
    archive.writeLong(-1n);
    expect(earlierView).toEqual(serialize((to) => to.writeLong(1n)));
  });
});

describe('decoding', () => {
  test('a long above 2^53 loses precision as a number but not as a bigint', () => {
    const hex = '0020000000000001';
    expect(readHex(hex, (from) => from.readLong())).toBe(2n ** 53n + 1n);
    expect(readHex(hex, (from) => from.readLongNumber())).toBe(2 ** 53);
  });

  test('any nonzero byte is true', () => {
    expect(readHex('ff', (from) => from.readBoolean())).toBe(true);
    expect(readHex('02', (from) => from.readBoolean())).toBe(true);
    expect(readHex('00', (from) => from.readBoolean())).toBe(false);
  });

  test('readBuffer returns a copy, so the input may be overwritten', () => {
    const memory = serialize((to) => to.writeBuffer(Buffer.from('abc')));
    const buffer = new BinaryInputArchive(memory).readBuffer();
    memory.fill(0);
    expect(buffer?.toString()).toBe('abc');
  });

  test('reads only the given range', () => {
    const memory = Buffer.from('000000010000000200000003', 'hex');
    const archive = new BinaryInputArchive(memory, 4, 8);
    expect(archive.readInt()).toBe(2);
    expect(errorOf(() => archive.readByte()).reason).toBe('end-of-data');
    archive.reset(memory, 8, 12);
    expect(archive.readInt()).toBe(3);
  });

  test('after a reset, longs and doubles are read from the new buffer', () => {
    const first = serialize((to) => to.writeLong(1n));
    const second = serialize((to) => {
      to.writeLong(2n);
      to.writeDouble(2.5);
    });
    const archive = new BinaryInputArchive(first);
    archive.readLong();
    archive.reset(second, 0, second.length);
    expect([archive.readLong(), archive.readDouble()]).toEqual([2n, 2.5]);
  });
});

describe('truncated input', () => {
  test('is an error at any truncation point, and nothing past the end is read', async () => {
    await fc.assert(
      fc.property(items, fc.integer({ min: 1, max: 1000 }), (list, missing) => {
        const complete = writeAll(list);
        fc.pre(missing <= complete.length);
        const memory = Buffer.concat([complete.subarray(0, complete.length - missing), Buffer.alloc(missing, 0xff)]);
        const archive = new BinaryInputArchive(memory, 0, complete.length - missing);
        const error = errorOf(() => list.map(({ read }) => read(archive)));
        expect(error.reason).toBe('end-of-data');
        expect(archive.remainingBytes).toBeGreaterThanOrEqual(0);
      }),
    );
  });

  test('reports the offset and the number of bytes remaining', () => {
    const archive = new BinaryInputArchive(Buffer.alloc(6));
    archive.readInt();
    expect(errorOf(() => archive.readLong()).message).toBe('8 bytes expected at offset 4, 2 left');
    expect(archive.position).toBe(4);
  });

  test('a vector with an inflated count does not allocate for it', () => {
    const error = errorOf(() => readHex('7fffffff00000001', (from) => from.readVector((archive) => archive.readInt())));
    expect(error.reason).toBe('end-of-data');
    proves('JU-05');
  });
});

describe('lengths', () => {
  const limited = (lengthBytes: number, maxElementBytes: number): BinaryInputArchive => {
    const memory = Buffer.alloc(4 + 100);
    memory.writeInt32BE(lengthBytes);
    return new BinaryInputArchive(memory, 0, memory.length, maxElementBytes);
  };

  test.each([-2, -0x8000_0000, 51, 0x7fff_ffff])('rejects %i when the limit is 50', (lengthBytes) => {
    for (const read of [(a: BinaryInputArchive) => a.readString(), (a: BinaryInputArchive) => a.readBuffer()]) {
      const error = errorOf(() => read(limited(lengthBytes, 50)));
      expect(error.reason).toBe('unreasonable-length');
      expect(error.message).toBe(`Unreasonable length = ${lengthBytes}`);
    }
    proves('JU-03');
  });

  test('accepts a length equal to the limit', () => {
    expect(limited(50, 50).readBuffer()?.length).toBe(50);
    expect(limited(50, 50).readString()?.length).toBe(50);
  });

  test("a vector's count is limited only by the end of the data, and must not be below -1", () => {
    expect(limited(60, 50).readVector((archive) => archive.readByte())?.length).toBe(60);
    expect(errorOf(() => limited(-2, 50).readVector(() => 0)).reason).toBe('unreasonable-length');
    proves('JU-05');
  });

  test('the default limit is twice the maximum frame size', () => {
    expect(DEFAULT_MAX_BUFFER_BYTES).toBe(1_048_575);
    const memory = Buffer.alloc(4 + DEFAULT_MAX_ELEMENT_BYTES + 1);
    memory.writeInt32BE(2_097_150);
    expect(new BinaryInputArchive(memory).readBuffer()?.length).toBe(2_097_150);
    memory.writeInt32BE(2_097_151);
    expect(errorOf(() => new BinaryInputArchive(memory).readBuffer()).reason).toBe('unreasonable-length');
    proves('JU-04');
  });
});
