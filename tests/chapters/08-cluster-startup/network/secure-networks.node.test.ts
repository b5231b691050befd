import { Buffer } from 'node:buffer';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import type { Clock, Connection, Network } from '#00-introduction/world.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { peerConfig } from '#08-cluster-startup/config/peer-config.js';
import { createClientNetworks, createQuorumNetwork } from '#08-cluster-startup/network/secure-networks.node.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { FirstReachableConnector } from '#15-fast-leader-election/connections/connect-first-reachable.js';
import { encodeInitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { PartitionableNetwork } from '#runtime/partitionable-network.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import type { TlsConfig } from '#security/tls/tls-config.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { isLinux } from '#tests/harness/platform.node.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

const dir = suiteDirectory();
const authority = new CertificateAuthority();
const { key, cert } = authority.issue('CN=a server');
const storeOf = (name: string, text: string): TlsConfig['keyStore'] => {
  writeFileSync(join(dir, name), text);
  return { path: join(dir, name), password: '', passwordPath: '' };
};

const log = SILENT_LOG;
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
const server = (sslQuorum: boolean, portUnification: boolean, tcpKeepAlive = false): Network =>
  createQuorumNetwork(realWorld({ log }), {
    peer: peerConfig({ sslQuorum, portUnification, tcpKeepAlive }),
    quorum: parseQuorum('server.1=127.0.0.1:2888:3888', 'a test'),
    quorumTls: sslQuorum || portUnification ? quorumTls : null,
  });

async function canTalk(from: Network, to: Network): Promise<boolean> {
  const listener = await to.listen({ host: '127.0.0.1', port: 0 }, (connection) =>
    connection.setHandler({ data: (chunk) => void connection.write(Buffer.from(chunk)), closed: () => {} }),
  );
  const hasReply = await new Promise<boolean>((resolve) => {
    const connection = from.connect(listener.address, {
      data: (chunk) => {
        // A server that requires TLS may reply with an alert instead of the echo.
        resolve(chunk[0] === 0xff);
        connection.destroy();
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

/** Connects the two networks, and returns whether the kernel runs a keepalive timer on the outgoing and on the accepted socket. */
async function keepAliveOf(from: Network, to: Network): Promise<boolean[]> {
  let onAccepted = (_: Connection): void => {};
  const accepting = new Promise<Connection>((resolve) => (onAccepted = resolve));
  const handler = { data() {}, closed() {} };
  const listener = await to.listen({ host: '127.0.0.1', port: 0 }, (connection) => {
    connection.setHandler(handler);
    onAccepted(connection);
  });
  const outgoing = await new Promise<Connection>((resolve) => {
    const connection = from.connect(listener.address, { ...handler, opened: () => resolve(connection) });
  });
  const connections = [outgoing, await accepting];
  const hex = (port: number): string => port.toString(16).toUpperCase().padStart(4, '0');
  // Timer 01 is the retransmission timer, which hides the keepalive timer (02) until the last segment is acknowledged.
  const timers = await vi.waitFor(() => {
    const table = readFileSync('/proc/net/tcp', 'utf8');
    return connections.map(({ local, remote }) => {
      const timer = new RegExp(`:${hex(local.port)} \\w+:${hex(remote.port)} 01 \\S+ (\\d+):`).exec(table)?.[1];
      expect(['00', '02']).toContain(timer);
      return timer;
    });
  }, HANG_TIMEOUT_MS);
  for (const connection of connections) connection.destroy();
  await listener.close();
  return timers.map((timer) => timer === '02');
}

test.skipIf(!isLinux).each([false, true])(
  'tcpKeepAlive and clientTcpKeepAlive reach the socket (TLS: %s)',
  async (isTls) => {
    const [withKey, withoutKey] = [server(isTls, false, true), server(isTls, false)];
    expect(await keepAliveOf(withKey, withoutKey)).toEqual([true, false]);
    expect(await keepAliveOf(withoutKey, withKey)).toEqual([false, true]);
    for (const clientTcpKeepAlive of [false, true]) {
      const { plain, secure } = createClientNetworks(realWorld({ log }), {
        server: withDefaults({ dataDir: dir, clientPort: 0, clientTcpKeepAlive }),
        clientTls: isTls ? quorumTls : null,
      });
      expect(await keepAliveOf(withoutKey, isTls ? secure : plain)).toEqual([false, clientTcpKeepAlive]);
    }
  },
);

test('cnxTimeout covers the TCP connect, and the TLS handshake has its own timeout', async () => {
  const timers: { delayMs: number; fire: () => void }[] = [];
  const clock = {
    schedule: (delayMs: number, fire: () => void) => {
      timers.push({ delayMs, fire });
      return { cancel() {} };
    },
  } as unknown as Clock;
  let onClientHello = (): void => {};
  const clientHello = new Promise<void>((resolve) => (onClientHello = resolve));
  const silent = await server(false, false).listen({ host: '127.0.0.1', port: 0 }, (connection) =>
    connection.setHandler({ data: () => onClientHello(), closed() {} }),
  );
  const failures: string[] = [];
  const secured = createQuorumNetwork(realWorld({ log }), {
    peer: peerConfig({ sslQuorum: true }),
    quorum: parseQuorum('server.1=127.0.0.1:2888:3888', 'a test'),
    quorumTls,
    quorumSasl: {
      credentials: { username: 'a', password: 'b' },
      users: new Map(),
      isRequired: true,
      timeoutMs: HANG_TIMEOUT_MS,
    },
  });
  new FirstReachableConnector(
    { clock, network: new PartitionableNetwork(secured) },
    [silent.address],
    { connectTimeoutMs: 1, handshakeTimeoutMs: 900, nextAddressAfterMs: 5 },
    { onConnected() {}, onFailed: ({ message }) => failures.push(message) },
  );
  await clientHello;
  timers[0]?.fire();
  expect(failures).toEqual([]);
  expect(timers.map(({ delayMs }) => delayMs)).toEqual([1, 900]);
  timers[1]?.fire();
  expect(failures).toEqual([`cannot connect to 127.0.0.1:${silent.address.port}: the TLS handshake timed out`]);
  await silent.close();
});
