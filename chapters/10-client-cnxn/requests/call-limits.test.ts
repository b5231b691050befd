/** Tests of canceling calls with a signal or a timeout. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { connect } from '#10-client-cnxn/api/connect.js';
import { AbortError } from '#10-client-cnxn/client-errors.js';
import { ClientFixture, replyWithData } from '#tests/fixtures/client-fixture.js';

describe('an abort signal', () => {
  test('that is already aborted prevents the request from being sent', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const reason = new Error('the user has gone');
    const call = zk.setData('/a', '', -1, { signal: AbortSignal.abort(reason) });
    await expect(call).rejects.toThrow(AbortError);
    await expect(call).rejects.toThrow(/^setData for \/a was aborted$/);
    await expect(call).rejects.toMatchObject({ code: 'ABORT_ERR', outcome: 'notDone', path: '/a', cause: reason });
    await fixture.runFor(10);
    expect(server.last.requests).toEqual([]);
  });

  test('drops a request that is waiting for a connection', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    server.last.connection.destroy();
    await fixture.until(() => zk.state === 'Disconnected');
    const controller = new AbortController();
    fixture.recordOutcome('a', zk.create('/a', '', { signal: controller.signal }));
    fixture.recordOutcome('b', zk.getData('/b'));
    await fixture.runFor(1);
    controller.abort();
    await fixture.runFor(0);
    expect(fixture.observed.at(-1)).toBe('a aborted, notDone');
    await fixture.until(() => fixture.observed.includes('b ok'));
    expect(server.last.requests.map(({ type }) => type)).toEqual([OpCode.getData]);
  });

  test('cancels an in-flight request, whose reply is discarded without affecting the next one', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const controller = new AbortController();
    fixture.recordOutcome('a', zk.getData('/a', { signal: controller.signal, watch: fixture.watcher }));
    fixture.recordOutcome('b', zk.getData('/b'));
    await fixture.runFor(10);
    controller.abort();
    await fixture.runFor(0);
    replyWithData(server.last, 1, '');
    replyWithData(server.last, 2, '');
    server.last.sendEvent('NodeDataChanged', '/a');
    await fixture.runFor(10);
    expect(fixture.observed).toEqual(['SyncConnected', 'a aborted, unknown', 'b ok']);
  });

  test('has one listener for all of its requests, until the last reply arrives', async () => {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    const { signal } = new AbortController();
    const listeners = new Set<unknown>();
    signal.addEventListener = (_: string, listener: unknown) => void listeners.add(listener);
    signal.removeEventListener = (_: string, listener: unknown) => void listeners.delete(listener);
    const read = Promise.all([zk.getData('/a', { signal }), zk.getData('/b', { signal })]);
    expect(listeners.size).toBe(1);
    await fixture.simulation.settle(read);
    expect(listeners.size).toBe(0);
  });
});

describe('a request timeout', () => {
  test('fails the call without closing the connection', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const startMs = fixture.simulation.nowMs;
    const read = fixture.simulation.settle(zk.getChildren('/a', { timeoutMs: 700 }));
    await expect(read).rejects.toThrow('RequestTimeout for /a: no reply to getChildren within 700 ms');
    await expect(read).rejects.toMatchObject({ code: ErrorCode.RequestTimeout, outcome: 'unknown' });
    expect(fixture.simulation.nowMs - startMs).toBe(700);
    await fixture.runFor(60_000);
    expect(fixture.observed).toEqual(['SyncConnected']);
    expect(server.connections).toHaveLength(1);
  });

  test('can be set in connect and overridden per call', async () => {
    const fixture = new ClientFixture();
    await fixture.server();
    const zk = await fixture.connect('server', { requestTimeoutMs: 1000 });
    fixture.recordOutcome('all', zk.sync());
    fixture.recordOutcome('one', zk.sync('/', { timeoutMs: 2000 }));
    await fixture.runFor(1500);
    expect(fixture.observed).toEqual(['SyncConnected', 'all RequestTimeout for /, unknown']);
    await fixture.runFor(1000);
    expect(fixture.observed.at(-1)).toBe('one RequestTimeout for /, unknown');
  });

  test('has its timer canceled when the reply arrives', async () => {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    await fixture.simulation.settle(zk.getData('/a', { timeoutMs: 500 }));
    await fixture.runFor(10);
    const { eventCount } = fixture.simulation;
    await fixture.runFor(1000);
    expect(fixture.simulation.eventCount).toBe(eventCount);
  });
});

describe('connect', () => {
  test.each([[0], [500]])('is canceled by its signal after %i ms, and leaves no connection open', async (delayMs) => {
    const fixture = new ClientFixture();
    const server = await fixture.server({ onConnect: () => {} });
    const controller = new AbortController();
    if (delayMs === 0) controller.abort();
    fixture.recordOutcome('connect', connect(fixture.world, 'server', { signal: controller.signal }));
    await fixture.runFor(delayMs);
    controller.abort();
    await fixture.runFor(0);
    expect(fixture.observed).toEqual(['connect aborted, notDone']);
    await fixture.runFor(60_000);
    expect(server.connections.every(({ isOpen }) => !isOpen)).toBe(true);
  });

  test('ignores its signal once connected', async () => {
    const fixture = new ClientFixture();
    await fixture.server();
    const controller = new AbortController();
    const zk = await fixture.connect('server', { signal: controller.signal });
    controller.abort();
    await fixture.runFor(10);
    expect(zk.state).toBe('SyncConnected');
  });
});
