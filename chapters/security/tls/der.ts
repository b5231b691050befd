/**
 * DER, the form of certificates, keys and stores of them: each value is a tag, a length and a content, and the content may be
 * values again. This finds its way through them; what they mean is for others to say.
 */
import type { Buffer } from 'node:buffer';

export interface DerValue {
  readonly tag: number;
  readonly content: Buffer;
  /** With tag and length. */
  readonly encoded: Buffer;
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
    const lengthBytes = first & 0x7f;
    if (lengthBytes === 0 || lengthBytes > 4 || bytes.length < 2 + lengthBytes)
      throw new DerError('a length makes no sense');
    start += lengthBytes;
    length = bytes.readUIntBE(2, lengthBytes);
  }
  const end = start + length;
  if (end > bytes.length) throw new DerError('a value is cut off');
  return { tag, content: bytes.subarray(start, end), encoded: bytes.subarray(0, end) };
}

/** The values that a content consists of. @throws {DerError} it does not */
export function childrenOf({ content }: DerValue): DerValue[] {
  const children: DerValue[] = [];
  for (let position = 0; position < content.length; ) {
    const child = readDer(content.subarray(position));
    children.push(child);
    position += child.encoded.length;
  }
  return children;
}

/** The part of a part, by their places. @throws {DerError} there is none */
export function childAt(value: DerValue, ...indexes: readonly number[]): DerValue {
  let current = value;
  for (const index of indexes) {
    const child = childrenOf(current)[index];
    if (child === undefined) throw new DerError('a part is missing');
    current = child;
  }
  return current;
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
  const [firstTwoArcs = 0n, ...rest] = numbers;
  const first = firstTwoArcs < 80n ? firstTwoArcs / 40n : 2n;
  return [first, firstTwoArcs - first * 40n, ...rest].join('.');
}
