/** The recipes under stale reads, abandoned nodes, delayed writes, container cleanup, throttling and clock steps. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { joinGroup } from '#13-curator/nodes/group-member.js';
import { openPersistentNode } from '#13-curator/nodes/persistent-node.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { sleep } from '#13-curator/retry.js';
import { openCache } from '#13-curator/tree-cache.js';
import { Barrier } from '#21-distributed-lock/barrier.js';
import { Counter } from '#21-distributed-lock/counter.js';
import { DoubleBarrier } from '#21-distributed-lock/double-barrier.js';
import { LeaderElection } from '#21-distributed-lock/leader-election.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Queue } from '#21-distributed-lock/queue.js';
import { ReadWriteLock } from '#21-distributed-lock/read-write-lock.js';
import { Semaphore } from '#21-distributed-lock/semaphore.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer, type SimulatedServerOptions } from '#simulator/cluster/server/simulated-server.js';

type ServerRun = Awaited<ReturnType<typeof startServer>>;
type EnsembleRun = Awaited<ReturnType<typeof startEnsemble>>;

const PATH = '/app';
const RENEWING = { renewSession: true, sessionTimeoutMs: 4000 };
const NUMBERS: Record<string, (client: ZooKeeper, path: string) => Promise<number>> = {
  sequence: (client, path) =>
    new Sequence(client, path, { blockSize: 1 }).next().finally(() => sleep(client.world, 500)),
  counter: (client, path) => new Counter(client, path).add(1),
};
const CONTAINERS: Record<string, (client: ZooKeeper, path: string) => Promise<unknown>> = {
  'an unused container': (client, path) => client.create(path, '', { mode: CreateMode.container }),
  "the parent of Curator's lock": (client, path) => client.create(`${path}/child`, '', { createParents: 'container' }),
  'a container that has a value': async (client, path) => {
    await client.create(`${path}/child`, '', { createParents: 'container' });
    await client.setData(path, Buffer.from('0000000000000064', 'hex'));
  },
};

describe('on a lagging follower,', () => {
  testSchedules(startEnsemble, {
    'wait blocks at a barrier that has just been set': async ({ alice, bob }) => {
      await new Barrier(bob, PATH).set();
      await timesOut(new Barrier(alice, PATH).wait({ timeoutMs: 1000 }));
    },
    'set restores a barrier that has just been removed': async ({ alice, bob }) => {
      await new Barrier(alice, PATH).set();
      await new Barrier(bob, PATH).remove();
      await new Barrier(alice, PATH).set();
      expect(await bob.exists(PATH)).not.toBeNull();
    },
    'compareAndSet compares with the current value': async ({ alice, bob }) => {
      await new Counter(bob, PATH).set(2);
      expect(await new Counter(alice, PATH).compareAndSet(2, 3)).toBe(true);
    },
    'value is current': async ({ alice, bob }) => {
      await new Counter(bob, PATH).set(2);
      expect(await new Counter(alice, PATH).value()).toBe(2);
    },
    'add checks the range of the current value': async ({ alice, bob }) => {
      await new Counter(alice, PATH).set(Number.MAX_SAFE_INTEGER);
      await new Counter(bob, PATH).set(0);
      expect(await new Counter(alice, PATH).add(1)).toBe(1);
    },
    'size, leader and the lists of contenders are current': async ({ alice, bob }) => {
      await new Queue(bob, '/queue').put('x');
      expect(await new Queue(alice, '/queue').size()).toBe(1);
      for (const method of ['leader', 'candidates'] as const) {
        await new LeaderElection(bob, `/${method}`, 'bob').lead();
        expect(String(await new LeaderElection(alice, `/${method}`)[method]())).toBe('bob');
      }
      await new Mutex(bob, '/mutex', 'bob').acquire();
      expect(await new Mutex(alice, '/mutex').contenders()).toEqual(['bob']);
      for (const method of ['holders', 'contenders'] as const) {
        await new Semaphore(bob, `/leases/${method}`, 1, 'bob').acquire();
        expect(await new Semaphore(alice, `/leases/${method}`, 1)[method]()).toContain('bob');
        await new ReadWriteLock(bob, `/shared/${method}`, 'bob').read();
        expect(await new ReadWriteLock(alice, `/shared/${method}`)[method]()).toEqual(['bob']);
      }
    },
    'put does not wait for a queue that is no longer full': async ({ alice, bob }) => {
      const queue = new Queue(alice, PATH, { maxItems: 1 });
      await queue.put('first');
      await (await new Queue(bob, PATH).take()).done();
      await queue.put('second', { timeoutMs: 1 });
    },
    'leave waits for a member that the server of a new session has not seen yet': async (run) => {
      const { zoo, network, leader, follower, bob } = run;
      const carol = await zoo.connect('carol', { ...RENEWING, to: Number(leader.id) });
      const resume = network.stallConnections(leader.machine.name, follower.machine.name);
      const [member] = await Promise.all([enter(carol), enter(bob)]);
      network.partition('carol', leader.machine.name);
      carol.updateServerList(`${follower.machine.name}:2181`);
      await carol.until('lost');
      await carol.until('connected');
      zoo.simulation.schedule(100, resume);
      await timesOut(member.leave({ timeoutMs: 1000 }));
    },
    'a cache opens with the current contents': async ({ alice, bob }) => {
      await bob.create(PATH);
      expect((await openCache(alice, PATH)).has(PATH)).toBe(true);
    },
    'a persistent node does not yield to a successor that is gone': async ({ alice, bob }) => {
      const node = await openPersistentNode(alice, PATH);
      const successor = await openPersistentNode(bob, PATH);
      await sleep(bob.world, 1000);
      await successor.close();
      await node.setData('back');
    },
    'wait and size still answer once the follower is read-only': async ({ zoo, follower }) => {
      for (const member of zoo.members) if (member !== follower) member.crash();
      await sleep(follower.machine.world, 15_000);
      const carol = await zoo.connect('carol', { to: Number(follower.id), canBeReadOnly: true });
      await new Barrier(carol, PATH).wait();
      expect([carol.state, await new Queue(carol, PATH).size()]).toEqual(['ConnectedReadOnly', 0]);
    },
  });
});

describe("among a client's own nodes,", () => {
  testSchedules(startServer, {
    'enter does not count that of an enter that timed out': (run) => enterAgain(run, (barrier) => barrier),
    'enter does not count that of another DoubleBarrier object that timed out': (run) =>
      enterAgain(run, () => new DoubleBarrier(run.alice, PATH, 2)),
    'enter does not count that of a leave that timed out': async ({ alice, bob }) => {
      // The member with the lowest name keeps its node until the others have left.
      await bob.ensurePath(`${PATH}/zoe`);
      await timesOut((await enter(alice)).leave({ timeoutMs: 500 }));
      await bob.delete(`${PATH}/zoe`);
      await timesOut(enter(alice));
    },
    'enter counts that of another member': async ({ alice }) => {
      await Promise.all([enter(alice), sleep(alice.world, 500).then(() => enter(alice))]);
    },
    'tryAcquire is not blocked by that of an aborted call': async ({ alice }) => {
      for (const lock of [new Mutex(alice, '/mutex'), new Semaphore(alice, '/semaphore', 1)])
        await tryAfterAborts(alice, lock.acquire.bind(lock), () => lock.tryAcquire());
    },
    'tryTake is not blocked by that of an aborted call': async ({ alice }) => {
      const queue = new Queue(alice, PATH);
      await queue.put('x');
      await tryAfterAborts(alice, queue.take.bind(queue), () => queue.tryTake());
    },
  });
});

describe('at a barrier,', () => {
  testSchedules(startServer, {
    'a waiter is released by a removal that it has missed between two sessions': async (run) => {
      const barrier = new Barrier(run.bob, PATH);
      await barrier.set();
      const waiting = new Barrier(run.alice, PATH).wait({ timeoutMs: 60_000 });
      await sleep(run.bob.world, 500);
      run.network.partition('alice', 'server');
      run.network.breakConnections('alice', 'server');
      await barrier.remove();
      await barrier.set();
      await Promise.all([renew(run), waiting]);
    },
    'leave does not wait for a restarted member, which waits for the next round': async ({ zoo, alice, bob }) => {
      const enterWithThree = (client: ZooKeeper) => new DoubleBarrier(client, PATH, 3).enter({ timeoutMs: 60_000 });
      const [carol, dave, restarted] = await Promise.all([
        zoo.connect('carol'),
        zoo.connect('dave'),
        zoo.connect('eve'),
      ]);
      const [member] = await Promise.all([alice, carol, dave].map(enterWithThree));
      await Promise.all([carol.close(), dave.close()]);
      const entering = enterWithThree(restarted);
      await sleep(bob.world, 500);
      await member?.leave({ timeoutMs: 1000 });
      await Promise.all([entering, enterWithThree(alice), enterWithThree(bob)]);
    },
    'leave waits for a restarted Curator member, which passes as soon as it finds `ready`': async ({
      zoo,
      alice,
      bob,
    }) => {
      const carol = await zoo.connect('carol');
      const [member] = await Promise.all([enter(alice), enter(carol)]);
      await carol.close();
      const node = await bob.create(`${PATH}/5f0c1b8e-9d0a-4c57-8f43-2f6c1c6a0b11`, '', { mode: CreateMode.ephemeral });
      await timesOut(member.leave({ timeoutMs: 1000 }));
      await bob.delete(node);
      await member.leave({ timeoutMs: 1000 });
    },
    'leave does not delete a `ready` that is replaced just before': async ({ zoo, network, alice, bob }) => {
      const carol = await zoo.connect('carol');
      const [member] = await Promise.all([enter(alice), enter(carol)]);
      await carol.close();
      const countReads = (): number => zoo.formatTranscript().split(`sync ${PATH}/ready`).length;
      const [before, leaving] = [countReads(), member.leave()];
      while (countReads() === before) await sleep(bob.world, 1);
      // The server has answered alice's check by then, and her delete is held back.
      await sleep(bob.world, 15);
      const deliver = network.stallConnections('alice', 'server');
      await enter(bob);
      deliver();
      await leaving;
      expect(await bob.exists(`${PATH}/ready`)).not.toBeNull();
    },
  });
});

describe('when a write of the old session arrives after its retry,', () => {
  // A server expires sessions only at a tick, so this one keeps a session long after its client has given it up.
  testSchedules(() => startServer({ tickTimeMs: 60_000, minSessionTimeoutMs: 4000 }), {
    'put adds one item': async (run) => {
      const queue = new Queue(run.alice, PATH);
      await queue.put('first');
      await delayWrite(run, queue.put('second'));
      expect(await queue.size()).toBe(2);
    },
    'protectedCreate creates one node': async (run) => {
      await run.bob.create(PATH);
      const create = () => protectedCreate(run.alice, `${PATH}/job-`, '', { mode: CreateMode.persistentSequential });
      await delayWrite(run, run.alice.sync().then(create));
      expect((await run.bob.getChildren(PATH)).children).toHaveLength(1);
    },
    'remove leaves a barrier alone that has been set again': async (run) => {
      const barrier = new Barrier(run.alice, PATH);
      await barrier.set();
      const removeAndSet = barrier.remove().then(() => barrier.set());
      await delayWrite(run, removeAndSet);
      expect(await run.bob.exists(PATH)).not.toBeNull();
    },
  });
});

describe('when the server removes empty containers,', () => {
  testSchedules(() => startServer({ containerCheckIntervalMs: 100 }), {
    "only a recipe's own directory disappears": async ({ alice }) => {
      const path = (name: string): string => `/${name}/above/own`;
      const discovery = await openDiscovery(alice, '/discovery/above');
      const handles = await Promise.all([
        new Mutex(alice, path('mutex')).acquire(),
        new ReadWriteLock(alice, path('shared')).read(),
        new Semaphore(alice, path('semaphore'), 1).acquire(),
        new LeaderElection(alice, path('election')).lead(),
        joinGroup(alice, path('group'), 'w1'),
        discovery.register({ name: 'own', address: 'w1' }),
        openPersistentNode(alice, path('node')),
      ]);
      const names = ['mutex', 'shared', 'semaphore', 'election', 'group', 'discovery', 'node'];
      for (const name of names) await alice.setData(`/${name}/above`, 'precious');
      for (const handle of handles) await handle[Symbol.asyncDispose]();
      await sleep(alice.world, 2000);
      for (const name of names) {
        const { data, stat } = await alice.getData(`/${name}/above`);
        expect([name, String(data), stat.numChildren]).toEqual([name, 'precious', 0]);
      }
    },
    'a counter and a sequence never start over': async ({ alice }) => {
      for (const [kind, prepare] of Object.entries(CONTAINERS)) {
        for (const [name, next] of Object.entries(NUMBERS)) {
          const path = `/${name} in ${kind}`;
          await prepare(alice, path);
          const first = await next(alice, path);
          await alice.delete(await alice.create(`${path}/another child`));
          await alice.delete(`${path}/child`).catch(() => {});
          await sleep(alice.world, 1000);
          expect([path, await next(alice, path)]).toEqual([path, expect.toSatisfy((second) => second > first)]);
        }
      }
    },
    'a barrier refuses a directory': async ({ alice }) => {
      await alice.create(`${PATH}/child`, '', { createParents: 'container' });
      await expect(new Barrier(alice, PATH).set()).rejects.toThrow('give the barrier a path of its own');
    },
    'a node that they create is persistent and has no child, even if they race': async ({ alice, bob }) => {
      const runAll = (client: ZooKeeper) =>
        Promise.all([
          new Sequence(client, '/a/ids').next(),
          new Counter(client, '/a/count').add(1),
          new Barrier(client, '/a/gate').set(),
        ]);
      await Promise.all(
        [0, 20, 40, 60, 80].flatMap((ms) => [alice, bob].map((one) => sleep(one.world, ms).then(() => runAll(one)))),
      );
      await sleep(alice.world, 1000);
      for (const path of ['/a/ids', '/a/count', '/a/gate']) {
        await alice.delete(await alice.create(`${path}/child`));
        await sleep(alice.world, 1000);
        expect((await alice.getChildren(path)).children).toEqual([]);
      }
    },
    'a node that was created with a value, or has been written to, gets no child': async ({ alice }) => {
      await alice.create('/a', Buffer.alloc(8));
      await alice.setData(await alice.create('/b'), '');
      for (const next of Object.values(NUMBERS)) for (const path of ['/a', '/b']) await next(alice, path);
      for (const path of ['/a', '/b']) expect((await alice.getChildren(path)).children).toEqual([]);
    },
    'an ephemeral node stays ephemeral': async ({ alice }) => {
      await alice.create(PATH, '', { mode: CreateMode.ephemeral });
      await new Sequence(alice, PATH).next();
      expect(await alice.getEphemerals()).toEqual([PATH]);
    },
    'a counter starts at 0 each time that its data is emptied': async ({ alice }) => {
      for (let round = 0; round < 3; round++) {
        expect(await new Counter(alice, PATH).add(1)).toBe(1);
        await alice.setData(PATH, '');
      }
    },
  });
});

describe('after a ThrottledOp,', () => {
  testSchedules(() => startServer({ requestThrottleMaxRequests: 3, throttledOpWaitTimeMs: 100 }), {
    'a persistent node is still restored': async (run) => {
      await openPersistentNode(run.alice, PATH);
      await overload(run);
      await run.bob.delete(PATH);
      await sleep(run.bob.world, 500);
      expect(await run.bob.exists(PATH)).not.toBeNull();
    },
    'followServerList still watches the configuration': async (run) => {
      run.alice.followServerList();
      await overload(run);
      expect(run.zoo.server?.watches.data.watchCount).toBe(1);
    },
    "removeWatches with `local` still removes the server's watch": async (run) => {
      await run.alice.addWatch(PATH, { watch: () => {} });
      // The second overload hits the request that the client sends in the background.
      await Promise.all([run.alice.removeWatches(PATH, { local: true }).then(() => overload(run)), overload(run)]);
      expect(run.zoo.server?.watches.data.watchCount).toBe(0);
    },
    'a call past its deadline still acquires a free lock': async (run) => {
      await run.bob.create(PATH);
      // There is room for the lock's create, but not for the request that checks whether the server still replies.
      const [lock] = await Promise.all([new Mutex(run.alice, PATH).tryAcquire({ timeoutMs: 20 }), overload(run, 2)]);
      expect(lock).not.toBeNull();
    },
  });
});

describe('Snowflake IDs that are ahead of the clock keep increasing', () => {
  testSchedules(startServer, {
    'after the clock is set back by 40 s': async (run) => {
      const { ids, first } = await takeOverWorkerId(run);
      run.zoo.simulation.machine('alice').jumpWallClock(-40_000);
      expect(await ids.next()).toBeGreaterThan(first);
    },
    'after a switch from a worker ID that is too far ahead': async (run) => {
      const { zoo, bob } = run;
      const { ids, first } = await takeOverWorkerId(run);
      zoo.simulation.machine('bob').jumpWallClock(600_000);
      await leaseAndRelease(bob);
      await renew(run);
      await sleep(bob.world, 10_000);
      await bob.create('/ids/workers/1023');
      // Alice first gets worker ID 0, which bob's fast clock has used, and then worker ID 1.
      await bob.exists('/ids/workers/0', { watch: () => void bob.delete('/ids/workers/1') });
      await ids.next();
      await sleep(bob.world, 1000);
      expect(await ids.next()).toBeGreaterThan(first);
    },
    'after a next() that overlaps release()': async (run) => {
      const { ids } = await takeOverWorkerId(run);
      const [, during] = await Promise.all([ids.release(), ids.next()]);
      await run.bob.create('/ids/workers/1023');
      expect(await ids.next()).toBeGreaterThan(during);
    },
  });
});

/** Runs each schedule in a simulation of its own. */
function testSchedules<Run extends ServerRun | EnsembleRun>(
  start: () => Promise<Run>,
  schedules: Record<string, (run: Run) => Promise<void>>,
): void {
  test.each(Object.entries(schedules))('%s', async (_, schedule) => {
    const run = await start();
    await run.zoo.settle(schedule(run));
  });
}

/** Alice's round trip takes 20 ms, so bob's requests overtake hers. */
async function startServer(config: SimulatedServerOptions['config'] = {}) {
  const zoo = new SimulatedServer({ seed: 1, config });
  const { network } = zoo.simulation;
  await zoo.settle(zoo.start());
  const [alice, bob] = await zoo.settle(Promise.all([zoo.connect('alice', RENEWING), zoo.connect('bob')]));
  network.setLatency('alice', 'server', [10, 10]);
  network.setLatency('server', 'alice', [10, 10]);
  return { zoo, network, alice, bob };
}

/** Bob uses the leader, and alice a follower that is 200 ms behind. It opens a local session without catching up. */
async function startEnsemble() {
  const peer = { localSessionsEnabled: true, localSessionsUpgradingEnabled: true };
  const zoo = new SimulatedEnsemble({ seed: 1, peer, server: { readOnlyModeEnabled: true } });
  const { network } = zoo.simulation;
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  const leader = zoo.leader ?? expect.unreachable();
  const follower = zoo.members.find((member) => member !== leader) ?? expect.unreachable();
  const alice = await zoo.settle(zoo.connect('alice', { to: Number(follower.id) }));
  const bob = await zoo.settle(zoo.connect('bob', { to: Number(leader.id) }));
  network.setLatency(leader.machine.name, follower.machine.name, [200, 200]);
  return { zoo, network, leader, follower, alice, bob };
}

const timesOut = (call: Promise<unknown>): Promise<void> =>
  expect(call.then(() => 'passed')).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });

const enter = (client: ZooKeeper) => new DoubleBarrier(client, PATH, 2).enter({ timeoutMs: 2000 });

/** The reply to the create of alice's node is late, so her first call times out without knowing the node's name. */
async function enterAgain({ zoo, network, alice }: ServerRun, pick: (used: DoubleBarrier) => DoubleBarrier) {
  const barrier = new DoubleBarrier(alice, PATH, 2);
  await alice.create(PATH);
  const first = barrier.enter({ timeoutMs: 500 });
  while (!zoo.nodes().some(({ path }) => path.startsWith(`${PATH}/`))) await sleep(alice.world, 1);
  network.partitionOneWay('server', 'alice');
  await timesOut(first);
  const second = pick(barrier).enter({ timeoutMs: 2000 });
  network.heal();
  await timesOut(second);
}

/** Aborts `wait` in each of its first round trips. Nothing else holds what `attempt` then asks for. */
async function tryAfterAborts(
  { world }: ZooKeeper,
  wait: (limits: { signal: AbortSignal }) => Promise<{ release(): Promise<void> }>,
  attempt: () => Promise<{ release(): Promise<void> } | null>,
): Promise<void> {
  for (let delayMs = 5; delayMs < 100; delayMs += 10) {
    const controller = new AbortController();
    world.clock.schedule(delayMs, () => controller.abort());
    const held = await wait({ signal: controller.signal }).catch(attempt);
    await (held ?? expect.fail(`blocked after an abort at ${delayMs} ms`)).release();
  }
}

async function renew({ network, alice }: ServerRun): Promise<void> {
  network.partitionOneWay('alice', 'server');
  await alice.until('lost');
  network.heal();
  await alice.until('connected');
}

/** Holds back the write that follows the first round trip of `call`, until the call has ended in a new session. */
async function delayWrite(run: ServerRun, call: Promise<unknown>): Promise<void> {
  await sleep(run.alice.world, 15);
  const deliver = run.network.stallConnections('alice', 'server');
  await Promise.all([renew(run), call]);
  await sleep(run.alice.world, 500);
  deliver();
  await sleep(run.alice.world, 500);
}

/** Bob's writes wait for a slow disk and take up the server's capacity, until a request has been throttled. */
async function overload({ zoo, bob }: ServerRun, writeCount = 3): Promise<void> {
  const countThrottled = (): number => zoo.formatTranscript().split('ThrottledOp').length;
  const before = countThrottled();
  zoo.machine.disk.faults.syncMs = [400, 400];
  zoo.simulation.schedule(100, () => (zoo.machine.disk.faults.syncMs = [1, 1]));
  await Promise.all(Array.from({ length: writeCount }, () => bob.setData('/', '')));
  await sleep(bob.world, 1000);
  expect(countThrottled()).toBeGreaterThan(before);
}

async function leaseAndRelease(client: ZooKeeper): Promise<void> {
  const ids = new SnowflakeIds(client, '/ids');
  await ids.next();
  await ids.release();
}

/** Alice takes over worker ID 1023, which puts her 30 s ahead of the clock. Afterward, only worker ID 0 is free. */
async function takeOverWorkerId({ alice, bob }: ServerRun): Promise<{ ids: SnowflakeIds; first: bigint }> {
  await bob.ensurePath('/ids/workers');
  await bob.multi(Array.from({ length: 1023 }, (_, number) => ({ op: 'create', path: `/ids/workers/${number}` })));
  await leaseAndRelease(bob);
  const ids = new SnowflakeIds(alice, '/ids');
  const first = await ids.next();
  await bob.delete('/ids/workers/0');
  return { ids, first };
}
