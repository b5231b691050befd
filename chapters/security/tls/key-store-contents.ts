/** The contents of a key store, independent of its file format. */
import type { Buffer } from 'node:buffer';

export interface KeyStoreContents {
  /** Private keys with their certificates. Only the first is used. */
  readonly keys: readonly KeyEntry[];
  /** Trusted certificates, in DER. */
  readonly trusted: readonly Buffer[];
}

export interface KeyEntry {
  /**
   * Returns the decrypted private key in PEM.
   * @throws {Error} if the password is wrong
   */
  open(): string;
  /** The certificate chain in DER, leaf first. */
  readonly chain: readonly Buffer[];
}

/** A key store or trust store cannot be used. The message gives the reason and never quotes the file. */
export class KeyStoreError extends Error {
  override readonly name = 'KeyStoreError';
}
