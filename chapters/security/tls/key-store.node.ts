/**
 * Files with a key, or with the certificates of those who are trusted, as people have them: PEM, PKCS #12 or JKS. Which of them
 * a file is shows in its first bytes; Java's tools give the same name to all of them.
 *
 * @apache common.FileKeyStoreLoader
 */
import type { Buffer } from 'node:buffer';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isJks, readJks } from '#security/tls/jks.node.js';
import { type KeyStoreContents, KeyStoreError } from '#security/tls/key-store-contents.js';
import { isPkcs12, readPkcs12 } from '#security/tls/pkcs12.node.js';

/** @throws {KeyStoreError} it has none that can be used; the message says why, and names the file */
export function loadKeyStore(path: string, password: string): { readonly key: string; readonly cert: string } {
  return withKeyStoreError(path, () => {
    const [first] = readStore(path, password).keys;
    if (first === undefined) throw new KeyStoreError('there is no private key in it');
    const { chain } = first;
    if (chain.length === 0) throw new KeyStoreError('there is no certificate for its private key in it');
    return { key: first.open(), cert: chain.map(toPem).join('') };
  });
}

/** @returns certificates in PEM. @throws {KeyStoreError} */
export function loadTrustStore(path: string, password: string): string[] {
  return withKeyStoreError(path, () => {
    const { trusted } = readStore(path, password);
    if (trusted.length === 0) {
      throw new KeyStoreError('no certificate in it is marked as trusted; add one with keytool -importcert');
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
    'it is neither PEM nor PKCS12 nor JKS; keytool -importkeystore … -deststoretype PKCS12 makes one of other key stores',
  );
}

const PEM_KEY = /-----BEGIN ((?:\w+ )*PRIVATE KEY)-----[\s\S]*?-----END \1-----/;
const PEM_CERTIFICATE = /-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g;

function readPem(text: string, password: string): KeyStoreContents {
  const certificates = (text.match(PEM_CERTIFICATE) ?? []).map((pem) => new X509Certificate(pem).raw);
  const key = PEM_KEY.exec(text)?.[0];
  const open = (): string => {
    try {
      const privateKey = createPrivateKey({ key: key ?? '', passphrase: password });
      return privateKey.export({ format: 'pem', type: 'pkcs8' }) as string;
    } catch {
      throw new KeyStoreError('its private key can’t be read; is the password right?');
    }
  };
  return { keys: key === undefined ? [] : [{ open, chain: certificates }], trusted: certificates };
}

const toPem = (certificate: Buffer): string => new X509Certificate(certificate).toString();

/** What goes wrong inside says nothing of the file, and nothing that may be a secret. */
function withKeyStoreError<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof KeyStoreError) throw new KeyStoreError(`${path}: ${error.message}`);
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') throw new KeyStoreError(`${path}: there is no such file`);
    if (code === 'EACCES') throw new KeyStoreError(`${path}: this process may not read it`);
    throw new KeyStoreError(syscall ? `${path}: it can't be read (${code})` : `${path}: it is damaged`);
  }
}
