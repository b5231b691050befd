import { Buffer } from 'node:buffer';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as asn1 from 'asn1js';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { childAt, childrenOf, contentOf, type DerValue, encodingOf, readDer, tagOf } from '#security/tls/der.js';
import { loadKeyStore, loadTrustStore } from '#security/tls/key-store.node.js';
import { Pkcs12Password } from '#security/tls/pkcs12-password.node.js';
import {
  CERT_MANAGER_PROFILES,
  certManagerKeyStore,
  certManagerTrustStore,
  CERT_MANAGER_PASSWORD as PASSWORD,
} from '#tests/fixtures/cert-manager-stores.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { keytool } from '#tests/peers/java.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';

const directory = suiteDirectory();

let fileCount = 0;
const newPath = (): string => join(directory, `${fileCount++}`);
function fileWith(content: Buffer | string): string {
  const path = newPath();
  writeFileSync(path, content);
  return path;
}

const subjectsOf = (pem: string): string[] =>
  pem.split(/(?=-----BEGIN)/).map((certificate) => new X509Certificate(certificate).subject);

const WRONG_PASSWORD = 'wrong password, or the file is corrupt';

describe.each(CERT_MANAGER_PROFILES)("cert-manager's profile %s", (profile) => {
  const [keyStore, trustStore] = [certManagerKeyStore(profile), certManagerTrustStore(profile)];

  test('yields the key, its chain and the trusted root', () => {
    const { key, cert } = loadKeyStore(keyStore, PASSWORD)[0];
    expect(new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))).toBe(true);
    expect(subjectsOf(cert)).toEqual([`CN=${profile}`, 'CN=test issuer', 'CN=test root']);
    expect(loadTrustStore(trustStore, PASSWORD).flatMap(subjectsOf)).toEqual(['CN=test root']);
  });

  test.each(['wrong', ''])('rejects the password "%s"', (password) => {
    expect(() => loadKeyStore(keyStore, password)).toThrow(`${keyStore}: ${WRONG_PASSWORD}`);
    expect(() => loadTrustStore(trustStore, password)).toThrow(`${trustStore}: ${WRONG_PASSWORD}`);
  });
});

test.each(['', 'unused'])('a trust store without encryption or a MAC loads with the password "%s"', (password) => {
  expect(loadTrustStore(certManagerTrustStore('Passwordless'), password).flatMap(subjectsOf)).toEqual(['CN=test root']);
});

test('a BER file with indefinite lengths and segmented strings, as Bouncy Castle writes, loads', () => {
  const indefinite = (tag: number, parts: readonly Buffer[]): Buffer =>
    Buffer.concat([Buffer.from([tag | 0x20, 0x80]), ...parts, Buffer.alloc(2)]);
  const segments = (bytes: Buffer): Buffer[] =>
    [bytes.subarray(0, 100), bytes.subarray(100)].map((valueHex) =>
      Buffer.from(new asn1.OctetString({ valueHex }).toBER()),
    );
  const toBer = (value: DerValue): Buffer => {
    if (value.idBlock.isConstructed) return indefinite(tagOf(value), childrenOf(value).map(toBer));
    const content = contentOf(value);
    if (content.length < 200) return encodingOf(value);
    const isNested = content[0] === 0x30 && content[1] === 0x82;
    return indefinite(tagOf(value), segments(isNested ? toBer(readDer(content)) : content));
  };
  const original = certManagerKeyStore('LegacyRC2');
  // The MAC would no longer match.
  const withoutMac = childrenOf(readDer(readFileSync(original))).slice(0, 2);
  const path = fileWith(indefinite(0x30, withoutMac.map(toBer)));
  expect(loadKeyStore(path, PASSWORD)[0]).toEqual(loadKeyStore(original, PASSWORD)[0]);
});

test('a corrupt file yields the original certificates or an error that names the file', async () => {
  const original = readFileSync(certManagerTrustStore('LegacyRC2'));
  const expected = loadTrustStore(certManagerTrustStore('LegacyRC2'), PASSWORD);
  const path = newPath();
  await fc.assert(
    fc.property(fc.nat(original.length - 1), fc.nat(255), fc.boolean(), (index, byte, isTruncated) => {
      writeFileSync(
        path,
        isTruncated ? original.subarray(0, index) : Buffer.from(original).fill(byte, index, index + 1),
      );
      let loaded = expected;
      try {
        loaded = loadTrustStore(path, PASSWORD);
      } catch (error) {
        expect(String(error)).toContain(`KeyStoreError: ${path}: `);
      }
      expect(loaded).toEqual(expected);
    }),
    { numRuns: 300 },
  );
});

describe('iteration counts', () => {
  const sequence = (...value: asn1.BaseBlock[]): asn1.Sequence => new asn1.Sequence({ value });
  const id = (value: string): asn1.ObjectIdentifier => new asn1.ObjectIdentifier({ value });
  const bytes = new asn1.OctetString({ valueHex: Buffer.alloc(16) });
  const decode = (value: asn1.BaseBlock): DerValue => readDer(Buffer.from(value.toBER()));
  const decrypt = (password: Pkcs12Password, algorithm: asn1.Sequence): unknown =>
    password.decrypt(decode(algorithm), Buffer.alloc(16), readDer);
  const uses: Record<string, (password: Pkcs12Password, count: asn1.Integer) => unknown> = {
    'the MAC': (password, count) =>
      password.matchesMac(decode(sequence(sequence(sequence(id('1.3.14.3.2.26')), bytes), bytes, count)), Buffer.of()),
    RC2: (password, count) => decrypt(password, sequence(id('1.2.840.113549.1.12.1.6'), sequence(bytes, count))),
    PBES2: (password, count) => {
      const derivation = sequence(id('1.2.840.113549.1.5.12'), sequence(bytes, count));
      const cipher = sequence(id('2.16.840.1.101.3.4.1.42'), bytes);
      return decrypt(password, sequence(id('1.2.840.113549.1.5.13'), sequence(derivation, cipher)));
    },
  };

  test.each(Object.entries(uses))('of %s are limited, singly and in total', (_, use) => {
    const count = (value: number): asn1.Integer => new asn1.Integer({ value });
    expect(() => use(new Pkcs12Password('a'), count(5_000_001))).toThrow('5000001 exceeds the limit of 5000000');
    expect(() => use(new Pkcs12Password('a'), count(0))).toThrow('invalid iteration count');
    const password = new Pkcs12Password('a', 25);
    use(password, count(10));
    expect(() => use(password, count(20))).toThrow('too many iterations in total');
  });
});

describeWithPeers([peers.apacheServer], 'a PKCS12 file', () => {
  const root = new CertificateAuthority('CN=root');
  const issuer = new CertificateAuthority('CN=issuer', root);
  const own = issuer.issue('CN=zoo1');
  const expected = { key: own.key, cert: own.cert + issuer.cert + root.cert };

  async function exportWithOpenSsl(options: string, password: string, pem = own.key + root.cert + expected.cert) {
    const path = newPath();
    const args = ['-in', fileWith(pem), '-out', path, '-passout', `file:${fileWith(`${password}\n`)}`];
    const result = await runProgram('openssl', ['pkcs12', '-export', ...args, ...options.split(' ')]);
    expect(result).toMatchObject({ exitCode: 0 });
    return path;
  }

  test.each([
    '-legacy',
    '-legacy -descert -nomaciter',
    '-legacy -nomac -certpbe PBE-SHA1-RC2-40',
    '-legacy -certpbe PBE-SHA1-RC2-128 -keypbe PBE-SHA1-RC2-40 -macalg sha224',
    '-certpbe PBE-SHA1-2DES -keypbe PBE-SHA1-2DES -macalg sha384',
    '-certpbe aes-128-cbc -keypbe camellia-256-cbc -macalg sha512',
    '-certpbe aria-128-cbc -keypbe aria-256-cbc',
    '-certpbe NONE -keypbe NONE',
    '-nomac',
  ])('from openssl pkcs12 -export %s loads with its password only', async (options) => {
    for (const password of [PASSWORD, '', 'pässwörd 密码 🔑', 'long'.repeat(40)]) {
      const path = await exportWithOpenSsl(options, password);
      expect(loadKeyStore(path, password)[0], password).toEqual(expected);
      expect(() => loadKeyStore(path, 'wrong')).toThrow(`${path}: ${WRONG_PASSWORD}`);
    }
  });

  test.each(['-legacy', '-nomac'])('(%s) loads when one side has read a UTF-8 password as Latin-1', async (options) => {
    const [password, misread] = ['pässwörd', Buffer.from('pässwörd').toString('latin1')];
    expect(loadKeyStore(await exportWithOpenSsl(options, password), misread)[0]).toEqual(expected);
    expect(loadKeyStore(await exportWithOpenSsl(options, misread), password)[0]).toEqual(expected);
  });

  test('with RC4 is refused with the command that converts it', async () => {
    const path = await exportWithOpenSsl('-legacy -certpbe PBE-SHA1-RC4-128', PASSWORD);
    expect(() => loadKeyStore(path, PASSWORD)).toThrow(/1\.12\.1\.1 is not supported.*keytool -importkeystore/);
  });

  test("leaves a certificate that only shares the issuer's name out of the chain", async () => {
    const pem = own.key + own.cert + new CertificateAuthority('CN=issuer').cert + issuer.cert + root.cert;
    expect(loadKeyStore(await exportWithOpenSsl('-legacy', PASSWORD, pem), PASSWORD)[0]).toEqual(expected);
  });

  test("in the format of Java 8's keytool can be both key store and trust store", async () => {
    const path = newPath();
    const store = ['-J-Dkeystore.pkcs12.legacy', '-keystore', path, '-storepass', PASSWORD, '-noprompt'];
    await keytool('-genkeypair', '-alias', 'own', '-dname', 'CN=zoo1', '-keyalg', 'EC', ...store);
    await keytool('-importcert', '-alias', 'ca', '-file', fileWith(root.cert), ...store);
    expect(contentOf(childAt(readDer(readFileSync(path)), 2, 0, 1)), 'the MAC uses SHA-1').toHaveLength(20);
    expect(subjectsOf(loadKeyStore(path, PASSWORD)[0].cert)).toEqual(['CN=zoo1']);
    expect(loadTrustStore(path, PASSWORD)).toEqual([root.cert]);
  });
});
