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

const BLOCK_BYTES = 8;
/** node-forge's CBC mode takes quadratic time, so it is restarted for each chunk. */
const CHUNK_BYTES = 128 * BLOCK_BYTES;

/**
 * Decrypts in CBC mode.
 * @throws {Error} if the padding is invalid, which usually means that the key is wrong
 */
export function decryptRc2(key: Buffer, iv: Buffer, encrypted: Buffer): Buffer {
  const cipher = forge.rc2.createDecryptionCipher(key.toString('latin1'), key.length * 8);
  const chunks: string[] = [];
  for (let start = 0; start < encrypted.length; start += CHUNK_BYTES) {
    const end = start + CHUNK_BYTES;
    cipher.start((start === 0 ? iv : encrypted.subarray(start - BLOCK_BYTES, start)).toString('latin1'));
    cipher.update(forge.util.createBuffer(encrypted.toString('latin1', start, end)));
    if (end >= encrypted.length && !cipher.finish()) throw new Error('invalid padding');
    chunks.push(cipher.output.getBytes());
  }
  return Buffer.from(chunks.join(''), 'latin1');
}
