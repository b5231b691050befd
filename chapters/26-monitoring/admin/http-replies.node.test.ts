import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, createConnection } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { replyInPieces } from '#26-monitoring/admin/http-replies.node.js';

vi.mock('#runtime/node/heap-limit.node.js', () => ({ heapLimitBytes: () => 0x10_0000 }));

const LINE = `${'é'.repeat(1000)}\n`;

/** Sends a request on a raw socket to a server that replies with `count` lines. */
async function request(count: number) {
  function* lines() {
    for (let i = 0; i < count; i++) yield LINE;
  }
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = createConnection((server.address() as AddressInfo).port, '127.0.0.1');
  onTestFinished(() => void server.close().closeAllConnections());
  socket.write('GET / HTTP/1.1\r\nHost: zoo\r\nConnection: close\r\n\r\n');
  const [, response] = await once(server, 'request');
  return { socket, sent: replyInPieces(response, 200, {}, lines()) };
}

test.each([
  [10, true],
  [1000, false],
])('%i lines arrive whole, without chunk sizes; the length is stated: %s', async (count, hasLength) => {
  const [head, body] = (await text((await request(count)).socket)).split('\r\n\r\n');
  expect(head?.includes('Content-Length')).toBe(hasLength);
  expect(body).toBe(LINE.repeat(count));
});

test('an endless reply ends with its connection', async () => {
  const { socket, sent } = await request(Number.POSITIVE_INFINITY);
  await once(socket, 'data');
  socket.destroy();
  await expect(sent).resolves.toBeUndefined();
});
