/** A client that pipelines reads behind writes and reads slowly gets every reply, in order, at a bounded cost to the server. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { GetDataResponse } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import type { Simulation } from '#simulator/world/simulation.js';
import { createRequest, setDataRequest } from '#tests/clients/requests.js';
import { SimulatedRawClient } from '#tests/clients/simulated-raw-client.js';

const LARGE_BYTES = 100_000;
/** The replies that fit in the budget of 1 MiB and the network's window, with some slack. */
const MAX_READS_AHEAD = 25;
const LARGE = { path: '/large', watch: false };
const repeated = <T>(count: number, item: T): T[] => Array<T>(count).fill(item);

interface Setup {
  readonly simulation: Simulation;
  readonly server: ZooKeeperServer;
  /** Not reading its socket. */
  readonly slow: SimulatedRawClient;
  readonly other: ZooKeeper;
}

async function standalone(config: Partial<ServerConfig> = {}): Promise<Setup> {
  const zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK, config });
  await zoo.settle(zoo.start());
  const other = await zoo.settle(zoo.connect('other'));
  await zoo.settle(other.create('/large', Buffer.alloc(LARGE_BYTES)));
  const slow = await new SimulatedRawClient(zoo, 'slow').openSession();
  slow.pause();
  return { simulation: zoo.simulation, server: zoo.server as ZooKeeperServer, slow, other };
}

async function member(state: string, localSessionsEnabled = false): Promise<Setup> {
  const zoo = new SimulatedEnsemble({ seed: 7, observers: 1, network: IDEAL_NETWORK, peer: { localSessionsEnabled } });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  const chosen = zoo.members.find((each) => each.state === state);
  if (!chosen?.peer?.server) throw new Error(`no server is ${state}`);
  const other = await zoo.settle(zoo.connect('other', { to: Number(chosen.id) }));
  await zoo.settle(other.create('/large', Buffer.alloc(LARGE_BYTES)));
  const slow = await new SimulatedRawClient(zoo, 'slow', chosen.machine.name).openSession();
  slow.pause();
  return { simulation: zoo.simulation, server: chosen.peer.server, slow, other };
}

/** @returns how many reads the server runs while the client reads nothing */
async function readsWhilePaused({ simulation, server }: Setup): Promise<number> {
  const before = server.stats.reads;
  await simulation.runFor(500);
  return server.stats.reads - before;
}

async function readAll({ simulation, slow }: Setup, count: number): Promise<void> {
  slow.resume();
  await simulation.runUntil(() => slow.isClosed || slow.replies.length === count);
  expect(slow.replies.length).toBe(count);
}

const versionOf = (body: BinaryInputArchive): number => GetDataResponse.read(body).stat.version;

test.each<[string, () => Promise<Setup>]>([
  ['a standalone server', () => standalone()],
  ['a throttled server', () => standalone({ requestThrottleMaxRequests: 1 })],
  ['a leader', () => member('leading')],
  ['a follower', () => member('following')],
  ['an observer', () => member('observing')],
  ['a follower with local sessions', () => member('following', true)],
])('%s answers write, reads, write, reads as the socket drains, in FIFO client order', async (_, start) => {
  const setup = await start();
  const { slow } = setup;
  for (let round = 0; round < 2; round++) {
    slow.send('setData', setDataRequest('/large', 'x'.repeat(LARGE_BYTES / 4)));
    slow.send('getData', ...repeated(200, { path: '/large', watch: true }));
  }
  expect(await readsWhilePaused(setup)).toBeLessThan(4 * MAX_READS_AHEAD);
  await readAll(setup, 403);
  const xids = Array.from({ length: 402 }, (_, i) => i + 1);
  expect(slow.replies.map(({ xid }) => xid)).toEqual(xids.toSpliced(201, 0, Xid.notification));
  expect(slow.bodies.slice(1, 201).map(versionOf)).toEqual(repeated(200, 1));
  expect(slow.bodies.slice(203).map(versionOf)).toEqual(repeated(200, 2));
});

test('reads behind a sync wait for the socket too', async () => {
  const setup = await member('following');
  setup.slow.send('sync', { path: '/' });
  setup.slow.send('getData', ...repeated(60, LARGE));
  expect(await readsWhilePaused(setup)).toBeLessThan(MAX_READS_AHEAD);
  await readAll(setup, 61);
});

describe('behind a write, back-pressure covers', () => {
  // Three bytes each.
  const name = '東'.repeat(LARGE_BYTES / 3);
  const acl = [{ perms: 31, id: { scheme: 'digest', id: `${name}:hash` } }, ...(createRequest('/').acl ?? [])];
  const reads: [string, (client: SimulatedRawClient) => void][] = [
    ['getChildren', (client) => client.send('getChildren', ...repeated(60, { path: '/', watch: false }))],
    ['getChildren2', (client) => client.send('getChildren2', ...repeated(60, { path: '/', watch: false }))],
    ['getEphemerals', (client) => client.send('getEphemerals', ...repeated(60, { prefixPath: '/' }))],
    ['getACL', (client) => client.send('getACL', ...repeated(60, { path: '/protected' }))],
    ['multiRead', (client) => client.send('multiRead', ...repeated(60, [{ type: OpCode.getData, record: LARGE }]))],
  ];
  const growLists = (client: SimulatedRawClient): void => {
    client.send('create', createRequest(`/${name}`, { flags: CreateMode.ephemeral }));
    client.send('create', createRequest('/protected', { acl }));
  };

  test.each(reads)('%s with a long reply', async (_, sendReads) => {
    const setup = await standalone();
    growLists(setup.slow);
    await setup.simulation.runFor(500);
    setup.slow.send('setData', setDataRequest('/', 'x'));
    sendReads(setup.slow);
    expect(await readsWhilePaused(setup)).toBeLessThan(MAX_READS_AHEAD);
    await readAll(setup, 63);
    expect(setup.slow.replies.filter(({ err }) => err !== 0)).toEqual([]);
  });

  test('a list that only the uncommitted write makes long', async () => {
    const setup = await standalone();
    setup.slow.send('create', createRequest(`/${name}`, { flags: CreateMode.ephemeral }));
    setup.slow.send('getEphemerals', ...repeated(60, { prefixPath: '/' }));
    expect(await readsWhilePaused(setup)).toBeLessThan(MAX_READS_AHEAD);
  });
});

test('replies share the data of a node that grew while the reads waited', async () => {
  const setup = await standalone();
  setup.slow.send('setData', setDataRequest('/', 'x'.repeat(1_000_000)));
  setup.slow.send('getData', ...repeated(400, { path: '/', watch: false }));
  // Copies of 400 MB would exceed the memory budget, and the server would close the connection.
  expect(await readsWhilePaused(setup)).toBe(400);
  expect(setup.server.cnxns.connections.length).toBe(2);
});

test('small reads between writes do not slow a pipeline down', async () => {
  const { simulation, server, slow } = await standalone();
  slow.resume();
  for (let i = 0; i < 400; i++) {
    slow.send('setData', setDataRequest('/', 'x'.repeat(100)));
    slow.send('getData', { path: '/', watch: false });
  }
  const before = server.database.stats.commitSizes.count;
  await simulation.runUntil(() => slow.replies.length === 800);
  expect(server.database.stats.commitSizes.count - before).toBeLessThan(5);
});

test('a client that closes its session behind large reads gets them all first', async () => {
  const setup = await standalone();
  setup.slow.send('getData', ...repeated(8, LARGE));
  setup.slow.send('closeSession', null);
  await readsWhilePaused(setup);
  await readAll(setup, 9);
  await setup.simulation.runFor(100);
  expect(setup.slow.isClosed).toBe(true);
});
