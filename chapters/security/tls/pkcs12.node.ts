/**
 * A reader for PKCS #12, the key store format of current `keytool` and of `openssl pkcs12 -export`. A file holds bags
 * of keys and certificates, most of them encrypted with the password. Node's `pfx` option is no substitute: it requires
 * a private key, so it cannot read a trust store, and it trusts every other certificate in the file.
 *
 * The file's MAC is not verified: an attacker who can write the file can do worse, and decryption detects a wrong
 * password.
 */
import { Buffer } from 'node:buffer';
import { createDecipheriv, createPrivateKey, pbkdf2Sync, X509Certificate } from 'node:crypto';
import {
  childAt,
  childrenOf,
  contentOf,
  type DerValue,
  encodingOf,
  objectIdOf,
  readDer,
  tagOf,
} from '#security/tls/der.js';
import { type KeyEntry, type KeyStoreContents, KeyStoreError } from '#security/tls/key-store-contents.js';

const ENCRYPTED_DATA = '1.2.840.113549.1.7.6';
const KEY_BAG = '1.2.840.113549.1.12.10.1.1';
const ENCRYPTED_KEY_BAG = '1.2.840.113549.1.12.10.1.2';
const CERTIFICATE_BAG = '1.2.840.113549.1.12.10.1.3';
/** Java trusts only the certificates that have this attribute. */
const TRUSTED_KEY_USAGE = '2.16.840.1.113894.746875.1.1';

const PBES2 = '1.2.840.113549.1.5.13';
const HASHES: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.8': 'sha224',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
};
const CIPHERS: Readonly<Record<string, { readonly name: string; readonly keyBytes: number }>> = {
  '1.2.840.113549.3.7': { name: 'des-ede3-cbc', keyBytes: 24 },
  '2.16.840.1.101.3.4.1.2': { name: 'aes-128-cbc', keyBytes: 16 },
  '2.16.840.1.101.3.4.1.22': { name: 'aes-192-cbc', keyBytes: 24 },
  '2.16.840.1.101.3.4.1.42': { name: 'aes-256-cbc', keyBytes: 32 },
};

const SEQUENCE_TAG = 0x30;

export const isPkcs12 = (bytes: Buffer): boolean => bytes[0] === SEQUENCE_TAG;

/**
 * @throws {KeyStoreError | DerError} if the password is wrong, the file is corrupt, or its encryption is unsupported
 */
export function readPkcs12(bytes: Buffer, password: string): KeyStoreContents {
  const safes = childrenOf(readDer(contentOf(childAt(readDer(bytes), 1, 1, 0))));
  const bags = safes.flatMap((safe) => childrenOf(readSafeContents(safe, password)));
  const certificates = bags.filter((bag) => bagTypeOf(bag) === CERTIFICATE_BAG);
  const trusted = certificates.filter(isTrusted).map(certificateOf);
  const allCertificates = certificates.map((bag) => new X509Certificate(certificateOf(bag)));
  const keys = bags.filter((bag) => [KEY_BAG, ENCRYPTED_KEY_BAG].includes(bagTypeOf(bag)));
  return { keys: keys.map((bag) => storedKey(encodingOf(childAt(bag, 1, 0)), password, allCertificates)), trusted };
}

function storedKey(key: Buffer, password: string, certificates: readonly X509Certificate[]): KeyEntry {
  const decryptKey = (): ReturnType<typeof createPrivateKey> => {
    try {
      return createPrivateKey({ key, format: 'der', type: 'pkcs8', passphrase: password });
    } catch {
      throw new KeyStoreError('wrong password');
    }
  };
  return {
    open: () => decryptKey().export({ format: 'pem', type: 'pkcs8' }) as string,
    get chain() {
      const privateKey = decryptKey();
      return buildChain(
        certificates.find((certificate) => certificate.checkPrivateKey(privateKey)),
        certificates,
      );
    },
  };
}

/** Orders the certificates from leaf to root; the file may hold them in any order. */
function buildChain(leaf: X509Certificate | undefined, certificates: readonly X509Certificate[]): Buffer[] {
  const chain: X509Certificate[] = [];
  for (let link = leaf; link !== undefined && !chain.includes(link); ) {
    chain.push(link);
    const subject = link;
    link = certificates.find((other) => other !== subject && subject.checkIssued(other));
  }
  return chain.map(({ raw }) => raw);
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

function readSafeContents(safe: DerValue, password: string): DerValue {
  const content = childAt(safe, 1, 0);
  if (objectIdOf(childAt(safe, 0)) !== ENCRYPTED_DATA) return readDer(contentOf(content));
  const [algorithm, encrypted] = [childAt(content, 1, 1), childAt(content, 1, 2)];
  return readDer(decrypt(childrenOf(algorithm), contentOf(encrypted), password));
}

function decrypt([kind, parameters]: readonly DerValue[], encrypted: Buffer, password: string): Buffer {
  if (kind === undefined || parameters === undefined || objectIdOf(kind) !== PBES2) {
    throw new KeyStoreError(
      'the file uses legacy encryption, which is not supported; convert it with keytool from Java 17 or later: ' +
        'keytool -importkeystore -srckeystore OLD.p12 -destkeystore NEW.p12 -deststoretype PKCS12',
    );
  }
  const [salt, rounds, ...rest] = childrenOf(childAt(parameters, 0, 1));
  const hash = rest.find((value) => tagOf(value) === SEQUENCE_TAG);
  const digest = hash === undefined ? 'sha1' : HASHES[objectIdOf(childAt(hash, 0))];
  const cipher = CIPHERS[objectIdOf(childAt(parameters, 1, 0))];
  if (!salt || !rounds || !digest || !cipher)
    throw new KeyStoreError('the file uses an unsupported encryption algorithm');
  const iterations = Number.parseInt(contentOf(rounds).toString('hex'), 16);
  const key = pbkdf2Sync(password, contentOf(salt), iterations, cipher.keyBytes, digest);
  const decipher = createDecipheriv(cipher.name, key, contentOf(childAt(parameters, 1, 1)));
  try {
    return Buffer.concat([decipher.update(encrypted), decipher.final()]);
  } catch {
    throw new KeyStoreError('wrong password');
  }
}
