/** Tests of canceling calls with a signal or a timeout. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { AbortError } from '#10-client-cnxn/client-errors.js';
import { connect } from '#10-client-cnxn/connect.js';
import { ClientFixture, replyWithData } from '#testing/fixtures/client-fixture.js';

describe('an abort signal', () => {
  test('that is already aborted prevents the request from being sent', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const reason = new Error('the user has gone');
    const call = zk.setData('/a', '', -1, { signal: AbortSignal.abort(reason) });
    await expect(call).rejects.toThrow(AbortError);
    await expect(call).rejects.toThrow(/^setData for \/a was aborted$/);
    await expect(call).rejects.toMatchObject({ code: 'ABORT_ERR', outcome: 'notDone', path: '/a', cause: reason });
    await stage.runFor(10);
    expect(server.last.requests).toEqual([]);
  });

  test('drops a request that is waiting for a connection', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    server.last.connection.destroy();
    await stage.until(() => zk.state === 'Disconnected');
    const controller = new AbortController();
    stage.recordOutcome('a', zk.create('/a', '', { signal: controller.signal }));
    stage.recordOutcome('b', zk.getData('/b'));
    await stage.runFor(1);
    controller.abort();
    await stage.runFor(0);
    expect(stage.observed.at(-1)).toBe('a aborted, notDone');
    await stage.until(() => stage.observed.includes('b ok'));
    expect(server.last.requests.map(({ type }) => type)).toEqual([OpCode.getData]);
  });

  test('cancels an in-flight request, whose reply is discarded without affecting the next one', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const controller = new AbortController();
    stage.recordOutcome('a', zk.getData('/a', { signal: controller.signal, watch: stage.watcher }));
    stage.recordOutcome('b', zk.getData('/b'));
    await stage.runFor(10);
    controller.abort();
    await stage.runFor(0);
    replyWithData(server.last, 1, '');
    replyWithData(server.last, 2, '');
    server.last.sendEvent('NodeDataChanged', '/a');
    await stage.runFor(10);
    expect(stage.observed).toEqual(['SyncConnected', 'a aborted, unknown', 'b ok']);
  });

  test('has its listener removed when the reply arrives', async () => {
    const stage = new ClientFixture();
    const { zk } = await stage.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    const { signal } = new AbortController();
    const listeners = new Set<unknown>();
    signal.addEventListener = (_: string, listener: unknown) => void listeners.add(listener);
    signal.removeEventListener = (_: string, listener: unknown) => void listeners.delete(listener);
    const read = zk.getData('/a', { signal });
    expect(listeners.size).toBe(1);
    await stage.simulation.settle(read);
    expect(listeners.size).toBe(0);
  });
});

describe('a request timeout', () => {
  test('fails the call without closing the connection', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const startMs = stage.simulation.nowMs;
    const read = stage.simulation.settle(zk.getChildren('/a', { timeoutMs: 700 }));
    await expect(read).rejects.toThrow('RequestTimeout for /a: no reply to getChildren within 700 ms');
    await expect(read).rejects.toMatchObject({ code: ErrorCode.RequestTimeout, outcome: 'unknown' });
    expect(stage.simulation.nowMs - startMs).toBe(700);
    await stage.runFor(60_000);
    expect(stage.observed).toEqual(['SyncConnected']);
    expect(server.connections).toHaveLength(1);
  });

  test('can be set in connect and overridden per call', async () => {
    const stage = new ClientFixture();
    await stage.server();
    const zk = await stage.connect('server', { requestTimeoutMs: 1000 });
    stage.recordOutcome('all', zk.sync());
    stage.recordOutcome('one', zk.sync('/', { timeoutMs: 2000 }));
    await stage.runFor(1500);
    expect(stage.observed).toEqual(['SyncConnected', 'all RequestTimeout for /, unknown']);
    await stage.runFor(1000);
    expect(stage.observed.at(-1)).toBe('one RequestTimeout for /, unknown');
  });

  test('has its timer canceled when the reply arrives', async () => {
    const stage = new ClientFixture();
    const { zk } = await stage.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    await stage.simulation.settle(zk.getData('/a', { timeoutMs: 500 }));
    await stage.runFor(10);
    const { eventCount } = stage.simulation;
    await stage.runFor(1000);
    expect(stage.simulation.eventCount).toBe(eventCount);
  });
});

describe('connect', () => {
  test.each([[0], [500]])('is canceled by its signal after %i ms, and leaves no connection open', async (delayMs) => {
    const stage = new ClientFixture();
    const server = await stage.server({ onConnect: () => {} });
    const controller = new AbortController();
    if (delayMs === 0) controller.abort();
    stage.recordOutcome('connect', connect(stage.world, 'server', { signal: controller.signal }));
    await stage.runFor(delayMs);
    controller.abort();
    await stage.runFor(0);
    expect(stage.observed).toEqual(['connect aborted, notDone']);
    await stage.runFor(60_000);
    expect(server.connections.every(({ isOpen }) => !isOpen)).toBe(true);
  });

  test('ignores its signal once connected', async () => {
    const stage = new ClientFixture();
    await stage.server();
    const controller = new AbortController();
    const zk = await stage.connect('server', { signal: controller.signal });
    controller.abort();
    await stage.runFor(10);
    expect(zk.state).toBe('SyncConnected');
  });
});
