/** Tests of `close` and its effect on the session. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { sessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { ClientFixture, replyWithData } from '#tests/fixtures/client-fixture.js';
import type { ScriptedConnection, ScriptedServer, ScriptedServerOptions } from '#tests/fixtures/scripted-server.js';
import { proves } from '#tests/harness/proves.js';

/** A server that replies only to closeSession. */
const CLOSE_ONLY_SERVER: ScriptedServerOptions = {
  onRequest: (connection, { xid, type }) => {
    if (type !== OpCode.closeSession) return;
    connection.reply(xid, 7);
    connection.connection.end();
  },
};

const typesOf = (connection: ScriptedConnection | undefined) => connection?.requests.map(({ type }) => type);

describe('close', () => {
  test('sends closeSession after earlier requests, and waits for the reply', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    fixture.recordOutcome('before', zk.getData('/a'));
    fixture.recordOutcome('close', zk.close());
    fixture.recordOutcome('after', zk.getData('/b'));
    fixture.recordOutcome('again', zk.close());
    await fixture.runFor(10);
    expect(server.last.requests.map(({ xid, type }) => [xid, type])).toEqual([
      [1, OpCode.getData],
      [2, OpCode.closeSession],
    ]);
    expect(zk.state).toBe('SyncConnected');
    replyWithData(server.last, 1, '');
    server.last.reply(2, 6);
    server.last.connection.end();
    await fixture.runFor(60_000);
    expect(fixture.observed).toEqual([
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

  test('resends closeSession if the connection is lost before the reply', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid, type }) => {
        if (type === OpCode.closeSession && server.connections.length > 1) connection.reply(xid, 7);
      },
    });
    fixture.recordOutcome('sent', zk.getData('/a'));
    fixture.recordOutcome('close', zk.close());
    await fixture.runFor(10);
    server.last.connection.destroy();
    await fixture.runFor(10);
    expect(fixture.observed).toEqual(['SyncConnected', 'sent ConnectionLoss for /a, unknown', 'close ok', 'Closed']);
    expect(typesOf(server.last)).toEqual([OpCode.closeSession]);
    expect(server.last.connectRequest?.sessionId).toBe(zk.sessionId);
    await fixture.runFor(60_000);
    expect(server.connections).toHaveLength(2);
  });

  test('resolves when the server stops responding', async () => {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair();
    fixture.simulation.network.partition('client', 'server');
    await fixture.simulation.settle(zk.close());
    // The read timeout (two thirds of the session timeout), plus one more connection attempt.
    expect(fixture.simulation.nowMs).toBeLessThan(23_000);
    expect(zk.state).toBe('Closed');
  });

  test('reconnects without backoff and without resending credentials when disconnected', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair(CLOSE_ONLY_SERVER);
    zk.addAuthInfo('digest', 'u:p');
    await fixture.runFor(10);
    server.last.connection.destroy();
    await fixture.until(() => zk.state === 'Disconnected');
    const startMs = fixture.simulation.nowMs;
    await fixture.simulation.settle(zk.close());
    expect(fixture.simulation.nowMs - startMs).toBeLessThan(10);
    expect(typesOf(server.last)).toEqual([OpCode.closeSession]);
    await fixture.runFor(60_000);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected', 'Closed']);
    expect(server.connections).toHaveLength(2);
    expect(fixture.simulation.isIdle).toBe(true);
  });

  test('finds the only reachable server', async () => {
    for (let seed = 0; seed < 10; seed++) {
      const fixture = new ClientFixture(seed);
      const servers = new Map<string, ScriptedServer>();
      for (const name of ['a', 'b', 'c']) servers.set(name, await fixture.server(CLOSE_ONLY_SERVER, name));
      const zk = await fixture.connect('a,b,c');
      const [first, reachable, partitioned] = [...servers].sort(
        ([, x], [, y]) => y.connections.length - x.connections.length,
      );
      fixture.simulation.machine(first?.[0] as string).kill();
      fixture.simulation.network.partition('client', partitioned?.[0] as string);
      await fixture.until(() => zk.state === 'Disconnected');
      await fixture.simulation.settle(zk.close());
      expect(typesOf(reachable?.[1].last)).toEqual([OpCode.closeSession]);
    }
  });

  test('resolves after one attempt if no server is up, and closes the session once one is back', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    fixture.simulation.machine('server').kill();
    await fixture.until(() => zk.state === 'Disconnected');
    const startMs = fixture.simulation.nowMs;
    await fixture.simulation.settle(zk.close());
    expect(fixture.simulation.nowMs - startMs).toBeLessThan(10);
    expect(zk.state).toBe('Closed');
    await fixture.runFor(5000);
    fixture.simulation.machine('server').restart();
    const restarted = await fixture.server(CLOSE_ONLY_SERVER);
    await fixture.until(() => restarted.connections[0]?.isOpen === false);
    expect(restarted.last.connectRequest?.sessionId).toBe(zk.sessionId);
    expect(typesOf(restarted.last)).toEqual([OpCode.closeSession]);
    await fixture.runFor(60_000);
    expect([server.connections.length, restarted.connections.length]).toEqual([1, 1]);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected', 'Closed']);
    expect(fixture.log.filter((line) => line.includes('refused'))).toEqual([]);
  });

  test('stops trying once the session has expired', async () => {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair();
    fixture.simulation.machine('server').kill();
    await fixture.until(() => zk.state === 'Disconnected');
    await fixture.simulation.settle(zk.close());
    await fixture.runFor(41_000);
    expect(fixture.simulation.isIdle).toBe(true);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected', 'Closed']);
  });

  test('resolves if the server drops every connection on closeSession', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({ onRequest: ({ connection }) => connection.destroy() });
    await fixture.simulation.settle(zk.close());
    expect(server.connections).toHaveLength(2);
    await fixture.runFor(41_000);
    // After `close` has resolved, further attempts back off.
    expect(server.connections.length).toBeLessThan(45);
  });

  test('still closes the session after AuthFailed', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid, type }) => {
        connection.reply(xid, 7, type === OpCode.auth ? ErrorCode.AuthFailed : ErrorCode.OK);
        connection.connection.end();
      },
    });
    zk.addAuthInfo('digest', 'u:wrong');
    await fixture.until(() => zk.state === 'AuthFailed');
    await fixture.simulation.settle(zk.close());
    expect(typesOf(server.last)).toEqual([OpCode.closeSession]);
    expect(server.connections).toHaveLength(2);
  });

  test("is not sent when connect times out while resuming another client's session", async () => {
    const fixture = new ClientFixture();
    const server = await fixture.server({ onConnect: () => {} });
    const session = { id: sessionId(7n), password: Buffer.alloc(16, 1) };
    await expect(fixture.connect('server', { session, connectTimeoutMs: 1000 })).rejects.toThrow(
      'cannot establish a session',
    );
    await fixture.runFor(60_000);
    expect(server.connections).toHaveLength(1);
    expect(typesOf(server.last)).toEqual([]);
  });

  test('during the handshake closes the session that the server grants', async () => {
    const fixture = new ClientFixture();
    let isFirst = true;
    const { zk, server } = await fixture.connectedPair({
      onConnect: (connection) => {
        if (isFirst) connection.acceptSession(30_000);
        isFirst = false;
      },
      onRequest: (connection, { xid }) => connection.reply(xid, 7),
    });
    server.last.connection.destroy();
    await fixture.until(() => server.connections.length === 2 && server.last.connectRequest !== null);
    const closing = zk.close();
    server.last.acceptSession(30_000);
    await fixture.simulation.settle(closing);
    expect(server.last.requests.map(({ type }) => type)).toEqual([OpCode.closeSession]);
    expect(zk.state).toBe('Closed');
  });

  test('during the handshake reports Closed even if the session has expired', async () => {
    const fixture = new ClientFixture();
    let isFirst = true;
    const { zk, server } = await fixture.connectedPair({
      onConnect: (connection) => {
        if (isFirst) connection.acceptSession(30_000);
        isFirst = false;
      },
    });
    server.last.connection.destroy();
    await fixture.until(() => server.connections.length === 2 && server.last.connectRequest !== null);
    const closing = zk.close();
    server.last.rejectSession();
    await fixture.simulation.settle(closing);
    await fixture.runFor(10);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected', 'Closed']);
  });
});

test('close stops waiting for a silent server at its timeout', async () => {
  const fixture = new ClientFixture();
  const { zk } = await fixture.connectedPair();
  const startMs = fixture.simulation.nowMs;
  await fixture.simulation.settle(zk.close({ timeoutMs: 500 }));
  expect([zk.state, Math.round(fixture.simulation.nowMs - startMs)]).toEqual(['Closed', 500]);
});
