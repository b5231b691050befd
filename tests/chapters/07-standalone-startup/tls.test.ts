import { once } from 'node:events';
import { readFileSync, rmSync, symlinkSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import tls from 'node:tls';
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, Perms } from '#06-network-protocol/znode/acls.js';
import { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import { readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { createClientNetworks } from '#08-cluster-startup/network/secure-networks.node.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { type StartServerOptions, startServer } from '#commands/server/start-server.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { connectRaw } from '#tests/clients/raw-connection.node.js';
import { CertificateAuthority, type KeyAndCert } from '#tests/fixtures/certificates.node.js';
import { siteText } from '#tests/harness/chapter-text.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { isWindows } from '#tests/harness/platform.node.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import { runZoowalk } from '#tests/processes/zoowalk-process.node.js';

const authority = new CertificateAuthority();
const dir = suiteDirectory();

async function expectClientToRefuse(ofServer: KeyAndCert, options: tls.ConnectionOptions): Promise<void> {
  const server = tls.createServer(ofServer).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const outcome = new Promise((resolve) => {
    server.on('secureConnection', (socket) => socket.on('error', () => {}).on('data', () => resolve('trusted')));
    server.on('connection', (socket) => socket.on('close', () => resolve('refused')));
  });
  const abort = new AbortController();
  const connecting = connect(`127.0.0.1:${(server.address() as AddressInfo).port}`, {
    tls: options,
    signal: abort.signal,
  });
  expect(await outcome).toBe('refused');
  abort.abort();
  await expect(connecting).rejects.toThrow();
  server.close();
}

const writeTempFile = (name: string, text: string): string => writeFileIn(dir, name, text);

const pemOf = ({ key, cert }: { readonly key: string; readonly cert: string }): string => key + cert;
const CONFIG = {
  secureClientPort: 0,
  'ssl.keyStore.location': writeTempFile('server.pem', pemOf(authority.issue('CN=zoo1'))),
  'ssl.trustStore.location': writeTempFile('ca.pem', authority.cert),
};
const start = (config: StartServerOptions['config'] = {}) =>
  startServer({ quiet: true, config: { ...CONFIG, '4lw.commands.whitelist': '*', ...config } });

const tlsOptionsFor = (name: string) => ({ ...authority.issue(name), ca: authority.cert });
const W1 = 'CN=w1,OU=payout,O=Example';

/** Returns the common name in the server's certificate. */
const serverCommonName = (port: number): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = tls.connect({ port, host: '127.0.0.1', ...tlsOptionsFor(W1), rejectUnauthorized: false }, () => {
      resolve(String(socket.getPeerCertificate().subject.CN));
      socket.destroy();
    });
    socket.once('error', reject);
  });

describe('a TLS client', () => {
  test("is authenticated as its certificate's subject, and x509 ACLs deny other clients", async () => {
    await using server = await start();
    const w1 = await connect(`127.0.0.1:${server.securePort}`, { tls: tlsOptionsFor(W1) });
    await w1.create('/payout', 'for alice', { acl: CREATOR_ALL_ACL });
    expect(await w1.getACL('/payout')).toMatchObject({ acl: [{ perms: Perms.all, id: { scheme: 'x509', id: W1 } }] });
    const w2 = await connect(`localhost:${server.securePort}`, { tls: tlsOptionsFor('CN=w2,OU=payout,O=Example') });
    const plain = await connect(server.connectString);
    for (const other of [w2, plain]) {
      await expect(other.getData('/payout')).rejects.toMatchObject({ code: ErrorCode.NoAuth });
    }
    await w1.setACL('/payout', [{ perms: Perms.read, id: { scheme: 'x509', id: 'CN=w2,OU=payout,O=Example' } }]);
    expect(String((await w2.getData('/payout')).data)).toBe('for alice');
    await expect(plain.getData('/payout')).rejects.toMatchObject({ code: ErrorCode.NoAuth });
    await Promise.all([w1, w2, plain].map((client) => client.close()));
    proves('SC-5');
    proves('TS-03');
  });

  test('bypasses ACLs if its subject is the superuser', async () => {
    await using server = await start({ 'X509AuthenticationProvider.superUser': 'CN=admin,O=Example' });
    const aliceOnlyAcl = [{ perms: Perms.all, id: { scheme: 'digest', id: 'alice:x' } }];
    const admin = await connect(`127.0.0.1:${server.securePort}`, { tls: tlsOptionsFor('CN=admin,O=Example') });
    const w1 = await connect(`127.0.0.1:${server.securePort}`, { tls: tlsOptionsFor(W1) });
    await w1.create('/payout', 'for alice', { acl: aliceOnlyAcl });
    await expect(w1.getData('/payout')).rejects.toMatchObject({ code: ErrorCode.NoAuth });
    expect(String((await admin.getData('/payout')).data)).toBe('for alice');
    await Promise.all([w1, admin].map((client) => client.close()));
  });

  test('can use the plaintext port with port unification', async () => {
    await using server = await start({ secureClientPort: -1, 'client.portUnification': true });
    const clients = await Promise.all([
      connect(server.connectString, { tls: tlsOptionsFor(W1) }),
      connect(server.connectString),
    ]);
    await clients[0].create('/payout', 'x'.repeat(500_000));
    expect((await clients[1].getData('/payout')).data).toHaveLength(500_000);
    await Promise.all(clients.map((client) => client.close()));
    expect(server.securePort).toBe(-1);
    proves('TS-02');
  });

  // Creating a symbolic link to a file requires a privilege on Windows.
  test.skipIf(isWindows)('sees a renewed server certificate without a server restart', async () => {
    const keyStore = writeTempFile('renewed.pem', pemOf(new CertificateAuthority('CN=old').issue('CN=zoo1')));
    await using server = await start({ 'ssl.keyStore.location': keyStore, 'client.certReload': true });
    const before = await connect(`127.0.0.1:${server.securePort}`, {
      tls: { ...tlsOptionsFor(W1), rejectUnauthorized: false },
    });
    expect(await serverCommonName(server.securePort)).toBe('zoo1');
    writeTempFile('renewed.pem', 'half written');
    expect(await serverCommonName(server.securePort)).toBe('zoo1');
    // A key store that cannot be read (a directory), then one on which stat fails (a symlink loop).
    for (const target of [dir, keyStore]) {
      rmSync(keyStore);
      symlinkSync(target, keyStore);
      expect(await serverCommonName(server.securePort)).toBe('zoo1');
    }
    rmSync(keyStore);
    writeTempFile('renewed.pem', pemOf(authority.issue('CN=zoo1 next year')));
    expect(await serverCommonName(server.securePort)).toBe('zoo1 next year');
    await before.close();
  });

  test('is accepted only if the trusted intermediate CA issued its certificate and it has not expired', async () => {
    const intermediateCa = new CertificateAuthority('CN=payout', authority);
    await using server = await start({ 'ssl.trustStore.location': writeTempFile('payout.pem', intermediateCa.cert) });
    const sendRuok = (credentials: KeyAndCert): Promise<string> => {
      const socket = tls.connect({ port: server.securePort, host: '127.0.0.1', ...credentials, ca: authority.cert });
      socket.write('ruok');
      return textOf(socket).catch(() => '');
    };
    const certificates = [intermediateCa.issue(W1), intermediateCa.issue(W1, { isExpired: true }), authority.issue(W1)];
    expect(await Promise.all(certificates.map(sendRuok))).toEqual(['imok', '', '']);
  });

  test('and the shell work with self-signed certificates that share their subject', async () => {
    const selfSigned = (): KeyAndCert => authority.issue('CN=localhost', { isSelfSigned: true });
    const [first, ofServer, ofClient] = [selfSigned(), selfSigned(), selfSigned()];
    const ca = [first, ofServer, ofClient].map(({ cert }) => cert);
    const trustStore = writeTempFile('self-signed.pem', ca.join(''));
    await using server = await start({
      'ssl.keyStore.location': writeTempFile('self-signed-server.pem', pemOf(ofServer)),
      'ssl.trustStore.location': trustStore,
    });
    const address = `localhost:${server.securePort}`;
    await using client = await connect(address, { tls: { ...ofClient, ca } });
    await client.create('/payout', 'for alice');
    const args = [
      '-Dzookeeper.client.secure=true',
      `-Dzookeeper.ssl.keyStore.location=${writeTempFile('self-signed-client.pem', pemOf(ofClient))}`,
      `-Dzookeeper.ssl.trustStore.location=${trustStore}`,
      ...['-server', address, 'get', '/payout'],
    ];
    expect(await runZoowalk(['cli', ...args])).toMatchObject({
      stdout: 'for alice\n',
    });
  });

  test.each([
    ['an unlisted self-signed certificate', true],
    ['a certificate from an intermediate CA whose root is not in ca', false],
  ])('refuses a server with %s', async (_, isSelfSigned) => {
    const intermediateCa = new CertificateAuthority('CN=payout', authority);
    const issue = (): KeyAndCert => intermediateCa.issue('CN=localhost', { isSelfSigned });
    const ca = [issue().cert, isSelfSigned ? issue().cert : intermediateCa.cert];
    await expectClientToRefuse(issue(), { ca });
  });

  test('is dropped before the handshake by a server that is not serving, if early drop is enabled', async () => {
    const earlyDropKey = 'netty.server.earlyDropSecureConnectionHandshakes';
    const world = realWorld();
    const properties = { ...CONFIG, secureClientPort: '0', dataDir: dir, clientPort: '0', [earlyDropKey]: 'true' };
    const configuration = readConfiguration({ properties }, { disk: world.disk, absolutePath: String });
    const cnxns = new ServerCnxnFactory(world, configuration.server, createClientNetworks(world, configuration));
    await cnxns.open();
    await expect(serverCommonName(cnxns.securePort)).rejects.toThrow();
    expect(cnxns.stats.handshakes.droppedEarly).toBe(1);
    await cnxns.close();
    await using server = await start({ [earlyDropKey]: true });
    expect(await serverCommonName(server.securePort)).toBe('zoo1');
  });

  test('fails immediately on invalid TLS options', async () => {
    await expect(connect('127.0.0.1:1', { tls: { key: 'no key', cert: 'none' } })).rejects.toThrow(
      /^tls: cannot load a key or certificate/,
    );
    await expect(connect('127.0.0.1:1', { tls: 'yes' as never })).rejects.toThrow(
      'tls must be true, false, or an options object',
    );
  });
});

test('mntr counts pending, refused and failed handshakes, and plaintext connections', async () => {
  await using server = await start({ 'netty.server.outstandingHandshake.limit': 1 });
  const mntr = () => sendFourLetterWord(server.port, 'mntr');
  const shows = (line: string) => eventually(line, async () => (await mntr()).includes(`zk_${line}\n`));
  expect(await mntr()).toContain('zk_non_mtls_local_conn_count\t1\n');
  using pending = await connectRaw(server.securePort);
  await shows('outstanding_tls_handshake\t1');
  using _refused = await connectRaw(server.securePort);
  await shows('tls_handshake_exceeded\t1');
  pending.sendBytes(new TextEncoder().encode('this is not TLS'));
  await shows('unsuccessful_handshake\t1');
  await shows('outstanding_tls_handshake\t0');
});

describe('the server fails to start', () => {
  const SECRET = 'correct horse';
  test.each([
    [{ 'ssl.keyStore.location': '' }, /^config\.secureClientPort is set, but ssl\.keyStore\.location is not: /],
    [
      { 'ssl.trustStore.location': '' },
      /^config\.secureClientPort is set, but ssl\.trustStore\.location is not: .* ssl\.clientAuth=none/,
    ],
    [{ 'ssl.keyStore.location': '/no/such/file' }, /^(\w:)?\/no\/such\/file: no such file$/],
    [
      { 'ssl.keyStore.location': writeTempFile('ca2.pem', authority.cert) },
      /ca2\.pem: the key store has no private key$/,
    ],
    [{ 'ssl.trustStore.location': writeTempFile('text', SECRET) }, /text: not a PEM, PKCS12 or JKS file; /],
    [{ 'ssl.keyStore.passwordPath': '/no/such/file' }, /^(\w:)?\/no\/such\/file: cannot read the password file$/],
    [{ 'ssl.ciphersuites': 'TLS_RSA_WITH_NULL_SHA' }, /^unknown cipher suite "TLS_RSA_WITH_NULL_SHA"; add one /],
    [{ 'ssl.clientAuth': 'maybe' }, /^config\.ssl\.clientAuth is "maybe", but must be one of need, want, none$/],
    [
      { 'ssl.enabledProtocols': 'TLSv1.1' },
      /^config\.ssl\.enabledProtocols is "TLSv1\.1", but must be TLSv1\.2, TLSv1\.3 or both/,
    ],
    [{ 'ssl.crl': true }, /^config\.ssl\.crl is set, but this server does not support certificate revocation checks/],
  ])('with %j, and reports the reason', async (config, message) => {
    const failure = await start({ 'ssl.keyStore.password': SECRET, ...config }).then(
      () => new Error('expected the server to fail, but it started'),
      (error: Error) => error,
    );
    expect(failure.message).toMatch(message);
    expect(failure.message).not.toContain(SECRET);
  });
});

test.skipIf(isWindows)('the commands in site/tls.md work', async () => {
  const page = siteText('tls.md').source;
  const blocks = [...page.matchAll(/```(\w+)\n([\s\S]*?)```/g)];
  const [commands = '', zooCfg = '', clientCfg = ''] = blocks
    .filter(([, language]) => language === 'sh' || language === 'properties')
    .map(([, , text]) => text);
  const setupResult = await runProgram('bash', ['-e'], { stdin: commands, cwd: dir });
  expect(setupResult.exitCode, setupResult.stderr).toBe(0);
  const lines = zooCfg
    .trim()
    .replaceAll(/=(?=[\w-]+\.pem)/g, `=${dir}/`)
    .split('\n');
  const { dataDir: _, ...config } = Object.fromEntries(lines.map((line) => line.split('=')));
  await using server = await startServer({ config: { ...config, secureClientPort: 0 } });

  const [ca, credentials] = ['server-ca.pem', 'w1.pem'].map((name) => readFileSync(join(dir, name)));
  const client = await connect(`localhost:${server.securePort}`, {
    tls: { ca, cert: credentials, key: credentials } as tls.ConnectionOptions,
  });
  await client.create('/payout', 'for alice', { acl: CREATOR_ALL_ACL });
  const [entry] = (await client.getACL('/payout')).acl;
  expect(page).toContain(`\`x509:${entry?.id.id}\``);
  await client.close();

  writeTempFile('client.cfg', clientCfg);
  const args = [
    'cli',
    '-client-configuration',
    'client.cfg',
    '-server',
    `localhost:${server.securePort}`,
    'get',
    '/payout',
  ];
  expect(await runZoowalk(args, { cwd: dir })).toMatchObject({
    stdout: 'for alice\n',
  });
});

describe('the allowed TLS versions and cipher suites', () => {
  const versionsOf = async (config: StartServerOptions['config']): Promise<string[]> => {
    await using server = await start(config);
    const accepted: string[] = [];
    for (const version of ['TLSv1.2', 'TLSv1.3'] as const) {
      const versions = { minVersion: version, maxVersion: version };
      const socket = tls.connect({ port: server.securePort, host: '127.0.0.1', ...tlsOptionsFor(W1), ...versions });
      socket.write('ruok');
      if ((await textOf(socket).catch(() => '')) === 'imok') accepted.push(version);
    }
    return accepted;
  };

  test.each([
    [{}, ['TLSv1.2', 'TLSv1.3']],
    [{ 'ssl.protocol': 'TLSv1.3' }, ['TLSv1.3']],
    [{ 'ssl.protocol': 'TLSv1.2', 'ssl.enabledProtocols': 'TLSv1.3' }, ['TLSv1.3']],
    [{ 'zookeeper.ssl.enabledProtocols': 'TLSv1.3,TLSv1.1' }, ['TLSv1.3']],
    [{ 'ssl.ciphersuites': 'SSL_RSA_WITH_3DES_EDE_CBC_SHA,TLS_AES_128_GCM_SHA256' }, ['TLSv1.3']],
    [
      {
        'ssl.ciphersuites':
          'TLS_EMPTY_RENEGOTIATION_INFO_SCSV,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
      },
      ['TLSv1.2'],
    ],
  ])('%j allows %j', async (config, versions) => {
    expect(await versionsOf(config)).toEqual(versions);
    proves('CF-82');
  });
});

describeWithPeers([peers.apacheServer], 'a client with a pfx file from openssl', () => {
  test('does not trust the intermediate CA in that file', async () => {
    const issuer = new CertificateAuthority('CN=payout', authority);
    const { key, cert } = issuer.issue('CN=w1');
    const path = join(dir, 'client.p12');
    const args = ['-in', writeTempFile('chain.pem', key + cert + issuer.cert), '-out', path, '-passout', 'pass:secret'];
    expect(await runProgram('openssl', ['pkcs12', '-export', ...args])).toMatchObject({ exitCode: 0 });
    const ca = ['CN=one', 'CN=other'].map((name) => new CertificateAuthority(name).cert);
    await expectClientToRefuse(issuer.issue('CN=localhost'), { pfx: readFileSync(path), passphrase: 'secret', ca });
  });
});
