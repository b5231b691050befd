import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { writeTransaction } from '#06-network-protocol/transactions/txn.js';
import { adler32 } from '#20-data-files/io/adler32.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { encodeSerializedEntry } from '#20-data-files/txn-log-format.js';
import { readTxnLog, type TxnLogOptions } from '#20-data-files/txn-log-reader.js';
import {
  createNode,
  type SampleLog,
  sampleLog,
  sampleTransactions,
  withShortReads,
} from '#tests/fixtures/sample-log.js';
import { proves } from '#tests/harness/proves.js';
import { thrownBy } from '#tests/harness/thrown-by.js';

const PATH = '/data/version-2/log.1';
const LAST: TxnLogOptions = { isLastLog: true };
const MAY_TRUNCATE: TxnLogOptions = { isLastLog: true, onTornTail: 'cut' };

function read(bytes: Buffer, options: TxnLogOptions = {}) {
  const log = readTxnLog(bufferSource(PATH, bytes), options);
  const transactions = [...log].map((entry) => entry.transaction);
  return { transactions, end: log.end };
}

const errorOf = (run: () => unknown): TxnLogError => thrownBy(TxnLogError, run);

/** Returns a copy of the log with `bytes` written at offset `at`. */
function overwritten(log: SampleLog, at: number, ...bytes: number[]): Buffer {
  const copy = Buffer.from(log.bytes);
  copy.set(bytes, at);
  return copy;
}

describe('a log entry', () => {
  it('consists of a checksum, a length, a body and a B', () => {
    const transaction = createNode(5, Buffer.from('data'));
    const body = new BinaryOutputArchive();
    writeTransaction(body, transaction);
    const { bytes } = sampleLog([transaction]);
    expect(bytes.toString('latin1', 0, 4)).toBe('ZKLG');
    expect(bytes.readInt32BE(4)).toBe(2);
    expect(bytes.toString('hex', 8, 16)).toBe('0000000000000000');
    expect(bytes.toString('hex', 16, 24)).toBe(adler32(body.bytes()).toString(16).padStart(16, '0'));
    expect(bytes.readInt32BE(24)).toBe(body.position);
    expect(bytes.subarray(28, 28 + body.position).equals(body.bytes())).toBe(true);
    expect(bytes[28 + body.position]).toBe(0x42);
    expect(bytes.length).toBe(29 + body.position);
    proves('TL-02', 'TL-03');
  });

  it('is encoded identically from an already serialized transaction', () => {
    const transaction = createNode(5, null, null);
    const body = new BinaryOutputArchive();
    writeTransaction(body, transaction);
    const archive = new BinaryOutputArchive();
    encodeSerializedEntry(archive, body.bytes());
    expect(archive.bytes().equals(sampleLog([transaction]).bytes.subarray(16))).toBe(true);
  });
});

describe('reading a log', () => {
  it('returns what was written, with any read size and any padding', async () => {
    const data = fc.option(fc.uint8Array({ maxLength: 200 }).map((bytes) => Buffer.from(bytes)));
    const transactions = fc.array(fc.tuple(data, fc.option(fc.bigInt({ min: 0n, max: 2n ** 63n - 1n }))), {
      maxLength: 20,
    });
    await fc.assert(
      fc.property(transactions, fc.nat(100), fc.integer({ min: 1, max: 400 }), (values, padding, readSizeBytes) => {
        const written = values.map(([bytes, digest], i) => createNode(i, bytes, digest));
        const { bytes, boundaries } = sampleLog(written, padding);
        const log = readTxnLog(withShortReads(bufferSource(PATH, bytes), readSizeBytes), LAST);
        const entries = [...log];
        expect(entries.map((entry) => entry.transaction)).toEqual(written);
        expect(entries.map((entry) => entry.startBytes)).toEqual(boundaries.slice(0, -1));
        expect(entries.map((entry) => entry.endBytes)).toEqual(boundaries.slice(1));
        const reason = padding === 0 ? 'end-of-file' : 'padding';
        expect(log.end).toEqual({ reason, endBytes: boundaries.at(-1), needsTruncation: false });
      }),
    );
  });

  it('handles a file and an entry that are larger than the read window', () => {
    const written = [
      ...Array.from({ length: 300 }, (_, i) => createNode(i, Buffer.alloc(2000, i))),
      createNode(300, Buffer.alloc(1_000_000, 7)),
      ...Array.from({ length: 10 }, (_, i) => createNode(301 + i, null)),
    ];
    const log = sampleLog(written, 700_000);
    const { transactions, end } = read(log.bytes);
    expect(sampleLog(transactions, 700_000).bytes.equals(log.bytes)).toBe(true);
    expect(end).toMatchObject({ reason: 'padding', needsTruncation: false });
  });

  it('returns all complete entries of a file truncated at any offset', () => {
    const written = sampleTransactions(4);
    const log = sampleLog(written);
    for (let sizeBytes = 16; sizeBytes <= log.bytes.length; sizeBytes++) {
      const intact = log.boundaries.filter((end) => end <= sizeBytes).length - 1;
      const atBoundary = log.boundaries.includes(sizeBytes);
      // The first four bytes of an entry are zeros, so they look like padding and are equally harmless.
      const isZeros = log.bytes.subarray(log.boundaries[intact], sizeBytes).every((byte) => byte === 0);
      const reason = atBoundary ? 'end-of-file' : isZeros ? 'padding' : 'partial-entry';
      const { transactions, end } = read(log.bytes.subarray(0, sizeBytes));
      expect(transactions, `truncated at ${sizeBytes}`).toEqual(written.slice(0, intact));
      expect(end).toEqual({ reason, endBytes: log.boundaries[intact], needsTruncation: reason === 'partial-entry' });
    }
    proves('TL-04');
  });

  it("reports any flipped bit before the last entry as corruption at that entry's offset", () => {
    const written = sampleTransactions(3);
    const log = sampleLog(written, 30);
    const lastStart = log.boundaries[2] as number;
    for (let at = 16; at < lastStart; at++) {
      for (let bit = 0; bit < 8; bit++) {
        const bytes = overwritten(log, at, (log.bytes[at] as number) ^ (1 << bit));
        for (const options of [{}, MAY_TRUNCATE]) {
          const error = errorOf(() => read(bytes, options));
          expect(error.offsetBytes).toBe(log.boundaries[at < (log.boundaries[1] as number) ? 0 : 1]);
        }
      }
    }
  });

  it('never returns a last entry that has a flipped bit', () => {
    const written = sampleTransactions(3);
    const log = sampleLog(written, 30);
    for (let at = log.boundaries[2] as number; at < (log.boundaries[3] as number); at++) {
      for (let bit = 0; bit < 8; bit++) {
        const { transactions, end } = read(overwritten(log, at, (log.bytes[at] as number) ^ (1 << bit)), MAY_TRUNCATE);
        expect(transactions).toEqual(written.slice(0, 2));
        expect(end).toMatchObject({ endBytes: log.boundaries[2], needsTruncation: true });
      }
    }
  });

  it('reports a checksum mismatch with its offset, both checksums and the remedy', () => {
    const log = sampleLog(sampleTransactions(2));
    const at = (log.boundaries[1] as number) + 40;
    const error = errorOf(() => read(overwritten(log, at, 0xee), LAST));
    const start = log.boundaries[1] as number;
    const bytes = log.bytes;
    expect(error.reason).toBe('checksum');
    expect(error.message).toContain(
      `${PATH}: the log entry at offset ${start} has a checksum mismatch (stored 0x${bytes.readUInt32BE(start + 4).toString(16)}`,
    );
    const actual = adler32(overwritten(log, at, 0xee), start + 12, bytes.length - 1);
    expect(error.message).toContain(`computed 0x${actual.toString(16)}`);
    expect(error.message).toContain('run `zoowalk files repair`');
    proves('TL-04');
  });

  it('rejects a length that is negative or exceeds maxEntryBytes', () => {
    const log = sampleLog([createNode(1, Buffer.alloc(500))]);
    expect(errorOf(() => read(log.bytes, { maxEntryBytes: 400 })).reason).toBe('unreasonable-length');
    expect(read(log.bytes, { maxEntryBytes: 700 }).transactions).toHaveLength(1);
    expect(errorOf(() => read(overwritten(log, 24, 0xff, 0xff, 0xff, 0xff))).reason).toBe('unreasonable-length');
  });

  it('attributes a valid entry of unknown type to a newer version, not to a torn write', () => {
    const archive = new BinaryOutputArchive();
    encodeSerializedEntry(archive, Buffer.concat([Buffer.alloc(28), Buffer.from([0, 0, 0x7f, 0x7f])]));
    const bytes = Buffer.concat([sampleLog([]).bytes, archive.bytes()]);
    const error = errorOf(() => read(bytes, MAY_TRUNCATE));
    expect(error.reason).toBe('unreadable-transaction');
    expect(error.message).toContain('newer');
  });
});

describe('a torn tail', () => {
  const written = sampleTransactions(3);
  const log = sampleLog(written, 5000);
  const [, second, third, end] = log.boundaries as [number, number, number, number];
  const bodyOfThird = third + 30;

  it('is an error unless truncation is allowed and the log is the newest', () => {
    const bytes = overwritten(log, bodyOfThird, 0, 0, 0, 0, 0, 0, 0, 0);
    expect(errorOf(() => read(bytes, LAST)).reason).toBe('checksum');
    expect(errorOf(() => read(bytes, { onTornTail: 'cut' })).reason).toBe('checksum');
    expect(read(bytes, MAY_TRUNCATE)).toEqual({
      transactions: written.slice(0, 2),
      end: { reason: 'torn-entry', endBytes: third, needsTruncation: true },
    });
  });

  it('may contain an invalid length', () => {
    const bytes = overwritten(log, third + 8, 0x7f);
    expect(read(bytes, MAY_TRUNCATE).end).toEqual({ reason: 'torn-entry', endBytes: third, needsTruncation: true });
  });

  it('is corruption if a valid entry follows, even when truncation is allowed', () => {
    const bytes = overwritten(log, second + 30, 0, 0, 0, 0, 0, 0, 0, 0);
    const error = errorOf(() => read(bytes, MAY_TRUNCATE));
    expect(error).toMatchObject({ reason: 'checksum', offsetBytes: second });
    expect(error.message).toContain(`a valid entry follows at offset ${third}`);
  });

  it('is corruption if a valid entry follows a zeroed entry that looks like padding', () => {
    const bytes = overwritten(log, second, ...new Array<number>(third - second).fill(0));
    for (const options of [{}, LAST, MAY_TRUNCATE]) {
      expect(errorOf(() => read(bytes, options))).toMatchObject({ reason: 'entries-follow', offsetBytes: second });
    }
    expect(read(bytes, { checkPadding: false }).end).toEqual({
      reason: 'padding',
      endBytes: second,
      needsTruncation: true,
    });
  });

  it("is corruption if a valid entry follows a missing 'B'", () => {
    const error = errorOf(() => read(overwritten(log, third - 1, 0)));
    expect(error).toMatchObject({ reason: 'entries-follow', offsetBytes: second });
  });

  it('may start with zeros, and then reads as padding that needs truncation', () => {
    const bytes = overwritten(log, third, ...new Array<number>(40).fill(0));
    expect(read(bytes).end).toEqual({ reason: 'padding', endBytes: third, needsTruncation: true });
  });

  it('is searched for entries to the end of long padding, across window boundaries', () => {
    const windowBytes = 0x4_0000;
    const entry = log.bytes.subarray(third, end);
    for (const at of [
      windowBytes - entry.length - 3,
      windowBytes - 12,
      windowBytes - 5,
      windowBytes - 1,
      windowBytes,
      3 * windowBytes + 17,
    ]) {
      const bytes = Buffer.alloc(4 * windowBytes);
      log.bytes.copy(bytes, 0, 0, third);
      entry.copy(bytes, third + at);
      expect(errorOf(() => read(bytes)).message).toContain(`a valid entry follows at offset ${third + at}.`);
    }
  });

  it('is searched for an entry that starts one byte after a false candidate', () => {
    // With a checksum that ends in a zero byte and a zero before the entry, an entry appears to start one byte early.
    const logWith = (first: number) =>
      sampleLog([createNode(9, Buffer.concat([Buffer.from([first]), Buffer.alloc(9000)]))]);
    const entries = Array.from({ length: 256 }, (_, first) => logWith(first).bytes.subarray(16));
    const entry = entries.find((candidate) => candidate[7] === 0) as Buffer;
    const bytes = Buffer.concat([log.bytes.subarray(0, third), Buffer.alloc(100), entry]);
    expect(bytes.readInt32BE(third + 99 + 8)).toBeGreaterThanOrEqual(32);
    expect(errorOf(() => read(bytes)).message).toContain(`a valid entry follows at offset ${third + 100}`);
  });

  it('may contain bytes that only resemble entry prefixes', () => {
    const junk = Buffer.alloc(6000);
    for (let at = 0; at + 12 <= junk.length; at += 12) junk.writeInt32BE(40 + (at % 3000), at + 8);
    const bytes = Buffer.concat([
      log.bytes.subarray(0, third),
      Buffer.from([0, 0, 0, 0, 9, 9, 9, 9, 0, 0, 0, 50]),
      junk,
    ]);
    expect(read(bytes, MAY_TRUNCATE).end).toEqual({ reason: 'partial-entry', endBytes: third, needsTruncation: true });
  });

  it('may contain log entries embedded in node data', () => {
    const [first, last] = [log.boundaries[0], log.bytes.length] as const;
    const entry = sampleLog([createNode(4, Buffer.concat([log.bytes.subarray(first, last), Buffer.alloc(900)]))]);
    const bytes = Buffer.concat([log.bytes.subarray(0, end), entry.bytes.subarray(16, -600)]);
    expect(read(bytes, MAY_TRUNCATE).end).toEqual({ reason: 'partial-entry', endBytes: end, needsTruncation: true });
  });

  it('is treated as corruption if it has too many entry candidates to check', () => {
    // Every 12 bytes start a candidate of a million bytes that ends in a B but has the wrong checksum.
    const junk = Buffer.alloc(3 * 0x10_0000);
    for (let at = 0; at + 12 <= junk.length; at += 12) {
      junk.writeInt32BE(0x42424242, at + 4);
      junk.writeInt32BE(1_000_000, at + 8);
    }
    const bytes = Buffer.concat([log.bytes.subarray(0, third), junk]);
    expect(errorOf(() => read(bytes, MAY_TRUNCATE)).message).toContain('too many entry candidates follow');
  });

  it('with an all-zero sector is an incomplete batch, and may be truncated with the entries after it', () => {
    const entries = sampleLog(Array.from({ length: 4 }, (_, i) => createNode(i, Buffer.alloc(700, 0x30 + i))));
    const at = entries.boundaries[1] as number;
    const sector = Math.ceil(at / 512) * 512;
    const lost = overwritten(entries, sector, ...new Array<number>(512).fill(0));
    expect(read(lost, MAY_TRUNCATE).end).toEqual({ reason: 'torn-batch', endBytes: at, needsTruncation: true });
    expect(errorOf(() => read(lost, LAST)).reason).toBe('checksum');
    const almost = Buffer.from(lost);
    almost[sector + 511] = 1;
    expect(errorOf(() => read(almost, MAY_TRUNCATE)).message).toContain('a valid entry follows');
  });

  it('may lack only its first bytes, which share a sector with the previous entry', () => {
    const withFirst = (bytes: number) =>
      sampleLog([
        createNode(1, Buffer.alloc(bytes)),
        ...[2, 3].map((id) => createNode(id, Buffer.alloc(700, 0x30 + id))),
      ]);
    for (const lostBytes of [5, 6, 7, 8]) {
      const shift = 512 - lostBytes - ((withFirst(0).boundaries[1] as number) % 512);
      const entries = withFirst((shift + 512) % 512);
      const at = entries.boundaries[1] as number;
      expect((at + lostBytes) % 512).toBe(0);
      const lost = overwritten(entries, at, ...new Array<number>(lostBytes).fill(0));
      expect(read(lost, MAY_TRUNCATE).end).toEqual({ reason: 'torn-batch', endBytes: at, needsTruncation: true });
    }
  });

  it('may lack a sector that ends with the leading zeros of the next entry', () => {
    const withSecond = (bytes: number) =>
      sampleLog([0, bytes, 700].map((length, i) => createNode(i + 1, Buffer.alloc(length, 'x'))));
    const entries = withSecond(1020 - (withSecond(0).boundaries[2] as number));
    expect(entries.boundaries[2]).toBe(1020);
    const lost = overwritten(entries, 512, ...new Array<number>(512).fill(0));
    expect(read(lost, MAY_TRUNCATE).end).toEqual({
      reason: 'torn-batch',
      endBytes: entries.boundaries[1],
      needsTruncation: true,
    });
  });

  it('with a corrupt length is corruption, even if the length points into the padding', () => {
    for (const highByte of [0, 1, 2]) {
      const bytes = overwritten(log, second + 9, highByte, 0xff);
      expect(errorOf(() => read(bytes, MAY_TRUNCATE)).message, `${highByte}`).toContain('a valid entry follows');
    }
  });

  it('is detected for any combination of unwritten sectors in the last batch', async () => {
    const batch = sampleLog(
      Array.from({ length: 40 }, (_, i) => createNode(i, Buffer.alloc(180, 0x30 + i))),
      4096,
    );
    const synced = 3;
    await fc.assert(
      fc.property(fc.array(fc.boolean(), { minLength: 20, maxLength: 20 }), (lost) => {
        const bytes = Buffer.from(batch.bytes);
        const from = batch.boundaries[synced] as number;
        lost.forEach((isLost, i) => {
          const sector = i * 512;
          if (isLost) bytes.fill(0, Math.max(from, sector), Math.max(from, sector + 512));
        });
        const intact = intactEntries(bytes, batch);
        const firstBad = intact.indexOf(false);
        const expected = firstBad === -1 ? intact.length : firstBad;
        expect(expected).toBeGreaterThanOrEqual(synced);
        const { transactions, end: actual } = read(bytes, MAY_TRUNCATE);
        expect(transactions).toHaveLength(expected);
        expect(actual.endBytes).toBe(batch.boundaries[expected]);
        const rest = bytes.subarray(actual.endBytes);
        expect(actual.needsTruncation).toBe(rest.some((byte) => byte !== 0));
      }),
    );
  });
});

describe('a log without a header', () => {
  it('is tolerated if it is the newest log and empty', () => {
    expect(read(Buffer.alloc(0), LAST).end).toEqual({ reason: 'no-header', endBytes: 0, needsTruncation: true });
    expect(errorOf(() => read(Buffer.alloc(0))).reason).toBe('not-a-log');
  });

  it('is tolerated if it is all zeros or has a partial header, provided truncation is allowed', () => {
    const header = sampleLog([]).bytes;
    const partialHeader = Buffer.concat([header.subarray(0, 3), Buffer.alloc(70_000)]);
    for (const bytes of [Buffer.alloc(9), Buffer.alloc(70_000), header.subarray(0, 7), partialHeader]) {
      expect(read(bytes, MAY_TRUNCATE).end.reason).toBe('no-header');
      expect(errorOf(() => read(bytes, LAST)).reason).toBe('not-a-log');
    }
  });

  it('is an error if it has other content or valid entries follow', () => {
    expect(errorOf(() => read(Buffer.from('this is some other file'), MAY_TRUNCATE)).message).toContain('0x74686973');
    expect(errorOf(() => read(Buffer.from('ZKL\0\0\0\0\0\0\0\0\0\0\0\0!'), MAY_TRUNCATE)).reason).toBe('not-a-log');
    const log = sampleLog(sampleTransactions(2), 50);
    expect(errorOf(() => read(overwritten(log, 0, ...new Array<number>(16).fill(0)), MAY_TRUNCATE)).reason).toBe(
      'not-a-log',
    );
  });
});

it('the end of a log is available only after it has been read completely', () => {
  const log = readTxnLog(bufferSource(PATH, sampleLog(sampleTransactions(1)).bytes));
  expect(() => log.end).toThrow('was not read to its end');
  log.next();
  expect(log.next()).toBeNull();
  expect(log.next()).toBeNull();
  expect(log.end.reason).toBe('end-of-file');
});

/** Returns, for each entry of the original log, whether it is intact in `bytes`. */
function intactEntries(bytes: Buffer, log: SampleLog): boolean[] {
  return log.boundaries.slice(0, -1).map((start, i) => {
    const end = log.boundaries[i + 1] as number;
    return bytes.subarray(start, end).equals(log.bytes.subarray(start, end));
  });
}
