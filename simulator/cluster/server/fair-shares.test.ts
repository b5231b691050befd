/** One client cannot take the server's time, memory or log from the others. */
import { Buffer } from 'node:buffer';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Connection } from '#00-introduction/world.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { GetACLResponse } from '#05-jute/records/proto.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { ServerCnxn } from '#07-standalone-startup/server-cnxn.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { createRequest, setDataRequest } from '#tests/clients/requests.js';
import { SimulatedRawClient } from '#tests/clients/simulated-raw-client.js';

const MIB = 0x10_0000;
const ROOT = { path: '/', watch: false };
const times = <T>(count: number, item: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => item(i));
const existWatches = (paths: string[]) => ({
  relativeZxid: NO_ZXID,
  dataWatches: [],
  childWatches: [],
  existWatches: paths,
});

/** With a heap of 20 MiB, the budget is 16 MiB. */
async function start(config: Partial<ServerConfig> = {}, heapBytes = 20 * MIB) {
  const zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK, config: { maxClientCnxns: 0, ...config } });
  Object.assign(zoo.machine.world, { heapBytes });
  await zoo.settle(zoo.start());
  const other = await zoo.settle(zoo.connect('other'));
  const open = (name: string) => new SimulatedRawClient(zoo, name).openSession();
  const logged = (text: string) => zoo.machine.logEntries.filter(({ message }) => message.includes(text));
  return { zoo, server: zoo.server as ZooKeeperServer, other, open, logged };
}

describe('when each request takes 5 ms', () => {
  /** Simulated code takes no time, so the server's clock is moved by its count of reads. */
  async function startSlow(config: Partial<ServerConfig> = {}) {
    const setup = await start(config);
    const { clock } = setup.zoo.machine.world;
    const monotonicMs = clock.monotonicMs.bind(clock);
    const atEndOfTurn = clock.atEndOfTurn.bind(clock);
    vi.spyOn(clock, 'monotonicMs').mockImplementation(() => monotonicMs() + 5 * setup.server.stats.reads);
    vi.spyOn(clock, 'atEndOfTurn').mockImplementation((run) => void clock.schedule(20, () => atEndOfTurn(run)));
    onTestFinished(() => void vi.restoreAllMocks());
    return setup;
  }

  test.each([
    ['getChildren', 5],
    ['getData', 16],
  ] as const)(
    'a ping does not wait for a flood of %s, whose replies all arrive in order',
    async (name, readsPerTurn) => {
      const { zoo, server, open } = await startSlow();
      const [flooder, pinger] = [await open('flooder'), await open('pinger')];
      flooder.send(name, ...times(200, () => ROOT));
      await zoo.simulation.runUntil(() => server.stats.reads > 0);
      pinger.send('ping', null);
      await zoo.simulation.runUntil(() => pinger.replies.length === 1);
      expect(server.stats.reads).toBeLessThanOrEqual(2 * readsPerTurn + 1);
      await zoo.simulation.runUntil(() => flooder.replies.length === 200);
      expect(flooder.replies.map(({ xid }) => xid)).toEqual(times(200, (i) => i + 1));
    },
  );

  test('floods take turns, and each further one adds only a moment to the first', async () => {
    const { zoo, server, open } = await startSlow();
    const flooders = [await open('a'), await open('b'), await open('c')];
    for (const flooder of flooders) flooder.send('getChildren', ...times(400, () => ROOT));
    await zoo.simulation.runUntil(() => server.stats.reads > 0);
    await zoo.simulation.runFor(5);
    expect(server.stats.reads).toBe(5 + 1 + 1);
    await zoo.simulation.runUntil(() => flooders.some(({ replies }) => replies.length === 100));
    expect(Math.min(...flooders.map(({ replies }) => replies.length))).toBeGreaterThanOrEqual(90);
  });

  test('requests that wait for their turn still run if the client closes its socket', async () => {
    const { zoo, server, open } = await startSlow({ globalOutstandingLimit: 1 });
    const client = await open('client');
    zoo.machine.disk.faults.syncMs = [200, 200];
    const submit = server.submit.bind(server);
    server.submit = (...values) => {
      server.stats.reads++;
      submit(...values);
    };
    client.send('create', ...times(20, (i) => createRequest(`/${i}`)));
    await zoo.simulation.runUntil(() => server.stats.reads > 0);
    // Node.js reports the end of a paused socket at once, if nothing is left to read. The simulator waits for `resume`.
    server.cnxns.connections[1]?.closed();
    await zoo.simulation.runFor(1000);
    expect([server.tree.require('/').childCount, server.cnxns.size]).toEqual([21, 1]);
  });

  test('the watches of a closed connection are removed over several turns', async () => {
    const { zoo, server, open } = await startSlow();
    const client = await open('client');
    client.send('setWatches', existWatches(times(20_000, (i) => `/${i}`)));
    await zoo.simulation.runUntil(() => client.replies.length === 1);
    const { data } = server.watches;
    const remove = data.remove.bind(data);
    data.remove = (...values) => {
      server.stats.reads += 0.001;
      return remove(...values);
    };
    client.close();
    await zoo.simulation.runUntil(() => data.watchCount < 20_000);
    expect(data.watchCount).toBeGreaterThan(10_000);
    await zoo.simulation.runUntil(() => data.isEmpty);
  });

  test('a socket that keeps draining at once, as with TLS and a fast reader, also waits for its turn', async () => {
    const { zoo, server } = await startSlow();
    const cnxn = server.cnxns.connections[0] as ServerCnxn;
    const sendQueued = vi.spyOn(cnxn.output, 'sendQueued').mockImplementation(() => void server.stats.reads++);
    for (let i = 0; i < 100; i++) cnxn.drained();
    expect(sendQueued).toHaveBeenCalledTimes(5);
    await zoo.simulation.runUntil(() => server.stats.reads === 100);
  });

  test('`wchp` waits for its turn, and `srvr` does not', async () => {
    const { zoo, server, open } = await startSlow({ fourLetterWordsWhitelist: ['*'] });
    (await open('flooder')).send('getChildren', ...times(20, () => ROOT));
    await zoo.simulation.runUntil(() => server.stats.reads > 0);
    const executed = vi.spyOn(server, 'executeFourLetterWord');
    const slow = new SimulatedRawClient(zoo, 'slow');
    slow.sendBytes(Buffer.from('wchp'));
    await zoo.simulation.runFor(2);
    new SimulatedRawClient(zoo, 'probe').sendBytes(Buffer.from('srvr'));
    await zoo.simulation.runUntil(() => slow.isClosed);
    expect(executed.mock.calls.map(([word]) => word)).toEqual(['srvr', 'wchp']);
  });
});

describe('the memory budget closes only the connection that holds the most', () => {
  type Setup = Awaited<ReturnType<typeof start>>;
  const watchOf = (path: string) => ({ path, watch: true });

  // Each of these holds about `mebibytes`.
  const holders: [string, (setup: Setup, client: SimulatedRawClient, mebibytes: number) => unknown][] = [
    [
      'watches',
      (_, client, mebibytes) =>
        client.send('setWatches', existWatches(times(4300 * mebibytes, (i) => `/${mebibytes}-${i}`))),
    ],
    [
      'watches on long paths',
      (_, client, mebibytes) => client.send('exists', ...times(mebibytes, (i) => watchOf(`/${i}`.padEnd(MIB / 1.5)))),
    ],
    [
      'persistent watches on znodes that have since been deleted',
      async ({ zoo, other }, client, mebibytes) => {
        for (const path of times(mebibytes, (i) => `/${i}`.padEnd(MIB / 3, 'n'))) {
          await zoo.settle(other.create(path));
          client.send('addWatch', { path, mode: 0 });
          await zoo.simulation.runFor(100);
          await zoo.settle(other.delete(path));
        }
      },
    ],
    [
      'an unfinished request',
      (_, client, mebibytes) => {
        const start = Buffer.alloc((mebibytes * MIB) / 2);
        start.writeInt32BE(start.length);
        client.sendBytes(start);
      },
    ],
    [
      'unread events',
      async ({ zoo, other }, client, mebibytes) => {
        const parent = await zoo.settle(other.create(`/${mebibytes}`));
        const path = await zoo.settle(other.create(`${parent}/`.padEnd(MIB / 2, 'n')));
        client.send('addWatch', { path: parent, mode: 1 });
        await zoo.simulation.runFor(100);
        client.pause();
        for (let i = 1; i < 1.4 * mebibytes; i++) await zoo.settle(other.setData(path, ''));
        await zoo.settle(other.delete(path));
      },
    ],
    [
      'an unread reply with data that has since been deleted',
      async ({ zoo, other }, client, mebibytes) => {
        const paths = times(Math.round(mebibytes / 1.5), (i) => `/${i}`);
        for (const path of paths) await zoo.settle(other.create(path, Buffer.alloc(MIB)));
        client.pause();
        client.send(
          'multiRead',
          paths.map((path) => ({ type: OpCode.getData, record: { path, watch: false } })),
        );
        await zoo.simulation.runFor(100);
        for (const path of paths) await zoo.settle(other.delete(path));
      },
    ],
  ];

  test.each(holders)('in %s', async (_, hold) => {
    const setup = await start({ juteMaxBufferBytes: 16 * MIB });
    const { zoo, server, other, open, logged } = setup;
    const openCount = async (name: string, mebibytes: number): Promise<number> => {
      await hold(setup, await open(name), mebibytes);
      await zoo.simulation.runFor(2000);
      return server.cnxns.size;
    };
    expect(await openCount('largest', 10)).toBe(2);
    const largest = server.cnxns.connections[1];
    expect(await openCount('smallest', 3)).toBe(3);
    expect(await openCount('last', 7)).toBe(3);
    expect(largest?.isClosed).toBe(true);
    expect(logged('memory budget')).toHaveLength(1);
    // The closed connection's share is free again.
    expect(await openCount('later', 2)).toBe(4);
    expect(await zoo.settle(other.create('/alive'))).toBe('/alive');
  });
});

test('unread replies with the same data count it once, and no longer once they have been read', async () => {
  const { zoo, other, open, logged } = await start();
  await zoo.settle(other.create('/large'));
  const readers: SimulatedRawClient[] = [];
  for (let i = 0; i < 25; i++) readers.push(await open(`reader-${i}`));
  for (let round = 1; round <= 20; round++) {
    await zoo.settle(other.setData('/large', Buffer.alloc(1_000_000)));
    const some = round === 1 ? readers : readers.slice(0, 1);
    for (const reader of some) {
      reader.pause();
      reader.send('getData', { path: '/large', watch: false });
    }
    await zoo.simulation.runFor(100);
    for (const reader of some) reader.resume();
    await zoo.simulation.runUntil(() => some.every(({ isClosed, replies }) => isClosed || replies.length === round));
  }
  expect(logged('memory budget')).toEqual([]);
});

test.each([100_000, 300_000, 1_000_000])('200 slow readers of the same %i bytes fit into 16 MiB', async (sizeBytes) => {
  const { zoo, other, open, logged } = await start();
  await zoo.settle(other.create('/config', Buffer.alloc(sizeBytes)));
  for (let i = 0; i < 200; i++) {
    const reader = await open('reader');
    reader.pause();
    reader.send('getData', ...times(3, () => ({ path: '/config', watch: false })));
  }
  await zoo.simulation.runFor(100);
  expect(logged('memory budget')).toEqual([]);
});

test('a long reply reaches the socket in parts, because TLS would keep an encrypted copy of all of it', async () => {
  const { zoo, server, other, open } = await start();
  await zoo.settle(other.create('/small', Buffer.alloc(250)));
  const reader = await open('reader');
  const { connection } = server.cnxns.connections[1] as unknown as { connection: Connection };
  const write = vi.spyOn(connection, 'write');
  reader.send('multiRead', Array(10_000).fill({ type: OpCode.getData, record: { path: '/small', watch: false } }));
  await zoo.simulation.runUntil(() => reader.replies.length === 1);
  expect(Math.max(...write.mock.calls.map(([bytes]) => bytes.length))).toBe(MIB / 16);
});

test('a single request cannot add watches far beyond the budget', async () => {
  const { zoo, server, open } = await start({}, 2 * MIB);
  const client = await open('client');
  let mostPaths = 0;
  const { data } = server.watches;
  const add = data.add.bind(data);
  data.add = (...values) => {
    add(...values);
    mostPaths = Math.max(mostPaths, data.pathCount);
  };
  client.send('setWatches', existWatches(times(30_000, (i) => `/${i}`)));
  await zoo.simulation.runUntil(() => client.isClosed);
  expect(mostPaths).toBeLessThan(8000);
  expect(data.isEmpty).toBe(true);
});

test('a watch on a znode does not pay for the path that the tree already has', async () => {
  const { zoo, other, open } = await start();
  const paths = times(10, (i) => `/${i}`.padEnd(MIB / 2, 'n'));
  for (const path of paths) await zoo.settle(other.create(path));
  const watcher = await open('watcher');
  for (const name of ['getData', 'getChildren'] as const)
    watcher.send(name, ...paths.map((path) => ({ path, watch: true })));
  await zoo.simulation.runUntil(() => watcher.isClosed || watcher.replies.length === 20);
  expect(watcher.isClosed).toBe(false);
});

test('reads that wait behind a write share an ACL that has grown meanwhile, each as it may see it', async () => {
  const { zoo, open } = await start();
  const acl = [
    { perms: Perms.read, id: { scheme: 'world', id: 'anyone' } },
    { perms: Perms.read, id: { scheme: 'digest', id: `${'u'.repeat(200_000)}:hash` } },
    { perms: Perms.all, id: { scheme: 'auth', id: '' } },
  ];
  const [owner, reader] = [await open('owner'), await open('reader')];
  owner.send('auth', { type: 0, scheme: 'digest', auth: Buffer.from('owner:secret') });
  zoo.machine.disk.faults.syncMs = [50, 50];
  owner.send('setACL', { path: '/', acl, version: -1 });
  owner.send('getACL', { path: '/' });
  await zoo.simulation.runFor(10);
  reader.send('setData', setDataRequest('/', ''));
  reader.send('getACL', ...times(100, () => ({ path: '/' })));
  await zoo.simulation.runUntil(() => reader.isClosed || reader.replies.length === 101);
  const secretOf = ({ bodies }: SimulatedRawClient) =>
    GetACLResponse.read(bodies.at(-1) as BinaryInputArchive).acl?.[1]?.id.id?.slice(200_000);
  expect([reader.isClosed, secretOf(owner), secretOf(reader)]).toEqual([false, ':hash', ':x']);
});

test('`wchc` sends a list that is larger than the heap, and holds only a piece of it', async () => {
  const { zoo, server, other, open } = await start({ fourLetterWordsWhitelist: ['*'] });
  const path = await zoo.settle(other.create('/'.padEnd(MIB / 2, 'n')));
  for (let i = 0; i < 50; i++) (await open('watcher')).send('exists', { path, watch: true });
  await zoo.simulation.runFor(100);
  const chunks: Buffer[] = [];
  let isClosed = false;
  const handler = { data: (chunk: Buffer) => chunks.push(Buffer.from(chunk)), closed: () => (isClosed = true) };
  const operator = zoo.simulation.machine('operator').world.network.connect({ host: 'server', port: 2181 }, handler);
  operator.write(Buffer.from('wchc'));
  operator.pause();
  await zoo.simulation.runFor(100);
  const unsentBytes = Math.max(...server.cnxns.connections.map(({ output }) => output.unsentBytes));
  expect(unsentBytes / MIB, 'MiB that wait for the reader').toSatisfy((mebibytes) => mebibytes > 0 && mebibytes < 2);
  operator.resume();
  await zoo.simulation.runUntil(() => isClosed);
  expect(Buffer.concat(chunks).toString().replaceAll(path, '/n')).toMatch(/^(0x[0-9a-f]+\n\t\/n\n){50}\n$/);
});

test('a listing that fails after its first piece closes only its own connection', async () => {
  const { zoo, server, other, logged } = await start();
  vi.spyOn(server, 'executeFourLetterWord').mockImplementation(function* () {
    yield 'x'.repeat(2 * MIB);
    throw new Error('broken');
  });
  const operator = new SimulatedRawClient(zoo, 'operator');
  operator.sendBytes(Buffer.from('wchp'));
  await zoo.simulation.runUntil(() => operator.isClosed);
  expect(logged('four-letter word wchp failed'), 'the warnings').toHaveLength(1);
  expect(await zoo.settle(other.create('/alive'))).toBe('/alive');
});

// Otherwise a follower would forward a thousand of them, and its ACKs would wait behind seconds of the leader's work.
test('a short request whose `auth` entries expand takes the room of a long one', async () => {
  const { zoo, server, open } = await start();
  const client = await open('client');
  client.send('auth', ...times(60, (i) => ({ type: 0, scheme: 'digest', auth: Buffer.from(`${i}:x`) })));
  const acl = times(200, (i) => ({ perms: 31 + 32 * i, id: { scheme: 'auth', id: '' } }));
  zoo.machine.disk.faults.syncMs = [500, 500];
  client.send('setACL', ...times(30, () => ({ path: '/missing', acl, version: -1 })));
  await zoo.simulation.runFor(100);
  expect(server.state.inProcess.count).toBe(11);
  await zoo.simulation.runUntil(() => client.replies.length === 60 + 30);
});

test('the budget shrinks as the tree grows', async () => {
  const { zoo, other, open } = await start();
  const watcher = await open('watcher');
  watcher.send('exists', ...times(13, (i) => ({ path: `/${i}`.padEnd(MIB / 2), watch: true })));
  await zoo.simulation.runUntil(() => watcher.replies.length === 13);
  for (let i = 0; i < 14; i++) await zoo.settle(other.create(`/${i}`.padEnd(MIB / 2, 'n')));
  expect(watcher.isClosed).toBe(true);
});

test('abandoned sessions make the server refuse new ones until they expire, but an open one can resume', async () => {
  const { zoo, server, other, open, logged } = await start({}, 32_000);
  for (let i = 0; i < 25; i++) (await open('visitor')).close();
  expect(server.chain.sessions.count).toBe(20);
  expect(logged('refusing new sessions')).toHaveLength(1);
  server.cnxns.closeConnections();
  await zoo.simulation.runFor(3000);
  expect(await zoo.settle(other.create('/alive'))).toBe('/alive');
  await zoo.simulation.runFor(45_000);
  expect((await open('visitor')).isClosed).toBe(false);
});

describe('with audit logging', () => {
  const multiOf = (count: number) => times(count, () => ({ type: OpCode.setData, record: setDataRequest('/', '') }));

  /** Each record leaves 1,000 bytes in a pipe that is read only by `drain`. */
  function stallLog(zoo: SimulatedServer) {
    const waiting: (() => void)[] = [];
    const pipe = Object.assign(zoo.machine.world.log, {
      records: 0,
      unsentBytes: 0,
      afterSent: (run: () => void) => waiting.push(run),
      audit() {
        pipe.records++;
        pipe.unsentBytes += 1000;
      },
      async drain() {
        while (waiting.length > 0) {
          waiting.shift()?.();
          await zoo.simulation.runFor(100);
        }
      },
    });
    return pipe;
  }

  test('a backlog of records pauses its writer but no other client, and every write is logged', async () => {
    const { zoo, other, open } = await start({ auditEnabled: true }, 64 * MIB);
    const pipe = stallLog(zoo);
    const flooder = await open('flooder');
    for (let i = 0; i < 5; i++) {
      flooder.send('multi', multiOf(1100));
      await zoo.simulation.runFor(100);
    }
    await zoo.settle(other.create('/alive'));
    // The first 2 MiB are free, and then the connection may have 1 MiB.
    expect(pipe.records).toBe(3 * 1100 + 1);
    await pipe.drain();
    expect(pipe.records).toBe(5 * 1100 + 1);
  });

  test('large requests wait once the unread records of all connections take another 16 MiB', async () => {
    const { zoo, other, open } = await start({ auditEnabled: true }, 256 * MIB);
    const pipe = stallLog(zoo);
    const flooders = [await open('a'), await open('b'), await open('c')];
    for (const flooder of flooders) {
      flooder.send('multi', multiOf(26_000));
      await zoo.simulation.runFor(1000);
    }
    await zoo.settle(other.create('/alive'));
    expect(pipe.records).toBe(26_000 + 1);
    await pipe.drain();
    expect(pipe.records).toBe(3 * 26_000 + 1);
  });

  test("only a connection's first record has all of many long names, and ordinary names stay whole", async () => {
    const { zoo, open, logged } = await start({ auditEnabled: true });
    const usersOf = async (names: string[]) => {
      const client = await open('client');
      client.send('auth', ...names.map((name) => ({ type: 0, scheme: 'digest', auth: Buffer.from(`${name}:x`) })));
      client.send('multi', multiOf(1));
      client.send('create', createRequest('/'));
      await zoo.simulation.runFor(100);
      const records = logged('operation=').slice(-2);
      return records.map(({ message }) => /user=([^\t]*)/.exec(message)?.[1]?.split(',').slice(1));
    };
    const ordinary = ['a'.repeat(200), 'b'.repeat(200), 'payout'];
    expect(await usersOf(ordinary)).toEqual([ordinary, ordinary]);
    const long = times(15, (i) => `${i}`.padEnd(256, 'n'));
    expect(await usersOf(long)).toEqual([long, long.map((name) => name.slice(0, 16))]);
  });
});
