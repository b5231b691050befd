/** Tests of the session status API: `status`, `onStatus`, `until` and `lost`. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/api/connect.js';
import { ClientFixture, replyWithData } from '#tests/fixtures/client-fixture.js';
import { proves } from '#tests/harness/proves.js';

describe('status', () => {
  test('is suspended on connection loss, and connected again after the reconnect', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    await fixture.runFor(10);
    fixture.observed.length = 0;
    const stop = zk.onStatus((status) => fixture.observed.push(status));
    expect(zk.status).toBe('connected');
    server.last.connection.destroy();
    await fixture.until(() => zk.status === 'suspended');
    fixture.recordOutcome('read', zk.getData('/a'));
    await fixture.until(() => fixture.observed.length === 5);
    expect(fixture.observed).toEqual(['Disconnected', 'suspended', 'SyncConnected', 'connected', 'read ok']);
    stop();
    server.last.connection.destroy();
    await fixture.until(() => fixture.observed.length > 6);
    expect(fixture.observed.slice(5)).toEqual(['Disconnected', 'SyncConnected']);
  });

  test('is lost after 4/3 of the session timeout without a server', async () => {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair();
    const lastHeardMs = fixture.simulation.nowMs;
    const changes: string[] = [];
    zk.onStatus((status) =>
      changes.push(`${status} after ${Math.round((fixture.simulation.nowMs - lastHeardMs) / 1000)} s`),
    );
    fixture.simulation.network.partition('client', 'server');
    await fixture.until(() => changes.length === 2);
    expect(changes).toEqual(['suspended after 20 s', 'lost after 40 s']);
    await fixture.simulation.settle(zk.close());
    await fixture.runFor(60_000);
    expect(changes).toHaveLength(2);
    proves('CL-09');
  });

  test('is suspended as soon as a process pause exceeds the session timeout', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    await fixture.runFor(1000);
    fixture.simulation.machine('client').freeze(35_000);
    await fixture.runFor(28_000);
    expect(zk.status).toBe('connected');
    // The process is still paused, so none of its timers has fired.
    await fixture.runFor(6000);
    expect([zk.status, zk.state]).toEqual(['suspended', 'Disconnected']);
    expect(server.connections).toHaveLength(1);
    await fixture.until(() => server.connections.length === 2);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected']);
  });

  test('stays suspended if a reply from before a long pause is read before any timer fires', async () => {
    const fixture = new ClientFixture();
    let pausedMs = 0;
    await fixture.server({
      onRequest: (connection, { xid }) => {
        replyWithData(connection, xid, '');
        pausedMs = 35_000;
      },
    });
    const { world } = fixture;
    const clock = Object.assign(Object.create(world.clock), {
      monotonicMs: () => world.clock.monotonicMs() + pausedMs,
    });
    const zk = await fixture.simulation.settle(connect({ ...world, clock }, 'server', { watcher: fixture.watcher }));
    const statusAfterTraffic = zk.getData('/a').then(() => {
      zk.getData('/b').catch(() => {});
      return zk.status;
    });
    expect(await fixture.simulation.settle(statusAfterTraffic)).toBe('suspended');
    await fixture.until(() => fixture.observed.length === 3);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected', 'SyncConnected']);
  });
});

describe('until', () => {
  test('resolves immediately for the current status, and waits for any other', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    await fixture.runFor(10);
    fixture.recordOutcome('connected', zk.until('connected'));
    fixture.recordOutcome('suspended', zk.until('suspended'));
    await fixture.runFor(10);
    expect(fixture.observed).toEqual(['SyncConnected', 'connected ok']);
    server.last.connection.destroy();
    await fixture.until(() => zk.status === 'suspended');
    fixture.recordOutcome('again', zk.until('connected'));
    await fixture.until(() => zk.status === 'connected');
    await fixture.runFor(10);
    expect(fixture.observed.slice(2)).toEqual(['Disconnected', 'suspended ok', 'SyncConnected', 'again ok']);
  });

  test('rejects pending and later calls once the session is lost', async () => {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair();
    fixture.simulation.machine('server').kill();
    await fixture.until(() => zk.status === 'suspended');
    const waiting = expect(zk.until('connected')).rejects.toThrow(
      'SessionExpired: the session has ended and cannot become connected',
    );
    const lost = zk.until('lost');
    await fixture.simulation.settle(Promise.all([waiting, lost]));
    await expect(zk.until('connected')).rejects.toMatchObject({ code: ErrorCode.SessionExpired, operation: 'until' });
    await zk.until('lost');
  });

  test('can be canceled by a timeout or a signal', async () => {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair();
    const controller = new AbortController();
    fixture.recordOutcome('limit', zk.until('suspended', { timeoutMs: 500 }));
    fixture.recordOutcome('signal', zk.until('lost', { signal: controller.signal }));
    await fixture.runFor(600);
    controller.abort();
    await fixture.runFor(0);
    expect(fixture.observed).toEqual([
      'SyncConnected',
      'limit RequestTimeout for undefined, notDone',
      'signal aborted, notDone',
    ]);
  });
});

describe('the lost signal', () => {
  test('is aborted when the session is lost, and is the same object on every access', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const { lost } = zk;
    server.last.connection.destroy();
    await fixture.until(() => zk.status === 'suspended');
    await fixture.until(() => zk.status === 'connected');
    await fixture.runFor(10);
    expect(lost.aborted).toBe(false);
    fixture.simulation.machine('server').kill();
    await fixture.until(() => lost.aborted);
    expect(lost.reason).toMatchObject({
      code: ErrorCode.SessionExpired,
      message: 'SessionExpired: the session is lost',
    });
    expect(zk.lost).toBe(lost);
  });

  test('is already aborted when first accessed after close', async () => {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair({ onRequest: (connection, { xid }) => connection.reply(xid, 5) });
    await fixture.simulation.settle(zk.close());
    expect(zk.lost.aborted).toBe(true);
  });
});
