import { Buffer } from 'node:buffer';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Network } from '#00-introduction/world.js';
import { peerConfig } from '#08-cluster-startup/config/peer-config.js';
import { createQuorumNetwork } from '#08-cluster-startup/network/secure-networks.node.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/server-id.js';
import { encodeInitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import type { TlsConfig } from '#security/tls/tls-config.js';
import { CertificateAuthority } from '#testing/fixtures/certificates.node.js';

const dir = mkdtempSync(join(tmpdir(), 'zoowalk-networks-'));
afterAll(() => rmSync(dir, { recursive: true }));
const authority = new CertificateAuthority();
const { key, cert } = authority.issue('CN=a server');
const storeOf = (name: string, text: string): TlsConfig['keyStore'] => {
  writeFileSync(join(dir, name), text);
  return { path: join(dir, name), password: '', passwordPath: '' };
};

const log = { info() {}, warn() {}, error() {} };
const quorumTls: TlsConfig = {
  keyStore: storeOf('own.pem', key + cert),
  trustStore: storeOf('ca.pem', authority.cert),
  protocols: ['TLSv1.2', 'TLSv1.3'],
  cipherSuites: [],
  clientAuth: 'need',
  verifiesServerHost: true,
  verifiesClientHost: true,
  isReloaded: false,
  handshakeTimeoutMs: 60_000,
};
const server = (sslQuorum: boolean, portUnification: boolean): Network =>
  createQuorumNetwork(realWorld({ log }), {
    peer: peerConfig({ sslQuorum, portUnification }),
    quorum: parseQuorum('server.1=127.0.0.1:2888:3888', 'a test'),
    quorumTls: sslQuorum || portUnification ? quorumTls : null,
  });

async function canTalk(from: Network, to: Network): Promise<boolean> {
  const listener = await to.listen({ host: '127.0.0.1', port: 0 }, (connection) =>
    connection.setHandler({ data: (chunk) => void connection.write(Buffer.from(chunk)), closed: () => {} }),
  );
  const hasReply = await new Promise<boolean>((resolve) => {
    const connection = from.connect(listener.address, {
      data: () => {
        connection.destroy();
        resolve(true);
      },
      closed: () => resolve(false),
    });
    // Like an election connection, start with a negative protocol version.
    connection.write(Buffer.from('ffffffffffff0000', 'hex'));
  });
  await listener.close();
  return hasReply;
}

test('at each step of a rolling migration to TLS, a server can talk to servers one step ahead or behind', async () => {
  const steps = [server(false, false), server(false, true), server(true, true), server(true, false)];
  const connectivity = await Promise.all(steps.map((from) => Promise.all(steps.map((to) => canTalk(from, to)))));
  expect(connectivity).toEqual([
    [true, true, true, false],
    [true, true, true, false],
    [false, true, true, true],
    [false, true, true, true],
  ]);
});

test('with both TLS and SASL, a vote that waits for the initial message to drain is sent', async () => {
  const credentials = { username: 'zoo', password: 'secret' };
  const network = createQuorumNetwork(realWorld({ log }), {
    peer: peerConfig({ sslQuorum: true }),
    quorum: parseQuorum('server.1=127.0.0.1:2888:3888', 'a test'),
    quorumTls,
    quorumSasl: { credentials, users: new Map([['zoo', 'secret']]), isRequired: true, timeoutMs: 60_000 },
  });
  // The listener replies only after the SASL handshake.
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, (connection) =>
    connection.setHandler({ data: () => void connection.write(Buffer.from('reply')), closed: () => {} }),
  );
  const events: string[] = [];
  await new Promise((resolve) => {
    const connection = network.connect(listener.address, {
      opened: () => {
        connection.write(encodeInitialMessage(serverId(1n), [listener.address], false));
        if (connection.unsentBytes > 0) events.push('waiting');
      },
      drained: () => events.push('drained'),
      data: () => connection.destroy(),
      closed: resolve,
    });
  });
  await listener.close();
  expect(events).toEqual(['waiting', 'drained']);
});
