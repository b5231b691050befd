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
import { connect } from '#10-client-cnxn/connect.js';
import { nextXid } from '#10-client-cnxn/outstanding-requests.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import { FAULTY_NETWORK } from '#simulator/world/network/network-conditions.js';
import { ClientFixture, replyWithData, stat } from '#testing/fixtures/client-fixture.js';
import type { ReceivedRequest, ScriptedConnection } from '#testing/fixtures/scripted-server.js';
import { proves } from '#testing/harness/proves.js';

describe('the handshake', () => {
  test('sends the same ConnectRequest as Apache, and accepts a 36- or 37-byte response', async () => {
    for (const withByte of [true, false]) {
      const stage = new ClientFixture();
      const { zk, server } = await stage.connectedPair({
        onConnect: (connection) => connection.acceptSession(20_000, sessionId(0x77n), Buffer.alloc(16, 9), withByte),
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
    const stage = new ClientFixture();
    const server = await stage.server({ onConnect: () => {} });
    const connecting = connect(stage.world, 'server', { auth: [{ scheme: 'digest', auth: 'u:p' }] });
    await stage.runFor(100);
    expect(server.last.connectRequest).not.toBeNull();
    expect(server.last.requests).toEqual([]);
    server.last.acceptSession(30_000);
    await stage.simulation.settle(connecting);
    await stage.runFor(10);
    expect(server.last.requests.map(({ xid, type }) => [xid, type])).toEqual([[-4, OpCode.auth]]);
  });

  test('moves on to the next server if one closes the connection without responding', async () => {
    const stage = new ClientFixture();
    const rude = await stage.server({ onConnect: (connection) => connection.connection.destroy() }, 'rude');
    const kind = await stage.server({}, 'kind');
    const zk = await stage.connect('rude,kind');
    expect(zk.state).toBe('SyncConnected');
    expect(kind.connections).toHaveLength(1);
    expect(rude.connections.length).toBeLessThanOrEqual(1);
    proves('HS-4');
  });

  test('times out on a silent server after its share of the session timeout', async () => {
    const stage = new ClientFixture();
    const mute = { onConnect: () => {} };
    const servers = [await stage.server(mute, 'a'), await stage.server(mute, 'b'), await stage.server(mute, 'c')];
    const failing = connect(stage.world, 'a,b,c', { sessionTimeoutMs: 30_000, connectTimeoutMs: 90_000 });
    stage.recordOutcome('connect', failing);
    const triedAfter: number[] = [];
    for (let seconds = 0; seconds < 25; seconds++) {
      await stage.runFor(1000);
      triedAfter.push(servers.filter(({ connections }) => connections.length === 1).length);
    }
    // Each server gets ten seconds. The second and third attempts follow a backoff of up to one second.
    expect(triedAfter[9]).toBe(1);
    expect(triedAfter[11]).toBe(2);
    expect(triedAfter[19]).toBe(2);
    expect(triedAfter[23]).toBe(3);
    proves('CL-05');
  });
});

describe('connect', () => {
  test('reports the last error when it times out', async () => {
    const stage = new ClientFixture();
    stage.simulation.machine('server');
    await expect(stage.connect('server', { connectTimeoutMs: 5000 })).rejects.toThrow(
      /^cannot establish a session with "server" within 5000 ms; last error: cannot connect to server:2181: connection refused/,
    );
    expect(Math.round(stage.simulation.nowMs)).toBe(5000);
    const eventCount = stage.simulation.eventCount;
    await stage.runFor(60_000);
    expect(stage.simulation.eventCount - eventCount).toBeLessThan(5);
  });

  test.each([
    ['HTTP', 'HTTP/1.1 400 Bad Request\r\n'],
    ['TLS', '\x15\x03\x03\0\x02\x02\x46'],
  ])('reports a peer that speaks %s', async (_, answer) => {
    const stage = new ClientFixture();
    await stage.server({ onConnect: (connection) => connection.send(Buffer.from(answer, 'latin1')) });
    await expect(stage.connect('server', { connectTimeoutMs: 5000 })).rejects.toThrow(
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
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const before = server.last.chunkCount;
    for (let i = 0; i < 100; i++) stage.recordOutcome('', zk.getData(`/n${i}`));
    await stage.runFor(10);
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
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    for (const path of ['/a', '/b', '/c']) stage.recordOutcome(path, zk.getData(path));
    await stage.runFor(10);
    stage.observed.length = 0;
    server.last.sendBatched(() => {
      replyWithData(server.last, 1, 'a');
      replyWithData(server.last, 3, 'c');
      replyWithData(server.last, 2, 'b');
    });
    await stage.runFor(10);
    expect(stage.observed).toEqual([
      '/a ok',
      '/b ConnectionLoss for /b, unknown',
      '/c ConnectionLoss for /c, unknown',
      'Disconnected',
    ]);
    expect(stage.log.at(-1)).toContain('received a reply with xid 3, but expected xid 2');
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
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    stage.recordOutcome('read', zk.getData('/a'));
    await stage.runFor(10);
    stage.observed.length = 0;
    send(server.last);
    await stage.runFor(10);
    expect(stage.observed).toEqual([expect.stringMatching(/^read ConnectionLoss for \/a/), 'Disconnected']);
    expect(stage.log.at(-1)).toContain(message);
    await stage.runFor(5000);
    expect(stage.observed.at(-1)).toBe('SyncConnected');
    proves('FR-02');
  });

  test('an unsolicited reply closes the connection', async () => {
    const stage = new ClientFixture();
    const { server } = await stage.connectedPair();
    server.last.reply(1, 5);
    await stage.runFor(10);
    expect(stage.log.at(-1)).toContain('received a reply with xid 1, but no request is outstanding');
    expect(server.connections[0]?.isOpen).toBe(false);
  });

  test('an invalid watch event closes the connection', async () => {
    const stage = new ClientFixture();
    const { server } = await stage.connectedPair();
    server.last.sendEvent('None', '/a');
    await stage.runFor(10);
    expect(stage.log.at(-1)).toContain('invalid watch event of type -1');
  });

  test('a request that cannot be serialized fails without affecting the others', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    server.last.connection.destroy();
    await stage.until(() => zk.state === 'Disconnected');
    const acl = [{ perms: 1, id: { scheme: 'world', id: 'anyone' } }];
    stage.recordOutcome('a', zk.getData('/a'));
    stage.recordOutcome('acl', zk.setACL('/b', acl));
    stage.recordOutcome('c', zk.getData('/c'));
    // Requests are serialized when they are sent, so this mutation is visible to the queued setACL.
    acl[0] = Object.assign(acl[0] as object, { id: undefined }) as never;
    await stage.until(() => zk.state === 'SyncConnected');
    await stage.runFor(10);
    expect(server.last.requests.map(({ type }) => type)).toEqual([OpCode.getData, OpCode.getData]);
    expect(stage.observed.filter((text) => / ok$/.test(text))).toEqual(['a ok', 'c ok']);
    expect(stage.observed.find((text) => text.startsWith('acl'))).toContain('TypeError');
  });

  test('back-pressure bounds the bytes buffered for a server that does not read', async () => {
    const stage = new ClientFixture();
    const server = await stage.server({
      onRequest: (connection, { xid }) => connection.reply(xid, 5, 0, SetDataResponse, { stat }),
    });
    const { world } = stage;
    const clientSide: Connection[] = [];
    const network: Network = {
      listen: world.network.listen,
      connect(address, handler) {
        const connection = world.network.connect(address, handler);
        clientSide.push(connection);
        return connection;
      },
    };
    const zk = await stage.simulation.settle(connect({ ...world, network }, 'server'));
    server.last.connection.pause();
    let answered = 0;
    for (let i = 0; i < 100; i++) {
      void zk.setData('/big', Buffer.alloc(100_000)).then(() => {
        answered++;
      });
    }
    await stage.runFor(50);
    expect(answered).toBe(0);
    expect(clientSide[0]?.unsentBytes).toBeGreaterThan(900_000);
    expect(clientSide[0]?.unsentBytes).toBeLessThan(1_300_000);
    server.last.connection.resume();
    await stage.until(() => answered === 100);
    expect(server.last.requests).toHaveLength(100);
  });

  test('in-flight requests fail before unsent ones', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    server.last.connection.pause();
    for (let i = 0; i < 100; i++) stage.recordOutcome(String(i), zk.setData('/big', Buffer.alloc(100_000)));
    await stage.runFor(50);
    server.last.connection.destroy();
    await stage.until(() => zk.state === 'Disconnected');
    await stage.runFor(10);
    const expected = Array.from(
      { length: 100 },
      (_, i) => `${i} ConnectionLoss for /big, ${i < 11 ? 'unknown' : 'notDone'}`,
    );
    expect(stage.observed).toEqual(['SyncConnected', ...expected, 'Disconnected']);
  });
});

describe('results and events', () => {
  test('results and events from one chunk are delivered in wire order', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const read = async (path: string) => {
      const { data } = await zk.getData(path, { watch: stage.watcher });
      // The order must hold however long the application's promise chain is.
      for (let i = 0; i < 20; i++) await Promise.resolve();
      stage.observed.push(`${path} ${data}`);
    };
    const reads = [read('/a'), read('/b'), read('/c')];
    await stage.runFor(10);
    stage.observed.length = 0;
    server.last.sendBatched(() => {
      replyWithData(server.last, 1, '1');
      server.last.sendEvent('NodeDataChanged', '/a');
      replyWithData(server.last, 2, '2');
      server.last.sendEvent('NodeDeleted', '/b');
      server.last.sendEvent('NodeCreated', '/b');
      replyWithData(server.last, 3, '3');
    });
    await stage.simulation.settle(Promise.all(reads));
    expect(stage.observed).toEqual(['/a 1', 'NodeDataChanged /a', '/b 2', 'NodeDeleted /b', '/c 3']);
    proves('CL-18', 'FR-05');
  });

  test('an exception from a watcher is logged, and the other watchers still run', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const broken = () => {
      throw new Error('broken');
    };
    stage.recordOutcome('1', zk.getData('/a', { watch: broken }));
    stage.recordOutcome('2', zk.getData('/a', { watch: stage.watcher }));
    await stage.runFor(10);
    replyWithData(server.last, 1, '');
    replyWithData(server.last, 2, '');
    server.last.sendEvent('NodeDataChanged', '/a');
    await stage.runFor(10);
    expect(stage.observed).toEqual(['SyncConnected', '1 ok', '2 ok', 'NodeDataChanged /a']);
    expect(stage.log.at(-1)).toContain('a watcher threw an error while handling NodeDataChanged /a');
  });

  test('the rejection of an async watcher is logged, except after close', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const readAgain = async (): Promise<void> => {
      stage.observed.push('reading');
      await zk.getData('/a', { watch: readAgain });
    };
    stage.recordOutcome('1', readAgain());
    await stage.runFor(10);
    replyWithData(server.last, 1, '');
    server.last.sendEvent('NodeDataChanged', '/a');
    await stage.runFor(10);
    server.last.connection.destroy();
    await stage.until(() => server.connections.length === 2);
    await stage.runFor(100);
    expect(stage.log.filter((line) => line.includes('a watcher threw'))).toEqual([
      'a watcher threw an error while handling NodeDataChanged /a',
    ]);
    await stage.runFor(10);
    server.last.connection.destroy();
    stage.simulation.machine('server').kill();
    await stage.simulation.settle(zk.close());
    await stage.runFor(10);
    expect(stage.log.filter((line) => line.includes('a watcher threw'))).toHaveLength(1);
  });

  test('session events go to the default watcher and to all registered watchers', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const other: string[] = [];
    stage.recordOutcome(
      'read',
      zk.getData('/a', { watch: ({ type, state, path }) => other.push(`${type} ${state} ${path}`) }),
    );
    await stage.runFor(10);
    replyWithData(server.last, 1, '');
    await stage.runFor(10);
    server.last.connection.destroy();
    await stage.until(() => server.connections.length === 2);
    await stage.runFor(100);
    expect(other).toEqual(['None Disconnected null', 'None SyncConnected null']);
    expect(stage.observed).toEqual(['SyncConnected', 'read ok', 'Disconnected', 'SyncConnected']);
    proves('CL-12');
  });
});

describe('heartbeats', () => {
  test('an idle client pings after a third of the session timeout, and at least every ten seconds', async () => {
    for (const [timeoutMs, intervalMs] of [
      [6000, 2000],
      [90_000, 10_000],
    ] as const) {
      const stage = new ClientFixture();
      const { server } = await stage.connectedPair({ onConnect: (connection) => connection.acceptSession(timeoutMs) });
      await stage.runFor(intervalMs - 50);
      expect(server.last.pingCount).toBe(0);
      await stage.runFor(100);
      expect(server.last.pingCount).toBe(1);
      await stage.runFor(9 * intervalMs);
      expect(server.last.pingCount).toBe(10);
      expect(server.connections).toHaveLength(1);
    }
    proves('CL-06', 'XID-2');
  });

  test('a busy client sends no pings', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    for (let i = 0; i < 30; i++) {
      await stage.simulation.settle(zk.getData('/a'));
      await stage.runFor(2000);
    }
    expect(server.last.pingCount).toBe(0);
    proves('CL-06');
  });

  test('the client disconnects after two thirds of the session timeout without data', async () => {
    const stage = new ClientFixture();
    const { zk } = await stage.connectedPair();
    const other = await stage.server({}, 'other');
    stage.simulation.network.partition('client', 'server');
    await stage.runFor(19_000);
    expect(zk.state).toBe('SyncConnected');
    await stage.runFor(1500);
    expect(zk.state).toBe('Disconnected');
    expect(stage.log.at(-1)).toContain('read timeout: no data from the server for 20000 ms');
    expect(other.connections).toEqual([]);
    proves('CL-05');
  });

  test('a process pause shorter than the session timeout does not cause a disconnect', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    await stage.runFor(1000);
    stage.simulation.machine('client').freeze(25_000);
    await stage.runFor(60_000);
    expect(zk.state).toBe('SyncConnected');
    expect(server.connections).toHaveLength(1);
    stage.simulation.network.partition('client', 'server');
    await stage.runFor(30_000);
    expect(zk.state).toBe('Disconnected');
  });

  test('the client disconnects by the session timeout, even if it was paused until just before', async () => {
    const stage = new ClientFixture();
    await stage.connectedPair();
    stage.simulation.network.partition('client', 'server');
    stage.simulation.machine('client').freeze(29_000);
    await stage.runFor(30_010);
    expect(stage.observed).toEqual(['SyncConnected', 'Disconnected']);
  });
});

describe('connection loss', () => {
  test('fails in-flight requests, reports Disconnected, and resumes the session on the next server', async () => {
    const stage = new ClientFixture();
    const first = await stage.server({}, 'one');
    const second = await stage.server({}, 'two');
    const zk = await stage.connect('one,two');
    const [server, next] = first.connections.length === 1 ? [first, second] : [second, first];
    stage.recordOutcome('1', zk.setData('/a', ''));
    await stage.runFor(10);
    server.last.reply(1, 42, 0, SetDataResponse, { stat });
    server.last.sendEvent('NodeCreated', '/nobody', 99);
    stage.recordOutcome('2', zk.getData('/b'));
    await stage.runFor(10);
    server.last.connection.destroy();
    stage.recordOutcome('3', zk.getData('/c'));
    await stage.until(() => next.connections.length === 1 && zk.state === 'SyncConnected');
    await stage.runFor(10);
    expect(stage.observed).toEqual([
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
    const startsOf = async (seed: number, isReached: boolean): Promise<number[]> => {
      const stage = new ClientFixture(seed);
      const starts: number[] = [];
      stage.simulation.machine('server');
      stage.simulation.onEvent(({ kind }) => {
        if (kind === 'connect') starts.push(stage.simulation.nowMs);
      });
      if (isReached) {
        const { server } = await stage.connectedPair();
        stage.simulation.machine('server').kill();
        await stage.until(() => !server.last.isOpen || starts.length > 1);
        starts.length = 0;
      } else {
        stage.recordOutcome('connect', connect(stage.world, 'server'));
      }
      await stage.until(() => starts.length === 5);
      return starts.map((at, i) => Math.round(at - (starts[i - 1] ?? at))).slice(1);
    };
    // A refused connection takes a 2 ms round trip.
    expect(await startsOf(1, false)).toEqual([1002, 1002, 1002, 1002]);
    const lengths = new Set<number>();
    for (let seed = 0; seed < 5; seed++) {
      for (const length of await startsOf(seed, true)) {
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
      const stage = new ClientFixture(seed);
      stage.simulation.machine('dead');
      const server = await stage.server({}, 'live');
      const zk = await stage.connect('dead,live');
      server.last.connection.destroy();
      await stage.until(() => zk.state === 'Disconnected');
      const lostAtMs = stage.simulation.nowMs;
      let nextAtMs = 0;
      stage.simulation.onEvent(({ kind }) => {
        if (kind === 'connect' && nextAtMs === 0) nextAtMs = stage.simulation.nowMs;
      });
      await stage.until(() => nextAtMs > 0);
      expect(nextAtMs - lostAtMs).toBeLessThanOrEqual(1000);
    }
    proves('CL-07');
  });

  test('queued requests fail when a connection attempt fails', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    server.last.connection.destroy();
    await stage.until(() => zk.state === 'Disconnected');
    stage.simulation.machine('server').kill();
    stage.recordOutcome('waiting', zk.getData('/a'));
    await stage.runFor(3000);
    expect(stage.observed).toEqual(['SyncConnected', 'Disconnected', 'waiting ConnectionLoss for /a, notDone']);
    proves('CL-08');
  });

  test('queued requests are sent after the reconnect', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid }) => replyWithData(connection, xid, ''),
    });
    server.last.connection.destroy();
    await stage.until(() => zk.state === 'Disconnected');
    stage.recordOutcome('waiting', zk.getData('/a'));
    await stage.runFor(3000);
    expect(stage.observed).toEqual(['SyncConnected', 'Disconnected', 'SyncConnected', 'waiting ok']);
  });

  test('credentials and then watches are sent first on the new connection', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid, type }) => answer(connection, xid, type),
    });
    zk.addAuthInfo('digest', 'u:p');
    const watch = stage.watcher;
    stage.recordOutcome('data', zk.getData('/data', { watch }));
    stage.recordOutcome('exist', zk.exists('/exist', { watch }));
    stage.recordOutcome('child', zk.getData('/failed', { watch }));
    await stage.runFor(10);
    server.last.connection.destroy();
    await stage.until(() => zk.state === 'Disconnected');
    stage.recordOutcome('queued', zk.getData('/queued'));
    await stage.until(() => server.connections.length === 2 && server.last.requests.length === 3);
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

  test('persistent watches are restored with SetWatches2', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid, type }) => answer(connection, xid, type),
    });
    stage.recordOutcome('1', zk.addWatch('/p', { watch: stage.watcher }));
    stage.recordOutcome('2', zk.addWatch('/r', { watch: stage.watcher, recursive: true }));
    await stage.runFor(10);
    server.last.connection.destroy();
    await stage.until(() => server.connections.length === 2 && server.last.requests.length === 1);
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
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onConnect: (connection, request) =>
        request.sessionId === 0n ? connection.acceptSession(30_000) : connection.rejectSession(),
    });
    server.last.connection.destroy();
    await stage.until(() => zk.state === 'Disconnected');
    stage.recordOutcome('queued', zk.getData('/a'));
    await stage.until(() => zk.state === 'Expired');
    stage.recordOutcome('later', zk.getData('/b'));
    await stage.simulation.settle(zk.close());
    await stage.runFor(60_000);
    expect(stage.observed).toEqual([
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
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    const lastHeardMs = stage.simulation.nowMs;
    stage.simulation.machine('server').kill();
    await stage.until(() => zk.state === 'Expired');
    expect(Math.round((stage.simulation.nowMs - lastHeardMs) / 100)).toBe(400);
    await stage.runFor(10);
    expect(stage.observed).toEqual(['SyncConnected', 'Disconnected', 'Expired']);
    expect(server.connections).toHaveLength(1);
    proves('CL-09');
  });

  test('is not reported if the client reconnects in time', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair();
    for (let i = 0; i < 10; i++) {
      await stage.runFor(15_000);
      server.last.connection.destroy();
      await stage.until(() => zk.state === 'Disconnected');
      await stage.until(() => zk.state === 'SyncConnected');
    }
    await stage.runFor(60_000);
    expect(stage.observed).not.toContain('Expired');
  });

  test('makes connect reject when it resumes an expired session', async () => {
    const stage = new ClientFixture();
    await stage.server({ onConnect: (connection) => connection.rejectSession() });
    const session = { id: sessionId(7n), password: Buffer.alloc(16, 1) };
    await expect(stage.connect('server', { session })).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
    proves('CL-26');
  });
});

describe('invalid credentials', () => {
  test('put the client in the terminal AuthFailed state', async () => {
    const stage = new ClientFixture();
    const { zk, server } = await stage.connectedPair({
      onRequest: (connection, { xid, type }) => {
        if (type === OpCode.auth) connection.reply(xid, 0, ErrorCode.AuthFailed);
      },
    });
    stage.recordOutcome('sent', zk.getData('/a'));
    zk.addAuthInfo('digest', 'u:wrong');
    await stage.runFor(10);
    stage.recordOutcome('later', zk.getData('/b'));
    await stage.runFor(60_000);
    expect(stage.observed).toEqual([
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
    let lostInAll = 0;
    for (let seed = 0; seed < 20; seed++) {
      const stage = new ClientFixture(seed, { ...FAULTY_NETWORK, resetProbability: 0, deferWriteProbability: 1 / 2 });
      const { network, random } = stage.simulation;
      let version = 0;
      const server = await stage.server({ onRequest: setData });
      const zk = await stage.connect('server', { connectTimeoutMs: 600_000 });
      const outcomes: number[] = [];
      let toldVersion = 0;
      const watch = ({ path }: WatchedEvent) => {
        if (path !== null) toldVersion = Number(path.slice(1));
      };
      await stage.simulation.settle(zk.addWatch('/', { watch, recursive: true }));
      for (let i = 0; i < 200; i++) {
        const sent = zk.setData('/a', String(i)).then(
          (reply) => {
            outcomes.push(reply.mtime === i && toldVersion >= reply.version ? reply.version : Number.NaN);
          },
          (error: KeeperException) => {
            outcomes.push(error.code === ErrorCode.ConnectionLoss ? 0 : Number.NaN);
          },
        );
        if (i % 7 === 0) await stage.simulation.settle(sent);
        if (random.integer(3) === 0) await stage.runFor(0.3);
        if (random.integer(40) === 0) network.breakConnections('client', 'server');
      }
      await stage.until(() => outcomes.length === 200);
      // Only the test drops connections, so there must be no protocol errors.
      expect(stage.log.filter((line) => /a reply with|bytes|Unreasonable/.test(line))).toEqual([]);
      const versions = outcomes.filter((outcome) => outcome !== 0);
      lostInAll += 200 - versions.length;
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
    expect(lostInAll).toBeGreaterThan(100);
    proves('FR-05', 'CL-08', 'CL-18');
  });
});
