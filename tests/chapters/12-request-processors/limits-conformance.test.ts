/**
 * Tests the configurable limits against both our server and Apache's: what is rejected, and that no admitted request is
 * lost.
 */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { ConnectionClosedError, connectRaw, type RawConnection } from '#tests/clients/raw-connection.node.js';
import { handshake, openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, setDataRequest, statOf } from '#tests/clients/requests.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';

/** @returns null if the server closes the connection instead of responding */
async function tryOpenSession(port: number): Promise<RawConnection | null> {
  try {
    const connection = await connectRaw(port);
    await handshake(connection);
    return connection;
  } catch (error) {
    if (error instanceof ConnectionClosedError || hasCode(error, 'EPIPE') || hasCode(error, 'ECONNRESET')) return null;
    throw error;
  }
}

const hasCode = (error: unknown, code: string): boolean =>
  error instanceof Error && 'code' in error && error.code === code;

/** Opens sessions until one is rejected, and returns the open connections. */
async function openUntilRejected(port: number): Promise<RawConnection[]> {
  const open: RawConnection[] = [];
  for (;;) {
    const connection = await tryOpenSession(port);
    if (connection === null) return open;
    open.push(connection);
    if (open.length > 100) throw new Error('the server accepted more than 100 connections');
  }
}

function closeAll(connections: readonly RawConnection[]): void {
  for (const connection of connections) connection.destroy();
}

for (const [key, row] of [
  ['maxClientCnxns', 'CF-10'],
  ['maxCnxns', 'CF-11'],
] as const) {
  describeServers(`${key}=5`, (server) => {
    const running = useSharedServer(server, { config: { [key]: '5' } });

    test('accepts five connections, closes the sixth without a response, and accepts another after one closes', async () => {
      const open = await openUntilRejected(running.port);
      expect(open).toHaveLength(5);
      open.pop()?.destroy();
      // The server notices the disconnect asynchronously.
      for (;;) {
        const next = await tryOpenSession(running.port);
        if (next !== null) {
          open.push(next);
          break;
        }
      }
      expect(await tryOpenSession(running.port)).toBeNull();
      closeAll(open);
      proves('CT-02', 'HS-4', row);
    });
  });
}

describeServers('connection_throttle_tokens=4', (server) => {
  const config = { connection_throttle_tokens: '4', connection_throttle_fill_time: '100000000' };
  const running = useSharedServer(server, { config });

  test('accepts four sessions and closes further connections without a response', async () => {
    const open = await openUntilRejected(running.port);
    expect(open).toHaveLength(4);
    for (let i = 0; i < 3; i++) expect(await tryOpenSession(running.port)).toBeNull();
    closeAll(open);
    proves('CT-01', 'CF-56', 'HS-4');
  });
});

describeServers('largeRequestMaxBytes=5000 for requests above 1000 bytes', (server) => {
  const config = { largeRequestMaxBytes: '5000', largeRequestThreshold: '1000' };
  const running = useSharedServer(server, { config });

  test('accepts a series of large requests within the limit, and closes the connection on one that exceeds it', async () => {
    using session = await openSession(running.port);
    await createNode(session, '/n');
    for (let i = 1; i <= 5; i++) {
      expect((await session.ok('setData', setDataRequest('/n', 'x'.repeat(4000)))).stat.version).toBe(i);
    }
    session.send('setData', { path: '/n', data: Buffer.alloc(6000), version: -1 });
    expect(await session.connection.receiveRemaining()).toHaveLength(0);
    using other = await openSession(running.port);
    expect(await statOf(other, '/n')).toMatchObject({ version: 5, dataLength: 4000 });
    proves('CT-04', 'CF-57');
  });
});

const limits: readonly {
  readonly description: string;
  readonly config: Readonly<Record<string, string>>;
  readonly rows: string[];
}[] = [
  {
    description: 'request_throttle_max_requests=2',
    config: { request_throttle_max_requests: '2' },
    rows: ['PR-01', 'CF-41'],
  },
  { description: 'globalOutstandingLimit=2', config: { globalOutstandingLimit: '2' }, rows: ['PR-20', 'CF-41'] },
  { description: 'maxBatchSize=3', config: { maxBatchSize: '3' }, rows: ['PR-07', 'CF-42'] },
  { description: 'flushDelay=20', config: { flushDelay: '20', maxWriteQueuePollTime: '5' }, rows: ['PR-07', 'CF-42'] },
];
for (const { description, config, rows } of limits) {
  describeServers(description, (server) => {
    const running = useSharedServer(server, { config });

    test('completes all pipelined requests of several clients in FIFO client order', async () => {
      const clients: RawSession[] = [];
      for (let i = 0; i < 4; i++) clients.push(await openSession(running.port));
      await createNode(clients[0] as RawSession, '/all');
      const requestsPerClient = 60;
      for (const [i, client] of clients.entries()) {
        for (let n = 0; n < requestsPerClient; n++) {
          client.send('create', createRequest(`/all/${i}-${n}`), 2 * n + 1);
          client.send('getData', { path: `/all/${i}-${n}`, watch: false }, 2 * n + 2);
        }
      }
      for (const client of clients) {
        for (let n = 1; n <= 2 * requestsPerClient; n++)
          expect((await client.reply()).header).toMatchObject({ xid: n, err: 0 });
      }
      expect((await statOf(clients[0] as RawSession, '/all')).numChildren).toBe(4 * requestsPerClient);
      for (const client of clients) client[Symbol.dispose]();
      proves(...rows);
    });
  });
}
