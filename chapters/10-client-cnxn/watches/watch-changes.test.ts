/** Tests of the `changes` iterator, including across connection losses. */
import { describe, expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { ClientFixture } from '#testing/fixtures/client-fixture.js';
import type { ReceivedRequest, ScriptedConnection } from '#testing/fixtures/scripted-server.js';

function answer(connection: ScriptedConnection, { xid, type }: ReceivedRequest): void {
  connection.sendFrame((archive) => {
    archive.writeInt(xid);
    archive.writeLong(5n);
    archive.writeInt(0);
    if (type === OpCode.addWatch) archive.writeInt(0);
  });
}

/** Runs a slow consumer that records each event and then takes 100 ms. */
async function loop(stage: ClientFixture, zk: ZooKeeper, signal?: AbortSignal): Promise<void> {
  const options = signal ? { signal } : {};
  for await (const { type, path } of zk.changes('/a', options)) {
    stage.observed.push(type === 'None' ? 'resync' : `${type} ${path}`);
    if (type === 'NodeDeleted') return;
    await new Promise<void>((resolve) => stage.world.clock.schedule(100, resolve));
  }
}

const told = ({ observed }: ClientFixture): string[] =>
  observed.filter((text) => !/Connected$|^Disconnected$/.test(text));

describe('the changes loop', () => {
  test('buffers events while the consumer is busy, and removes its watch on exit', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({ onRequest: answer });
    stage.recordOutcome('loop', loop(stage, zk));
    await stage.runFor(10);
    for (const type of ['NodeCreated', 'NodeDataChanged', 'NodeDeleted'] as const) server.last.sendEvent(type, '/a');
    await stage.runFor(1000);
    expect(told(stage)).toEqual(['resync', 'NodeCreated /a', 'NodeDataChanged /a', 'NodeDeleted /a', 'loop ok']);
    expect(server.last.requests.map(({ type }) => type)).toEqual([OpCode.addWatch, OpCode.removeWatches]);
  });

  test('keeps the server-side watch if another loop has just requested it', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({ onRequest: answer });
    const ending = new AbortController();
    stage.recordOutcome('first', loop(stage, zk, ending.signal));
    await stage.runFor(500);
    stage.recordOutcome('second', loop(stage, zk));
    ending.abort();
    await stage.runFor(500);
    server.last.sendEvent('NodeDeleted', '/a');
    await stage.runFor(500);
    const { addWatch, checkWatches, removeWatches } = OpCode;
    expect(server.last.requests.map(({ type }) => type)).toEqual([addWatch, addWatch, checkWatches, removeWatches]);
  });

  test('yields a resync event after a reconnect', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({ onRequest: answer });
    stage.recordOutcome('loop', loop(stage, zk));
    await stage.runFor(500);
    server.last.connection.destroy();
    await stage.until(() => told(stage).length === 2);
    expect(told(stage)).toEqual(['resync', 'resync']);
  });

  test('replaces the backlog with a resync event when the buffer overflows', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({ onRequest: answer });
    stage.recordOutcome('loop', loop(stage, zk));
    await stage.runFor(10);
    for (let i = 0; i < 1001; i++) server.last.sendEvent('NodeDataChanged', '/a');
    server.last.sendEvent('NodeCreated', '/a');
    await stage.runFor(1000);
    expect(told(stage)).toEqual(['resync', 'resync', 'NodeCreated /a']);
  });

  test('retries addWatch after a connection loss', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, request) => {
        if (server.connections.length === 1) connection.connection.destroy();
        else answer(connection, request);
      },
    });
    stage.recordOutcome('loop', loop(stage, zk));
    await stage.until(() => told(stage).length > 0);
    expect(told(stage)).toEqual(['resync']);
  });

  test('retries addWatch after a request timeout', async () => {
    const stage = new ClientFixture();
    await stage.server({
      onRequest: (connection, request) => {
        const { requests } = connection;
        if (requests.length === 2) for (const each of requests) answer(connection, each);
        else if (requests.length > 2) answer(connection, request);
      },
    });
    const zk = await stage.connect('server', { requestTimeoutMs: 1000 });
    stage.recordOutcome('loop', loop(stage, zk));
    await stage.runFor(500);
    expect(told(stage)).toEqual([]);
    await stage.runFor(1000);
    expect(told(stage)).toEqual(['resync']);
  });

  test('ends when its signal is aborted, the client is closed, or the session expires', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({ onRequest: answer });
    const other = await stage.connect();
    const controller = new AbortController();
    stage.recordOutcome('aborted', loop(stage, zk, controller.signal));
    stage.recordOutcome('expired', loop(stage, zk));
    stage.recordOutcome('closed', loop(stage, other));
    await stage.runFor(500);
    stage.observed.length = 0;
    controller.abort();
    await stage.runFor(10);
    await stage.simulation.settle(other.close());
    await stage.runFor(10);
    expect(server.connections).toHaveLength(2);
    stage.simulation.machine('server').kill();
    await stage.until(() => zk.state === 'Expired');
    await stage.runFor(10);
    expect(stage.observed.filter((text) => / /.test(text))).toEqual([
      'aborted aborted, notDone',
      'closed ok',
      'expired SessionExpired for /a, notDone',
    ]);
  });
});
