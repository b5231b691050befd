/**
 * Loads an endpoint's key store and trust store into options for Node's `tls`. With reloading enabled, it checks the
 * files on every connection, so it needs no file watcher and never serves an outdated key.
 */
import { Buffer } from 'node:buffer';
import { X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import tls from 'node:tls';
import type { Log } from '#00-introduction/world.js';
import { printable } from '#runtime/printable.js';
import { loadKeyStore, loadTrustStore } from '#security/tls/key-store.node.js';
import { KeyStoreError } from '#security/tls/key-store-contents.js';
import type { StoreFile, TlsConfig } from '#security/tls/tls-config.js';

type KeysConfig = Pick<TlsConfig, 'keyStore' | 'trustStore' | 'protocols' | 'cipherSuites' | 'isReloaded'>;

export class TlsKeys {
  private readonly config: KeysConfig;
  private readonly log: Log;
  private secureOptions: tls.SecureContextOptions;
  private fingerprint: string;

  /** @throws {KeyStoreError} if a store cannot be used or all cipher suites are unknown */
  constructor(config: KeysConfig, log: Log) {
    this.config = config;
    this.log = log;
    this.fingerprint = this.computeFingerprint();
    this.secureOptions = readOptions(config);
    const skipped = config.cipherSuites.filter((name) => toOpenSslCipherName(name) === null);
    if (skipped.length > 0)
      log.warn(`skipping the cipher suites that Node.js does not support: ${printable(skipped.join())}`);
  }

  /** Returns a new object after a reload, so callers can detect one by identity. */
  get current(): tls.SecureContextOptions {
    if (!this.config.isReloaded) return this.secureOptions;
    const fingerprint = this.computeFingerprint();
    if (fingerprint === this.fingerprint) return this.secureOptions;
    this.fingerprint = fingerprint;
    try {
      this.secureOptions = readOptions(this.config);
      this.log.info('reloaded the TLS keys and certificates');
    } catch (error) {
      // A store may be half written, or only one of the two may have been replaced so far.
      if (!(error instanceof KeyStoreError)) throw error;
      this.log.warn(`cannot reload the TLS keys and certificates; keeping the previous ones: ${error.message}`);
    }
    return this.secureOptions;
  }

  /** A string that changes whenever one of the files does. */
  private computeFingerprint(): string {
    const { keyStore, trustStore } = this.config;
    return [keyStore, trustStore]
      .flatMap(({ path, passwordPath }) => [path, passwordPath])
      .filter((path) => path !== '')
      .map(fileFingerprint)
      .join();
  }
}

function fileFingerprint(path: string): string {
  try {
    // ctime rather than mtime, so that fixing a file's permissions also triggers a reload.
    const { ino, size, ctimeNs } = statSync(path, { bigint: true });
    return `${ino} ${size} ${ctimeNs}`;
  } catch {
    // Reading the file will report the error.
    return '';
  }
}

/** @throws {KeyStoreError} */
function readOptions(config: KeysConfig): tls.SecureContextOptions {
  const { keyStore, trustStore, cipherSuites } = config;
  const ciphers = cipherSuites.map(toOpenSslCipherName).filter((name) => name !== null);
  if (ciphers.length === 0 && cipherSuites.length > 0) {
    throw new KeyStoreError(
      `unknown cipher suite "${printable(cipherSuites.join())}"; add one that Node.js supports, such as TLS_AES_128_GCM_SHA256`,
    );
  }
  // A list without suites for a version disables that version in Java, whereas Node would enable its default suites.
  const protocols = config.protocols.filter(
    (protocol) => ciphers.length === 0 || ciphers.some((name) => name.startsWith('TLS_') === (protocol === 'TLSv1.3')),
  );
  const [lowest] = protocols;
  const highest = protocols.at(-1);
  if (lowest === undefined || highest === undefined) {
    throw new KeyStoreError(
      'no usable TLS version: the enabled protocols are insecure or support none of the configured cipher suites',
    );
  }
  const options: tls.SecureContextOptions = {
    ...(keyStore.path !== '' && loadKeyStore(keyStore.path, readPassword(keyStore))),
    ...(trustStore.path !== '' && { ca: loadTrustStore(trustStore.path, readPassword(trustStore)).map(toTrustAnchor) }),
    // Without this, OpenSSL compares a self-signed certificate only with the first trusted one that has its subject.
    ...(trustStore.path !== '' && { allowPartialTrustChain: true }),
    ...(ciphers.length > 0 && { ciphers: ciphers.join(':') }),
    minVersion: lowest,
    maxVersion: highest,
  };
  try {
    tls.createSecureContext(options);
  } catch (error) {
    throw new KeyStoreError(
      `${keyStore.path}: cannot use the private key for TLS (${(error as NodeJS.ErrnoException).code})`,
    );
  }
  return options;
}

/** The trust settings that `openssl x509 -addtrust anyExtendedKeyUsage` appends to a certificate. */
const ANY_USAGE_TRUST = Buffer.from('300830060604551d2500', 'hex');

/**
 * Java treats every certificate in a trust store as a trust anchor. OpenSSL requires a chain up to a self-signed root,
 * unless the certificate is explicitly marked as trusted.
 */
function toTrustAnchor(pem: string): string {
  const marked = Buffer.concat([new X509Certificate(pem).raw, ANY_USAGE_TRUST]).toString('base64');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${marked.replace(/.{1,64}/g, '$&\n')}-----END TRUSTED CERTIFICATE-----\n`;
}

function readPassword({ password, passwordPath }: StoreFile): string {
  if (passwordPath === '') return password;
  try {
    return readFileSync(passwordPath, 'utf8').replace(/\r?\n$/, '');
  } catch {
    throw new KeyStoreError(`${passwordPath}: cannot read the password file`);
  }
}

/**
 * Node uses OpenSSL's names for suites before TLS 1.3: `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256` is
 * `ECDHE-RSA-AES128-GCM-SHA256`.
 * @returns null if Node does not support the suite
 */
function toOpenSslCipherName(name: string): string | null {
  const nodeName = name.includes('_WITH_')
    ? name
        .replace(/^TLS_(?:RSA_WITH_)?/, '')
        .replace('_WITH_', '_')
        .replace(/AES_(\d+)_(?:CBC_)?/, 'AES$1_')
        .replace('POLY1305_SHA256', 'POLY1305')
        .replaceAll('_', '-')
    : name;
  return tls.getCiphers().includes(nodeName.toLowerCase()) ? nodeName : null;
}
