import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { afterEach, describe, expect, test } from 'vitest';
import type { Connection, Listener } from '#00-introduction/world.js';
import type { TlsAcceptorOptions, TlsPolicy } from '#security/tls/tls-acceptor.node.js';
import { TlsNetwork } from '#security/tls/tls-network.node.js';
import { subjectOf } from '#security/tls/x500-name.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';

const authority = new CertificateAuthority();
const serverKeys = authority.issue('CN=zoo1');
const clientKeys = authority.issue('CN=w1,OU=payout,O=Example');
const untrustedKeys = new CertificateAuthority('CN=somebody else').issue('CN=w1,OU=payout,O=Example');

const logged: string[] = [];
const record = (message: string): void => void logged.push(message);
const log = { info: record, warn: record, error: record };
const listeners: Listener[] = [];

afterEach(async () => {
  logged.length = 0;
  for (const listener of listeners.splice(0)) await listener.close();
});

/** Starts an echo server that prefixes each reply with the subject of the client's certificate. */
async function listen(
  rules: Partial<TlsPolicy> = {},
  keys: TlsAcceptorOptions['keys'] = { current: { ...serverKeys, ca: authority.cert } },
) {
  const defaults: TlsPolicy = {
    clientAuth: 'need',
    verifiesClientHost: false,
    handshakeTimeoutMs: 60_000,
    allowsPlaintext: false,
  };
  const network = new TlsNetwork(log, { keys, rules: { ...defaults, ...rules } });
  const accepted: Connection[] = [];
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, (connection) => {
    accepted.push(connection);
    const { peerCertificate } = connection;
    connection.setHandler({
      data: (chunk) =>
        void connection.write(Buffer.from(`${peerCertificate ? subjectOf(peerCertificate) : 'nobody'}: ${chunk}`)),
      closed: () => {},
    });
  });
  listeners.push(listener);
  return { ...listener.address, accepted };
}

/** Sends `message` over TLS. Resolves with the complete echo, or with the reason why the connection closed. */
function sendTls(
  port: number,
  options: tls.ConnectionOptions | null,
  message = 'hello',
  host = '127.0.0.1',
): Promise<string> {
  return new Promise((resolve) => {
    let reply = '';
    const handler = {
      data: (chunk: Buffer) => {
        reply += chunk;
        if (!reply.endsWith(message.slice(-5))) return;
        connection.destroy();
        resolve(reply);
      },
      closed: (error: Error | null) => resolve(error ? error.message : 'closed'),
    };
    const connection: Connection = new TlsNetwork(log, { keys: { current: {} }, options: options ?? {} }).connect(
      { host, port },
      handler,
    );
    connection.write(Buffer.from(message));
  });
}

const trustedClient = { ...clientKeys, ca: authority.cert };

const TLS_ALERT = 0x15;

/** Sends `message` in plaintext. Resolves with the first reply, or with `closed`. */
function sendPlaintext(port: number, message: string | Buffer): Promise<string> {
  return new Promise((resolve) => {
    const socket = net.connect(port, '127.0.0.1');
    socket.on('error', () => {});
    socket.once('data', (chunk) => {
      // On Windows, the server's alert leaves before it closes the connection.
      resolve(chunk[0] === TLS_ALERT ? 'closed' : String(chunk));
      socket.destroy();
    });
    socket.once('close', () => resolve('closed'));
    socket.end(message);
  });
}

describe('a TLS client', () => {
  test('is identified by the subject of its certificate', async () => {
    const { port } = await listen();
    expect(await sendTls(port, trustedClient)).toBe('CN=w1,OU=payout,O=Example: hello');
  });

  test('cannot renegotiate, which would bypass the certificate check', async () => {
    const { port } = await listen();
    const outcome = await new Promise((resolve) => {
      const socket = tls.connect({ port, host: '127.0.0.1', ...trustedClient, maxVersion: 'TLSv1.2' }, () => {
        socket.renegotiate({}, (error) => socket.destroy(error ?? new Error('the server allowed renegotiation')));
      });
      socket.once('error', resolve).resume();
    });
    expect(String(outcome)).toContain('no renegotiation');
  });

  describe.each(['TLSv1.2', 'TLSv1.3'] as const)('that offers an earlier %s session', (maxVersion) => {
    test.each([
      ['the default keys', {}],
      ['the keys for a host name', { servername: 'localhost' }],
    ])('gets a full handshake with %s, also after a reload', async (_description, serverName) => {
      const hostKeys = { ...authority.issue('CN=localhost'), ca: authority.cert };
      const keys = { current: { ...serverKeys, ca: authority.cert }, forHost: () => hostKeys };
      const { port } = await listen({}, keys);
      const options = { port, host: '127.0.0.1', ...trustedClient, ...serverName, maxVersion };
      for (let reloads = 0; reloads < 2; reloads++) {
        const first = tls.connect(options);
        const [session] = (await once(first, 'session')) as [Buffer];
        const second = tls.connect({ ...options, session });
        second.write('hello');
        expect(String(await once(second, 'data'))).toBe('CN=w1,OU=payout,O=Example: hello');
        expect(second.isSessionReused()).toBe(false);
        for (const socket of [first, second]) socket.destroy();
        keys.current = { ...keys.current };
      }
    });
  });

  test('can send and receive a message that spans many TLS records', async () => {
    const { port } = await listen({ clientAuth: 'none' });
    const largeMessage = `${'x'.repeat(300_000)}, and no more`;
    expect((await sendTls(port, trustedClient, largeMessage)).replaceAll('nobody: ', '')).toBe(largeMessage);
  });

  test.each([
    ['need', 'no certificate', {}, false],
    ['need', 'an untrusted certificate', untrustedKeys, false],
    ['want', 'no certificate', {}, true],
    ['want', 'an untrusted certificate', untrustedKeys, false],
    ['none', 'no certificate', {}, true],
    ['none', 'an untrusted certificate', untrustedKeys, true],
  ] as const)(
    'is accepted or rejected according to clientAuth=%s when it has %s',
    async (clientAuth, _description, credentials, isAccepted) => {
      const { port, accepted } = await listen({ clientAuth });
      const reply = await sendTls(port, { ...credentials, ca: authority.cert });
      expect([reply === 'nobody: hello', accepted.length]).toEqual([isAccepted, isAccepted ? 1 : 0]);
      if (!isAccepted) expect(logged.join()).toContain('rejected the TLS connection from');
    },
  );

  test('is rejected if its certificate has expired or does not match its source address', async () => {
    const { port } = await listen({ verifiesClientHost: true });
    expect(await sendTls(port, trustedClient)).toContain('hello');
    for (const credentials of [
      authority.issue('CN=w1', { isExpired: true }),
      authority.issue('CN=w1', { hosts: ['10.0.0.1'] }),
    ]) {
      expect(await sendTls(port, { ...credentials, ca: authority.cert })).not.toContain('hello');
    }
  });

  test('rejects a server certificate from an unknown authority or for another host', async () => {
    const { port } = await listen({ clientAuth: 'none' });
    expect(await sendTls(port, {})).toMatch(
      /^cannot connect to 127\.0\.0\.1:\d+: the peer's certificate is not signed by a trusted CA/,
    );
    const other = { current: { ...authority.issue('CN=zoo2', { hosts: ['zoo2'] }), ca: authority.cert } };
    const { port: otherPort } = await listen({ clientAuth: 'none' }, other);
    expect(await sendTls(otherPort, trustedClient, 'hello', 'localhost')).toContain(
      'certificate does not match the host name',
    );
  });

  test('gets a helpful error from a port without TLS', async () => {
    const plain = net.createServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')).listen(0, '127.0.0.1');
    await new Promise((resolve) => plain.once('listening', resolve));
    expect(await sendTls((plain.address() as net.AddressInfo).port, trustedClient)).toContain(
      'TLS handshake failed; check that the server uses TLS on this port',
    );
    plain.close();
  });

  test('sees a reloaded server certificate on its next connection', async () => {
    const keys = { current: { ...serverKeys, ca: authority.cert } };
    const { port } = await listen({ clientAuth: 'none' }, keys);
    const serverName = (): Promise<string> =>
      new Promise((resolve) => {
        const socket = tls.connect({ port, host: '127.0.0.1', ca: authority.cert }, () => {
          resolve(String(socket.getPeerCertificate().subject.CN));
          socket.destroy();
        });
      });
    expect(await serverName()).toBe('zoo1');
    keys.current = { ...authority.issue('CN=zoo1 next year'), ca: authority.cert };
    expect(await serverName()).toBe('zoo1 next year');
  });
});

describe('port unification', () => {
  test('accepts both TLS and plaintext', async () => {
    const { port } = await listen({ allowsPlaintext: true });
    expect(await sendPlaintext(port, 'hello')).toBe('nobody: hello');
    expect(await sendTls(port, trustedClient)).toBe('CN=w1,OU=payout,O=Example: hello');
  });

  test('rejects plaintext when it is disabled', async () => {
    const { port, accepted } = await listen();
    expect(await sendPlaintext(port, 'hello')).toBe('closed');
    expect(accepted).toEqual([]);
  });
});

describe('an unauthenticated connection', () => {
  test.each([false, true])('is closed after the handshake timeout (allowsPlaintext: %s)', async (allowsPlaintext) => {
    const { port } = await listen({ handshakeTimeoutMs: 1, allowsPlaintext });
    const socket = net.connect(port, '127.0.0.1').resume();
    await new Promise((resolve) => socket.once('close', resolve));
  });

  test('evicts the oldest pending handshake at the default limit, so that clients can still connect', async () => {
    const { port } = await listen();
    const first = net.connect(port, '127.0.0.1').resume();
    await new Promise((resolve) => first.once('connect', resolve));
    const firstClosed = new Promise((resolve) => first.once('close', resolve));
    const others = Array.from({ length: 256 }, () => net.connect(port, '127.0.0.1').on('error', () => {}));
    await firstClosed;
    expect(await sendTls(port, trustedClient)).toContain('hello');
    for (const socket of others) socket.destroy();
  });

  test('is rejected at a configured handshake limit, and accepted once there is room', async () => {
    const { port } = await listen({ maxHandshakes: 2 });
    const first = [net.connect(port, '127.0.0.1'), net.connect(port, '127.0.0.1')];
    await Promise.all(first.map((socket) => new Promise((resolve) => socket.once('connect', resolve))));
    await expect(sendTls(port, trustedClient)).resolves.not.toContain('hello');
    expect(logged).toEqual([expect.stringContaining('too many pending handshakes (the limit is 2)')]);
    expect(first.map(({ closed }) => closed)).toEqual([false, false]);
    const firstClosed = new Promise((resolve) => first[0]?.once('close', resolve));
    first[0]?.end();
    await firstClosed;
    expect(await sendTls(port, trustedClient)).toContain('hello');
    first[1]?.destroy();
  });

  test('is closed before the handshake while the port is not open', async () => {
    let isOpen = false;
    const { port } = await listen({ isOpen: () => isOpen });
    expect(await sendTls(port, trustedClient)).not.toContain('hello');
    expect(logged).toEqual([]);
    isOpen = true;
    expect(await sendTls(port, trustedClient)).toContain('hello');
  });

  test('cannot disrupt the server with a malformed handshake', async () => {
    const { port } = await listen({ allowsPlaintext: true });
    const random = new SeededRandom(7);
    for (let i = 0; i < 50; i++) {
      const bytes = Buffer.from(Array.from({ length: 1 + random.integer(300) }, () => random.integer(256)));
      // A valid handshake header followed by random bytes.
      Buffer.from([0x16, 3, 1, 0, bytes.length & 0x7f, 1]).copy(bytes);
      expect(await sendPlaintext(port, bytes)).not.toContain('nobody');
    }
    expect(await sendTls(port, trustedClient)).toContain('hello');
  });
});
