/**
 * The keys and rules of one end, as Node's `tls` takes them, from the files of a configuration. Where those are to be read
 * again when they change, it looks at them whenever somebody connects: nothing has to watch them, and nobody gets an old key.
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

  /** @throws {KeyStoreError} a file can't be used, or a cipher suite is unknown */
  constructor(config: KeysConfig, log: Log) {
    this.config = config;
    this.log = log;
    this.fingerprint = this.computeFingerprint();
    this.secureOptions = readOptions(config);
  }

  /** Another object when they have changed. */
  get current(): tls.SecureContextOptions {
    if (!this.config.isReloaded) return this.secureOptions;
    const fingerprint = this.computeFingerprint();
    if (fingerprint === this.fingerprint) return this.secureOptions;
    this.fingerprint = fingerprint;
    try {
      this.secureOptions = readOptions(this.config);
      this.log.info('new keys and certificates for TLS are in use');
    } catch (error) {
      // One of them may be half written, or older than the other.
      if (!(error instanceof KeyStoreError)) throw error;
      this.log.warn(`the keys and certificates for TLS stay as they were: ${error.message}`);
    }
    return this.secureOptions;
  }

  /** What changes with the files. */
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
    // Not the time of the content: a file that was made readable has to be read again, too.
    const { ino, size, ctimeNs } = statSync(path, { bigint: true });
    return `${ino} ${size} ${ctimeNs}`;
  } catch {
    // Whoever reads it says what is wrong.
    return '';
  }
}

/** @throws {KeyStoreError} */
function readOptions(config: KeysConfig): tls.SecureContextOptions {
  const { keyStore, trustStore, cipherSuites } = config;
  const ciphers = cipherSuites.map(toOpenSslCipherName);
  // A list without suites of TLS 1.3 means that this is not wanted; to Node it would mean that all of them are.
  const protocols =
    ciphers.length > 0 && !ciphers.some((name) => name.startsWith('TLS_'))
      ? config.protocols.filter((protocol) => protocol !== 'TLSv1.3')
      : config.protocols;
  const [lowest] = protocols;
  const highest = protocols.at(-1);
  if (lowest === undefined || highest === undefined) {
    throw new KeyStoreError(
      'no version of TLS is left: those that are allowed are not safe, or have none of the cipher suites',
    );
  }
  const options: tls.SecureContextOptions = {
    ...(keyStore.path !== '' && loadKeyStore(keyStore.path, readPassword(keyStore))),
    ...(trustStore.path !== '' && { ca: loadTrustStore(trustStore.path, readPassword(trustStore)).map(toTrustAnchor) }),
    ...(ciphers.length > 0 && { ciphers: ciphers.join(':') }),
    minVersion: lowest,
    maxVersion: highest,
  };
  try {
    tls.createSecureContext(options);
  } catch (error) {
    throw new KeyStoreError(
      `${keyStore.path}: its key can't be used for TLS (${(error as NodeJS.ErrnoException).code})`,
    );
  }
  return options;
}

/** What `openssl x509 -addtrust anyExtendedKeyUsage` puts behind a certificate. */
const ANY_USAGE_TRUST = Buffer.from('300830060604551d2500', 'hex');

/** For Java each authority in a trust store is enough. OpenSSL wants all above it, too, unless it is marked. */
function toTrustAnchor(pem: string): string {
  const marked = Buffer.concat([new X509Certificate(pem).raw, ANY_USAGE_TRUST]).toString('base64');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${marked.replace(/.{1,64}/g, '$&\n')}-----END TRUSTED CERTIFICATE-----\n`;
}

function readPassword({ password, passwordPath }: StoreFile): string {
  if (passwordPath === '') return password;
  try {
    return readFileSync(passwordPath, 'utf8').replace(/\r?\n$/, '');
  } catch {
    throw new KeyStoreError(`${passwordPath}: the password can't be read from there`);
  }
}

/**
 * Node has other names for those before TLS 1.3: `TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256` is `ECDHE-RSA-AES128-GCM-SHA256`.
 * @throws {KeyStoreError} there is none of that name
 */
function toOpenSslCipherName(name: string): string {
  const nodeName = name.includes('_WITH_')
    ? name
        .replace(/^TLS_(?:RSA_WITH_)?/, '')
        .replace('_WITH_', '_')
        .replace(/AES_(\d+)_(?:CBC_)?/, 'AES$1_')
        .replace('POLY1305_SHA256', 'POLY1305')
        .replaceAll('_', '-')
    : name;
  if (!tls.getCiphers().includes(nodeName.toLowerCase())) {
    throw new KeyStoreError(`the cipher suite "${printable(name)}" is not known`);
  }
  return nodeName;
}
