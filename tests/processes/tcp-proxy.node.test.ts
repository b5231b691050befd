import type { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { eventually } from '#tests/harness/eventually.node.js';
import { type Direction, TcpProxy, type TcpProxyOptions } from '#tests/processes/tcp-proxy.node.js';

/** Opens a connection through a new proxy. */
async function connected(options?: TcpProxyOptions): Promise<{ proxy: TcpProxy; client: Socket; peer: Socket }> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const proxy = await TcpProxy.open((server.address() as AddressInfo).port, options);
  onTestFinished(async () => {
    await proxy[Symbol.asyncDispose]();
    server.close();
  });
  const client = connect(proxy.port, '127.0.0.1');
  const [peer] = await once(server, 'connection');
  return { proxy, client, peer };
}

test('a one-way block holds back data and the close, and healing delivers both', async () => {
  const { proxy, client, peer } = await connected();
  proxy.block('toTarget');
  client.write('held');
  await eventually('the proxy holds the data', () => proxy.interferences === 1);
  peer.write('delivered');
  expect(String((await once(client, 'data'))[0])).toBe('delivered');
  expect(peer.bytesRead).toBe(0);
  client.end(' back');
  proxy.heal();
  expect(await text(peer)).toBe('held back');
});

test('accept-and-drop closes open connections, and new ones after they connect', async () => {
  const { proxy, client } = await connected();
  proxy.acceptAndDrop();
  expect(await text(client)).toBe('');
  const late = connect(proxy.port, '127.0.0.1');
  await once(late, 'connect');
  expect(await text(late)).toBe('');
  expect(proxy.interferences).toBe(2);
});

test('a tap sees bytes before they are delivered, and can drop them', async () => {
  const seen: string[] = [];
  const onData = (direction: Direction, bytes: Buffer): void => {
    seen.push(`${direction} ${bytes}`);
    if (direction === 'fromTarget') proxy.closeConnections();
  };
  const { proxy, client, peer } = await connected({ createTap: () => ({ onData }), connectRetries: 1 });
  client.write('request');
  peer.once('data', () => peer.write('reply'));
  expect(await text(client)).toBe('');
  expect(seen).toEqual(['toTarget request', 'fromTarget reply']);
});
