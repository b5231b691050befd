/** Tests that HTTP clients can take neither all connections, nor the event loop, nor the memory. */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import type http from 'node:http';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { type HttpLimits, HttpListener, type SocketAcceptor } from '#26-monitoring/http/http-listener.node.js';
import { memoryLimits } from '#26-monitoring/memory/memory-limits.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { createTlsAcceptor } from '#security/tls/tls-acceptor.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { eventually } from '#tests/harness/eventually.node.js';

const HOST = '127.0.0.1';
/** More than the kernel's socket buffers hold. Two of these fit into the budget for unread replies, but three do not. */
const LARGE = Buffer.alloc(Math.floor(memoryLimits().heapBytes / 16 / 2.5));

const get = (path: string, headers = ''): string => `GET ${path} HTTP/1.1\r\nHost: zoo1\r\n${headers}\r\n`;

interface Fixture {
  /** The requests that the handler has been given. */
  readonly served: http.IncomingMessage[];
  /** The turn of the event loop in which each was served. */
  readonly turns: number[];
  /** Opens a connection that sends `bytes` and does not read. */
  open(bytes: string): Promise<net.Socket>;
  probe(): Promise<string>;
}

/** Starts a listener that replies with the request's path, except to `/large`. */
async function start(limits: Partial<HttpLimits> = {}, acceptor: SocketAcceptor | null = null): Promise<Fixture> {
  const served: http.IncomingMessage[] = [];
  const turns: number[] = [];
  let turn = 0;
  let counter = setImmediate(function count() {
    turn++;
    counter = setImmediate(count);
  });
  const handler: http.RequestListener = (request, response) => {
    served.push(request);
    turns.push(turn);
    response.end(request.url === '/large' ? LARGE : `<${request.url}>`);
  };
  const defaults = { log: SILENT_LOG, maxConnections: 100, idleTimeoutMs: 600_000 };
  const listener = new HttpListener(handler, { ...defaults, ...limits }, acceptor);
  const port = await freePort();
  await listener.listen(port, HOST);
  onTestFinished(() => {
    clearImmediate(counter);
    return listener.close();
  });
  const open = async (bytes: string): Promise<net.Socket> => {
    const socket = net.connect(port, HOST).on('error', () => {});
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect');
    socket.write(bytes);
    return socket;
  };
  return { served, turns, open, probe: async () => text((await open(get('/ready'))).end()) };
}

test.each([
  ['sent nothing', ''],
  ['sent half a request', 'GET / HT'],
  ['never end their body', 'POST / HTTP/1.1\r\nHost: zoo1\r\nContent-Length: 9\r\n\r\n1'],
  ['are kept alive', get('/')],
  ['do not read their reply', get('/large')],
])('connections that %s do not lock out a probe', async (_description, bytes) => {
  const { open, probe } = await start({ maxConnections: 2 });
  for (let i = 0; i < 3; i++) await open(bytes);
  expect(await probe()).toContain('</ready>');
});

test('pending TLS handshakes do not lock out a probe', async () => {
  const keys = { current: new CertificateAuthority().issue('CN=zoo1') };
  const rules = {
    clientAuth: 'none',
    verifiesClientHost: false,
    handshakeTimeoutMs: 600_000,
    allowsPlaintext: true,
  } as const;
  const { open, probe } = await start({ maxConnections: 2 }, (admit) =>
    createTlsAcceptor(SILENT_LOG, { keys, rules }, admit),
  );
  for (let i = 0; i < 3; i++) await open('\x16');
  expect(await probe()).toContain('</ready>');
});

test('a new connection evicts the least recently served one that is not busy', async () => {
  const { open, probe, served } = await start({ maxConnections: 3, isBusy: (socket) => socket === served[0]?.socket });
  const clients: net.Socket[] = [];
  for (let i = 0; i < 3; i++) clients.push(await open(''));
  for (const index of [0, 2, 1]) {
    const client = clients[index] ?? expect.unreachable();
    client.write(get('/'));
    await once(client, 'data');
  }
  await probe();
  expect(served.slice(0, 3).map(({ socket }) => socket.destroyed)).toEqual([false, true, false]);
});

test('pipelined requests are answered in order, and each request has a turn of its own', async () => {
  const { open, turns } = await start();
  const paths = Array.from({ length: 100 }, (_, index) => `/${index}`);
  const clients = await Promise.all([1, 2, 3].map(() => open(paths.map((path) => get(path)).join(''))));
  for (const replies of await Promise.all(clients.map((client) => text(client.end()))))
    expect(replies.match(/(?<=<).*?(?=>)/g)).toEqual(paths);
  expect(new Set(turns).size).toBe(300);
});

test('a probe does not queue behind other connections', async () => {
  const { open, probe, served } = await start();
  const clients = await Promise.all(Array.from({ length: 51 }, () => open('')));
  await probe();
  for (const [index, client] of clients.entries()) client.end(get(index < 50 ? '/slow' : '/commands/ruok'));
  await Promise.all(clients.map((client) => text(client)));
  expect(served.findIndex(({ url }) => url === '/commands/ruok')).toBeLessThan(25);
});

test('requests behind an unread reply are neither served nor parsed', async () => {
  const { open, probe, served } = await start();
  await open(get('/large').repeat(1000));
  await eventually('a request is served', () => served.length > 0);
  for (let i = 0; i < 3; i++) await probe();
  expect(served.map(({ url }) => url)).toEqual(['/large', '/ready', '/ready', '/ready']);
  expect(served[0]?.socket.readableLength).toBeGreaterThan(get('/large').length * 900);
});

test('unread replies share a budget, which the largest one may exceed', async () => {
  const warnings: string[] = [];
  const { open, probe, served } = await start({ log: { ...SILENT_LOG, warn: (line) => void warnings.push(line) } });
  for (let i = 0; i < 6; i++) await open(get('/large'));
  await eventually('all requests are served', () => served.length === 6);
  await probe();
  expect(served.slice(0, 6).filter(({ socket }) => !socket.destroyed)).toHaveLength(3);
  expect(warnings).toEqual(Array(3).fill(expect.stringContaining('unread replies')));
});

test('a busy connection whose client stops reading times out', async () => {
  const { open, served } = await start({ idleTimeoutMs: 50, isBusy: () => true });
  await open(get('/large'));
  await eventually('the connection is closed', () => served[0]?.socket.destroyed === true);
});

test.each([
  ['an unknown expectation', get('/', 'Expect: more\r\n').repeat(1000), ['417']],
  [
    'a body that is still arriving',
    'POST / HTTP/1.1\r\nHost: zoo1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n',
    ['200'],
  ],
  ['requests that Node.js rejects itself', get('/') + 'GET / HTTP/1.1\r\n\r\n'.repeat(1000), ['200', '400']],
])('a connection is closed after %s', async (_description, bytes, statuses) => {
  const replies = await text(await (await start()).open(bytes));
  expect(replies.match(/(?<=HTTP\/1\.1 )\d+/g)).toEqual(statuses);
  expect(replies).toContain('Connection: close');
});
