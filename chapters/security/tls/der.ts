/**
 * DER, the form of certificates, keys and stores of them: each value is a tag, a length and a content, and the content may be
 * values again. This finds its way through them; what they mean is for others to say.
 */
import type { Buffer } from 'node:buffer';

export interface DerValue {
  readonly tag: number;
  readonly content: Buffer;
  /** With tag and length. */
  readonly whole: Buffer;
}

export class DerError extends Error {
  override readonly name = 'DerError';
}

/** The first value of the bytes. @throws {DerError} there is no whole one */
export function readDer(bytes: Buffer): DerValue {
  const [tag, first] = bytes;
  if (tag === undefined || first === undefined) throw new DerError('a value is cut off');
  let start = 2;
  let length = first;
  if (first >= 0x80) {
    const digits = first & 0x7f;
    if (digits === 0 || digits > 4 || bytes.length < 2 + digits) throw new DerError('a length makes no sense');
    start += digits;
    length = bytes.readUIntBE(2, digits);
  }
  const end = start + length;
  if (end > bytes.length) throw new DerError('a value is cut off');
  return { tag, content: bytes.subarray(start, end), whole: bytes.subarray(0, end) };
}

/** The values that a content consists of. @throws {DerError} it does not */
export function partsOf({ content }: DerValue): DerValue[] {
  const parts: DerValue[] = [];
  for (let position = 0; position < content.length; ) {
    const part = readDer(content.subarray(position));
    parts.push(part);
    position += part.whole.length;
  }
  return parts;
}

/** The part of a part, by their places. @throws {DerError} there is none */
export function partAt(value: DerValue, ...places: readonly number[]): DerValue {
  let found = value;
  for (const place of places) {
    const part = partsOf(found)[place];
    if (part === undefined) throw new DerError('a part is missing');
    found = part;
  }
  return found;
}

/** An object identifier as people write it: `2.5.4.3`. */
export function objectIdOf({ content }: DerValue): string {
  const numbers: bigint[] = [];
  let number = 0n;
  for (const byte of content) {
    number = (number << 7n) | BigInt(byte & 0x7f);
    if (byte >= 0x80) continue;
    numbers.push(number);
    number = 0n;
  }
  const [both = 0n, ...rest] = numbers;
  const first = both < 80n ? both / 40n : 2n;
  return [first, both - first * 40n, ...rest].join('.');
}
