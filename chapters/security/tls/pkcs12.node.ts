/**
 * A reader for PKCS #12, the key store format of `keytool`, `openssl pkcs12 -export` and cert-manager. A file holds bags
 * of keys and certificates, most of them encrypted with the password. Node's `pfx` option is no substitute: it requires
 * a private key, so it cannot read a trust store, it trusts every other certificate in the file, and it lacks RC2.
 */
import type { Buffer } from 'node:buffer';
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { buildChains } from '#security/tls/certificate-chains.node.js';
import { childAt, childrenOf, contentOf, type DerValue, encodingOf, objectIdOf, readDer } from '#security/tls/der.js';
import { type KeyEntry, type KeyStoreContents, KeyStoreError } from '#security/tls/key-store-contents.js';
import { Pkcs12Password } from '#security/tls/pkcs12-password.node.js';

const ENCRYPTED_DATA = '1.2.840.113549.1.7.6';
const KEY_BAG = '1.2.840.113549.1.12.10.1.1';
const ENCRYPTED_KEY_BAG = '1.2.840.113549.1.12.10.1.2';
const CERTIFICATE_BAG = '1.2.840.113549.1.12.10.1.3';
/** Java trusts only the certificates that have this attribute. */
const TRUSTED_KEY_USAGE = '2.16.840.1.113894.746875.1.1';

const SEQUENCE_TAG = 0x30;

export const isPkcs12 = (bytes: Buffer): boolean => bytes[0] === SEQUENCE_TAG;

/**
 * @throws {KeyStoreError | DerError} if the password is wrong, the file is corrupt, or its encryption is unsupported
 */
export function readPkcs12(bytes: Buffer, passwordText: string): KeyStoreContents {
  const password = new Pkcs12Password(passwordText);
  const file = readDer(bytes);
  const content = contentOf(childAt(file, 1, 1, 0));
  const macData = childrenOf(file)[2];
  const isVerified = macData === undefined ? null : password.matchesMac(macData, content);
  // As with JKS, certificates that are not encrypted can be read without a password.
  if (isVerified === false && passwordText !== '') throw new KeyStoreError(WRONG_PASSWORD);
  const bags = childrenOf(readDer(content)).flatMap((safe) => readBags(safe, password));
  const certificateBags = bags.filter((bag) => bagTypeOf(bag) === CERTIFICATE_BAG);
  const trusted = certificateBags.filter(isTrusted).map(certificateOf);
  // A key's own chain comes first: a trusted entry may be an older certificate for the same key.
  const certificates = [...certificateBags.filter((bag) => !isTrusted(bag)).map(certificateOf), ...trusted];
  const failure = isVerified ? 'the private key has a different password than the store' : WRONG_PASSWORD;
  const keys = bags
    .filter((bag) => [KEY_BAG, ENCRYPTED_KEY_BAG].includes(bagTypeOf(bag)))
    .map((bag) => keyEntry(() => readKey(bag, password) ?? fail(failure), certificates));
  return { keys, trusted };
}

/** Neither a MAC nor a cipher can tell the two apart. */
const WRONG_PASSWORD = 'wrong password, or the file is corrupt';

function fail(reason: string): never {
  throw new KeyStoreError(reason);
}

function readBags(safe: DerValue, password: Pkcs12Password): readonly DerValue[] {
  const parse = (bytes: Buffer): readonly DerValue[] => {
    const bags = childrenOf(readDer(bytes));
    // Rejects random bytes that happen to be ASN.1.
    bags.forEach(bagTypeOf);
    return bags;
  };
  const content = childAt(safe, 1, 0);
  if (objectIdOf(childAt(safe, 0)) !== ENCRYPTED_DATA) return parse(contentOf(content));
  return password.decrypt(childAt(content, 1, 1), contentOf(childAt(content, 1, 2)), parse) ?? fail(WRONG_PASSWORD);
}

/** @returns null if the password is wrong */
function readKey(bag: DerValue, password: Pkcs12Password): KeyObject | null {
  const parse = (key: Buffer): KeyObject => createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  const value = childAt(bag, 1, 0);
  if (bagTypeOf(bag) === KEY_BAG) return parse(encodingOf(value));
  return password.decrypt(childAt(value, 0), contentOf(childAt(value, 1)), parse);
}

/** Decrypts the key on first use, because a trust store's keys are never needed. */
function keyEntry(decrypt: () => KeyObject, certificates: readonly Buffer[]): KeyEntry {
  let cached: KeyObject | undefined;
  const privateKey = (): KeyObject => (cached ??= decrypt());
  return {
    open: () => privateKey().export({ format: 'pem', type: 'pkcs8' }) as string,
    get chains() {
      return buildChains(privateKey(), certificates);
    },
  };
}

const bagTypeOf = (bag: DerValue): string => objectIdOf(childAt(bag, 0));

const certificateOf = (bag: DerValue): Buffer => contentOf(childAt(bag, 1, 0, 1, 0));

function isTrusted(bag: DerValue): boolean {
  const attributes = childrenOf(bag)[2];
  return (
    attributes !== undefined &&
    childrenOf(attributes).some((attribute) => objectIdOf(childAt(attribute, 0)) === TRUSTED_KEY_USAGE)
  );
}
