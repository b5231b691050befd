/**
 * Loads key stores and trust stores in PEM, PKCS #12 or JKS format. The format is detected from the content, because
 * Java's tools use the same file names for all of them.
 *
 * @apache common.FileKeyStoreLoader
 */
import type { Buffer } from 'node:buffer';
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { buildChains } from '#security/tls/certificate-chains.node.js';
import { isJks, readJks } from '#security/tls/jks.node.js';
import {
  type CertifiedKey,
  type KeyEntry,
  type KeyStoreContents,
  KeyStoreError,
  usableKeys,
} from '#security/tls/key-store-contents.js';
import { isPkcs12, readPkcs12 } from '#security/tls/pkcs12.node.js';

/** @throws {KeyStoreError} if the file has no usable key; the message names the file and the reason */
export function loadKeyStore(path: string, password: string): [CertifiedKey, ...CertifiedKey[]] {
  return withKeyStoreError(path, () =>
    usableKeys(readStore(path, password).keys, ({ open, chains }) => {
      if (chains.length === 0) throw new KeyStoreError('the key store has no certificate for its private key');
      return chains.map((chain) => ({ key: open(), cert: chain.map(toPem).join('') }));
    }),
  );
}

/**
 * @returns the trusted certificates in PEM
 * @throws {KeyStoreError}
 */
export function loadTrustStore(path: string, password: string): string[] {
  return withKeyStoreError(path, () => {
    const { trusted } = readStore(path, password);
    if (trusted.length === 0) {
      throw new KeyStoreError('the trust store has no trusted certificate; add one with keytool -importcert');
    }
    return trusted.map(toPem);
  });
}

function readStore(path: string, password: string): KeyStoreContents {
  const bytes = readFileSync(path);
  if (isJks(bytes)) return readJks(bytes, password);
  const text = bytes.toString('latin1');
  if (text.includes('-----BEGIN ')) return readPem(text, password);
  if (isPkcs12(bytes)) return readPkcs12(bytes, password);
  throw new KeyStoreError(
    'not a PEM, PKCS12 or JKS file; convert it with keytool -importkeystore … -deststoretype PKCS12',
  );
}

const PEM_KEY = /-----BEGIN ((?:\w+ )*PRIVATE KEY)-----[\s\S]*?-----END \1-----/g;
const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g;

function readPem(text: string, password: string): KeyStoreContents {
  const certificates = (text.match(PEM_CERTIFICATE) ?? []).map((pem) => new X509Certificate(pem).raw);
  const blocks = text.match(PEM_KEY) ?? [];
  const keys = blocks.map(
    (block): KeyEntry => ({
      open: () => readPemKey(block, password).export({ format: 'pem', type: 'pkcs8' }) as string,
      get chains() {
        const chains = buildChains(readPemKey(block, password), certificates);
        // A file with a single chain is sent as written, because it may include cross-signed certificates.
        const isSingleChain = blocks.length === 1 && chains.length <= 1 && certificates.length > 0;
        return isSingleChain ? [certificates] : chains;
      },
    }),
  );
  return { keys, trusted: certificates };
}

function readPemKey(key: string, passphrase: string): KeyObject {
  try {
    return createPrivateKey({ key, passphrase });
  } catch {
    throw new KeyStoreError('cannot read the private key; check the password');
  }
}

const toPem = (certificate: Buffer): string => new X509Certificate(certificate).toString();

/** Adds the path to errors, and replaces other errors' messages, which might quote secret content. */
function withKeyStoreError<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof KeyStoreError) throw new KeyStoreError(`${path}: ${error.message}`);
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw new KeyStoreError(`${path}: no such file`);
    if (code === 'EACCES') throw new KeyStoreError(`${path}: permission denied`);
    throw new KeyStoreError(syscall ? `${path}: cannot read the file (${code})` : `${path}: the file is corrupt`);
  }
}
