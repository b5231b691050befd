/** Tests the server's limits, which keep one client from starving the others. */
import { Buffer } from 'node:buffer';
import { describe, expect, test, vi } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import type { RequestOf } from '#tests/clients/operations.js';
import { createRequest, setDataRequest } from '#tests/clients/requests.js';
import { SimulatedRawClient } from '#tests/clients/simulated-raw-client.js';
import { proves } from '#tests/harness/proves.js';

async function startedServer(config: Partial<ServerConfig> = {}): Promise<SimulatedServer> {
  const zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK, config });
  await zoo.settle(zoo.start());
  return zoo;
}

/** Opens the sessions sequentially. */
async function openSessions(zoo: SimulatedServer, ...names: string[]): Promise<SimulatedRawClient[]> {
  const clients: SimulatedRawClient[] = [];
  for (const name of names) clients.push(await new SimulatedRawClient(zoo, name).openSession());
  return clients;
}

const KIB = 1024;
const numbers = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);

/** A server with a node `/large` of the given size, and the client that created it. */
async function withLargeNode(
  kibibytes: number,
  config: Partial<ServerConfig> = {},
): Promise<{ zoo: SimulatedServer; alice: ZooKeeper }> {
  const zoo = await startedServer(config);
  const alice = await zoo.settle(zoo.connect('alice'));
  await zoo.settle(alice.create('/large', Buffer.alloc(kibibytes * KIB, 'x')));
  return { zoo, alice };
}

describe('a client that requests far more than it reads', () => {
  test('is paused at 1 MiB of pending replies without blocking others, and later gets every reply', async () => {
    const { zoo, alice } = await withLargeNode(500);
    const greedy = await new SimulatedRawClient(zoo, 'greedy').openSession();
    greedy.pause();
    const requestCount = 60;
    greedy.send('getData', ...numbers(requestCount).map(() => ({ path: '/large', watch: false })));
    const before = zoo.server?.stats.reads ?? 0;
    await zoo.simulation.runFor(200);
    const answered = (zoo.server?.stats.reads ?? 0) - before;
    // 1 MiB, plus what fits in the network's window.
    expect(answered).toBeGreaterThan(2);
    expect(answered).toBeLessThan(8);
    expect(await zoo.settle(alice.create('/other'))).toBe('/other');
    greedy.resume();
    await zoo.simulation.runUntil(() => greedy.replies.length === requestCount);
    expect(greedy.replies.map(({ xid, err }) => [xid, err])).toEqual(numbers(requestCount).map((xid) => [xid, 0]));
  });

  test('keeps its session while it reads slowly, as long as it pings', async () => {
    const { zoo } = await withLargeNode(1000);
    const slow = await new SimulatedRawClient(zoo, 'slow').openSession();
    slow.pause();
    slow.send('getData', ...numbers(14).map(() => ({ path: '/large', watch: false })));
    for (let i = 0; i < 10; i++) {
      await zoo.simulation.runFor(10_000);
      slow.send('ping', null);
    }
    slow.resume();
    await zoo.simulation.runUntil(() => slow.replies.length === 24);
    expect(slow.isClosed).toBe(false);
  });

  test('in a single request is rejected', async () => {
    const { zoo } = await withLargeNode(1000);
    const greedy = await new SimulatedRawClient(zoo, 'greedy').openSession();
    const step = { type: OpCode.getData, record: { path: '/large', watch: false } } as const;
    greedy.send('multiRead', Array(10_000).fill(step), Array(10).fill(step));
    await zoo.simulation.runUntil(() => greedy.replies.length === 2);
    expect(greedy.replies.map(({ err }) => err)).toEqual([ErrorCode.MarshallingError, ErrorCode.OK]);
  });

  const getData = (path: string): MultiStep => ({ type: OpCode.getData, record: { path, watch: false } });
  const getChildren = (path: string): MultiStep => ({ type: OpCode.getChildren, record: { path, watch: false } });

  // A step has a header of 9 bytes, a length field has 4, and a stat has 68.
  test.each<[string, MultiStep, number]>([
    ['data', getData('/short'), 9 + 4 + 68],
    ['an error', getData('/missing'), 9 + 4],
    ['no children', getChildren('/large'), 9 + 4],
    ['a short list of children', getChildren('/short'), 9 + 4 + (4 + 1) + (4 + 6)],
    ['a long list of children', getChildren('/long'), 9 + 4 + (4 + 15_000)],
  ])('gets a multiRead reply with %s up to exactly 64 MiB', async (_, step, stepBytes) => {
    const { zoo, alice } = await withLargeNode(1000);
    for (const path of ['/short', '/short/a', '/short/東京', '/long', `/long/${'東'.repeat(5000)}`, '/rest']) {
      await zoo.settle(alice.create(path));
    }
    const steps = [...Array(65).fill(getData('/large')), getData('/rest'), step];
    const frameOverheadBytes = 4 + 16 + 9;
    const restBytes = 64 * KIB * KIB - frameOverheadBytes - 66 * (9 + 4 + 68) - 65 * 1000 * KIB - stepBytes;
    const sentBytes: number[] = [];
    vi.spyOn(zoo.server?.stats as ServerStats, 'recordResponseSize').mockImplementation((payloadBytes) => {
      sentBytes.push(4 + payloadBytes);
    });
    for (const client of await openSessions(zoo, 'within', 'above')) {
      await zoo.settle(alice.setData('/rest', Buffer.alloc(restBytes + (sentBytes.length > 0 ? 1 : 0))));
      client.pause();
      client.send('multiRead', steps);
      await zoo.simulation.runFor(10);
    }
    const [, within, , above] = sentBytes;
    expect([within, above]).toEqual([64 * KIB * KIB, 4 + 16]);
  });
});

describe('request_throttle_max_requests', () => {
  test("queues the excess requests and preserves each client's order", async () => {
    const zoo = await startedServer({ requestThrottleMaxRequests: 3, globalOutstandingLimit: 1000 });
    const clients = await openSessions(zoo, ...numbers(5).map((i) => `client-${i}`));
    for (const [i, client] of clients.entries()) {
      client.send('create', ...numbers(20).map((n) => createRequest(`/${i}-${n}`)));
      client.send('getData', ...numbers(5).map((n) => ({ path: `/${i}-${n}`, watch: false })));
    }
    let maxOutstanding = 0;
    await zoo.simulation.runUntil(() => {
      maxOutstanding = Math.max(maxOutstanding, zoo.server?.outstanding ?? 0);
      return clients.every(({ replies }) => replies.length === 25);
    });
    expect(maxOutstanding).toBeGreaterThan(50);
    for (const { replies } of clients) {
      expect(replies.map(({ xid, err }) => [xid, err])).toEqual(numbers(25).map((xid) => [xid, 0]));
    }
    expect(zoo.server?.outstanding).toBe(0);
    proves('PR-01', 'CF-41');
  });

  test('rejects requests that were queued for too long', async () => {
    const zoo = await startedServer({ requestThrottleMaxRequests: 1, throttledOpWaitTimeMs: 40 });
    zoo.machine.disk.faults.syncMs = [30, 30];
    const client = await new SimulatedRawClient(zoo, 'alice').openSession();
    client.send('create', ...numbers(6).map((n) => createRequest(`/n-${n}`)));
    await zoo.simulation.runUntil(() => client.replies.length === 6);
    const errors = client.replies.map(({ err }) => err);
    expect(errors).toContain(ErrorCode.ThrottledOp);
    const done = numbers(6).filter((n) => errors[n - 1] === ErrorCode.OK);
    expect(zoo.server?.tree.require('/').childCount).toBe(1 + done.length);
    for (const n of done) expect(zoo.server?.tree.get(`/n-${n}`)).toBeDefined();
    expect(zoo.server?.stats.throttledOps).toBe(6 - done.length);
    proves('PR-01', 'CF-41');
  });

  test('drops the queued requests of a disconnected client', async () => {
    const zoo = await startedServer({ requestThrottleMaxRequests: 1 });
    zoo.machine.disk.faults.syncMs = [30, 30];
    const [alice, bob] = await openSessions(zoo, 'alice', 'bob');
    alice?.send('create', ...numbers(5).map((n) => createRequest(`/a-${n}`)));
    bob?.send('create', ...numbers(5).map((n) => createRequest(`/b-${n}`)));
    await zoo.simulation.runFor(5);
    bob?.close();
    await zoo.simulation.runUntil(() => alice?.replies.length === 5 && zoo.server?.outstanding === 0);
    const children = [...(zoo.server?.tree.require('/').children ?? [])];
    expect(children.filter((name) => name.startsWith('a-'))).toHaveLength(5);
    expect(children.filter((name) => name.startsWith('b-')).length).toBeLessThan(3);
    expect(zoo.server?.stats.staleRequestsDropped).toBeGreaterThan(2);
    proves('PR-01');
  });
});

describe('globalOutstandingLimit', () => {
  test('pauses reading from clients with outstanding requests, and loses none', async () => {
    const zoo = await startedServer({ globalOutstandingLimit: 1 });
    const clients = await openSessions(zoo, ...numbers(5).map((i) => `client-${i}`));
    let paused = 0;
    for (let round = 0; round < 10; round++) {
      for (const [i, client] of clients.entries()) {
        client.send('create', ...numbers(20).map((n) => createRequest(`/${i}-${round}-${n}`)));
      }
      await zoo.simulation.runFor(1);
      paused += zoo.server?.cnxns.connections.filter(({ isReading }) => !isReading).length ?? 0;
    }
    await zoo.simulation.runUntil(() => clients.every(({ replies }) => replies.length === 200));
    expect(paused).toBeGreaterThan(3);
    for (const { replies } of clients) expect(replies.map(({ xid }) => xid)).toEqual(numbers(200));
    proves('PR-20', 'CF-41');
  });
});

describe('largeRequestMaxBytes', () => {
  const config = { largeRequestThresholdBytes: 1000, largeRequestMaxBytes: 5000 };
  const large = (path: string): RequestOf<'create'> => createRequest(path, { data: Buffer.alloc(2000) });

  test('closes only the connection whose large request exceeds the limit', async () => {
    const zoo = await startedServer(config);
    const [alice, bob] = await openSessions(zoo, 'alice', 'bob');
    bob?.send('create', large('/b-1'), createRequest('/b-2'));
    alice?.send('create', large('/a-1'), large('/a-2'), large('/a-3'));
    await zoo.simulation.runUntil(() => alice?.isClosed === true && bob?.replies.length === 2);
    expect(zoo.server?.stats.largeRequestsRejected).toBe(1);
    await zoo.simulation.runFor(100);
    for (let i = 0; i < 5; i++) {
      bob?.send('setData', setDataRequest('/b-1', 'x'.repeat(4000)));
      await zoo.simulation.runUntil(() => bob?.replies.length === 3 + i);
    }
    expect(bob?.replies.map(({ err }) => err)).toEqual(Array(7).fill(0));
    proves('CT-04', 'CF-57');
  });
});

test('connection_throttle_tokens: connections beyond the rate are closed, and can retry', async () => {
  const zoo = await startedServer({
    connectionThrottleTokens: 3,
    connectionThrottleFillTimeMs: 1000,
    connectionThrottleFillCount: 1,
  });
  const clients = await openSessions(zoo, ...numbers(6).map((i) => `client-${i}`));
  expect(clients.map(({ isClosed }) => isClosed)).toEqual([false, false, false, true, true, true]);
  expect(zoo.server?.stats.connectionsThrottled).toBe(3);
  await zoo.simulation.runFor(1500);
  expect((await new SimulatedRawClient(zoo, 'later').openSession()).isClosed).toBe(false);
  // A real client keeps retrying.
  expect((await zoo.settle(zoo.connect('alice'))).state).toBe('SyncConnected');
  proves('CT-01', 'CF-56', 'HS-4');
});

test('closeSessionTxn.enabled=false: closeSession does not list the ephemeral nodes, but still deletes them', async () => {
  const zoo = await startedServer({ closeSessionTxnEnabled: false });
  const client = await new SimulatedRawClient(zoo, 'alice').openSession();
  client.send('create', createRequest('/mine', { flags: 1 }));
  client.send('closeSession', null);
  await zoo.simulation.runUntil(() => client.isClosed);
  expect(zoo.server?.tree.get('/mine')).toBeUndefined();
  zoo.crash();
  expect(zoo.dataFiles().flatMap(({ lines }) => lines.filter((line) => line.includes('closeSession')))).toEqual([
    expect.stringMatching(/ {2}closeSession$/),
  ]);
  await zoo.settle(zoo.restart());
  expect(zoo.server?.tree.get('/mine')).toBeUndefined();
  proves('PR-06', 'CF-49');
});

// Without the list, Apache's server would parse a trailing digest as the list.
test('closeSession lists the ephemeral nodes only if the list is small enough for every server to read', async () => {
  const zoo = await startedServer();
  const client = await new SimulatedRawClient(zoo, 'alice').openSession();
  client.send('create', ...numbers(33).map((n) => createRequest(`/${'x'.repeat(30_000)}-${n}`, { flags: 1 })));
  client.send('closeSession', null);
  await zoo.simulation.runUntil(() => client.isClosed);
  expect(zoo.server?.tree.require('/').childCount).toBe(1);
  const closeSessionLines = zoo
    .dataFiles()
    .flatMap(({ lines }) => lines.filter((line) => line.includes('closeSession')));
  expect(closeSessionLines).toEqual([expect.stringMatching(/ {2}closeSession$/)]);
  await zoo.settle(zoo.restart());
  expect(zoo.server?.tree.require('/').childCount).toBe(1);
});

describe('an ACL', () => {
  const AUTH = { perms: Perms.all, id: { scheme: 'auth', id: '' } };

  test('that expands to far more than was sent is rejected, counting all steps of a multi together', async () => {
    const zoo = await startedServer();
    const client = await new SimulatedRawClient(zoo, 'alice').openSession();
    client.send('auth', { type: 0, scheme: 'digest', auth: Buffer.from(`${'u'.repeat(50_000)}:p`) });
    const step = { type: OpCode.create, record: createRequest('/n', { acl: [AUTH] }) } as const;
    client.send(
      'multi',
      numbers(25).map((n) => ({ ...step, record: { ...step.record, path: `/n-${n}` } })),
    );
    await zoo.simulation.runUntil(() => client.replies.length === 2);
    expect(client.replies.map(({ err }) => err)).toEqual([ErrorCode.OK, ErrorCode.InvalidACL]);
    expect(zoo.server?.tree.get('/n-1')).toBeUndefined();
  });

  test('expands to at most 64 identities of a client', async () => {
    const zoo = await startedServer();
    const client = await new SimulatedRawClient(zoo, 'alice').openSession();
    const credentials = numbers(64).map((n) => ({ type: 0, scheme: 'digest', auth: Buffer.from(`u${n}:p`) }));
    client.send('auth', ...credentials.slice(0, 63));
    client.send('create', createRequest('/mine', { acl: [AUTH, AUTH] }));
    await zoo.simulation.runUntil(() => client.replies.length === 64);
    expect(zoo.server?.tree.acl(zoo.server.tree.require('/mine'))).toHaveLength(63);
    client.send('auth', ...credentials.slice(63));
    await zoo.simulation.runUntil(() => client.isClosed);
    expect(client.replies.at(-1)?.err).toBe(ErrorCode.AuthFailed);
  });
});

test('thousands of sessions that expire at once are closed in batches', async () => {
  const zoo = await startedServer({ maxClientCnxns: 0, maxBatchSize: 10_000 });
  const clients = await openSessions(zoo, ...numbers(1500).map((n) => `client-${n}`));
  for (const [i, client] of clients.entries()) client.send('create', createRequest(`/mine-${i}`, { flags: 1 }));
  await zoo.simulation.runUntil(() => clients.every(({ replies }) => replies.length === 1));
  await zoo.settle(zoo.restart());
  let syncs = 0;
  zoo.simulation.onEvent((event) => {
    if (event.kind === 'sync' && event.path.includes('/log.')) syncs++;
  });
  await zoo.simulation.runUntil(() => zoo.server?.tree.require('/').childCount === 1);
  expect(syncs).toBeGreaterThan(2);
  expect(zoo.server?.cnxns.connections).toEqual([]);
});

test('a session expires on time, however busy the server is', async () => {
  const zoo = await startedServer({ globalOutstandingLimit: 100_000 });
  const [lazy, busy] = (await openSessions(zoo, 'lazy', 'busy')) as [SimulatedRawClient, SimulatedRawClient];
  lazy.send('create', createRequest('/lock', { flags: 1 }));
  // The session is due to expire at 42 s.
  await zoo.simulation.runFor(41_950 - zoo.simulation.nowMs);
  zoo.machine.disk.faults.syncMs = [5, 5];
  let sent = 0;
  do {
    const batchSize = 3000 + busy.replies.length - sent;
    busy.send('create', ...numbers(batchSize).map((n) => createRequest(`/n-${sent + n}`)));
    sent += batchSize;
    await zoo.simulation.runFor(3);
    expect(zoo.simulation.nowMs).toBeLessThan(42_050);
  } while (zoo.server?.tree.get('/lock'));
});

test('a client that reconnects while its expired session awaits closing does not see its old ephemeral nodes', async () => {
  const zoo = await startedServer();
  const clients = await openSessions(zoo, ...numbers(12).map((n) => `client-${n}`));
  for (const [i, client] of clients.entries()) {
    client.send('create', ...numbers(500).map((n) => createRequest(`/mine-${i}-${n}`, { flags: 1 })));
  }
  await zoo.simulation.runUntil(() => clients.every(({ replies }) => replies.length === 500));
  const broker = await zoo.settle(zoo.connect('broker', { sessionTimeoutMs: 40_000 }));
  await zoo.settle(broker.create('/broker', '', { mode: CreateMode.ephemeral }));
  zoo.simulation.machine('broker').crash();
  await zoo.settle(zoo.restart());
  zoo.machine.disk.faults.syncMs = [500, 500];
  await zoo.simulation.runUntil(() => zoo.machine.logEntries.some(({ message }) => message.includes('expired')));
  expect(zoo.server?.tree.get('/broker')).toBeDefined();
  const session = { id: broker.sessionId, password: broker.sessionPassword };
  await expect(zoo.settle(zoo.connect('again', { session }))).rejects.toThrow('SessionExpired');
  const again = await zoo.settle(zoo.connect('again'));
  await zoo.settle(again.create('/broker', '', { mode: CreateMode.ephemeral }));
  await zoo.simulation.runUntil(() => zoo.server?.tree.require('/').childCount === 2);
  expect(zoo.server?.tree.get('/broker')?.ephemeralOwner).toBe(again.sessionId);
});

describe('a connection', () => {
  test('without a session is closed after nio.sessionlessCnxnTimeout, even if it keeps sending bytes', async () => {
    const zoo = await startedServer({ sessionlessConnectionTimeoutMs: 3000 });
    const mute = new SimulatedRawClient(zoo, 'mute');
    const slow = new SimulatedRawClient(zoo, 'slow');
    slow.sendBytes(Buffer.from([0, 0, 0]));
    await zoo.simulation.runFor(2990);
    slow.sendBytes(Buffer.from([45]));
    await zoo.simulation.runFor(5);
    expect([mute.isClosed, slow.isClosed]).toEqual([false, false]);
    await zoo.simulation.runFor(20);
    expect([mute.isClosed, slow.isClosed]).toEqual([true, true]);
    expect(zoo.server?.cnxns.connections).toEqual([]);
    proves('SE-22', 'CF-44');
  });

  test('whose client closed its session and stopped reading is closed too', async () => {
    const { zoo } = await withLargeNode(1000, { sessionlessConnectionTimeoutMs: 3000 });
    const mute = await new SimulatedRawClient(zoo, 'mute').openSession();
    mute.pause();
    mute.send('getData', { path: '/large', watch: false });
    mute.send('closeSession', null);
    await zoo.simulation.runFor(2900);
    expect(zoo.server?.cnxns.connections).toHaveLength(2);
    await zoo.simulation.runFor(200);
    expect(zoo.server?.cnxns.connections).toHaveLength(1);
    proves('SE-22');
  });

  test('that is idle is closed when its session expires', async () => {
    const zoo = await startedServer({ tickTimeMs: 1000 });
    const silent = await new SimulatedRawClient(zoo, 'silent').openSession();
    await zoo.simulation.runFor(19_000);
    expect(silent.isClosed).toBe(false);
    await zoo.simulation.runFor(2500);
    expect(silent.isClosed).toBe(true);
    proves('SE-22');
  });
});

test('clientPortListenBacklog is passed to listen only if it is set', async () => {
  for (const [config, backlog] of [[{ clientPortListenBacklog: 7 }, 7] as const, [{}, undefined] as const]) {
    const zoo = new SimulatedServer({ seed: 1, config });
    const listening = vi.spyOn(zoo.machine.world.network, 'listen');
    await zoo.settle(zoo.start());
    expect(listening.mock.lastCall?.[2]).toBe(backlog);
  }
});
