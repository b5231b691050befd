/** Conformance tests of the client against real servers over TCP: operations, watch ordering, and session lifecycle. */
import { Buffer } from 'node:buffer';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import type { Address, Connection, ConnectionHandler, World } from '#00-introduction/world.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { type Packet, PacketDecoder } from '#06-network-protocol/packet-decoder.js';
import { CREATOR_ALL_ACL, OPEN_ACL_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { type ConnectOptions, connect } from '#10-client-cnxn/api/connect.js';
import { connect as connectOnNode } from '#10-client-cnxn/api/connect.node.js';
import { MultiException } from '#10-client-cnxn/client-errors.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

const world = realWorld({ log: SILENT_LOG });

/** All traffic is also run through our packet decoder. A packet that it cannot decode fails the test. */
const undecodable: string[] = [];
const decodingWorld: World = { ...world, network: { listen: world.network.listen, connect: connectWithDecoder } };

/** The most recent connection, for tests that drop it. */
let lastConnection: Connection;

function connectWithDecoder(address: Address, handler: ConnectionHandler): Connection {
  const decoder = new PacketDecoder();
  const recordUndecodable = (packets: Packet[]) => {
    for (const { kind, summary } of packets) if (kind === 'undecodable') undecodable.push(summary);
  };
  const connection = world.network.connect(address, {
    ...handler,
    data(chunk) {
      recordUndecodable(decoder.feedServerBytes(Buffer.from(chunk)));
      handler.data(chunk);
    },
  });
  const write = connection.write.bind(connection);
  connection.write = (bytes) => {
    recordUndecodable(decoder.feedClientBytes(Buffer.from(bytes)));
    return write(bytes);
  };
  lastConnection = connection;
  return connection;
}

const clients: ZooKeeper[] = [];
afterEach(async () => {
  for (const client of clients.splice(0)) await client.close();
  expect(undecodable.splice(0)).toEqual([]);
});

async function open(connectString: string, options: ConnectOptions = {}): Promise<ZooKeeper> {
  const client = await connect(decodingWorld, connectString, { retryDelayMs: 20, ...options });
  clients.push(client);
  return client;
}

async function codeOf(promise: Promise<unknown>): Promise<ErrorCode> {
  const error = await promise.then(
    () => new Error('expected the call to fail'),
    (reason: unknown) => reason,
  );
  if (!(error instanceof KeeperException)) throw error;
  return error.code;
}

/** Records events and lets a test wait for them. */
class EventRecorder {
  readonly seen: string[] = [];
  private waiting: { count: number; resolve: () => void }[] = [];
  readonly watcher = (event: WatchedEvent): void => {
    this.record(event.path === null ? event.state : `${event.type} ${event.path}`);
  };
  record(text: string): void {
    this.seen.push(text);
    this.waiting = this.waiting.filter(({ count, resolve }) => {
      if (this.seen.length < count) return true;
      resolve();
      return false;
    });
  }
  async first(count: number): Promise<string[]> {
    if (this.seen.length < count) await new Promise<void>((resolve) => this.waiting.push({ count, resolve }));
    return this.seen;
  }
  /** Resolves when `text` is next recorded. */
  async next(text: string): Promise<void> {
    const from = this.seen.length;
    while (!this.seen.slice(from).includes(text)) await this.first(this.seen.length + 1);
  }
}

describeServers('operations', (server) => {
  const running = useSharedServer(server, { config: { extendedTypesEnabled: 'true' } });
  const serverAddress = (chroot = '') => `${running.host}:${running.port}${chroot}`;

  test('create, exists, getData, setData, getChildren, delete', async () => {
    const zk = await open(serverAddress());
    expect(zk.state).toBe('SyncConnected');
    expect(zk.sessionId).not.toBe(0n);
    expect(zk.sessionTimeoutMs).toBe(30_000);
    expect(await zk.exists('/calls')).toBeNull();
    expect(await zk.create('/calls', 'hello')).toBe('/calls');
    const { data, stat } = await zk.getData('/calls');
    expect(data?.toString()).toBe('hello');
    expect(await zk.exists('/calls')).toEqual(stat);
    expect(stat).toMatchObject({ version: 0, dataLength: 5, ephemeralOwner: 0n, numChildren: 0 });
    expect(await zk.setData('/calls', new Uint8Array([1, 2]), 0)).toMatchObject({ version: 1, dataLength: 2 });
    expect((await zk.getData('/calls')).data).toEqual(Buffer.from([1, 2]));
    expect(await codeOf(zk.setData('/calls', '', 0))).toBe(ErrorCode.BadVersion);
    await zk.create('/calls/b');
    await zk.create('/calls/a', null);
    expect((await zk.getData('/calls/b')).data).toEqual(Buffer.alloc(0));
    expect((await zk.getData('/calls/a')).data).toBeNull();
    const children = await zk.getChildren('/calls');
    expect(children.children.sort()).toEqual(['a', 'b']);
    expect(children.stat.numChildren).toBe(2);
    expect(await codeOf(zk.delete('/calls'))).toBe(ErrorCode.NotEmpty);
    await zk.delete('/calls/a');
    await zk.delete('/calls/b', 0);
    await zk.delete('/calls', 1);
    expect(await codeOf(zk.getData('/calls'))).toBe(ErrorCode.NoNode);
    const expectedError = {
      code: ErrorCode.NoNode,
      operation: 'delete',
      path: '/calls',
      isSent: true,
      outcome: 'notDone',
    };
    await expect(zk.delete('/calls')).rejects.toMatchObject(expectedError);
  });

  test('an oversized request or reply fails with an error that gives its size', async () => {
    const zk = await open(serverAddress(), { maxFrameBytes: 10_000 });
    await expect(zk.create('/long', Buffer.alloc(2_000_000))).rejects.toThrow(
      /^ConnectionLoss for \/long: the request is 2000052 bytes, but a server accepts at most 1048575 unless its jute.maxbuffer/,
    );
    await zk.create('/long', Buffer.alloc(10_000));
    const reads = [zk.exists('/long'), zk.getData('/long'), zk.exists('/')];
    expect((await reads[0]) as unknown).not.toBeNull();
    await expect(reads[1]).rejects.toThrow(
      'ConnectionLoss for /long: the reply is 10088 bytes, but the client accepts at most 10000 (maxFrameBytes)',
    );
    await expect(reads[2]).rejects.toThrow('ConnectionLoss for /: exists was sent, but no reply arrived');
    await zk.delete('/long');
  });

  test('creates sequential, ephemeral, container and TTL nodes', async () => {
    const zk = await open(serverAddress());
    await zk.create('/kinds');
    const first = await zk.create('/kinds/s-', '', { mode: CreateMode.persistentSequential });
    expect(first).toBe('/kinds/s-0000000000');
    expect(await zk.create('/kinds/', '', { mode: CreateMode.persistentSequential })).toBe('/kinds/0000000001');
    const ephemeral = await zk.createWithStat('/kinds/e', 'x', { mode: CreateMode.ephemeral });
    expect(ephemeral).toMatchObject({ path: '/kinds/e', stat: { ephemeralOwner: zk.sessionId, dataLength: 1 } });
    expect(await zk.create('/kinds/c', '', { mode: CreateMode.container })).toBe('/kinds/c');
    expect((await zk.createWithStat('/kinds/c2', '', { mode: CreateMode.container })).path).toBe('/kinds/c2');
    const ttl = { mode: CreateMode.persistentWithTtl, ttlMs: 60_000 };
    expect(await zk.create('/kinds/t', '', ttl)).toBe('/kinds/t');
    expect(await zk.createWithStat('/kinds/t2', '', ttl)).toMatchObject({ path: '/kinds/t2', stat: { version: 0 } });
    const [created] = await zk.multi([{ op: 'create', path: '/kinds/t3', ...ttl }]);
    expect(created.path).toBe('/kinds/t3');
    expect(created.stat?.czxid).toBeGreaterThan(0n);
    proves('CM-5', 'CM-6', 'MU-4');
  });

  test('getACL and setACL', async () => {
    const zk = await open(serverAddress());
    await zk.create('/acl');
    expect(await zk.getACL('/acl')).toMatchObject({ acl: OPEN_ACL_UNSAFE, stat: { aversion: 0 } });
    const readOnly = [{ perms: Perms.read | Perms.admin, id: { scheme: 'world', id: 'anyone' } }];
    expect(await zk.setACL('/acl', readOnly, 0)).toMatchObject({ aversion: 1 });
    expect((await zk.getACL('/acl')).acl).toEqual(readOnly);
    expect(await codeOf(zk.setData('/acl', ''))).toBe(ErrorCode.NoAuth);
  });

  test('sync completes in order with other requests', async () => {
    const zk = await open(serverAddress());
    const order: string[] = [];
    await Promise.all([
      zk.create('/sync').then(() => order.push('create')),
      zk.sync('/sync').then(() => order.push('sync')),
      zk.exists('/sync').then((stat) => order.push(stat ? 'exists' : 'missing')),
    ]);
    expect(order).toEqual(['create', 'sync', 'exists']);
  });

  test('a thousand pipelined requests complete in order', async () => {
    const zk = await open(serverAddress());
    await zk.create('/many');
    const order: number[] = [];
    const paths = await Promise.all(
      Array.from({ length: 1000 }, async (_, i) => {
        const path = await zk.create('/many/n-', String(i), { mode: CreateMode.persistentSequential });
        order.push(i);
        return path;
      }),
    );
    expect(order).toEqual(Array.from({ length: 1000 }, (_, i) => i));
    expect(paths.at(-1)).toBe('/many/n-0000000999');
    proves('FR-05', 'XID-5');
  });

  test('multi applies all of its steps', async () => {
    const zk = await open(serverAddress());
    const results = await zk.multi([
      { op: 'create', path: '/multi', data: 'a' },
      { op: 'create', path: '/multi/s-', mode: CreateMode.ephemeralSequential },
      { op: 'setData', path: '/multi', data: 'b', version: 0 },
      { op: 'check', path: '/multi', version: 1 },
      { op: 'create', path: '/multi/gone' },
      { op: 'delete', path: '/multi/gone' },
    ]);
    const [created, sequential, set, ...rest] = results;
    expect([created.path, sequential.path, set.stat.version]).toEqual(['/multi', '/multi/s-0000000000', 1]);
    expect(rest.map(({ op }) => op)).toEqual(['check', 'create', 'delete']);
    expect(await zk.multi([])).toEqual([]);
    proves('MU-1', 'MU-3', 'MU-9');
  });

  test('multi applies nothing if a step fails, and reports which step', async () => {
    const zk = await open(serverAddress());
    const error: unknown = await zk
      .multi([
        { op: 'create', path: '/not-made' },
        { op: 'delete', path: '/nothing' },
        { op: 'create', path: '/not-made-either' },
      ])
      .catch((reason: unknown) => reason);
    if (!(error instanceof MultiException)) throw error;
    expect(error).toMatchObject({ code: ErrorCode.NoNode, path: '/nothing', failedStep: 1 });
    const { OK, NoNode, RuntimeInconsistency } = ErrorCode;
    expect(error.results.map(({ code }) => code)).toEqual([OK, NoNode, RuntimeInconsistency]);
    expect(await zk.exists('/not-made')).toBeNull();
    proves('MU-6');
  });

  test('the steps of a read-only multi succeed or fail independently', async () => {
    const zk = await open(serverAddress());
    await zk.create('/reads', 'x');
    await zk.create('/reads/child');
    const [data, children, missing] = await zk.multi([
      { op: 'getData', path: '/reads' },
      { op: 'getChildren', path: '/reads' },
      { op: 'getData', path: '/missing' },
    ]);
    expect(data).toMatchObject({ op: 'getData', data: Buffer.from('x'), stat: { version: 0 } });
    expect(children).toEqual({ op: 'getChildren', children: ['child'] });
    expect(missing).toEqual({ op: 'error', code: ErrorCode.NoNode });
    proves('MU-8');
  });

  test('paths in requests, results and events are relative to the chroot', async () => {
    const outside = await open(serverAddress());
    await outside.create('/app');
    await outside.create('/app/x');
    const inside = await open(serverAddress('/app'));
    const events = new EventRecorder();
    expect((await inside.getChildren('/', { watch: events.watcher })).children).toEqual(['x']);
    await inside.exists('/y', { watch: events.watcher });
    expect(await inside.create('/y/', '', { mode: CreateMode.persistentSequential }).catch(codeFromError)).toBe(
      ErrorCode.NoNode,
    );
    expect(await inside.create('/y', 'in')).toBe('/y');
    expect((await events.first(2)).slice().sort()).toEqual(['NodeChildrenChanged /', 'NodeCreated /y']);
    expect((await outside.getData('/app/y')).data?.toString()).toBe('in');
    const [created] = await inside.multi([{ op: 'create', path: '/z' }]);
    expect(created.path).toBe('/z');
    expect(await outside.exists('/app/z')).not.toBeNull();
    proves('CL-03', 'CL-04');
  });
});

const codeFromError = (error: unknown) => (error instanceof KeeperException ? error.code : error);

describeServers('watches', (server) => {
  const running = useSharedServer(server);
  const serverAddress = () => `${running.host}:${running.port}`;

  test('a one-shot watch fires once, for the kind of change that it watches', async () => {
    const zk = await open(serverAddress());
    const events = new EventRecorder();
    await zk.exists('/w', { watch: events.watcher });
    await zk.create('/w');
    await zk.getData('/w', { watch: events.watcher });
    await zk.getChildren('/w', { watch: events.watcher });
    await zk.create('/w/child');
    await zk.setData('/w', '1');
    await zk.setData('/w', '2');
    await zk.exists('/w', { watch: events.watcher });
    await zk.delete('/w/child');
    await zk.delete('/w');
    await zk.sync();
    expect(await events.first(4)).toEqual([
      'NodeCreated /w',
      'NodeChildrenChanged /w',
      'NodeDataChanged /w',
      'NodeDeleted /w',
    ]);
    proves('CL-11', 'CL-12');
  });

  test('a watcher that is registered twice is called once', async () => {
    const zk = await open(serverAddress());
    const events = new EventRecorder();
    await zk.create('/twice');
    await zk.getData('/twice', { watch: events.watcher });
    await zk.exists('/twice', { watch: events.watcher });
    await zk.setData('/twice', '');
    await zk.sync();
    expect(events.seen).toEqual(['NodeDataChanged /twice']);
    proves('CL-13');
  });

  test('an event has the zxid of its transaction, and can still be logged as JSON', async () => {
    const zk = await open(serverAddress());
    const seen: unknown[] = [];
    await zk.create('/zxid');
    await zk.getData('/zxid', { watch: (event) => void seen.push(event.zxid, JSON.stringify(event)) });
    const { mzxid } = await zk.setData('/zxid', '');
    await zk.sync();
    const json = '{"type":"NodeDataChanged","state":"SyncConnected","path":"/zxid"}';
    expect(seen).toEqual([server.has('3.9.0') ? mzxid : undefined, json]);
    proves('DV-01');
  });

  test('a failed read sets no watch', async () => {
    const zk = await open(serverAddress());
    const events = new EventRecorder();
    expect(await codeOf(zk.getData('/none', { watch: events.watcher }))).toBe(ErrorCode.NoNode);
    await zk.create('/none');
    await zk.setData('/none', '1');
    await zk.sync();
    expect(events.seen).toEqual([]);
    proves('CL-11');
  });

  test('watch: true uses the default watcher', async () => {
    const events = new EventRecorder();
    const zk = await open(serverAddress(), { watcher: events.watcher });
    await zk.exists('/default', { watch: true });
    await zk.create('/default');
    await zk.sync();
    expect(events.seen).toEqual(['SyncConnected', 'NodeCreated /default']);
  });

  test('events are delivered in order with results', async () => {
    const zk = await open(serverAddress());
    const events = new EventRecorder();
    const read = async (label: string) => events.record(`${label} ${(await zk.getData('/order')).data}`);
    await zk.create('/order', 'old');
    await zk.getData('/order', { watch: events.watcher });
    // The requests are pipelined, so the replies and the event arrive together.
    await Promise.all([read('before:'), zk.setData('/order', 'new'), read('after:')]);
    expect(events.seen).toEqual(['before: old', 'NodeDataChanged /order', 'after: new']);
    proves('CL-18');
  });

  test('a persistent recursive watch fires for every change in the subtree', async () => {
    const zk = await open(serverAddress());
    const events = new EventRecorder();
    await zk.create('/stay');
    await zk.addWatch('/stay', { recursive: true, watch: events.watcher });
    await zk.create('/stay/a');
    await zk.create('/stay/a/b');
    await zk.delete('/stay/a/b');
    await zk.setData('/stay', '');
    await zk.sync();
    expect(events.seen).toEqual([
      'NodeCreated /stay/a',
      'NodeCreated /stay/a/b',
      'NodeDeleted /stay/a/b',
      'NodeDataChanged /stay',
    ]);
  });
});

describeServers('a session', (server) => {
  const running = useSharedServer(server, { config: { tickTime: '200' } });
  const serverAddress = () => `${running.host}:${running.port}`;

  test('has the timeout that the server negotiates', async () => {
    expect((await open(serverAddress(), { sessionTimeoutMs: 1_000_000 })).sessionTimeoutMs).toBe(4000);
    const shortest = await open(serverAddress(), { sessionTimeoutMs: 100, connectTimeoutMs: 30_000 });
    expect(shortest.sessionTimeoutMs).toBe(400);
    proves('HS-5');
  });

  test('is kept alive by pings while idle', async () => {
    const idle = await open(serverAddress(), { sessionTimeoutMs: 4000 });
    const events = new EventRecorder();
    idle.setDefaultWatcher(events.watcher);
    await idle.create('/idle', '', { mode: CreateMode.ephemeral });
    // Sessions that send no pings expire one after another, so two and a half timeouts pass on the server's clock.
    for (const timeoutMs of [4000, 4000, 2000]) {
      using silent = await openSession(running.port, { timeoutMs });
      await silent.connection.closed;
    }
    const zk = await open(serverAddress());
    expect(await zk.exists('/idle')).toMatchObject({ ephemeralOwner: idle.sessionId });
    expect(events.seen).toEqual([]);
    proves('PI-1', 'CL-06');
  });

  test('ends on close, which deletes its ephemeral nodes', async () => {
    const events = new EventRecorder();
    const zk = await open(serverAddress(), { watcher: events.watcher });
    const other = await open(serverAddress());
    await zk.create('/gone', '', { mode: CreateMode.ephemeral });
    const last = zk.create('/last');
    await zk.close();
    await zk.close();
    expect(await last).toBe('/last');
    expect(zk.state).toBe('Closed');
    expect(await codeOf(zk.create('/too-late'))).toBe(ErrorCode.SessionExpired);
    await events.first(2);
    expect(events.seen).toEqual(['SyncConnected', 'Closed']);
    await other.sync();
    expect(await other.exists('/gone')).toBeNull();
    proves('CS-1', 'CL-21');
  });

  test('ends on close even while the client is disconnected', async () => {
    const events = new EventRecorder();
    const other = await open(serverAddress());
    const zk = await open(serverAddress(), { watcher: events.watcher, retryDelayMs: 600_000 });
    await zk.create('/between', '', { mode: CreateMode.ephemeral });
    lastConnection.destroy();
    await events.next('Disconnected');
    await zk.close();
    await other.sync();
    expect(await other.exists('/between')).toBeNull();
  });

  test('can be resumed by another client, and expires for the first when the second closes it', async () => {
    const events = new EventRecorder();
    const first = await open(serverAddress(), { watcher: events.watcher });
    await first.create('/mine', '', { mode: CreateMode.ephemeral });
    const session = { id: first.sessionId, password: first.sessionPassword };
    const expired = events.next('Expired');
    const second = await open(serverAddress(), { session, sessionTimeoutMs: 4000 });
    expect(second.sessionId).toBe(session.id);
    await second.close();
    await expired;
    expect(first.state).toBe('Expired');
    expect(events.seen.at(-1)).toBe('Expired');
    expect(await codeOf(first.getData('/mine'))).toBe(ErrorCode.SessionExpired);
    const third = await open(serverAddress());
    expect(await third.exists('/mine')).toBeNull();
    proves('CL-26', 'HS-3', 'HS-6');
  });

  test('cannot be resumed with the wrong password', async () => {
    const first = await open(serverAddress());
    const session = { id: first.sessionId, password: Buffer.alloc(16, 1) };
    await expect(open(serverAddress(), { session })).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
    proves('SE-07');
  });
});

describeServers('authentication', (server) => {
  const running = useSharedServer(server);
  const serverAddress = () => `${running.host}:${running.port}`;

  test('invalid credentials put the client in the AuthFailed state', async () => {
    const events = new EventRecorder();
    const zk = await open(serverAddress(), { watcher: events.watcher });
    zk.addAuthInfo('no-such-scheme', 'x');
    await events.first(2);
    expect(events.seen).toEqual(['SyncConnected', 'AuthFailed']);
    expect(zk.state).toBe('AuthFailed');
    expect(await codeOf(zk.exists('/'))).toBe(ErrorCode.AuthFailed);
    proves('AU-1');
  });

  test('credentials give access to nodes created with CREATOR_ALL_ACL', async () => {
    const zk = await open(serverAddress(), { auth: [{ scheme: 'digest', auth: 'user:secret' }] });
    await zk.create('/secret', 'x', { acl: CREATOR_ALL_ACL });
    expect((await zk.getData('/secret')).data?.toString()).toBe('x');
    const other = await open(serverAddress());
    expect(await codeOf(other.getData('/secret'))).toBe(ErrorCode.NoAuth);
    other.addAuthInfo('digest', 'user:secret');
    expect((await other.getData('/secret')).data?.toString()).toBe('x');
    proves('AU-1');
  });
});

describeWithPeers([peers.apacheServer], 'a server restart [apache]', () => {
  test('preserves the session, its ephemeral node and its watches', async () => {
    const apache = await startApacheServer();
    onTestFinished(() => apache[Symbol.asyncDispose]());
    // Apache 3.8.0 never responds to a client that connects during startup, so the proxy holds the client back.
    const proxy = await TcpProxy.open(apache.port);
    onTestFinished(() => proxy[Symbol.asyncDispose]());
    const events = new EventRecorder();
    const zk = await open(`127.0.0.1:${proxy.port}`, { watcher: events.watcher });
    const { sessionId } = zk;
    const fired = new EventRecorder();
    const onNodeEvent = (event: WatchedEvent) => {
      if (event.path !== null) fired.watcher(event);
    };
    await zk.create('/kept', 'x', { mode: CreateMode.ephemeral });
    await zk.getData('/kept', { watch: onNodeEvent });
    await zk.exists('/later', { watch: onNodeEvent });
    await zk.getChildren('/', { watch: onNodeEvent });

    await apache.kill();
    proxy.acceptAndDrop();
    await events.first(2);
    expect(events.seen).toEqual(['SyncConnected', 'Disconnected']);
    const lost = codeOf(zk.getData('/kept'));
    expect(await lost).toBe(ErrorCode.ConnectionLoss);

    const reconnected = events.next('SyncConnected');
    const restarted = await startApacheServer({ dataDir: apache.dataDir });
    onTestFinished(() => restarted[Symbol.asyncDispose]());
    proxy.targetPort = restarted.port;
    proxy.heal();
    await reconnected;
    expect(zk.sessionId).toBe(sessionId);
    expect((await zk.exists('/kept'))?.ephemeralOwner).toBe(sessionId);
    await zk.setData('/kept', 'y');
    await zk.create('/later');
    await zk.sync();
    expect(fired.seen).toEqual(['NodeDataChanged /kept', 'NodeCreated /later', 'NodeChildrenChanged /']);
    expect(await sendFourLetterWord(restarted.port, 'wchs')).toContain('Total watches:0');
    proves('CL-07', 'CL-08', 'CL-10', 'HS-7');
  });

  test('the Node.js connect skips a server that is down', async () => {
    const dead = await freePort();
    await using apache = await startApacheServer();
    await using zk = await connectOnNode(`127.0.0.1:${dead},127.0.0.1:${apache.port}`, { log: world.log });
    expect(zk.state).toBe('SyncConnected');
    expect(await zk.create('/node')).toBe('/node');
  });
});
