/** Tests of voluntary server switches: after a server list update, and from a read-only server to a writable one. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { sessionId } from '#06-network-protocol/ids.js';
import { ClientFixture, replyWithData } from '#tests/fixtures/client-fixture.js';
import type { ScriptedServerOptions } from '#tests/fixtures/scripted-server.js';
import { proves } from '#tests/harness/proves.js';

const replyingServer: ScriptedServerOptions = {
  onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
};

describe('updateServerList', () => {
  test('leaves a removed server once in-flight requests complete, and queues new requests meanwhile', async () => {
    const fixture = new ClientFixture();
    const old = await fixture.server({}, 'old');
    const other = await fixture.server(replyingServer, 'other');
    const zk = await fixture.connect('old');
    fixture.recordOutcome('sent', zk.getData('/a'));
    await fixture.runFor(10);
    zk.updateServerList('other:2181');
    fixture.recordOutcome('waiting', zk.getData('/b'));
    await fixture.runFor(2000);
    expect([old.last.requests.length, other.connections.length]).toEqual([1, 0]);
    replyWithData(old.last, 1, '');
    await fixture.until(() => fixture.observed.includes('waiting ok'));
    expect(fixture.observed).toEqual(['SyncConnected', 'sent ok', 'Disconnected', 'SyncConnected', 'waiting ok']);
    expect(other.last.connectRequest?.sessionId).toBe(zk.sessionId);
    expect(old.last.isOpen).toBe(false);
    proves('CL-16');
  });

  test('stays on a server that is still listed if the list does not grow', async () => {
    const fixture = new ClientFixture();
    const server = await fixture.server({}, 'old');
    const zk = await fixture.connect('old/app');
    zk.updateServerList('old');
    zk.updateServerList('old:2181/app');
    await fixture.runFor(5000);
    expect(server.connections).toHaveLength(1);
    expect(() => zk.updateServerList('old/other')).toThrow('cannot change the chroot from "/app"');
    expect(() => zk.updateServerList('')).toThrow('a host name is missing');
  });

  test.each([0, 5000])('stops trying the old servers when called %i ms after a connection loss', async (delayMs) => {
    const fixture = new ClientFixture();
    const old = await fixture.server({}, 'old');
    const other = await fixture.server({}, 'other');
    const zk = await fixture.connect('old');
    // With the longer delay, the client is in the middle of a connection attempt.
    fixture.simulation.network.partition('client', 'old');
    await fixture.until(() => zk.state === 'Disconnected');
    await fixture.runFor(delayMs);
    zk.updateServerList('other');
    fixture.simulation.network.heal('client', 'old');
    await fixture.runFor(2500);
    expect([zk.state, other.connections.length, old.connections.length]).toEqual(['SyncConnected', 1, 1]);
  });
});

describe('read-only servers', () => {
  test('the client switches to a writable server and gets a new session from it', async () => {
    const fixture = new ClientFixture();
    let isPartitioned = true;
    const options: ScriptedServerOptions = {
      ...replyingServer,
      isReadOnly: () => isPartitioned,
      onConnect: (connection, { timeOut }) => connection.acceptSession(timeOut, sessionId(isPartitioned ? 7n : 8n)),
    };
    const servers = [await fixture.server(options, 'one'), await fixture.server(options, 'two')];
    const zk = await fixture.connect('one,two', { canBeReadOnly: true });
    expect([zk.state, zk.status]).toEqual(['ConnectedReadOnly', 'suspended']);
    await fixture.simulation.settle(zk.getData('/a'));
    await fixture.runFor(60_000);
    expect(zk.state).toBe('ConnectedReadOnly');
    isPartitioned = false;
    await fixture.until(() => zk.status === 'connected');
    const requests = servers
      .flatMap(({ connections }) => connections)
      .flatMap(({ connectRequest }) => connectRequest ?? []);
    expect(requests.map(({ readOnly, sessionId }) => [readOnly, sessionId])).toEqual([
      [true, 0n],
      [true, 0n],
    ]);
    expect(zk.sessionId).toBe(8n);
    await fixture.runFor(10);
    const { eventCount } = fixture.simulation;
    await fixture.runFor(5000);
    expect(fixture.simulation.eventCount).toBe(eventCount);
    proves('CL-15');
  });

  test('connect reports a read-only server that refuses new sessions', async () => {
    const fixture = new ClientFixture();
    await fixture.server({ onConnect: (connection) => connection.reply(0, 0, ErrorCode.NotReadOnly) });
    await expect(fixture.connect('server', { canBeReadOnly: true, connectTimeoutMs: 3000 })).rejects.toThrow(
      'server:2181: the server refused the session with NotReadOnly: it is read-only',
    );
  });

  test('the client does not accept a read-only server by default', async () => {
    const fixture = new ClientFixture();
    const { server } = await fixture.connectedPair();
    expect(server.last.connectRequest?.readOnly).toBe(false);
  });
});
