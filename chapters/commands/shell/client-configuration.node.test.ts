/** Tests that the shell enforces or refuses each security setting. */
import { writeFileSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { readClientConfiguration } from '#commands/shell/client-configuration.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { enterDirectory } from '#tests/harness/temp-directories.node.js';

beforeEach(() => enterDirectory());

const SECURE = '-Dzookeeper.client.secure=true';

function read(flags: string) {
  const warnings: string[] = [];
  const options = readClientConfiguration(null, new Map(), { CLIENT_JVMFLAGS: flags }, (text) => warnings.push(text));
  return { ...options, warnings };
}

test.each([
  ['zookeeper.ssl.crl', 'true', 'false'],
  ['zookeeper.ssl.ocsp', 'TRUE', 'false'],
  ['com.sun.net.ssl.checkRevocation', 'true', 'false'],
  ['zookeeper.ssl.context.supplier.class', 'com.example.Supplier', ''],
])('%s=%s is refused with TLS', (name, on, off) => {
  expect(() => read(`${SECURE} -D${name}=${on}`)).toThrow(`${name} is `);
  expect(read(`${SECURE} -D${name}=${off}`).tls).toBeTruthy();
  expect(read(`-D${name}=${on}`).tls).toBe(false);
});

test.each([
  ['TLSv1.2', 'TLSv1.3', 'TLSv1.3'],
  ['TLSv1.3', 'TLSv1.2', 'TLSv1.2'],
  ['TLSv1.3', '', 'TLSv1.3'],
])('protocol=%s with enabledProtocols=%s allows only %s', (protocol, enabled, version) => {
  const { tls } = read(`${SECURE} -Dzookeeper.ssl.protocol=${protocol} -Dzookeeper.ssl.enabledProtocols=${enabled}`);
  expect(tls).toMatchObject({ minVersion: version, maxVersion: version });
});

test('an unsupported cipher suite is skipped with a warning', () => {
  expect(read(`${SECURE} -Dzookeeper.ssl.ciphersuites=TLS_RSA_WITH_NULL_SHA,TLS_AES_128_GCM_SHA256`)).toMatchObject({
    tls: { ciphers: 'TLS_AES_128_GCM_SHA256', minVersion: 'TLSv1.3' },
    warnings: ['skipping the cipher suites that Node.js does not support: TLS_RSA_WITH_NULL_SHA'],
  });
});

test.each(['utf8', 'utf16le'] as const)('a file in %s with a byte order mark turns on TLS', (encoding) => {
  writeFileSync('client.cfg', Buffer.from('\ufeffzookeeper.client.secure=true\r\n', encoding));
  expect(readClientConfiguration('client.cfg', new Map(), {}).tls).toBeTruthy();
});

test('a file in UTF-16 without a byte order mark is refused', () => {
  writeFileSync('client.cfg', Buffer.from('zookeeper.client.secure=true\r\n', 'utf16le'));
  expect(() => readClientConfiguration('client.cfg', new Map(), {})).toThrow('client.cfg, line 1 has a NUL character');
});

test.each(['client.secure', 'ssl.hostnameVerification'])('a misspelled value does not turn %s off', (key) => {
  const overrides = new Map([['zookeeper.client.secure', 'true']]).set(`zookeeper.${key}`, 'yes');
  expect(() => readClientConfiguration(null, overrides)).toThrow(`${key} is "yes", but must be true or false`);
});

test("Java's default trust store replaces the public CAs", () => {
  writeFileSync('ca.pem', new CertificateAuthority().cert);
  expect(read(`${SECURE} -Djavax.net.ssl.trustStore=ca.pem`).tls).toMatchObject({ ca: [expect.any(String)] });
});

test('fips-mode rules out a DIGEST-MD5 login', () => {
  writeFileSync('jaas.conf', 'Client { a.Module required username="a" password="b"; };');
  const jaas = '-Djava.security.auth.login.config=file:jaas.conf';
  expect(read(jaas).sasl).toEqual({ username: 'a', password: 'b' });
  expect(() => read(`${jaas} -Dzookeeper.fips-mode=true`)).toThrow('zookeeper.fips-mode is true, which disables');
});

test('an unreadable JAAS file in the environment is an error that names the way around it', () => {
  const jaas = '-Djava.security.auth.login.config=missing.conf';
  expect(() => read(jaas)).toThrow('-Dzookeeper.sasl.client=false skips it');
  expect(read(`${jaas} -Dzookeeper.sasl.client=false`).sasl).toBeUndefined();
});
