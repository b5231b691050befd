/** Tests of the client against a scripted server in the simulator. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import type { Connection, Network } from '#00-introduction/world.js';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import {
  AuthPacket,
  GetDataRequest,
  SetDataRequest,
  SetDataResponse,
  SetWatches,
  SetWatches2,
} from '#05-jute/records/proto.js';
import { ErrorCode, type KeeperException } from '#06-network-protocol/error-codes.js';
import { sessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { connect } from '#10-client-cnxn/api/connect.js';
import { nextXid } from '#10-client-cnxn/outstanding-requests.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import { FAULTY_NETWORK } from '#simulator/world/network/network-conditions.js';
import { ClientFixture, replyWithData, stat } from '#tests/fixtures/client-fixture.js';
import type { ReceivedRequest, ScriptedConnection } from '#tests/fixtures/scripted-server.js';
import { proves } from '#tests/harness/proves.js';

describe('the handshake', () => {
  test('sends the same ConnectRequest as Apache, and accepts a 36- or 37-byte response', async () => {
    for (const hasReadOnlyByte of [true, false]) {
      const fixture = new ClientFixture();
      const { zk, server } = await fixture.connectedPair({
        onConnect: (connection) =>
          connection.acceptSession(20_000, sessionId(0x77n), Buffer.alloc(16, 9), hasReadOnlyByte),
      });
      expect(server.last.connectRequestBytes).toBe(45);
      expect(server.last.connectRequest).toEqual({
        protocolVersion: 0,
        lastZxidSeen: 0n,
        timeOut: 30_000,
        sessionId: 0n,
        passwd: Buffer.alloc(16),
        readOnly: false,
      });
      expect([zk.sessionId, zk.sessionTimeoutMs]).toEqual([0x77n, 20_000]);
      expect(zk.sessionPassword).toEqual(Buffer.alloc(16, 9));
    }
    proves('HS-1', 'HS-2');
  });

  test('sends nothing else before the ConnectResponse', async () => {
    const fixture = new ClientFixture();
    const server = await fixture.server({ onConnect: () => {} });
    const connecting = connect(fixture.world, 'server', { auth: [{ scheme: 'digest', auth: 'u:p' }] });
    await fixture.runFor(100);
    expect(server.last.connectRequest).not.toBeNull();
    expect(server.last.requests).toEqual([]);
    server.last.acceptSession(30_000);
    await fixture.simulation.settle(connecting);
    await fixture.runFor(10);
    expect(server.last.requests.map(({ xid, type }) => [xid, type])).toEqual([[-4, OpCode.auth]]);
  });

  test('moves on to the next server if one closes the connection without responding', async () => {
    const fixture = new ClientFixture();
    const closingServer = await fixture.server({ onConnect: (connection) => connection.connection.destroy() }, 'rude');
    const kind = await fixture.server({}, 'kind');
    const zk = await fixture.connect('rude,kind');
    expect(zk.state).toBe('SyncConnected');
    expect(kind.connections).toHaveLength(1);
    expect(closingServer.connections.length).toBeLessThanOrEqual(1);
    proves('HS-4');
  });

  test('times out on a silent server after its share of the session timeout', async () => {
    const fixture = new ClientFixture();
    const silent = { onConnect: () => {} };
    const servers = [
      await fixture.server(silent, 'a'),
      await fixture.server(silent, 'b'),
      await fixture.server(silent, 'c'),
    ];
    const failing = connect(fixture.world, 'a,b,c', { sessionTimeoutMs: 30_000, connectTimeoutMs: 90_000 });
    fixture.recordOutcome('connect', failing);
    const triedCounts: number[] = [];
    for (let seconds = 0; seconds < 25; seconds++) {
      await fixture.runFor(1000);
      triedCounts.push(servers.filter(({ connections }) => connections.length === 1).length);
    }
    // Each server gets ten seconds. The second and third attempts follow a backoff of up to one second.
    expect(triedCounts[9]).toBe(1);
    expect(triedCounts[11]).toBe(2);
    expect(triedCounts[19]).toBe(2);
    expect(triedCounts[23]).toBe(3);
    proves('CL-05');
  });
});

describe('connect', () => {
  test('reports the last error when it times out', async () => {
    const fixture = new ClientFixture();
    fixture.simulation.machine('server');
    await expect(fixture.connect('server', { connectTimeoutMs: 5000 })).rejects.toThrow(
      /^cannot establish a session with "server" within 5000 ms; last error: cannot connect to server:2181: connection refused/,
    );
    expect(Math.round(fixture.simulation.nowMs)).toBe(5000);
    const eventCount = fixture.simulation.eventCount;
    await fixture.runFor(60_000);
    expect(fixture.simulation.eventCount - eventCount).toBeLessThan(5);
  });

  test.each([
    ['HTTP', 'HTTP/1.1 400 Bad Request\r\n'],
    ['TLS', '\x15\x03\x03\0\x02\x02\x46'],
  ])('reports a peer that speaks %s', async (_, answer) => {
    const fixture = new ClientFixture();
    await fixture.server({ onConnect: (connection) => connection.send(Buffer.from(answer, 'latin1')) });
    await expect(fixture.connect('server', { connectTimeoutMs: 5000 })).rejects.toThrow(
      'server:2181: the peer is not a plaintext ZooKeeper server; check the port and the TLS settings',
    );
  });

  test.each([
    ['server:0', 'is not a port'],
    ['', 'a host name is missing'],
  ])('rejects the invalid connect string %j', async (text, message) => {
    await expect(new ClientFixture().connect(text)).rejects.toThrow(message);
  });
});

describe('requests', () => {
  test('requests from one event loop turn go out in one write, with xids from 1', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const before = server.last.chunkCount;
    for (let i = 0; i < 100; i++) fixture.recordOutcome('', zk.getData(`/n${i}`));
    await fixture.runFor(10);
    expect(server.last.chunkCount - before).toBe(1);
    expect(server.last.requests.map(({ xid }) => xid)).toEqual(Array.from({ length: 100 }, (_, i) => i + 1));
    expect(GetDataRequest.read(new BinaryInputArchive(server.last.requests[7]?.body as Buffer))).toEqual({
      path: '/n7',
      watch: false,
    });
    proves('FR-03', 'XID-5');
  });

  test('the xid wraps around before it overflows', () => {
    expect([0, 1, 2 ** 31 - 3, 2 ** 31 - 2, 2 ** 31 - 1].map(nextXid)).toEqual([1, 2, 2 ** 31 - 2, 1, 1]);
    proves('XID-5');
  });

  test('an out-of-order reply closes the connection and fails all in-flight requests', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    for (const path of ['/a', '/b', '/c']) fixture.recordOutcome(path, zk.getData(path));
    await fixture.runFor(10);
    fixture.observed.length = 0;
    server.last.sendBatched(() => {
      replyWithData(server.last, 1, 'a');
      replyWithData(server.last, 3, 'c');
      replyWithData(server.last, 2, 'b');
    });
    await fixture.runFor(10);
    expect(fixture.observed).toEqual([
      '/a ok',
      '/b ConnectionLoss for /b, unknown',
      '/c ConnectionLoss for /c, unknown',
      'Disconnected',
    ]);
    expect(fixture.log.at(-1)).toContain('received a reply with xid 3, but expected xid 2');
    expect(server.connections[0]?.isOpen).toBe(false);
    proves('FR-06');
  });

  test.each<[string, (connection: ScriptedConnection) => void, string]>([
    ['a reply with the wrong xid', (c) => c.reply(9, 5), 'xid 9, but expected xid 1'],
    ['a truncated body', (c) => c.reply(1, 5), 'bytes expected'],
    ['an oversized frame length', (c) => c.send(Buffer.from('7fffffff', 'hex')), 'Unreasonable length of a frame'],
    ['a negative frame length', (c) => c.send(Buffer.from('ffffffff', 'hex')), 'Unreasonable length of a frame'],
    ['a frame without a header', (c) => c.sendFrame((archive) => archive.writeInt(1)), 'bytes expected'],
  ])('%s closes the connection', async (_, send, message) => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    fixture.recordOutcome('read', zk.getData('/a'));
    await fixture.runFor(10);
    fixture.observed.length = 0;
    send(server.last);
    await fixture.runFor(10);
    expect(fixture.observed).toEqual([expect.stringMatching(/^read ConnectionLoss for \/a/), 'Disconnected']);
    expect(fixture.log.at(-1)).toContain(message);
    await fixture.runFor(5000);
    expect(fixture.observed.at(-1)).toBe('SyncConnected');
    proves('FR-02');
  });

  test('an unsolicited reply closes the connection', async () => {
    const fixture = new ClientFixture();
    const { server } = await fixture.connectedPair();
    server.last.reply(1, 5);
    await fixture.runFor(10);
    expect(fixture.log.at(-1)).toContain('received a reply with xid 1, but no request is outstanding');
    expect(server.connections[0]?.isOpen).toBe(false);
  });

  test('an invalid watch event closes the connection', async () => {
    const fixture = new ClientFixture();
    const { server } = await fixture.connectedPair();
    server.last.sendEvent('None', '/a');
    await fixture.runFor(10);
    expect(fixture.log.at(-1)).toContain('invalid watch event of type -1');
  });

  test('a request that cannot be serialized fails without affecting the others', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    server.last.connection.destroy();
    await fixture.until(() => zk.state === 'Disconnected');
    const acl = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];
    fixture.recordOutcome('a', zk.getData('/a'));
    fixture.recordOutcome('acl', zk.setACL('/b', acl));
    fixture.recordOutcome('c', zk.getData('/c'));
    // Requests are serialized when they are sent, so this mutation is visible to the queued setACL.
    acl[0] = Object.assign(acl[0] as object, { id: undefined }) as never;
    await fixture.until(() => zk.state === 'SyncConnected');
    await fixture.runFor(10);
    expect(server.last.requests.map(({ type }) => type)).toEqual([OpCode.getData, OpCode.getData]);
    expect(fixture.observed.filter((text) => / ok$/.test(text))).toEqual(['a ok', 'c ok']);
    expect(fixture.observed.find((text) => text.startsWith('acl'))).toContain('TypeError');
  });

  test('back-pressure bounds the bytes buffered for a server that does not read', async () => {
    const fixture = new ClientFixture();
    const server = await fixture.server({
      onRequest: (connection, { xid }) => connection.reply(xid, 5, 0, SetDataResponse, { stat }),
    });
    const { world } = fixture;
    const clientSide: Connection[] = [];
    const network: Network = {
      listen: world.network.listen,
      connect(address, handler) {
        const connection = world.network.connect(address, handler);
        clientSide.push(connection);
        return connection;
      },
    };
    const zk = await fixture.simulation.settle(connect({ ...world, network }, 'server'));
    server.last.connection.pause();
    let replyCount = 0;
    for (let i = 0; i < 100; i++) {
      void zk.setData('/big', Buffer.alloc(100_000)).then(() => {
        replyCount++;
      });
    }
    await fixture.runFor(50);
    expect(replyCount).toBe(0);
    expect(clientSide[0]?.unsentBytes).toBeGreaterThan(900_000);
    expect(clientSide[0]?.unsentBytes).toBeLessThan(1_300_000);
    server.last.connection.resume();
    await fixture.until(() => replyCount === 100);
    expect(server.last.requests).toHaveLength(100);
  });

  test('in-flight requests fail before unsent ones', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    server.last.connection.pause();
    for (let i = 0; i < 100; i++) fixture.recordOutcome(String(i), zk.setData('/big', Buffer.alloc(100_000)));
    await fixture.runFor(50);
    server.last.connection.destroy();
    await fixture.until(() => zk.state === 'Disconnected');
    await fixture.runFor(10);
    const expected = Array.from(
      { length: 100 },
      (_, i) => `${i} ConnectionLoss for /big, ${i < 11 ? 'unknown' : 'notDone'}`,
    );
    expect(fixture.observed).toEqual(['SyncConnected', ...expected, 'Disconnected']);
  });
});

describe('results and events', () => {
  test('results and events from one chunk are delivered in wire order', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const read = async (path: string) => {
      const { data } = await zk.getData(path, { watch: fixture.watcher });
      // The order must hold however long the application's promise chain is.
      for (let i = 0; i < 20; i++) await Promise.resolve();
      fixture.observed.push(`${path} ${data}`);
    };
    const reads = [read('/a'), read('/b'), read('/c')];
    await fixture.runFor(10);
    fixture.observed.length = 0;
    server.last.sendBatched(() => {
      replyWithData(server.last, 1, '1');
      server.last.sendEvent('NodeDataChanged', '/a');
      replyWithData(server.last, 2, '2');
      server.last.sendEvent('NodeDeleted', '/b');
      server.last.sendEvent('NodeCreated', '/b');
      replyWithData(server.last, 3, '3');
    });
    await fixture.simulation.settle(Promise.all(reads));
    expect(fixture.observed).toEqual(['/a 1', 'NodeDataChanged /a', '/b 2', 'NodeDeleted /b', '/c 3']);
    proves('CL-18', 'FR-05');
  });

  test('an exception from a watcher is logged, and the other watchers still run', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const broken = () => {
      throw new Error('broken');
    };
    fixture.recordOutcome('1', zk.getData('/a', { watch: broken }));
    fixture.recordOutcome('2', zk.getData('/a', { watch: fixture.watcher }));
    await fixture.runFor(10);
    replyWithData(server.last, 1, '');
    replyWithData(server.last, 2, '');
    server.last.sendEvent('NodeDataChanged', '/a');
    await fixture.runFor(10);
    expect(fixture.observed).toEqual(['SyncConnected', '1 ok', '2 ok', 'NodeDataChanged /a']);
    expect(fixture.log.at(-1)).toContain('a watcher threw an error while handling NodeDataChanged /a');
  });

  test('the rejection of an async watcher is logged, except after close', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const reread = async (): Promise<void> => {
      fixture.observed.push('reading');
      await zk.getData('/a', { watch: reread });
    };
    fixture.recordOutcome('1', reread());
    await fixture.runFor(10);
    replyWithData(server.last, 1, '');
    server.last.sendEvent('NodeDataChanged', '/a');
    await fixture.runFor(10);
    server.last.connection.destroy();
    await fixture.until(() => server.connections.length === 2);
    await fixture.runFor(100);
    expect(fixture.log.filter((line) => line.includes('a watcher threw'))).toEqual([
      'a watcher threw an error while handling NodeDataChanged /a',
    ]);
    await fixture.runFor(10);
    server.last.connection.destroy();
    fixture.simulation.machine('server').kill();
    await fixture.simulation.settle(zk.close());
    await fixture.runFor(10);
    expect(fixture.log.filter((line) => line.includes('a watcher threw'))).toHaveLength(1);
  });

  test('session events go to the default watcher and to all registered watchers', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const other: string[] = [];
    fixture.recordOutcome(
      'read',
      zk.getData('/a', { watch: ({ type, state, path }) => other.push(`${type} ${state} ${path}`), once: false }),
    );
    await fixture.runFor(10);
    replyWithData(server.last, 1, '');
    await fixture.runFor(10);
    server.last.connection.destroy();
    await fixture.until(() => server.connections.length === 2);
    await fixture.runFor(100);
    expect(other).toEqual(['None Disconnected null', 'None SyncConnected null']);
    expect(fixture.observed).toEqual(['SyncConnected', 'read ok', 'Disconnected', 'SyncConnected']);
    proves('CL-12');
  });
});

describe('heartbeats', () => {
  test('an idle client pings after a third of the session timeout, and at least every ten seconds', async () => {
    for (const [timeoutMs, intervalMs] of [
      [6000, 2000],
      [90_000, 10_000],
    ] as const) {
      const fixture = new ClientFixture();
      const { server } = await fixture.connectedPair({
        onConnect: (connection) => connection.acceptSession(timeoutMs),
      });
      await fixture.runFor(intervalMs - 50);
      expect(server.last.pingCount).toBe(0);
      await fixture.runFor(100);
      expect(server.last.pingCount).toBe(1);
      await fixture.runFor(9 * intervalMs);
      expect(server.last.pingCount).toBe(10);
      expect(server.connections).toHaveLength(1);
    }
    proves('CL-06', 'XID-2');
  });

  test('a busy client sends no pings', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    for (let i = 0; i < 30; i++) {
      await fixture.simulation.settle(zk.getData('/a'));
      await fixture.runFor(2000);
    }
    expect(server.last.pingCount).toBe(0);
    proves('CL-06');
  });

  test('the client disconnects after two thirds of the session timeout without data', async () => {
    const fixture = new ClientFixture();
    const { zk } = await fixture.connectedPair();
    const other = await fixture.server({}, 'other');
    fixture.simulation.network.partition('client', 'server');
    await fixture.runFor(19_000);
    expect(zk.state).toBe('SyncConnected');
    await fixture.runFor(1500);
    expect(zk.state).toBe('Disconnected');
    expect(fixture.log.at(-1)).toContain('read timeout: no data from the server for 20000 ms');
    expect(other.connections).toEqual([]);
    proves('CL-05');
  });

  test('a process pause shorter than the session timeout does not cause a disconnect', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    await fixture.runFor(1000);
    fixture.simulation.machine('client').freeze(25_000);
    await fixture.runFor(60_000);
    expect(zk.state).toBe('SyncConnected');
    expect(server.connections).toHaveLength(1);
    fixture.simulation.network.partition('client', 'server');
    await fixture.runFor(30_000);
    expect(zk.state).toBe('Disconnected');
  });

  test('the client disconnects by the session timeout, even if it was paused until just before', async () => {
    const fixture = new ClientFixture();
    await fixture.connectedPair();
    fixture.simulation.network.partition('client', 'server');
    fixture.simulation.machine('client').freeze(29_000);
    await fixture.runFor(30_010);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected']);
  });
});

describe('connection loss', () => {
  test('fails in-flight requests, reports Disconnected, and resumes the session on the next server', async () => {
    const fixture = new ClientFixture();
    const first = await fixture.server({}, 'one');
    const second = await fixture.server({}, 'two');
    const zk = await fixture.connect('one,two');
    const [server, next] = first.connections.length === 1 ? [first, second] : [second, first];
    fixture.recordOutcome('1', zk.setData('/a', ''));
    await fixture.runFor(10);
    server.last.reply(1, 42, 0, SetDataResponse, { stat });
    server.last.sendEvent('NodeCreated', '/nobody', 99);
    fixture.recordOutcome('2', zk.getData('/b'));
    await fixture.runFor(10);
    server.last.connection.destroy();
    fixture.recordOutcome('3', zk.getData('/c'));
    await fixture.until(() => next.connections.length === 1 && zk.state === 'SyncConnected');
    await fixture.runFor(10);
    expect(fixture.observed).toEqual([
      'SyncConnected',
      '1 ok',
      '2 ConnectionLoss for /b, unknown',
      '3 ConnectionLoss for /c, unknown',
      'Disconnected',
      'SyncConnected',
    ]);
    expect(next.last.connectRequest).toMatchObject({
      sessionId: 0x1234n,
      passwd: Buffer.alloc(16, 5),
      lastZxidSeen: 42n,
    });
    proves('CL-07', 'CL-08', 'CL-27');
  });

  test('the client backs off before each attempt, with jitter once it has reached a server', async () => {
    const attemptIntervals = async (seed: number, wasConnected: boolean): Promise<number[]> => {
      const fixture = new ClientFixture(seed);
      const starts: number[] = [];
      fixture.simulation.machine('server');
      fixture.simulation.onEvent(({ kind }) => {
        if (kind === 'connect') starts.push(fixture.simulation.nowMs);
      });
      if (wasConnected) {
        const { server } = await fixture.connectedPair();
        fixture.simulation.machine('server').kill();
        await fixture.until(() => !server.last.isOpen || starts.length > 1);
        starts.length = 0;
      } else {
        fixture.recordOutcome('connect', connect(fixture.world, 'server'));
      }
      await fixture.until(() => starts.length === 5);
      return starts.map((at, i) => Math.round(at - (starts[i - 1] ?? at))).slice(1);
    };
    // A refused connection takes a 2 ms round trip.
    expect(await attemptIntervals(1, false)).toEqual([1002, 1002, 1002, 1002]);
    const lengths = new Set<number>();
    for (let seed = 0; seed < 5; seed++) {
      for (const length of await attemptIntervals(seed, true)) {
        expect(length).toBeGreaterThanOrEqual(1002);
        expect(length).toBeLessThanOrEqual(2002);
        lengths.add(length);
      }
    }
    expect(lengths.size).toBeGreaterThan(15);
    proves('CL-07');
  });

  test('the next server is tried without the delay that follows a full round', async () => {
    for (let seed = 0; seed < 10; seed++) {
      const fixture = new ClientFixture(seed);
      fixture.simulation.machine('dead');
      const server = await fixture.server({}, 'live');
      const zk = await fixture.connect('dead,live');
      server.last.connection.destroy();
      await fixture.until(() => zk.state === 'Disconnected');
      const lostAtMs = fixture.simulation.nowMs;
      let nextAtMs = 0;
      fixture.simulation.onEvent(({ kind }) => {
        if (kind === 'connect' && nextAtMs === 0) nextAtMs = fixture.simulation.nowMs;
      });
      await fixture.until(() => nextAtMs > 0);
      expect(nextAtMs - lostAtMs).toBeLessThanOrEqual(1000);
    }
    proves('CL-07');
  });

  test('queued requests fail when a connection attempt fails', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    server.last.connection.destroy();
    await fixture.until(() => zk.state === 'Disconnected');
    fixture.simulation.machine('server').kill();
    fixture.recordOutcome('waiting', zk.getData('/a'));
    await fixture.runFor(3000);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected', 'waiting ConnectionLoss for /a, notDone']);
    proves('CL-08');
  });

  test('queued requests are sent after the reconnect', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    server.last.connection.destroy();
    await fixture.until(() => zk.state === 'Disconnected');
    fixture.recordOutcome('waiting', zk.getData('/a'));
    await fixture.runFor(3000);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected', 'SyncConnected', 'waiting ok']);
  });

  test('credentials and then watches are sent first on the new connection', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid, type }) => answer(connection, xid, type),
    });
    zk.addAuthInfo('digest', 'u:p');
    const watch = fixture.watcher;
    fixture.recordOutcome('data', zk.getData('/data', { watch }));
    fixture.recordOutcome('exist', zk.exists('/exist', { watch }));
    fixture.recordOutcome('child', zk.getData('/failed', { watch }));
    await fixture.runFor(10);
    server.last.connection.destroy();
    await fixture.until(() => zk.state === 'Disconnected');
    fixture.recordOutcome('queued', zk.getData('/queued'));
    await fixture.until(() => server.connections.length === 2 && server.last.requests.length === 3);
    const [auth, setWatches, queued] = server.last.requests;
    expect(auth).toMatchObject({ xid: -4, type: OpCode.auth });
    expect(AuthPacket.read(new BinaryInputArchive(auth?.body as Buffer))).toEqual({
      type: 0,
      scheme: 'digest',
      auth: Buffer.from('u:p'),
    });
    expect(setWatches?.type).toBe(OpCode.setWatches);
    expect(SetWatches.read(new BinaryInputArchive(setWatches?.body as Buffer))).toEqual({
      relativeZxid: 5n,
      dataWatches: ['/data'],
      existWatches: ['/exist'],
      childWatches: [],
    });
    expect(queued?.type).toBe(OpCode.getData);
    proves('CL-10', 'CL-11', 'CL-14', 'HS-7');
  });

  test('a throttled SetWatches is repeated on the next connection, from the same zxid', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid, type }) =>
        type === OpCode.setWatches ? connection.reply(xid, 9, ErrorCode.ThrottledOp) : answer(connection, xid, type),
    });
    fixture.recordOutcome('data', zk.getData('/data', { watch: fixture.watcher }));
    await fixture.runFor(10);
    server.last.connection.destroy();
    await fixture.until(() => server.connections.length === 3 && server.last.requests.length === 1);
    expect(SetWatches.read(new BinaryInputArchive(server.last.requests[0]?.body as Buffer))).toMatchObject({
      relativeZxid: 5n,
      dataWatches: ['/data'],
    });
  });

  test('persistent watches are restored with SetWatches2', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid, type }) => answer(connection, xid, type),
    });
    fixture.recordOutcome('1', zk.addWatch('/p', { watch: fixture.watcher }));
    fixture.recordOutcome('2', zk.addWatch('/r', { watch: fixture.watcher, recursive: true }));
    await fixture.runFor(10);
    server.last.connection.destroy();
    await fixture.until(() => server.connections.length === 2 && server.last.requests.length === 1);
    const [setWatches2] = server.last.requests;
    expect(setWatches2?.type).toBe(OpCode.setWatches2);
    expect(SetWatches2.read(new BinaryInputArchive(setWatches2?.body as Buffer))).toMatchObject({
      persistentWatches: ['/p'],
      persistentRecursiveWatches: ['/r'],
    });
    proves('CL-10');
  });
});

/** Sends the replies that the tests above expect. */
function answer(connection: ScriptedConnection, xid: number, type: number): void {
  if (type === OpCode.getData && connection.requests.length === 4) connection.reply(xid, 5, ErrorCode.NoNode);
  else if (type === OpCode.getData) replyWithData(connection, xid, '');
  else if (type === OpCode.exists) connection.reply(xid, 5, ErrorCode.NoNode);
  else if (type === OpCode.addWatch) connection.sendFrame((archive) => archive.writeRaw(addWatchReply(xid)));
  else connection.reply(xid, 5);
}

function addWatchReply(xid: number): Buffer {
  const bytes = Buffer.alloc(20);
  bytes.writeInt32BE(xid);
  bytes.writeBigInt64BE(5n, 4);
  return bytes;
}

describe('session expiry', () => {
  test('is reported once, fails all requests, and stops reconnecting', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onConnect: (connection, request) =>
        request.sessionId === 0n ? connection.acceptSession(30_000) : connection.rejectSession(),
    });
    server.last.connection.destroy();
    await fixture.until(() => zk.state === 'Disconnected');
    fixture.recordOutcome('queued', zk.getData('/a'));
    await fixture.until(() => zk.state === 'Expired');
    fixture.recordOutcome('later', zk.getData('/b'));
    await fixture.simulation.settle(zk.close());
    await fixture.runFor(60_000);
    expect(fixture.observed).toEqual([
      'SyncConnected',
      'Disconnected',
      'queued SessionExpired for /a, notDone',
      'Expired',
      'later SessionExpired for /b, notDone',
    ]);
    expect(server.connections).toHaveLength(2);
    proves('HS-3', 'CL-08');
  });

  test('is detected locally after 4/3 of the session timeout without a server', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    const lastHeardMs = fixture.simulation.nowMs;
    fixture.simulation.machine('server').kill();
    await fixture.until(() => zk.state === 'Expired');
    expect(Math.round((fixture.simulation.nowMs - lastHeardMs) / 100)).toBe(400);
    await fixture.runFor(10);
    expect(fixture.observed).toEqual(['SyncConnected', 'Disconnected', 'Expired']);
    expect(server.connections).toHaveLength(1);
    proves('CL-09');
  });

  test('is not reported if the client reconnects in time', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair();
    for (let i = 0; i < 10; i++) {
      await fixture.runFor(15_000);
      server.last.connection.destroy();
      await fixture.until(() => zk.state === 'Disconnected');
      await fixture.until(() => zk.state === 'SyncConnected');
    }
    await fixture.runFor(60_000);
    expect(fixture.observed).not.toContain('Expired');
  });

  test('makes connect reject when it resumes an expired session', async () => {
    const fixture = new ClientFixture();
    await fixture.server({ onConnect: (connection) => connection.rejectSession() });
    const session = { id: sessionId(7n), password: Buffer.alloc(16, 1) };
    await expect(fixture.connect('server', { session })).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
    proves('CL-26');
  });
});

describe('invalid credentials', () => {
  test('put the client in the terminal AuthFailed state', async () => {
    const fixture = new ClientFixture();
    const { zk, server } = await fixture.connectedPair({
      onRequest: (connection, { xid, type }) => {
        if (type === OpCode.auth) connection.reply(xid, 0, ErrorCode.AuthFailed);
      },
    });
    fixture.recordOutcome('sent', zk.getData('/a'));
    zk.addAuthInfo('digest', 'u:wrong');
    await fixture.runFor(10);
    fixture.recordOutcome('later', zk.getData('/b'));
    await fixture.runFor(60_000);
    expect(fixture.observed).toEqual([
      'SyncConnected',
      'sent AuthFailed for /a, unknown',
      'AuthFailed',
      'later AuthFailed for /b, notDone',
    ]);
    expect(zk.state).toBe('AuthFailed');
    expect(server.connections).toHaveLength(1);
    proves('AU-1', 'CL-08');
  });
});

describe('on an unreliable network', () => {
  test('replies stay in order, events precede later replies, and every failure is a ConnectionLoss', async () => {
    let totalLost = 0;
    for (let seed = 0; seed < 20; seed++) {
      const fixture = new ClientFixture(seed, { ...FAULTY_NETWORK, resetProbability: 0, deferWriteProbability: 1 / 2 });
      const { network, random } = fixture.simulation;
      let version = 0;
      const server = await fixture.server({ onRequest: setData });
      const zk = await fixture.connect('server', { connectTimeoutMs: 600_000 });
      const outcomes: number[] = [];
      let notifiedVersion = 0;
      const watch = ({ path }: WatchedEvent) => {
        if (path !== null) notifiedVersion = Number(path.slice(1));
      };
      await fixture.simulation.settle(zk.addWatch('/', { watch, recursive: true }));
      for (let i = 0; i < 200; i++) {
        const sent = zk.setData('/a', String(i)).then(
          (reply) => {
            outcomes.push(reply.mtime === i && notifiedVersion >= reply.version ? reply.version : Number.NaN);
          },
          (error: KeeperException) => {
            outcomes.push(error.code === ErrorCode.ConnectionLoss ? 0 : Number.NaN);
          },
        );
        if (i % 7 === 0) await fixture.simulation.settle(sent);
        if (random.integer(3) === 0) await fixture.runFor(0.3);
        if (random.integer(40) === 0) network.breakConnections('client', 'server');
      }
      await fixture.until(() => outcomes.length === 200);
      // Only the test drops connections, so there must be no protocol errors.
      expect(fixture.log.filter((line) => /a reply with|bytes|Unreasonable/.test(line))).toEqual([]);
      const versions = outcomes.filter((outcome) => outcome !== 0);
      totalLost += 200 - versions.length;
      expect(versions).toEqual([...versions].sort((a, b) => a - b));
      expect(versions.every((outcome) => outcome >= 1)).toBe(true);
      const seen = server.connections.map(({ connectRequest }) => connectRequest?.lastZxidSeen ?? 0n);
      expect(seen).toEqual([...seen].sort((a, b) => Number(a - b)));

      function setData(connection: ScriptedConnection, { xid, type, body }: ReceivedRequest): void {
        if (type !== OpCode.setData) {
          connection.sendFrame((archive) => archive.writeRaw(addWatchReply(xid)));
          return;
        }
        version++;
        connection.sendEvent('NodeDataChanged', `/${version}`);
        const { data } = SetDataRequest.read(new BinaryInputArchive(body));
        const reply = { stat: { ...stat, version, mtime: Number(data) } };
        connection.reply(xid, 1000 + version, 0, SetDataResponse, reply);
      }
    }
    expect(totalLost).toBeGreaterThan(100);
    proves('FR-05', 'CL-08', 'CL-18');
  });
});
