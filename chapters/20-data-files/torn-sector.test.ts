import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { readTxnLog, type TxnLogEnd } from '#20-data-files/txn-log-reader.js';
import { createNode, type SampleLog, sampleLog } from '#tests/fixtures/sample-log.js';

const logOf = (data: readonly Buffer[]): SampleLog =>
  sampleLog(
    data.map((bytes, index) => createNode(index + 1, bytes)),
    1024,
  );

function endOf(bytes: Buffer, isLastLog = true): TxnLogEnd {
  const reader = readTxnLog(bufferSource('/data/version-2/log.1', bytes), { isLastLog, onTornTail: 'cut' });
  while (reader.next() !== null);
  return reader.end;
}

const tornAt = (log: SampleLog, at: number): Buffer => Buffer.from(log.bytes).fill(0, at, 512);

describe('a partly written sector that is followed by valid entries', () => {
  const short = logOf(new Array<Buffer>(10).fill(Buffer.from('data')));
  const long = logOf([0, 900, 0].map((bytes) => Buffer.alloc(bytes, 'x')));

  test('is truncated wherever the write stopped in a short entry', () => {
    const [, start, end] = short.boundaries as [number, number, number];
    for (let at = start; at < end; at++) {
      expect(endOf(tornAt(short, at)), `torn at ${at}`).toEqual({
        reason: 'torn-batch',
        endBytes: start,
        needsTruncation: true,
      });
    }
  });

  test('is truncated if the write stopped before the zxid of a long entry', () => {
    const start = long.boundaries[1] as number;
    for (let at = start; at <= start + 24; at++) expect(endOf(tornAt(long, at)).endBytes).toBe(start);
  });

  test('is corruption if only the data of a long entry is affected', () => {
    expect(() => endOf(tornAt(long, 400))).toThrow(/checksum.*move its version-2 directories aside/);
  });

  test('is corruption in any log but the newest', () => {
    expect(() => endOf(tornAt(short, (short.boundaries[1] as number) + 8), false)).toThrow(TxnLogError);
  });
});

describe('a corrupt byte is not mistaken for a torn sector', () => {
  test('in a length that now points at zeros in the data', () => {
    const log = logOf([Buffer.alloc(600), Buffer.alloc(0)]);
    const bytes = Buffer.from(log.bytes);
    bytes[16 + 10] = 1;
    expect(() => endOf(bytes)).toThrow(TxnLogError);
  });

  test('anywhere in a log whose entries contain zeros', async () => {
    const sizes = fc.array(fc.nat(300), { minLength: 3, maxLength: 8 });
    await fc.assert(
      fc.property(sizes, fc.nat(7), (dataBytes, bit) => {
        const log = logOf(dataBytes.map((bytes) => Buffer.alloc(bytes)));
        for (let at = 16; at < (log.boundaries.at(-2) as number); at += 3) {
          const bytes = Buffer.from(log.bytes);
          bytes[at] = (bytes[at] as number) ^ (1 << bit);
          expect(() => endOf(bytes), `byte ${at}`).toThrow(TxnLogError);
        }
      }),
      { numRuns: 15 },
    );
  });
});
