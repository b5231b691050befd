/** The contents of a key store, independent of its file format. */
import type { Buffer } from 'node:buffer';

export interface KeyStoreContents {
  /** Private keys with their certificates. */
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
  /** A chain in DER, leaf first, for each certificate of the key. */
  readonly chains: readonly (readonly Buffer[])[];
}

/** A private key and one certificate chain, in PEM. */
export interface CertifiedKey {
  readonly key: string;
  readonly cert: string;
}

/** A key store or trust store cannot be used. The message gives the reason and never quotes the file. */
export class KeyStoreError extends Error {
  override readonly name = 'KeyStoreError';
}

/**
 * Like `flatMap`, but skips the keys for which `use` throws, so that an obsolete entry does not make a store unusable.
 * @throws the first error, if no key is left
 */
export function usableKeys<T>(
  entries: readonly T[],
  use: (entry: T) => readonly CertifiedKey[],
): [CertifiedKey, ...CertifiedKey[]] {
  const errors: unknown[] = [];
  const [first, ...others] = entries.flatMap((entry) => {
    try {
      return use(entry);
    } catch (error) {
      errors.push(error);
      return [];
    }
  });
  if (first === undefined) throw errors[0] ?? new KeyStoreError('the key store has no private key');
  return [first, ...others];
}
