/** Watch events that take long are spread over several turns, and no client can tell, except by its pings. */
import { Buffer } from 'node:buffer';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Clock } from '#00-introduction/world.js';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { OPEN_ACL_UNSAFE, Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { EventQueue } from '#07-standalone-startup/back-pressure/event-queue.js';
import { TimeShare } from '#07-standalone-startup/back-pressure/time-share.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';
import { SimulatedRawClient } from '#tests/clients/simulated-raw-client.js';

const MIB = 0x10_0000;
const changes = (count: number, path = '/') =>
  Array(count).fill({ type: OpCode.setData, record: setDataRequest(path, '') });
const hexOf = (body?: BinaryInputArchive) =>
  Buffer.from(Array.from({ length: body?.remainingBytes ?? 0 }, () => body?.readByte() ?? 0)).toString('hex');
const eventsOf = ({ replies }: SimulatedRawClient) => replies.filter(({ xid }) => xid === Xid.notification).length;

/** Simulated code takes no time, so each search for watchers moves the time that the queue and the time share see. */
function slowDown(server: ZooKeeperServer, eventMs: number) {
  const { clock, log } = server.world;
  const time = { spentMs: 0, turnStartMs: 0, longestTurnMs: 0 };
  const slowClock = {
    monotonicMs: () => time.spentMs,
    atEndOfTurn: (run: () => void) =>
      clock.schedule(20, () => {
        time.longestTurnMs = Math.max(time.longestTurnMs, time.spentMs - time.turnStartMs);
        time.turnStartMs = time.spentMs;
        run();
      }),
  };
  Object.assign(server.cnxns.events, { world: { clock: slowClock, log } });
  const { timeShare } = server.cnxns;
  const chargeSince = timeShare.chargeSince.bind(timeShare);
  Object.assign(timeShare, { clock: slowClock, chargeSince: (ms: number) => chargeSince(Math.min(ms, time.spentMs)) });
  const { data } = server.watches;
  const watchersOf = data.watchersOf.bind(data);
  data.watchersOf = (path) => {
    time.spentMs += eventMs;
    return watchersOf(path);
  };
  return time;
}

async function start(eventMs: number, heapBytes = 256 * MIB) {
  const zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK });
  Object.assign(zoo.machine.world, { heapBytes });
  await zoo.settle(zoo.start());
  const server = zoo.server as ZooKeeperServer;
  const time = slowDown(server, eventMs);
  const open = (name: string) => new SimulatedRawClient(zoo, name).openSession();
  const openWatcher = async () => {
    const watcher = await open('watcher');
    watcher.send('addWatch', { path: '/', mode: 1 });
    await zoo.simulation.runFor(10);
    return watcher;
  };
  return { zoo, server, time, open, openWatcher };
}

test('a watcher gets all events of a long multi in short turns, while pings and handshakes are answered', async () => {
  const { zoo, server, time, open, openWatcher } = await start(10);
  const [watcher, writer, pinger] = [await openWatcher(), await open('writer'), await open('pinger')];
  writer.send('multi', changes(1000));
  await zoo.simulation.runUntil(() => server.cnxns.events.isBehind);
  pinger.send('ping', null);
  const newcomer = await open('newcomer');
  await zoo.simulation.runUntil(() => pinger.replies.length === 1);
  expect(eventsOf(watcher), 'the ping or the handshake waited for the events').toBeLessThan(100);
  expect(pinger.replies[0]?.zxid, 'a ping must not report changes whose events still wait').toBe(-1n);
  newcomer.send('setData', setDataRequest('/', 'late'));
  await zoo.simulation.runFor(200);
  expect(server.tree.get('/')?.version, 'a write was read although events were waiting').toBe(1000);
  await zoo.simulation.runFor(5000);
  expect([eventsOf(watcher), writer.replies.length, newcomer.replies.length]).toEqual([1001, 1, 1]);
  expect(time.longestTurnMs, 'the longest turn').toBeLessThan(150);
});

describe('each connection gets the same frames as from a server that never falls behind', () => {
  const PATHS = ['/a', '/a/b', '/c'];

  function sendRandomRequest(client: SimulatedRawClient, random: SeededRandom) {
    const path = random.pick(PATHS);
    const type = 1 + random.integer(5);
    // Large data is sent by reference.
    const data = 'x'.repeat(random.pick([1, 5000]));
    random.pick([
      () => client.send('create', createRequest(path, { data })),
      () => client.send('setData', setDataRequest(path, data)),
      () => client.send('delete', deleteRequest(path)),
      () => client.send('exists', { path, watch: true }),
      () => client.send('getData', { path, watch: true }),
      () => client.send('getChildren', { path, watch: true }),
      () => client.send('addWatch', { path, mode: random.integer(2) }),
      () => client.send('checkWatches', { path, type }),
      () => client.send('removeWatches', { path, type }),
    ])();
  }

  async function run(seed: number, eventMs: number) {
    const { zoo, server, open, openWatcher } = await start(eventMs);
    const clients = [await openWatcher(), await open('a'), await open('b')];
    const held = vi.spyOn(server.cnxns.events, 'sendInOrder');
    const random = new SeededRandom(seed);
    // The requests of a round are all outstanding when the first one commits.
    zoo.machine.disk.faults.syncMs = [50, 50];
    for (let round = 1; round <= 3; round++) {
      for (const client of clients) {
        client.send('multi', changes(3));
        for (let i = 0; i < 40; i++) sendRandomRequest(client, random);
        if (round === 3) client.send('closeSession', null);
        await zoo.simulation.runFor(5);
      }
      await zoo.simulation.runFor(10_000);
    }
    const frames = clients.map(({ replies, bodies }) =>
      replies.map((header, i) => ({ ...header, body: hexOf(bodies[i]) })),
    );
    return { frames, heldCount: held.mock.calls.length, closed: clients.map(({ isClosed }) => isClosed) };
  }

  test.each([1, 2, 3, 4, 5])('seed %i', async (seed) => {
    const [fast, slow] = [await run(seed, 0), await run(seed, 60)];
    expect([fast.heldCount, slow.heldCount > 200], 'only the slow server should hold replies').toEqual([0, true]);
    expect(fast.frames.flat().map(({ err }) => err)).toContain(ErrorCode.NoWatcher);
    expect(slow.frames).toEqual(fast.frames);
    expect(slow.closed).toEqual([true, true, true]);
  });
});

describe('a queue that outgrows a quarter of the heap', () => {
  async function overflow(eventMs: number) {
    const { zoo, server, time, open, openWatcher } = await start(eventMs, 4 * MIB);
    const [watcher, writer] = [await openWatcher(), await open('writer')];
    writer.send('exists', { path: '/elsewhere', watch: true });
    writer.send('multi', changes(12_000));
    await zoo.simulation.runUntil(() => server.tree.get('/')?.version === 12_000);
    expect(server.cnxns.events.sizeBytes, 'the size of the queue').toBeLessThanOrEqual(MIB);
    await zoo.simulation.runUntil(() => writer.replies.length === 2);
    const warnings = zoo.machine.logEntries.filter(({ message }) => message.includes('persistent watches'));
    return { watcher, writer, time, warnings };
  }

  test('sends only the events that make room, and closes no connection if that takes less than 3 s', async () => {
    const { watcher, warnings } = await overflow(0.4);
    expect(warnings, 'sending the whole queue at once takes too long').toEqual([]);
    expect(eventsOf(watcher), 'events').toBe(12_000);
  });

  test('otherwise costs only the connections with persistent watches', async () => {
    const { watcher, writer, time, warnings } = await overflow(10);
    expect([watcher.isClosed, writer.isClosed, warnings.length]).toEqual([true, false, 1]);
    expect(time.spentMs, 'the time spent on events').toBeLessThan(3200);
  });
});

test('a queued event counts the ACL that it holds, once for all events that share it', async () => {
  const { zoo, server, open, openWatcher } = await start(200);
  const [, writer] = [await openWatcher(), await open('writer')];
  const acl = [...OPEN_ACL_UNSAFE, { perms: Perms.read, id: { scheme: 'digest', id: `${'u'.repeat(500_000)}:hash` } }];
  writer.send('setACL', { path: '/', acl, version: -1 });
  writer.send('multi', changes(10));
  await zoo.simulation.runUntil(() => server.cnxns.events.isBehind);
  expect(server.cnxns.events.sizeBytes / 500_000, 'copies of the ACL').toBeCloseTo(1, 1);
});

test('only a sample of the changes is timed, and it stands for the others', () => {
  const time = { nowMs: 0.001, reads: 0 };
  const clock = { monotonicMs: () => ++time.reads && time.nowMs, atEndOfTurn() {} } as unknown as Clock;
  const timeShare = new TimeShare(clock);
  const events = new EventQueue({ clock } as never, { timeShare, memory: { heapBytes: 256 * MIB } } as never);
  for (let i = 0; i < 1000; i++) events.fire(() => (time.nowMs += 0.0507), '/', null);
  expect(time.reads, 'reading the clock for every change slows writes down').toBeLessThan(500);
  expect(timeShare.spentMs / time.nowMs, 'the charged share of the time').toBeCloseTo(1, 1);
});

describe('in an ensemble', () => {
  /** The servers in `slowState` have a watcher each. The writer uses another server. */
  async function startEnsemble(slowState: 'leading' | 'following', eventMs: number) {
    const zoo = new SimulatedEnsemble({ seed: 1, network: IDEAL_NETWORK });
    for (const { machine } of zoo.members) Object.assign(machine.world, { heapBytes: MIB });
    await zoo.settle(zoo.startAll());
    await zoo.simulation.runFor(3000);
    const open = (name: string, { machine }: SimulatedMember) =>
      new SimulatedRawClient(zoo, name, machine.name).openSession();
    const other = zoo.members.find(({ state }) => state !== slowState) as SimulatedMember;
    const writer = await open('writer', other);
    const slow = zoo.members.filter(({ state }) => state === slowState);
    const watchers: SimulatedRawClient[] = [];
    for (const member of slow) watchers.push(await open('watcher', member));
    for (const watcher of watchers) watcher.send('addWatch', { path: '/', mode: 1 });
    await zoo.simulation.runFor(10);
    for (const { server } of slow) slowDown(server as ZooKeeperServer, eventMs);
    return { zoo, leader: zoo.leader as SimulatedMember, other, slow, watchers, writer };
  }

  test.each(['leading', 'following'] as const)(
    '%s servers that are behind slow down a writer on another server, and so keep their watchers',
    async (state) => {
      const { zoo, watchers, writer } = await startEnsemble(state, 10);
      for (let count = 1; count <= 6; count++) {
        writer.send('multi', changes(500));
        await zoo.simulation.runUntil(() => writer.replies.length === count, { withinMs: 2000 });
      }
      await zoo.simulation.runFor(5000);
      for (const watcher of watchers) {
        expect(watcher.isClosed, 'the writes continued until the queue overflowed').toBe(false);
        expect(eventsOf(watcher), 'events').toBe(6 * 500);
      }
    },
  );

  test('followers that are far behind still acknowledge within `syncLimit`', async () => {
    const { zoo, slow, watchers, writer } = await startEnsemble('following', 100);
    for (const steps of [1000, 1, 1, 1]) {
      const count = writer.replies.length + 1;
      writer.send('multi', changes(steps));
      await zoo.simulation.runUntil(() => writer.replies.length === count, { withinMs: 5100 });
    }
    expect(slow[0]?.server?.cnxns.events.isBehind, 'the events should take longer than this').toBe(true);
    expect(watchers.map(({ isClosed }) => isClosed)).toEqual([false, false]);
  });

  test('a leader that is behind keeps the session of a client that waits to resume it on a follower, but not a dead one', async () => {
    const { zoo, leader, other: follower, writer } = await startEnsemble('leading', 100);
    const { cnxns } = leader.server as ZooKeeperServer;
    const connect = (name: string) =>
      zoo.settle(zoo.connect(name, { to: Number(follower.id), sessionTimeoutMs: 4000 }));
    const [waiting, dead] = [await connect('waiting'), await connect('dead')];
    await zoo.settle(waiting.create('/waiting', '', { mode: CreateMode.ephemeral }));
    await zoo.settle(dead.create('/dead', '', { mode: CreateMode.ephemeral }));
    zoo.simulation.machine('dead').crash();
    writer.send('multi', changes(1000));
    await zoo.simulation.runUntil(() => cnxns.events.isBehind);
    waiting.setData('/', '').catch(() => {});
    await zoo.simulation.runFor(15_000);
    expect(cnxns.events.isBehind, 'the events should take longer than this').toBe(true);
    const remaining = ['/waiting', '/dead'].filter((path) => leader.server?.tree.get(path));
    expect(remaining, 'the ephemeral znodes of the open sessions').toEqual(['/waiting']);
  });
});

test.each([3, 4])('an ensemble keeps its guarantees if every other turn is long (seed %i)', async (seed) => {
  const random = new SeededRandom(seed);
  const { chargeSince } = TimeShare.prototype;
  vi.spyOn(TimeShare.prototype, 'chargeSince').mockImplementation(function (this: TimeShare, startMs) {
    const { clock } = this as unknown as { clock: Clock };
    const atEndOfTurn = (run: () => void) => clock.schedule(random.integer(30), run);
    Object.assign(this, { clock: Object.create(clock, { atEndOfTurn: { value: atEndOfTurn } }) });
    const nowMs = chargeSince.call(this, startMs - random.pick([0, 200]));
    Object.assign(this, { clock });
    return nowMs;
  });
  const queued = vi.spyOn(EventQueue.prototype, 'push');
  onTestFinished(() => void vi.restoreAllMocks());
  const run = await runEnsemblePlan({
    ...createEnsemblePlan(seed, { clients: 3, faults: ['lost connections', 'crash'] }),
    features: ['lasting watches'],
  });
  expect(run.violation).toBeNull();
  expect(queued.mock.calls.length, 'queued steps').toBeGreaterThan(10);
});
