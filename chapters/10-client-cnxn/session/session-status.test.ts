/** Tests of the session status API: `status`, `onStatus`, `until` and `lost`. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { ClientFixture, replyWithData } from '#testing/fixtures/client-fixture.js';
import { proves } from '#testing/harness/proves.js';

describe('status', () => {
  test('is suspended on connection loss, and connected again after the reconnect', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    await stage.runFor(10);
    stage.observed.length = 0;
    const stop = zk.onStatus((status) => stage.observed.push(status));
    expect(zk.status).toBe('connected');
    server.last.connection.destroy();
    await stage.until(() => zk.status === 'suspended');
    stage.recordOutcome('read', zk.getData('/a'));
    await stage.until(() => stage.observed.length === 5);
    expect(stage.observed).toEqual(['Disconnected', 'suspended', 'SyncConnected', 'connected', 'read ok']);
    stop();
    server.last.connection.destroy();
    await stage.until(() => stage.observed.length > 6);
    expect(stage.observed.slice(5)).toEqual(['Disconnected', 'SyncConnected']);
  });

  test('is lost after 4/3 of the session timeout without a server', async () => {
    const stage = new ClientFixture();
    const { zk } = await stage.connectedPair();
    const heardMs = stage.simulation.nowMs;
    const changes: string[] = [];
    zk.onStatus((status) => changes.push(`${status} after ${Math.round((stage.simulation.nowMs - heardMs) / 1000)} s`));
    stage.simulation.network.partition('client', 'server');
    await stage.until(() => changes.length === 2);
    expect(changes).toEqual(['suspended after 20 s', 'lost after 40 s']);
    await stage.simulation.settle(zk.close());
    await stage.runFor(60_000);
    expect(changes).toHaveLength(2);
    proves('CL-09');
  });

  test('is suspended as soon as a process pause exceeds the session timeout', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    await stage.runFor(1000);
    stage.simulation.machine('client').freeze(35_000);
    await stage.runFor(28_000);
    expect(zk.status).toBe('connected');
    // The process is still paused, so none of its timers has fired.
    await stage.runFor(6000);
    expect([zk.status, zk.state]).toEqual(['suspended', 'Disconnected']);
    expect(server.connections).toHaveLength(1);
    await stage.until(() => server.connections.length === 2);
    expect(stage.observed).toEqual(['SyncConnected', 'Disconnected']);
  });
});

describe('until', () => {
  test('resolves immediately for the current status, and waits for any other', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    await stage.runFor(10);
    stage.recordOutcome('connected', zk.until('connected'));
    stage.recordOutcome('suspended', zk.until('suspended'));
    await stage.runFor(10);
    expect(stage.observed).toEqual(['SyncConnected', 'connected ok']);
    server.last.connection.destroy();
    await stage.until(() => zk.status === 'suspended');
    stage.recordOutcome('again', zk.until('connected'));
    await stage.until(() => zk.status === 'connected');
    await stage.runFor(10);
    expect(stage.observed.slice(2)).toEqual(['Disconnected', 'suspended ok', 'SyncConnected', 'again ok']);
  });

  test('rejects pending and later calls once the session is lost', async () => {
    const stage = new ClientFixture();
    const { zk } = await stage.connectedPair();
    stage.simulation.machine('server').kill();
    await stage.until(() => zk.status === 'suspended');
    const waiting = expect(zk.until('connected')).rejects.toThrow(
      'SessionExpired: the session has ended and cannot become connected',
    );
    const lost = zk.until('lost');
    await stage.simulation.settle(Promise.all([waiting, lost]));
    await expect(zk.until('connected')).rejects.toMatchObject({ code: ErrorCode.SessionExpired, operation: 'until' });
    await zk.until('lost');
  });

  test('can be canceled by a timeout or a signal', async () => {
    const stage = new ClientFixture();
    const { zk } = await stage.connectedPair();
    const controller = new AbortController();
    stage.recordOutcome('limit', zk.until('suspended', { timeoutMs: 500 }));
    stage.recordOutcome('signal', zk.until('lost', { signal: controller.signal }));
    await stage.runFor(600);
    controller.abort();
    await stage.runFor(0);
    expect(stage.observed).toEqual([
      'SyncConnected',
      'limit RequestTimeout for undefined, notDone',
      'signal aborted, notDone',
    ]);
  });
});

describe('the lost signal', () => {
  test('is aborted when the session is lost, and is the same object on every access', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const { lost } = zk;
    server.last.connection.destroy();
    await stage.until(() => zk.status === 'suspended');
    await stage.until(() => zk.status === 'connected');
    await stage.runFor(10);
    expect(lost.aborted).toBe(false);
    stage.simulation.machine('server').kill();
    await stage.until(() => lost.aborted);
    expect(lost.reason).toMatchObject({
      code: ErrorCode.SessionExpired,
      message: 'SessionExpired: the session is lost',
    });
    expect(zk.lost).toBe(lost);
  });

  test('is already aborted when first accessed after close', async () => {
    const stage = new ClientFixture();
    const { zk } = await stage.connectedPair({ onRequest: (connection, { xid }) => connection.reply(xid, 5) });
    await stage.simulation.settle(zk.close());
    expect(zk.lost.aborted).toBe(true);
  });
});
