import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { juteStringByteLength, readJuteString, writeJuteString } from '#04-serialization/binary-archive.js';
import { proves } from '#tests/harness/proves.js';

const GUARD = 0xee;

/** Encodes a string between guard bytes, and asserts that the guards are unchanged. */
function encode(text: string): Buffer {
  const lengthBytes = juteStringByteLength(text);
  const memory = Buffer.alloc(lengthBytes + 4, GUARD);
  expect(writeJuteString(memory, 2, text)).toBe(lengthBytes + 2);
  for (const at of [0, 1, lengthBytes + 2, lengthBytes + 3]) expect(memory[at], `byte ${at}`).toBe(GUARD);
  return memory.subarray(2, lengthBytes + 2);
}

/** Decodes bytes placed between others that would change the result if the decoder read out of range. */
function readBytes(bytes: Uint8Array): string {
  const memory = Buffer.concat([Buffer.from([0xe2]), bytes, Buffer.from([0x82, 0xac])]);
  return readJuteString(memory, 1, 1 + bytes.length);
}

const readHex = (hex: string): string => readBytes(Buffer.from(hex, 'hex'));

/** Arbitrary UTF-16, including lone surrogates. */
const anyText = fc
  .array(
    fc.oneof(
      fc.integer({ min: 0, max: 0xffff }),
      fc.integer({ min: 0, max: 0x7f }),
      fc.integer({ min: 0xd800, max: 0xdfff }),
    ),
  )
  .map((units) => String.fromCharCode(...units));

const hasSurrogate = (text: string): boolean => /[\ud800-\udfff]/.test(text);

describe('strings are encoded one UTF-16 code unit at a time', () => {
  test.each([
    ['', ''],
    ['\0', '00'],
    ['a\u007f', '617f'],
    ['\u0080\u07ff', 'c280dfbf'],
    ['\u0800\uffff', 'e0a080efbfbf'],
    ['€', 'e282ac'],
    ['😀', 'eda0bdedb880'],
    ['\ud800', 'eda080'],
    ['\udfff!', 'edbfbf21'],
  ])('%j is %s', (text, hex) => {
    expect(encode(text).toString('hex')).toBe(hex);
    proves('JU-02');
  });

  test('the result is UTF-8 if the string has no surrogates', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (text) => {
        fc.pre(!hasSurrogate(text));
        expect(encode(text)).toEqual(Buffer.from(text, 'utf8'));
        expect(readBytes(encode(text))).toBe(text);
      }),
    );
    proves('JU-02');
  });
});

describe('strings are decoded as UTF-8', () => {
  test('each surrogate becomes U+FFFD, and other characters are preserved', async () => {
    await fc.assert(
      fc.property(anyText, (text) => {
        expect(readBytes(encode(text))).toBe(text.replace(/[\ud800-\udfff]/g, '\ufffd'));
      }),
    );
    proves('JU-02');
  });

  test('a four-byte character is decoded correctly', () => {
    expect(readHex('f09f9880')).toBe('😀');
  });

  // The expected values come from Java's decoder (OpenJDK 17).
  test.each([
    ['80', '\ufffd'],
    ['c080', '\ufffd\ufffd'],
    ['e282', '\ufffd'],
    ['f09f98', '\ufffd'],
    ['f5808080', '\ufffd\ufffd\ufffd\ufffd'],
    ['eda080', '\ufffd'],
    ['eda0', '\ufffd'],
    ['ed', '\ufffd'],
    ['eda041', '\ufffdA'],
    ['eda08080', '\ufffd\ufffd'],
    ['e282eda08041', '\ufffd\ufffdA'],
    ['edb880eda0bd', '\ufffd\ufffd'],
    ['ed9fbf', '\ud7ff'],
    ['efbbbf41', '\ufeffA'],
  ])('%s becomes %j', (hex, text) => {
    expect(readHex(hex)).toBe(text);
  });

  test('arbitrary bytes decode to a well-formed string', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        const text = readBytes(bytes);
        expect(hasSurrogate(text.replace(/[\ud800-\udbff][\udc00-\udfff]/g, ''))).toBe(false);
        expect(text.length).toBeLessThanOrEqual(bytes.length);
      }),
    );
  });

  test('decodes a long string of lone surrogates', () => {
    expect(readBytes(encode('\ud800'.repeat(300_000)))).toBe('\ufffd'.repeat(300_000));
  });
});
