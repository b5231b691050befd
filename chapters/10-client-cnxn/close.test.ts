/** How a client ends, and what becomes of its session. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { sessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { ClientFixture, replyWithData } from '#testing/fixtures/client-fixture.js';
import type { ScriptedConnection, ScriptedServer, ScriptedServerOptions } from '#testing/fixtures/scripted-server.js';
import { proves } from '#testing/harness/proves.js';

/** A server that does nothing else. */
const ENDS_SESSIONS: ScriptedServerOptions = {
  onRequest: (connection, { xid, type }) => {
    if (type !== OpCode.closeSession) return;
    connection.reply(xid, 7);
    connection.connection.end();
  },
};

const typesOf = (connection: ScriptedConnection | undefined) => connection?.requests.map(({ type }) => type);

describe('close', () => {
  test('sends closeSession behind what was asked before, and waits for the answer', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    stage.recordOutcome('before', zk.getData('/a'));
    stage.recordOutcome('close', zk.close());
    stage.recordOutcome('after', zk.getData('/b'));
    stage.recordOutcome('again', zk.close());
    await stage.runFor(10);
    expect(server.last.requests.map(({ xid, type }) => [xid, type])).toEqual([
      [1, OpCode.getData],
      [2, OpCode.closeSession],
    ]);
    expect(zk.state).toBe('SyncConnected');
    replyWithData(server.last, 1, '');
    server.last.reply(2, 6);
    server.last.connection.end();
    await stage.runFor(60_000);
    expect(stage.observed).toEqual([
      'SyncConnected',
      'after SessionExpired for /b, notDone',
      'before ok',
      'close ok',
      'again ok',
      'Closed',
    ]);
    expect(zk.state).toBe('Closed');
    expect(server.connections).toHaveLength(1);
    proves('CS-1', 'CL-21');
  });

  test('is asked for again when the connection breaks before the answer', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid, type }) => {
        if (type === OpCode.closeSession && server.connections.length > 1) connection.reply(xid, 7);
      },
    });
    stage.recordOutcome('sent', zk.getData('/a'));
    stage.recordOutcome('close', zk.close());
    await stage.runFor(10);
    server.last.connection.destroy();
    await stage.runFor(10);
    expect(stage.observed).toEqual(['SyncConnected', 'sent ConnectionLoss for /a, unknown', 'close ok', 'Closed']);
    expect(typesOf(server.last)).toEqual([OpCode.closeSession]);
    expect(server.last.connectRequest?.sessionId).toBe(zk.sessionId);
    await stage.runFor(60_000);
    expect(server.connections).toHaveLength(2);
  });

  test('comes to an end when the server says nothing more', async () => {
    const stage = new ClientFixture();
    const { zk } = await stage.connectedPair();
    stage.simulation.network.partition('client', 'server');
    await stage.simulation.settle(zk.close());
    // Two thirds of the time-out until the connection is given up, and one more try.
    expect(stage.simulation.nowMs).toBeLessThan(23_000);
    expect(zk.state).toBe('Closed');
  });

  test('between two connections ends the session without a pause, and without what only a longer life needs', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair(ENDS_SESSIONS);
    zk.addAuthInfo('digest', 'u:p');
    await stage.runFor(10);
    server.last.connection.destroy();
    await stage.until(() => zk.state === 'Disconnected');
    const startMs = stage.simulation.nowMs;
    await stage.simulation.settle(zk.close());
    expect(stage.simulation.nowMs - startMs).toBeLessThan(10);
    expect(typesOf(server.last)).toEqual([OpCode.closeSession]);
    await stage.runFor(60_000);
    expect(stage.observed).toEqual(['SyncConnected', 'Disconnected', 'Closed']);
    expect(server.connections).toHaveLength(2);
    expect(stage.simulation.isIdle).toBe(true);
  });

  test('finds the one server that can be reached', async () => {
    for (let seed = 0; seed < 10; seed++) {
      const stage = new ClientFixture(seed);
      const servers = new Map<string, ScriptedServer>();
      for (const name of ['a', 'b', 'c']) servers.set(name, await stage.server(ENDS_SESSIONS, name));
      const zk = await stage.connect('a,b,c');
      const [first, reachable, mute] = [...servers].sort(([, x], [, y]) => y.connections.length - x.connections.length);
      stage.simulation.machine(first?.[0] as string).kill();
      stage.simulation.network.partition('client', mute?.[0] as string);
      await stage.until(() => zk.state === 'Disconnected');
      await stage.simulation.settle(zk.close());
      expect(typesOf(reachable?.[1].last)).toEqual([OpCode.closeSession]);
    }
  });

  test('without a server is done after one try, and ends the session when there is one again', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    stage.simulation.machine('server').kill();
    await stage.until(() => zk.state === 'Disconnected');
    const startMs = stage.simulation.nowMs;
    await stage.simulation.settle(zk.close());
    expect(stage.simulation.nowMs - startMs).toBeLessThan(10);
    expect(zk.state).toBe('Closed');
    await stage.runFor(5000);
    stage.simulation.machine('server').restart();
    const again = await stage.server(ENDS_SESSIONS);
    await stage.until(() => again.connections[0]?.isOpen === false);
    expect(again.last.connectRequest?.sessionId).toBe(zk.sessionId);
    expect(typesOf(again.last)).toEqual([OpCode.closeSession]);
    await stage.runFor(60_000);
    expect([server.connections.length, again.connections.length]).toEqual([1, 1]);
    expect(stage.observed).toEqual(['SyncConnected', 'Disconnected', 'Closed']);
    expect(stage.log.filter((line) => line.includes('refused'))).toEqual([]);
  });

  test('without a server for longer than the session lives gives up', async () => {
    const stage = new ClientFixture();
    const { zk } = await stage.connectedPair();
    stage.simulation.machine('server').kill();
    await stage.until(() => zk.state === 'Disconnected');
    await stage.simulation.settle(zk.close());
    await stage.runFor(41_000);
    expect(stage.simulation.isIdle).toBe(true);
    expect(stage.observed).toEqual(['SyncConnected', 'Disconnected', 'Closed']);
  });

  test('is done when the server breaks each connection at the request for it', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({ onRequest: ({ connection }) => connection.destroy() });
    await stage.simulation.settle(zk.close());
    expect(server.connections).toHaveLength(2);
    await stage.runFor(41_000);
    // From then on with pauses.
    expect(server.connections.length).toBeLessThan(45);
  });

  test('after a wrong proof of who the client is ends the session all the same', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid, type }) => {
        connection.reply(xid, 7, type === OpCode.auth ? ErrorCode.AuthFailed : ErrorCode.OK);
        connection.connection.end();
      },
    });
    zk.addAuthInfo('digest', 'u:wrong');
    await stage.until(() => zk.state === 'AuthFailed');
    await stage.simulation.settle(zk.close());
    expect(typesOf(server.last)).toEqual([OpCode.closeSession]);
    expect(server.connections).toHaveLength(2);
  });

  test('is no part of a connect that gives up: a session of another client stays', async () => {
    const stage = new ClientFixture();
    const server = await stage.server({ onConnect: () => {} });
    const session = { id: sessionId(7n), password: Buffer.alloc(16, 1) };
    await expect(stage.connect('server', { session, connectTimeoutMs: 1000 })).rejects.toThrow('gave a session');
    await stage.runFor(60_000);
    expect(server.connections).toHaveLength(1);
    expect(typesOf(server.last)).toEqual([]);
  });

  test('during the handshake ends the session that the server grants', async () => {
    const stage = new ClientFixture();
    let isFirst = true;
    const { zk, server } = await stage.connectedPair({
      onConnect: (connection) => {
        if (isFirst) connection.acceptSession(30_000);
        isFirst = false;
      },
      onRequest: (connection, { xid }) => connection.reply(xid, 7),
    });
    server.last.connection.destroy();
    await stage.until(() => server.connections.length === 2 && server.last.connectRequest !== null);
    const closing = zk.close();
    server.last.acceptSession(30_000);
    await stage.simulation.settle(closing);
    expect(server.last.requests.map(({ type }) => type)).toEqual([OpCode.closeSession]);
    expect(zk.state).toBe('Closed');
  });

  test('during the handshake of a session that turns out to be over is a close all the same', async () => {
    const stage = new ClientFixture();
    let isFirst = true;
    const { zk, server } = await stage.connectedPair({
      onConnect: (connection) => {
        if (isFirst) connection.acceptSession(30_000);
        isFirst = false;
      },
    });
    server.last.connection.destroy();
    await stage.until(() => server.connections.length === 2 && server.last.connectRequest !== null);
    const closing = zk.close();
    server.last.rejectSession();
    await stage.simulation.settle(closing);
    await stage.runFor(10);
    expect(stage.observed).toEqual(['SyncConnected', 'Disconnected', 'Closed']);
  });
});
