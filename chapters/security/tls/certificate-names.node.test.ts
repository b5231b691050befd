import { X509Certificate } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CertificateNames } from '#security/tls/certificate-names.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';

const authority = new CertificateAuthority();
const namesOf = (hosts: readonly string[], subject = 'CN=common.example'): CertificateNames =>
  new CertificateNames(new X509Certificate(authority.issue(subject, { hosts }).cert).raw);

test.each([
  [['zoo1', 'zoo2.example'], 'ZOO2.example', true],
  [['zoo1.example'], 'zoo1.example.', true],
  [['zoo1.example'], 'zoo1', false],
  [['*.zk.example'], 'zoo1.zk.example', true],
  [['*.zk.example'], 'a.zoo1.zk.example', false],
  [['*.zk.example'], 'zk.example', false],
  [['zoo*.example'], 'zoo1.example', true],
  [['zoo*.example'], 'w1.example', false],
  [['zoo*oo'], 'zoo', false],
  [['10.0.0.1'], '10.0.0.1', true],
  [['10.0.0.1'], '10.0.0.11', false],
  [['10.0.0.1'], 'fe80::1%eth0', false],
  [['*.0.0.1'], '10.0.0.1', false],
  [['w1, DNS:zoo1, DNS:w2'], 'zoo1', false],
  [['zoo1\0.w1'], 'zoo1', false],
  [['w1'], 'common.example', false],
  [['10.0.0.1'], 'common.example', false],
  [[], 'common.example', true],
  [[], 'zoo1', false],
])('SANs %j match the host %s: %s', (hosts, host, expected) => {
  expect(namesOf(hosts).includes(host)).toBe(expected);
});

test('only the most specific common name counts', () => {
  const names = namesOf([], 'CN=w1,CN=zoo1');
  expect([names.includes('w1'), names.includes('zoo1'), String(names)]).toEqual([true, false, 'CN=w1']);
  expect(String(namesOf([], 'O=Example'))).toBe('no host');
});

test('no punctuation in a SAN makes it match another host or break a log line', async () => {
  const piece = fc.constantFrom('zoo1', 'DNS:', ', ', ',', '"', '\\', '\0', '\n', ' ', 'IP Address:');
  const san = fc.array(piece, { minLength: 2, maxLength: 8 }).map((pieces) => pieces.join(''));
  const holds = (name: string): boolean => {
    const names = namesOf([name]);
    return !names.includes('zoo1') && !String(names).includes('\n');
  };
  await fc.assert(fc.property(san, holds), { numRuns: 200 });
});
