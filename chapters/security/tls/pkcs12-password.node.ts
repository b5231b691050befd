/**
 * The password-based cryptography of a PKCS #12 file: its MAC, and two families of encryption.
 *
 *     PBES2 (RFC 8018)     AES with a key from PBKDF2      OpenSSL 3, current keytool, cert-manager's Modern2023
 *     legacy (RFC 7292)    RC2 or 3DES, keyed with SHA-1   OpenSSL 1, older keytool, cert-manager's LegacyRC2 and LegacyDES
 *
 * The file chooses the iteration counts and key derivation blocks the event loop, so both each count and their sum are
 * limited.
 */
import { Buffer, isUtf8 } from 'node:buffer';
import { createDecipheriv, createHmac, hash, pbkdf2Sync } from 'node:crypto';
import { childAt, childrenOf, contentOf, DerError, type DerValue, objectIdOf } from '#security/tls/der.js';
import { KeyStoreError } from '#security/tls/key-store-contents.js';
import { decryptRc2 } from '#security/tls/rc2.node.js';

/** Java's limit. */
const MAX_ITERATIONS = 5_000_000;
/** Enough for the MAC, the certificates and the key at that limit. */
const MAX_TOTAL_ITERATIONS = 5 * MAX_ITERATIONS;

/** One way in which a tool may have encoded the password; null is "no password", which differs from an empty one. */
type Spelling = string | null;

/** The password of one file. */
export class Pkcs12Password {
  private spellings: readonly Spelling[];
  private remainingIterations: number;

  constructor(password: string, maxTotalIterations = MAX_TOTAL_ITERATIONS) {
    this.spellings = spellingsOf(password);
    this.remainingIterations = maxTotalIterations;
  }

  /**
   * @returns whether the MAC matches, or null if its algorithm is unknown
   * @throws {KeyStoreError | DerError}
   */
  matchesMac(macData: DerValue, content: Buffer): boolean | null {
    const digest = MAC_DIGESTS[objectIdOf(childAt(macData, 0, 0, 0))];
    if (digest === undefined) return null;
    const expected = contentOf(childAt(macData, 0, 1));
    const salt = contentOf(childAt(macData, 1));
    const iterations = childrenOf(macData)[2];
    const matching = this.spellings.find((password) => {
      const input = { password, salt, iterations: iterations === undefined ? 1 : this.spend(iterations) };
      const key = deriveLegacyKey(input, digest, Purpose.mac, digest.outputBytes);
      return createHmac(digest.name, key).update(content).digest().equals(expected);
    });
    if (matching === undefined) return false;
    this.spellings = [...new Set([matching, ...this.spellings])];
    return true;
  }

  /**
   * @param parse must throw on random bytes, because a wrong key yields valid padding once in 256 tries
   * @returns null if the password is wrong
   * @throws {KeyStoreError | DerError} if the algorithm is unsupported or malformed
   */
  decrypt<T>(algorithm: DerValue, encrypted: Buffer, parse: (plaintext: Buffer) => T): T | null {
    const id = objectIdOf(childAt(algorithm, 0));
    for (const password of this.spellings) {
      const { name, key, iv } =
        id === PBES2 ? this.pbes2Cipher(childAt(algorithm, 1), password) : this.legacyCipher(algorithm, password);
      try {
        if (name === RC2) return parse(decryptRc2(key, iv, encrypted));
        const decipher = createDecipheriv(name, key, iv);
        return parse(Buffer.concat([decipher.update(encrypted), decipher.final()]));
      } catch {
        // Try the next spelling.
      }
    }
    return null;
  }

  private pbes2Cipher(parameters: DerValue, password: Spelling): KeyedCipher {
    const [derivation, encryption] = [childAt(parameters, 0), childAt(parameters, 1)];
    if (objectIdOf(childAt(derivation, 0)) !== PBKDF2) throw unsupported(derivation);
    const { name, keyBytes } = lookUp(PBES2_CIPHERS, encryption);
    // The salt and the count are followed by an optional key length and an optional HMAC algorithm.
    const hmac = childrenOf(childAt(derivation, 1)).find(({ idBlock }, index) => index >= 2 && idBlock.isConstructed);
    const digest = hmac === undefined ? 'sha1' : lookUp(PBKDF2_DIGESTS, hmac);
    const salt = contentOf(childAt(derivation, 1, 0));
    const key = pbkdf2Sync(password ?? '', salt, this.spend(childAt(derivation, 1, 1)), keyBytes, digest);
    return { name, key, iv: contentOf(childAt(encryption, 1)) };
  }

  private legacyCipher(algorithm: DerValue, password: Spelling): KeyedCipher {
    const { name, keyBytes } = lookUp(LEGACY_CIPHERS, algorithm);
    const salt = contentOf(childAt(algorithm, 1, 0));
    const derive = (purpose: number, sizeBytes: number): Buffer =>
      deriveLegacyKey({ password, salt, iterations: this.spend(childAt(algorithm, 1, 1)) }, SHA1, purpose, sizeBytes);
    return { name, key: derive(Purpose.key, keyBytes), iv: derive(Purpose.iv, LEGACY_IV_BYTES) };
  }

  /** Reads an iteration count and charges it to the file's total. */
  private spend(count: DerValue): number {
    const iterations = Number.parseInt(contentOf(count).toString('hex'), 16);
    if (!(iterations >= 1)) throw new DerError('invalid iteration count');
    const advice = 'export it again with a lower count, such as openssl pkcs12 -export -iter 10000';
    if (iterations > MAX_ITERATIONS) {
      throw new KeyStoreError(`the iteration count ${iterations} exceeds the limit of ${MAX_ITERATIONS}; ${advice}`);
    }
    this.remainingIterations -= iterations;
    if (this.remainingIterations < 0) throw new KeyStoreError(`the file needs too many iterations in total; ${advice}`);
    return iterations;
  }
}

/** OpenSSL 1.0 treated each byte of a UTF-8 password as a character, and so does the parser of zoo.cfg. */
function spellingsOf(password: string): Spelling[] {
  if (password === '') return ['', null];
  const bytes = Buffer.from(password, 'latin1');
  const isMisdecoded = bytes.toString('latin1') === password && isUtf8(bytes);
  return [...new Set([password, isMisdecoded ? bytes.toString() : Buffer.from(password).toString('latin1')])];
}

// ------------------------------------------------------------------------------------------- algorithms

interface Digest {
  readonly name: string;
  readonly blockBytes: number;
  readonly outputBytes: number;
}

interface Cipher {
  readonly name: string;
  readonly keyBytes: number;
}

interface KeyedCipher {
  readonly name: string;
  readonly key: Buffer;
  readonly iv: Buffer;
}

const PBES2 = '1.2.840.113549.1.5.13';
const PBKDF2 = '1.2.840.113549.1.5.12';
const RC2 = 'rc2-cbc';
const SHA1: Digest = { name: 'sha1', blockBytes: 64, outputBytes: 20 };
const LEGACY_IV_BYTES = 8;

const MAC_DIGESTS: Readonly<Record<string, Digest>> = {
  '1.3.14.3.2.26': SHA1,
  '2.16.840.1.101.3.4.2.1': { name: 'sha256', blockBytes: 64, outputBytes: 32 },
  '2.16.840.1.101.3.4.2.2': { name: 'sha384', blockBytes: 128, outputBytes: 48 },
  '2.16.840.1.101.3.4.2.3': { name: 'sha512', blockBytes: 128, outputBytes: 64 },
  '2.16.840.1.101.3.4.2.4': { name: 'sha224', blockBytes: 64, outputBytes: 28 },
};
const PBKDF2_DIGESTS: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.8': 'sha224',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
};
const PBES2_CIPHERS: Readonly<Record<string, Cipher>> = {
  '1.2.392.200011.61.1.1.1.2': { name: 'camellia-128-cbc', keyBytes: 16 },
  '1.2.392.200011.61.1.1.1.3': { name: 'camellia-192-cbc', keyBytes: 24 },
  '1.2.392.200011.61.1.1.1.4': { name: 'camellia-256-cbc', keyBytes: 32 },
  '1.2.410.200046.1.1.2': { name: 'aria-128-cbc', keyBytes: 16 },
  '1.2.410.200046.1.1.7': { name: 'aria-192-cbc', keyBytes: 24 },
  '1.2.410.200046.1.1.12': { name: 'aria-256-cbc', keyBytes: 32 },
  '1.2.840.113549.3.7': { name: 'des-ede3-cbc', keyBytes: 24 },
  '2.16.840.1.101.3.4.1.2': { name: 'aes-128-cbc', keyBytes: 16 },
  '2.16.840.1.101.3.4.1.22': { name: 'aes-192-cbc', keyBytes: 24 },
  '2.16.840.1.101.3.4.1.42': { name: 'aes-256-cbc', keyBytes: 32 },
};
const LEGACY_CIPHERS: Readonly<Record<string, Cipher>> = {
  '1.2.840.113549.1.12.1.3': { name: 'des-ede3-cbc', keyBytes: 24 },
  '1.2.840.113549.1.12.1.4': { name: 'des-ede-cbc', keyBytes: 16 },
  '1.2.840.113549.1.12.1.5': { name: RC2, keyBytes: 16 },
  '1.2.840.113549.1.12.1.6': { name: RC2, keyBytes: 5 },
};

function lookUp<T>(table: Readonly<Record<string, T>>, algorithm: DerValue): T {
  const entry = table[objectIdOf(childAt(algorithm, 0))];
  if (entry === undefined) throw unsupported(algorithm);
  return entry;
}

const unsupported = (algorithm: DerValue): KeyStoreError =>
  new KeyStoreError(
    `the encryption algorithm ${objectIdOf(childAt(algorithm, 0)).slice(0, 64)} is not supported; convert the file with ` +
      'Java 17 or later: keytool -importkeystore -srckeystore OLD.p12 -destkeystore NEW.p12 -deststoretype PKCS12',
  );

// -------------------------------------------------------------------------------- legacy key derivation

const Purpose = { key: 1, iv: 2, mac: 3 } as const;

interface DerivationInput {
  readonly password: Spelling;
  readonly salt: Buffer;
  readonly iterations: number;
}

/** RFC 7292, appendix B.2, which Node does not expose. */
function deriveLegacyKey(input: DerivationInput, digest: Digest, purpose: number, sizeBytes: number): Buffer {
  const { name, blockBytes } = digest;
  const fillBlocks = (bytes: Buffer): Buffer => Buffer.alloc(Math.ceil(bytes.length / blockBytes) * blockBytes, bytes);
  const password = Buffer.from(input.password === null ? '' : `${input.password}\0`, 'utf16le').swap16();
  const state = Buffer.concat([Buffer.alloc(blockBytes, purpose), fillBlocks(input.salt), fillBlocks(password)]);
  let key = Buffer.alloc(0);
  while (key.length < sizeBytes) {
    let output: Buffer = state;
    for (let i = 0; i < input.iterations; i++) output = hash(name, output, 'buffer');
    key = Buffer.concat([key, output]);
    // Add the repeated output plus one to each block after the first, as big-endian integers.
    for (let start = blockBytes; start < state.length; start += blockBytes) {
      for (let i = blockBytes - 1, carry = 1; i >= 0; i--, carry >>= 8) {
        carry += state.readUInt8(start + i) + output.readUInt8(i % output.length);
        state[start + i] = carry & 0xff;
      }
    }
  }
  return key.subarray(0, sizeBytes);
}
