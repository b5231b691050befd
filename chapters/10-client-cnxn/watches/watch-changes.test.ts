/** Tests of the `changes` iterator, including across connection losses. */
import { describe, expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { ClientFixture } from '#tests/fixtures/client-fixture.js';
import type { ReceivedRequest, ScriptedConnection } from '#tests/fixtures/scripted-server.js';

function reply(connection: ScriptedConnection, { xid, type }: ReceivedRequest): void {
  connection.sendFrame((archive) => {
    archive.writeInt(xid);
    archive.writeLong(5n);
    archive.writeInt(0);
    if (type === OpCode.addWatch) archive.writeInt(0);
  });
}

/** Runs a slow consumer that records each event and then takes 100 ms. */
async function loop(fixture: ClientFixture, zk: ZooKeeper, signal?: AbortSignal): Promise<void> {
  const options = signal ? { signal } : {};
  for await (const { type, path } of zk.changes('/a', options)) {
    fixture.observed.push(type === 'None' ? 'resync' : `${type} ${path}`);
    if (type === 'NodeDeleted') return;
    await new Promise<void>((resolve) => fixture.world.clock.schedule(100, resolve));
  }
}

const loopEvents = ({ observed }: ClientFixture): string[] =>
  observed.filter((text) => !/Connected$|^Disconnected$/.test(text));

describe('the changes loop', () => {
  test('buffers events while the consumer is busy, and removes its watch on exit', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({ onRequest: reply });
    fixture.recordOutcome('loop', loop(fixture, zk));
    await fixture.runFor(10);
    for (const type of ['NodeCreated', 'NodeDataChanged', 'NodeDeleted'] as const) server.last.sendEvent(type, '/a');
    await fixture.runFor(1000);
    expect(loopEvents(fixture)).toEqual([
      'resync',
      'NodeCreated /a',
      'NodeDataChanged /a',
      'NodeDeleted /a',
      'loop ok',
    ]);
    expect(server.last.requests.map(({ type }) => type)).toEqual([OpCode.addWatch, OpCode.removeWatches]);
  });

  test('keeps the server-side watch if another loop has just requested it', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({ onRequest: reply });
    const controller = new AbortController();
    fixture.recordOutcome('first', loop(fixture, zk, controller.signal));
    await fixture.runFor(500);
    fixture.recordOutcome('second', loop(fixture, zk));
    controller.abort();
    await fixture.runFor(500);
    server.last.sendEvent('NodeDeleted', '/a');
    await fixture.runFor(500);
    const { addWatch, checkWatches, removeWatches } = OpCode;
    expect(server.last.requests.map(({ type }) => type)).toEqual([addWatch, addWatch, checkWatches, removeWatches]);
  });

  test('yields a resync event after a reconnect', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({ onRequest: reply });
    fixture.recordOutcome('loop', loop(fixture, zk));
    await fixture.runFor(500);
    server.last.connection.destroy();
    await fixture.until(() => loopEvents(fixture).length === 2);
    expect(loopEvents(fixture)).toEqual(['resync', 'resync']);
  });

  test('replaces the backlog with a resync event when the buffer overflows', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({ onRequest: reply });
    fixture.recordOutcome('loop', loop(fixture, zk));
    await fixture.runFor(10);
    for (let i = 0; i < 1001; i++) server.last.sendEvent('NodeDataChanged', '/a');
    server.last.sendEvent('NodeCreated', '/a');
    await fixture.runFor(1000);
    expect(loopEvents(fixture)).toEqual(['resync', 'resync', 'NodeCreated /a']);
  });

  test('retries addWatch after a connection loss', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, request) => {
        if (server.connections.length === 1) connection.connection.destroy();
        else reply(connection, request);
      },
    });
    fixture.recordOutcome('loop', loop(fixture, zk));
    await fixture.until(() => loopEvents(fixture).length > 0);
    expect(loopEvents(fixture)).toEqual(['resync']);
  });

  test('retries addWatch after a request timeout', async () => {
    const fixture = new ClientFixture();
    await fixture.server({
      onRequest: (connection, request) => {
        const { requests } = connection;
        if (requests.length === 2) for (const each of requests) reply(connection, each);
        else if (requests.length > 2) reply(connection, request);
      },
    });
    const zk = await fixture.connect('server', { requestTimeoutMs: 1000 });
    fixture.recordOutcome('loop', loop(fixture, zk));
    await fixture.runFor(500);
    expect(loopEvents(fixture)).toEqual([]);
    await fixture.runFor(1000);
    expect(loopEvents(fixture)).toEqual(['resync']);
  });

  test('ends when its signal is aborted, the client is closed, or the session expires', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({ onRequest: reply });
    const other = await fixture.connect();
    const controller = new AbortController();
    fixture.recordOutcome('aborted', loop(fixture, zk, controller.signal));
    fixture.recordOutcome('expired', loop(fixture, zk));
    fixture.recordOutcome('closed', loop(fixture, other));
    await fixture.runFor(500);
    fixture.observed.length = 0;
    controller.abort();
    await fixture.runFor(10);
    await fixture.simulation.settle(other.close());
    await fixture.runFor(10);
    expect(server.connections).toHaveLength(2);
    fixture.simulation.machine('server').kill();
    await fixture.until(() => zk.state === 'Expired');
    await fixture.runFor(10);
    expect(fixture.observed.filter((text) => / /.test(text))).toEqual([
      'aborted aborted, notDone',
      'closed ok',
      'expired SessionExpired for /a, notDone',
    ]);
  });
});
