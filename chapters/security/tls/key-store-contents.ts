/** What a key store has in it, whatever its format. */
import type { Buffer } from 'node:buffer';

export interface KeyStoreContents {
  /** Whose owner can prove who he is: the first of them counts. */
  readonly keys: readonly KeyEntry[];
  /** Certificates of those who are trusted, in DER. */
  readonly trusted: readonly Buffer[];
}

export interface KeyEntry {
  /** In PEM, not encrypted. @throws {Error} the password is wrong */
  open(): string;
  /** Certificates in DER: its own, then that of who signed it, and so on. */
  readonly chain: readonly Buffer[];
}

/** A file with keys or certificates that can't be used. The message says why, and has nothing of its content. */
export class KeyStoreError extends Error {
  override readonly name = 'KeyStoreError';
}
