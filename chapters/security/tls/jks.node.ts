/**
 * A reader for JKS, the key store format that Java used by default until Java 9 (2017):
 *
 *     feedfeed  version  count  entries  SHA-1 of the password and all preceding bytes
 *
 * An entry is either a trusted certificate or a private key with its certificate chain. A key is XORed with a
 * proprietary keystream: the SHA-1 of the password and a salt, then the SHA-1 of the password and that hash, and so on.
 */
import { Buffer } from 'node:buffer';
import { createHash, createPrivateKey } from 'node:crypto';
import { childAt, contentOf, readDer } from '#security/tls/der.js';
import { type KeyEntry, type KeyStoreContents, KeyStoreError } from '#security/tls/key-store-contents.js';

const MAGIC = 0xfeedfeed;
const KEY_ENTRY = 1;
const HASH_BYTES = 20;
/** A constant that the integrity hash includes after the password. */
const WHITENER = 'Mighty Aphrodite';

export const isJks = (bytes: Buffer): boolean => bytes.length > 4 && bytes.readUInt32BE(0) === MAGIC;

/** @throws {KeyStoreError | RangeError} if the password is wrong or the file is corrupt */
export function readJks(bytes: Buffer, password: string): KeyStoreContents {
  const secret = Buffer.from(password, 'utf16le').swap16();
  const end = bytes.length - HASH_BYTES;
  const integrityHash = sha1(secret, Buffer.from(WHITENER), bytes.subarray(0, end));
  // Certificates are public, so an empty password skips the integrity check and can still read them.
  if (password !== '' && !integrityHash.equals(bytes.subarray(end))) throw new KeyStoreError('wrong password');
  const reader = new JksReader(bytes.subarray(0, end));
  reader.readInt();
  const version = reader.readInt();
  const certificate = (): Buffer => {
    if (version === 2) reader.readUtf();
    return reader.block(reader.readInt());
  };
  const keys: KeyEntry[] = [];
  const trusted: Buffer[] = [];
  for (let remaining = reader.readInt(); remaining > 0; remaining--) {
    const kind = reader.readInt();
    reader.readUtf(); // alias
    reader.block(8); // creation time
    if (kind !== KEY_ENTRY) {
      trusted.push(certificate());
      continue;
    }
    const encrypted = reader.block(reader.readInt());
    const chain: Buffer[] = [];
    for (let chainLength = reader.readInt(); chainLength > 0; chainLength--) chain.push(certificate());
    keys.push({ open: () => decryptKey(encrypted, secret), chains: chain.length > 0 ? [chain] : [] });
  }
  return { keys, trusted };
}

/** The encrypted data is a salt, the XORed key, and the SHA-1 of the password and the plain key. */
function decryptKey(encrypted: Buffer, secret: Buffer): string {
  const content = contentOf(childAt(readDer(encrypted), 1));
  const key = Buffer.from(content.subarray(HASH_BYTES, -HASH_BYTES));
  let keystream = content.subarray(0, HASH_BYTES);
  for (let i = 0; i < key.length; i++) {
    if (i % HASH_BYTES === 0) keystream = sha1(secret, keystream);
    key[i] = (key[i] as number) ^ (keystream[i % HASH_BYTES] as number);
  }
  if (!sha1(secret, key).equals(content.subarray(-HASH_BYTES))) {
    throw new KeyStoreError('the private key has a different password than the store');
  }
  return createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({ format: 'pem', type: 'pkcs8' }) as string;
}

function sha1(...parts: readonly Buffer[]): Buffer {
  const hash = createHash('sha1');
  for (const part of parts) hash.update(part);
  return hash.digest();
}

class JksReader {
  private readonly bytes: Buffer;
  private position = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  readInt(): number {
    return this.block(4).readUInt32BE();
  }

  readUtf(): string {
    return this.block(this.block(2).readUInt16BE()).toString('utf8');
  }

  block(length: number): Buffer {
    const end = this.position + length;
    if (end > this.bytes.length) throw new KeyStoreError('the file is truncated');
    const block = this.bytes.subarray(this.position, end);
    this.position = end;
    return block;
  }
}
