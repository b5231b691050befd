/** Tests which certificates a trust store admits, on both sides of a connection. */
import { Buffer } from 'node:buffer';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { TLS_PROTOCOLS, type TlsProtocol } from '#security/tls/tls-config.js';
import { TlsKeys } from '#security/tls/tls-keys.node.js';
import { TlsNetwork } from '#security/tls/tls-network.node.js';
import { CertificateAuthority, type CertificateOptions, type KeyAndCert } from '#tests/fixtures/certificates.node.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';

const directory = suiteDirectory();

const log = SILENT_LOG;
const SUBJECT = 'CN=localhost';
const authority = new CertificateAuthority('CN=a CA that is not trusted');
const selfSigned = (options: CertificateOptions = {}): KeyAndCert =>
  authority.issue(SUBJECT, { ...options, isSelfSigned: true });
const [first, second, third] = [selfSigned(), selfSigned(), selfSigned()];
const expired = selfSigned({ isExpired: true });
const otherHost = selfSigned({ hosts: ['10.0.0.1'] });
const issued = authority.issue(SUBJECT);
const expiredIssued = authority.issue(SUBJECT, { isExpired: true });
const trusted = [first, expired, second, otherHost, third, issued, expiredIssued];

let fileCount = 0;
function keysOf({ key, cert }: KeyAndCert, protocol: TlsProtocol, anchors: readonly KeyAndCert[] = trusted) {
  const store = (text: string) => {
    const path = join(directory, `${fileCount++}.pem`);
    writeFileSync(path, text);
    return { path, password: '', passwordPath: '' };
  };
  const trustStore = store(anchors.map((anchor) => anchor.cert).join(''));
  const config = { keyStore: store(key + cert), trustStore, protocols: [protocol], cipherSuites: [], isReloaded: true };
  return Object.assign(new TlsKeys(config, log), { trustStorePath: trustStore.path });
}

async function listen(keys: TlsKeys) {
  const rules = {
    clientAuth: 'need',
    verifiesClientHost: true,
    handshakeTimeoutMs: 60_000,
    allowsPlaintext: false,
  } as const;
  const listener = await new TlsNetwork(log, { keys, rules }).listen({ host: '127.0.0.1', port: 0 }, (connection) => {
    connection.setHandler({ data() {}, closed() {} });
    connection.write(Buffer.from('welcome'));
    connection.end();
  });
  const admits = (client: TlsKeys): Promise<boolean> =>
    new Promise((resolve) => {
      const handler = { data: () => resolve(true), closed: () => resolve(false) };
      new TlsNetwork(log, { keys: client }).connect(listener.address, handler);
    });
  return { admits, [Symbol.asyncDispose]: () => listener.close() };
}

describe.each(TLS_PROTOCOLS)('with %s, a trust store whose certificates have equal subjects', (protocol) => {
  test.each([
    ['admits its first certificate', first, true],
    ['admits its second certificate', second, true],
    ['admits its third certificate', third, true],
    ['admits a listed certificate without its CA', issued, true],
    ['refuses an unlisted self-signed certificate', selfSigned(), false],
    ['refuses another certificate from the CA of a listed one', authority.issue(SUBJECT), false],
    [
      'refuses a certificate whose issuer only has a listed name',
      new CertificateAuthority(SUBJECT).issue('CN=a'),
      false,
    ],
    ['refuses a listed self-signed certificate that has expired', expired, false],
    ['refuses a listed CA-signed certificate that has expired', expiredIssued, false],
    ['refuses a listed certificate for another host', otherHost, false],
  ])('%s', async (_, peer, isAdmitted) => {
    await using server = await listen(keysOf(first, protocol));
    expect(await server.admits(keysOf(peer, protocol)), 'as a client').toBe(isAdmitted);
    await using peerServer = await listen(keysOf(peer, protocol));
    expect(await peerServer.admits(keysOf(first, protocol)), 'as a server').toBe(isAdmitted);
  });

  test('admits exactly the listed certificates after a reload', async () => {
    const keys = keysOf(first, protocol, [first, second]);
    await using server = await listen(keys);
    const admitted = () => Promise.all([first, second, third].map((peer) => server.admits(keysOf(peer, protocol))));
    expect(await admitted()).toEqual([true, true, false]);
    writeFileSync(keys.trustStorePath, `# Without the second.\n${first.cert}${third.cert}`);
    expect(await admitted()).toEqual([true, false, true]);
  });
});
