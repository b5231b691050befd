/** The recipes under stale reads, abandoned nodes, delayed writes, container cleanup, throttling and clock steps. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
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
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer, type SimulatedServerOptions } from '#simulator/cluster/server/simulated-server.js';

type ServerRun = Awaited<ReturnType<typeof startServer>>;
type EnsembleRun = Awaited<ReturnType<typeof startEnsemble>>;

const PATH = '/app';
const RENEWING = { renewSession: true, sessionTimeoutMs: 4000 };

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
    'a sequence, a counter and a barrier use the parent of a lock, and warn once': async (run) => {
      const uses: Record<string, (path: string) => Promise<unknown>> = {
        'repeats its IDs': (path: string) => new Sequence(run.alice, path).next(),
        'restarts at 0': (path: string) => new Counter(run.alice, path).add(1),
        'removes the barrier': (path: string) => new Barrier(run.alice, path).set(),
      };
      for (const [index, [consequence, use]] of Object.entries(uses).entries()) {
        const path = `/app${index}`;
        for (let round = 0; round < 2; round++) await aboveLock(run.alice, path, () => use(path));
        expect(containerWarnings(run).slice(index)).toEqual([expect.stringMatching(`^${path} .* ${consequence}`)]);
      }
    },
    'they create a persistent node without a warning, even if they race': async (run) => {
      const { alice } = run;
      const runAll = () =>
        Promise.all([
          new Sequence(alice, '/a/ids').next(),
          new Counter(alice, '/a/count').add(1),
          new Barrier(alice, '/a/gate').set(),
        ]);
      await Promise.all([runAll(), sleep(alice.world, 20).then(runAll), sleep(alice.world, 40).then(runAll)]);
      await runAll();
      for (const path of ['/a/ids', '/a/count', '/a/gate']) await aboveLock(alice, path, async () => {});
      expect((await alice.getChildren('/a')).children.sort()).toEqual(['count', 'gate', 'ids']);
      expect(containerWarnings(run)).toEqual([]);
    },
    'they use a persistent directory': async ({ alice }) => {
      await alice.ensurePath(`${PATH}/child`);
      await new Barrier(alice, PATH).set();
      expect([await new Counter(alice, PATH).add(1), await new Sequence(alice, PATH).next()]).toEqual([1, 2]);
    },
    'they do not warn about a node that was created with a value, or has been written to': async (run) => {
      await run.alice.create('/a', Buffer.alloc(8));
      await run.alice.ensurePath('/b/child');
      await run.alice.setData('/b', '');
      for (const path of ['/a', '/b']) await new Counter(run.alice, path).add(1);
      expect(containerWarnings(run)).toEqual([]);
    },
    'a client warns about ten nodes at most': async (run) => {
      for (let user = 0; user < 12; user++) await new Counter(run.alice, await run.alice.create(`/${user}`)).add(1);
      expect(containerWarnings(run)).toHaveLength(10);
    },
    'an ephemeral node stays ephemeral': async ({ alice }) => {
      await alice.create(PATH, '', { mode: CreateMode.ephemeral });
      await new Sequence(alice, PATH).next();
      expect(await alice.getEphemerals()).toEqual([PATH]);
    },
    'a prepared node keeps its ACL, and neither it nor a new one gets a child': async ({ alice, bob }) => {
      const acl = openAcl(Perms.all & ~Perms.admin);
      for (const path of ['/a', '/b', '/c']) await bob.create(path, '', { acl });
      for (const path of ['/a', '/d']) await new Sequence(bob, path).next();
      for (const path of ['/b', '/e']) await new Counter(bob, path).add(1);
      for (const path of ['/c', '/f', '/f']) await new Barrier(alice, path).set();
      for (const path of ['/a', '/b', '/c']) expect((await bob.getACL(path)).acl).toEqual(acl);
      for (const name of 'abcdef') expect((await bob.getChildren(`/${name}`)).children).toEqual([]);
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
      await bob.exists('/ids/workers/0', { watch: () => void bob.delete('/ids/workers/1'), once: true });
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

const openAcl = (perms: number) => [{ perms, id: { scheme: 'world', id: 'anyone' } }];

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

/** Calls `use` while a lock below `path` is held, and then gives the server time to remove the lock's containers. */
async function aboveLock(client: ZooKeeper, path: string, use: () => Promise<unknown>): Promise<void> {
  const lock = await new Mutex(client, `${path}/lock`).acquire();
  await use();
  await lock.release();
  await sleep(client.world, 1000);
}

const containerWarnings = ({ zoo }: ServerRun): string[] =>
  zoo.simulation
    .machine('alice')
    .logEntries.map(({ message }) => message)
    .filter((message) => message.includes('may be a container'));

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
