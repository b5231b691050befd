/**
 * RC2, which old PKCS #12 files use and Node's OpenSSL offers only behind a command-line flag. Only node-forge's RC2
 * module is imported: its PKCS #12 modules would add 300 KB to the bundle, which every server parses at startup.
 */
import { Buffer } from 'node:buffer';
import type * as Forge from 'node-forge';
// @ts-expect-error: only the package's main module has type declarations.
import rc2 from 'node-forge/lib/rc2.js';
// @ts-expect-error: only the package's main module has type declarations.
import util from 'node-forge/lib/util.js';

const forge: Pick<typeof Forge, 'rc2' | 'util'> = { rc2, util };

/**
 * Decrypts in CBC mode.
 * @throws {Error} if the padding is invalid, which usually means that the key is wrong
 */
export function decryptRc2(key: Buffer, iv: Buffer, encrypted: Buffer): Buffer {
  const cipher = forge.rc2.createDecryptionCipher(key.toString('latin1'), key.length * 8);
  cipher.start(iv.toString('latin1'));
  cipher.update(forge.util.createBuffer(encrypted.toString('latin1')));
  if (!cipher.finish()) throw new Error('invalid padding');
  return Buffer.from(cipher.output.getBytes(), 'latin1');
}
