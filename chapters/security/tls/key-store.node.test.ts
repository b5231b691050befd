import { Buffer } from 'node:buffer';
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { loadKeyStore, loadTrustStore } from '#security/tls/key-store.node.js';
import { KeyStoreError } from '#security/tls/key-store-contents.js';
import { subjectOf } from '#security/tls/x500-name.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { CertificateAuthority } from '#testing/fixtures/certificates.node.js';
import { describeWithPeers } from '#testing/harness/describe-servers.js';
import { keytool } from '#testing/peers/java.node.js';
import { peers } from '#testing/peers/peers.node.js';
import { runProgram } from '#testing/processes/child-process.node.js';

const authority = new CertificateAuthority();
const zoo1 = authority.issue('CN=zoo1,O=Example');
const folder = mkdtempSync(join(tmpdir(), 'zoowalk-keys-'));
const PASSWORD = 'correct horse';
afterAll(() => rmSync(folder, { recursive: true }));

const at = (name: string): string => join(folder, name);

function expectKeyOf({ key, cert }: { readonly key: string; readonly cert: string }, subject: string): void {
  const own = new X509Certificate(cert);
  expect(own.checkPrivateKey(createPrivateKey(key))).toBe(true);
  expect(subjectOf(own.raw)).toBe(subject);
}

describe('a PEM file', () => {
  test('holds an encrypted key and certificates in any order', () => {
    const encrypted = createPrivateKey(zoo1.key).export({
      type: 'pkcs8',
      format: 'pem',
      cipher: 'aes-256-cbc',
      passphrase: PASSWORD,
    });
    writeFileSync(at('zoo1.pem'), `${zoo1.cert}${encrypted}${authority.cert}`);
    const read = loadKeyStore(at('zoo1.pem'), PASSWORD);
    expectKeyOf(read, 'CN=zoo1,O=Example');
    expect(read.cert).toBe(zoo1.cert + authority.cert);
    expect(() => loadKeyStore(at('zoo1.pem'), 'wrong')).toThrow(
      `${at('zoo1.pem')}: cannot read the private key; check the password`,
    );
    expect(loadTrustStore(at('zoo1.pem'), '')).toEqual([zoo1.cert, authority.cert]);
  });
});

describeWithPeers([peers.apacheServer], 'a Java key store', () => {
  const TYPES = ['PKCS12', 'JKS'] as const;
  beforeAll(async () => {
    writeFileSync(at('ca.pem'), authority.cert);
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
      await keytool('-genkeypair', ...key, '-keystore', at(`${type}.keys`), ...common);
      await keytool('-importcert', '-alias', 'ca', '-file', at('ca.pem'), '-keystore', at(`${type}.trust`), ...common);
    }
  });

  test.each(TYPES)('in %s format yields its private key', (type) => {
    expectKeyOf(loadKeyStore(at(`${type}.keys`), PASSWORD), 'CN=zoo2,O=Example\\, Inc.,C=DE');
    expect(() => loadKeyStore(at(`${type}.keys`), 'wrong')).toThrow(`${at(`${type}.keys`)}: wrong password`);
    expect(() => loadTrustStore(at(`${type}.keys`), PASSWORD)).toThrow('the trust store has no trusted certificate');
  });

  test.each(TYPES)('in %s format yields its trusted certificates', (type) => {
    expect(loadTrustStore(at(`${type}.trust`), PASSWORD)).toEqual([authority.cert]);
    expect(() => loadTrustStore(at(`${type}.trust`), 'wrong')).toThrow(`${at(`${type}.trust`)}: wrong password`);
    expect(() => loadKeyStore(at(`${type}.trust`), PASSWORD)).toThrow('the key store has no private key');
  });

  test('written by OpenSSL yields the whole certificate chain', async () => {
    writeFileSync(at('all.pem'), zoo1.key + authority.cert + zoo1.cert);
    const args = ['pkcs12', '-export', '-in', at('all.pem'), '-out', at('zoo1.p12'), '-passout', `pass:${PASSWORD}`];
    expect(await runProgram('/usr/bin/openssl', args)).toMatchObject({ exitCode: 0 });
    const read = loadKeyStore(at('zoo1.p12'), PASSWORD);
    expectKeyOf(read, 'CN=zoo1,O=Example');
    expect(read.cert).toBe(zoo1.cert + authority.cert);
    expect(createPublicKey(read.key).equals(createPublicKey(zoo1.key))).toBe(true);
  });

  test.each(TYPES)('in %s format, when corrupted, either loads or fails with an error that names the file', (type) => {
    const whole = readFileSync(at(`${type}.keys`));
    const random = new SeededRandom(11);
    for (let i = 0; i < 200; i++) {
      const bytes = Buffer.from(whole.subarray(0, i % 2 === 0 ? whole.length : random.integer(whole.length)));
      for (let changes = 0; changes < 3 && bytes.length > 0; changes++) {
        bytes[random.integer(bytes.length)] = random.integer(256);
      }
      writeFileSync(at('damaged'), bytes);
      try {
        loadKeyStore(at('damaged'), PASSWORD);
      } catch (error) {
        expect(error).toBeInstanceOf(KeyStoreError);
        expect((error as Error).message).toMatch(/damaged: /);
      }
    }
  });
});
