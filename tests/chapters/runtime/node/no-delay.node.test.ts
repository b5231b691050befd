/**
 * Nagle's algorithm is off on both ends of every connection. Node cannot read a socket option back, so these tests observe
 * the native call that sets TCP_NODELAY.
 */
import { Buffer } from 'node:buffer';
import net from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Connection, Network } from '#00-introduction/world.js';
import { RealNetwork } from '#runtime/node/real-network.node.js';
import { TlsNetwork } from '#security/tls/tls-network.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';

interface TcpHandle {
  setNoDelay(isOn: boolean): number;
  getsockname(into: { port?: number }): number;
}

const log = { info: () => {}, warn: () => {}, error: () => {} };
const authority = new CertificateAuthority();
const keys = { current: { ...authority.issue('CN=zoo1'), ca: authority.cert } };
const rules = {
  clientAuth: 'need',
  verifiesClientHost: false,
  handshakeTimeoutMs: 60_000,
  allowsPlaintext: true,
} as const;
const plain = new RealNetwork(log);
const secure = new TlsNetwork(log, { keys });
const unified = new TlsNetwork(log, { keys, rules });

/** @returns a function that lists the local ports of the open sockets on which TCP_NODELAY has been set */
function watchNoDelay(): () => (number | undefined)[] {
  const server = net.createServer().listen(0);
  const prototype: TcpHandle = Object.getPrototypeOf(Reflect.get(server, '_handle'));
  server.close();
  const { mock, mockRestore } = vi.spyOn(prototype, 'setNoDelay');
  onTestFinished(mockRestore);
  return () =>
    (mock.contexts as TcpHandle[])
      .filter((_, call) => mock.calls[call]?.[0])
      .map((handle) => {
        const address: { port?: number } = {};
        handle.getsockname(address);
        return address.port;
      });
}

test.each<[string, Network, Network, string]>([
  ['plain TCP to an address', plain, plain, '127.0.0.1'],
  ['plain TCP to a host name', plain, plain, 'localhost'],
  ['TLS to an address', secure, secure, '127.0.0.1'],
  ['TLS to a host name', secure, secure, 'localhost'],
  ['plain TCP to a unified port', plain, unified, '127.0.0.1'],
  ['TLS to a unified port', secure, unified, '127.0.0.1'],
])('TCP_NODELAY is set on both ends: %s', async (_, client, server, host) => {
  const portsWithNoDelay = watchNoDelay();
  let accept = (_: Connection): void => {};
  const accepted = new Promise<Connection>((resolve) => {
    accept = resolve;
  });
  const listener = await server.listen({ host: '127.0.0.1', port: 0 }, (connection) =>
    connection.setHandler({ data: () => accept(connection), closed: () => {} }),
  );
  onTestFinished(() => listener.close());
  const outgoing = client.connect({ host, port: listener.address.port }, { data: () => {}, closed: () => {} });
  onTestFinished(() => outgoing.destroy());
  outgoing.write(Buffer.from('hello'));
  const { local, remote } = await accepted;
  expect(portsWithNoDelay()).toEqual(expect.arrayContaining([local.port, remote.port]));
});
