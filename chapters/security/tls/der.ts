/**
 * Navigates ASN.1 values, of which certificates, keys and key stores are made. asn1js does the decoding. It accepts DER and
 * its superset BER (indefinite lengths, strings split into segments), which some tools write in PKCS #12 files.
 */
import { Buffer } from 'node:buffer';
import { type BaseBlock, type FromBerResult, fromBER, ObjectIdentifier } from 'asn1js';

export type DerValue = BaseBlock;

export class DerError extends Error {
  override readonly name = 'DerError';
}

/**
 * Decodes the first value in `bytes`.
 * @throws {DerError} if it is malformed or truncated
 */
export function readDer(bytes: Buffer): DerValue {
  // The default limits would reject a large trust store; the input's size bounds the work anyway.
  const limits = { maxNodes: bytes.length, maxContentLength: bytes.length };
  let decoded: FromBerResult;
  try {
    decoded = fromBER(bytes, { ...limits, parseEmbedded: false });
  } catch (cause) {
    // asn1js reports most errors in its result, but throws on a malformed time.
    throw new DerError('malformed ASN.1 value', { cause });
  }
  if (decoded.offset === -1) throw new DerError(decoded.result.error);
  return decoded.result;
}

/** @throws {DerError} if the value is primitive */
export function childrenOf({ idBlock, valueBlock }: DerValue): readonly DerValue[] {
  if (!idBlock.isConstructed || !('value' in valueBlock) || !Array.isArray(valueBlock.value)) {
    throw new DerError('expected a constructed ASN.1 value');
  }
  return valueBlock.value;
}

/**
 * Follows a path of child indexes.
 * @throws {DerError} if there is no such descendant
 */
export function childAt(value: DerValue, ...indexes: readonly number[]): DerValue {
  let current = value;
  for (const index of indexes) {
    const child = childrenOf(current)[index];
    if (child === undefined) throw new DerError('an ASN.1 element is missing');
    current = child;
  }
  return current;
}

/** The original bytes of a value, including its tag and length. */
export const encodingOf = (value: DerValue): Buffer => Buffer.from(value.valueBeforeDecodeView);

/** The first byte of the encoding, which holds the tag. */
export const tagOf = (value: DerValue): number => value.valueBeforeDecodeView[0] as number;

/** The content bytes of a primitive value, or of a string that BER has split into segments. */
export function contentOf(value: DerValue): Buffer {
  if (value.idBlock.isConstructed) return Buffer.concat(childrenOf(value).map(contentOf));
  return encodingOf(value).subarray(value.idBlock.blockLength + value.lenBlock.blockLength);
}

/**
 * An object identifier in dotted notation: `2.5.4.3`.
 * @throws {DerError} if the value has another type
 */
export function objectIdOf(value: DerValue): string {
  if (!(value instanceof ObjectIdentifier)) throw new DerError('expected an object identifier');
  return value.getValue();
}
