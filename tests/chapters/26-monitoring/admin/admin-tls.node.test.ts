/** Tests the admin server with TLS: HTTPS only, port unification and client certificates. */
import { Buffer } from 'node:buffer';
import http from 'node:http';
import https from 'node:https';
import { expect, onTestFinished, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { suiteDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';

const authority = new CertificateAuthority();
const dir = suiteDirectory();

const file = (name: string, text: string): string => writeFileIn(dir, name, text);

const serverIdentity = authority.issue('CN=zoo1');
const KEY_STORE = { 'ssl.quorum.keyStore.location': file('zoo1.pem', serverIdentity.key + serverIdentity.cert) };
const TRUST_STORE = { 'ssl.quorum.trustStore.location': file('ca.pem', authority.cert) };

interface RequestSpec {
  readonly scheme: 'http' | 'https';
  readonly options?: https.RequestOptions;
  readonly body?: Buffer;
}

/** Starts a server. The returned `ask` sends an admin request and resolves to its status and body. */
async function start(config: Readonly<Record<string, string | number | boolean>>) {
  const port = await freePort();
  const admin = { 'admin.serverPort': port, 'admin.serverAddress': '127.0.0.1', 'admin.rateLimiterIntervalInMS': 0 };
  const server = await startServer({ quiet: true, config: { ...admin, ...config } });
  onTestFinished(() => server.close());
  const ask = (
    path: string,
    { scheme, options = {}, body }: RequestSpec,
  ): Promise<readonly [number | undefined, Buffer]> =>
    new Promise((resolve, reject) => {
      const to = { host: '127.0.0.1', port, path, method: body ? 'POST' : 'GET', agent: false, ...options };
      const request = (scheme === 'https' ? https : http).request({ ca: authority.cert, ...to }, async (response) => {
        const chunks: Buffer[] = [];
        for await (const chunk of response) chunks.push(chunk as Buffer);
        resolve([response.statusCode, Buffer.concat(chunks)]);
      });
      request.once('error', reject);
      request.end(body);
    });
  return { server, ask };
}

test('admin.forceHttps accepts only HTTPS, and admin.portUnification accepts HTTP too', async () => {
  const secure = await start({ ...KEY_STORE, 'admin.forceHttps': true });
  expect((await secure.ask('/commands/ruok', { scheme: 'https' }))[0]).toBe(200);
  await expect(secure.ask('/commands/ruok', { scheme: 'http' })).rejects.toThrow();

  const { server, ask } = await start({
    ...KEY_STORE,
    'admin.portUnification': true,
    'DigestAuthenticationProvider.superDigest': generateDigest('root:secret'),
  });
  const client = await connect(server.connectString);
  // Large enough to span several chunks in both directions.
  const data = Buffer.alloc(0x8_0000, 'x');
  await client.create('/payout', data);
  const headers = { Authorization: 'digest root:secret' };
  for (const scheme of ['http', 'https'] as const) {
    const [status, body] = await ask('/commands/snapshot', { scheme, options: { headers } });
    expect([status, body.length > data.length]).toEqual([200, true]);
    await client.delete('/payout');
    expect((await ask('/commands/restore', { scheme, options: { headers }, body }))[0]).toBe(200);
    // The restore closed the connection, and the client may not have noticed yet.
    await client.sync().catch(() => {});
    expect((await client.getData('/payout')).data?.length).toBe(data.length);
  }
  await client.close();
});

test('x509 authorization uses the client certificate', async () => {
  const clientPortTls = {
    'ssl.keyStore.location': file('clients.pem', serverIdentity.key + serverIdentity.cert),
    'ssl.clientAuth': 'want',
  };
  const trust = { ...TRUST_STORE, 'ssl.trustStore.location': file('clients-ca.pem', authority.cert) };
  const needed = { 'admin.forceHttps': true, 'admin.needClientAuth': true, secureClientPort: 0, clientPort: 0 };
  const { server, ask } = await start({ ...KEY_STORE, ...clientPortTls, ...trust, ...needed });
  const client = await connect(server.connectString);
  await client.setACL('/', [{ perms: Perms.all, id: { scheme: 'x509', id: 'CN=admin' } }]);
  await client.close();
  const as = (name: string, signer = authority): RequestSpec => {
    const headers = { Authorization: 'x509' };
    return { scheme: 'https', options: { ...signer.issue(name), headers } };
  };
  expect((await ask('/commands/snapshot', as('CN=admin')))[0]).toBe(200);
  expect((await ask('/commands/snapshot', as('CN=w1')))[0]).toBe(403);
  await expect(ask('/commands/ruok', { scheme: 'https' })).rejects.toThrow();
  await expect(ask('/commands/ruok', as('CN=admin', new CertificateAuthority('CN=another')))).rejects.toThrow();
});

test('an incomplete TLS configuration disables the admin server but not the client port', async () => {
  for (const config of [
    { 'admin.forceHttps': true },
    { 'admin.portUnification': true, ...KEY_STORE, 'admin.needClientAuth': true },
    { 'admin.needClientAuth': true },
    { 'admin.forceHttps': true, 'ssl.quorum.keyStore.location': file('no.pem', 'no key') },
  ]) {
    const { server, ask } = await start(config);
    for (const scheme of ['http', 'https'] as const) {
      await expect(ask('/commands/ruok', { scheme })).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    }
    await (await connect(server.connectString)).close();
  }
});
