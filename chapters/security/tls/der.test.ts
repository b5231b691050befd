import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { childAt, childrenOf, contentOf, DerError, objectIdOf, readDer } from '#security/tls/der.js';

const parse = (hex: string) => readDer(Buffer.from(hex.replaceAll(' ', ''), 'hex'));

test.each([
  ['DER', '300a 0603550403 0403616263'],
  ['BER with indefinite lengths and a segmented string', '3080 0603550403 2480 04026162 040163 0000 0000'],
])('reads %s', (_, hex) => {
  const value = parse(hex);
  expect(childrenOf(value)).toHaveLength(2);
  expect(objectIdOf(childAt(value, 0))).toBe('2.5.4.3');
  expect(String(contentOf(childAt(value, 1)))).toBe('abc');
});

test('reads a sequence with more elements than asn1js allows by default', () => {
  expect(childrenOf(parse(`3080 ${'0500'.repeat(20_000)} 0000`))).toHaveLength(20_000);
});

test.each([
  ['empty input', ''],
  ['a truncated string', '0405 6162'],
  ['a truncated sequence', '3005 0500'],
  ['an unterminated sequence', '3080 0500'],
  ['a string type with an invalid length', '1e01 61'],
  ['a malformed time', '1803 616263'],
  ['excessive nesting', '3080'.repeat(20_000)],
])('rejects %s', (_, hex) => {
  expect(() => parse(hex)).toThrow(DerError);
});

test('arbitrary bytes either decode or fail with a DerError', async () => {
  const value = fc.tuple(fc.nat(0x3f), fc.uint8Array({ maxLength: 20 }));
  await fc.assert(
    fc.property(value, ([tag, content]) => {
      try {
        contentOf(readDer(Buffer.from([tag, content.length, ...content])));
      } catch (error) {
        expect(error).toBeInstanceOf(DerError);
      }
    }),
    { numRuns: 2000 },
  );
});
