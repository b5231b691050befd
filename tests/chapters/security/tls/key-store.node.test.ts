import { Buffer } from 'node:buffer';
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { loadKeyStore, loadTrustStore } from '#security/tls/key-store.node.js';
import { KeyStoreError } from '#security/tls/key-store-contents.js';
import { subjectOf } from '#security/tls/x500-name.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';
import { keytool } from '#tests/peers/java.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';

const authority = new CertificateAuthority();
const zoo1 = authority.issue('CN=zoo1,O=Example');
const directory = suiteDirectory();
const PASSWORD = 'correct horse';

const pathOf = (name: string): string => join(directory, name);

function expectKeyOf({ key, cert }: { readonly key: string; readonly cert: string }, subject: string): void {
  const certificate = new X509Certificate(cert);
  expect(certificate.checkPrivateKey(createPrivateKey(key))).toBe(true);
  expect(subjectOf(certificate.raw)).toBe(subject);
}

describe('a PEM file', () => {
  test('holds an encrypted key and certificates in any order', () => {
    const encrypted = createPrivateKey(zoo1.key).export({
      type: 'pkcs8',
      format: 'pem',
      cipher: 'aes-256-cbc',
      passphrase: PASSWORD,
    });
    writeFileSync(pathOf('zoo1.pem'), `${zoo1.cert}${encrypted}${authority.cert}`);
    const keyStore = loadKeyStore(pathOf('zoo1.pem'), PASSWORD)[0];
    expectKeyOf(keyStore, 'CN=zoo1,O=Example');
    expect(keyStore.cert).toBe(zoo1.cert + authority.cert);
    expect(() => loadKeyStore(pathOf('zoo1.pem'), 'wrong')).toThrow(
      `${pathOf('zoo1.pem')}: cannot read the private key; check the password`,
    );
    expect(loadTrustStore(pathOf('zoo1.pem'), '')).toEqual([zoo1.cert, authority.cert]);
  });
});

describeWithPeers([peers.apacheServer], 'a Java key store', () => {
  const TYPES = ['PKCS12', 'JKS'] as const;
  beforeAll(async () => {
    writeFileSync(pathOf('ca.pem'), authority.cert);
    for (const type of TYPES) {
      const common = ['-storetype', type, '-storepass', PASSWORD, '-noprompt'];
      const key = [
        '-alias',
        'own',
        '-dname',
        'CN=zoo2, O="Example, Inc.", C=DE',
        '-keyalg',
        'RSA',
        '-keypass',
        PASSWORD,
      ];
      await keytool('-genkeypair', ...key, '-keystore', pathOf(`${type}.keys`), ...common);
      await keytool(
        '-importcert',
        '-alias',
        'ca',
        '-file',
        pathOf('ca.pem'),
        '-keystore',
        pathOf(`${type}.trust`),
        ...common,
      );
    }
  });

  test.each(TYPES)('in %s format yields its private key', (type) => {
    expectKeyOf(loadKeyStore(pathOf(`${type}.keys`), PASSWORD)[0], 'CN=zoo2,O=Example\\, Inc.,C=DE');
    expect(() => loadKeyStore(pathOf(`${type}.keys`), 'wrong')).toThrow(`${pathOf(`${type}.keys`)}: wrong password`);
    expect(() => loadTrustStore(pathOf(`${type}.keys`), PASSWORD)).toThrow(
      'the trust store has no trusted certificate',
    );
  });

  test.each(TYPES)('in %s format yields its trusted certificates', (type) => {
    expect(loadTrustStore(pathOf(`${type}.trust`), PASSWORD)).toEqual([authority.cert]);
    expect(() => loadTrustStore(pathOf(`${type}.trust`), 'wrong')).toThrow(
      `${pathOf(`${type}.trust`)}: wrong password`,
    );
    expect(() => loadKeyStore(pathOf(`${type}.trust`), PASSWORD)).toThrow('the key store has no private key');
  });

  test.each(TYPES)('in %s format yields all of its keys', async (type) => {
    const path = pathOf(`${type}.two`);
    writeFileSync(path, readFileSync(pathOf(`${type}.keys`)));
    const store = ['-keystore', path, '-storepass', PASSWORD, '-keypass', PASSWORD];
    await keytool('-genkeypair', '-alias', 'next', '-dname', 'CN=next', '-keyalg', 'EC', ...store);
    const names = loadKeyStore(path, PASSWORD).map(({ cert }) => new X509Certificate(cert).toLegacyObject().subject.CN);
    expect(names.sort()).toEqual(['next', 'zoo2']);
  });

  test('written by OpenSSL yields the whole certificate chain', async () => {
    writeFileSync(pathOf('all.pem'), zoo1.key + authority.cert + zoo1.cert);
    const args = [
      'pkcs12',
      '-export',
      '-in',
      pathOf('all.pem'),
      '-out',
      pathOf('zoo1.p12'),
      '-passout',
      `pass:${PASSWORD}`,
    ];
    expect(await runProgram('openssl', args)).toMatchObject({ exitCode: 0 });
    const keyStore = loadKeyStore(pathOf('zoo1.p12'), PASSWORD)[0];
    expectKeyOf(keyStore, 'CN=zoo1,O=Example');
    expect(keyStore.cert).toBe(zoo1.cert + authority.cert);
    expect(createPublicKey(keyStore.key).equals(createPublicKey(zoo1.key))).toBe(true);
  });

  test.each(TYPES)('in %s format, when corrupted, either loads or fails with an error that names the file', (type) => {
    const original = readFileSync(pathOf(`${type}.keys`));
    const random = new SeededRandom(11);
    for (let i = 0; i < (isExhaustive ? 200 : 40); i++) {
      const bytes = Buffer.from(original.subarray(0, i % 2 === 0 ? original.length : random.integer(original.length)));
      for (let changes = 0; changes < 3 && bytes.length > 0; changes++) {
        bytes[random.integer(bytes.length)] = random.integer(256);
      }
      writeFileSync(pathOf('damaged'), bytes);
      try {
        loadKeyStore(pathOf('damaged'), PASSWORD);
      } catch (error) {
        expect(error).toBeInstanceOf(KeyStoreError);
        expect((error as Error).message).toMatch(/damaged: /);
      }
    }
  });
});
