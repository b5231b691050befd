/** Makes the same mistakes in every public call of the client and the recipes that takes options. */
import { expect, test } from 'vitest';
import * as zoowalk from '#client.node.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

const zoo = new SimulatedServer({ seed: 1 });
await zoo.settle(zoo.start());
const client = await zoo.settle(zoo.connect('alice'));
const run = async (): Promise<void> => {};
const instance = { name: 'payout', address: 'w1' };
const [mutex, queue] = [new zoowalk.Mutex(client, '/mutex'), new zoowalk.Queue(client, '/queue')];
const [barrier, ids] = [new zoowalk.Barrier(client, '/barrier'), new zoowalk.SnowflakeIds(client, '/ids')];
const doubleBarrier = new zoowalk.DoubleBarrier(client, '/double', 1);
const discovery = await zoo.settle(zoowalk.openDiscovery(client, '/services'));
const [cache, node, group, registration, balancer, lock, item, participation] = await zoo.settle(
  Promise.all([
    zoowalk.openCache(client, '/cache'),
    zoowalk.openPersistentNode(client, '/node'),
    zoowalk.joinGroup(client, '/group', 'alice'),
    discovery.register(instance),
    discovery.find('payout'),
    mutex.acquire(),
    queue.put('job').then(() => queue.take()),
    doubleBarrier.enter(),
  ]),
);
const readWriteLock = new zoowalk.ReadWriteLock(client, '/a');
const counter = new zoowalk.Counter(client, '/a');

interface Call {
  readonly title: string;
  call(...options: unknown[]): Promise<unknown>;
}

/** @param leading the arguments before the options */
function calls(target: object, names: string, ...leading: unknown[]): Call[] {
  return names.split(' ').map((name) => {
    const invoke = async (args: unknown[]): Promise<unknown> => {
      const callee = Reflect.get(target, name);
      const result = /^[A-Z]/.test(name) ? Reflect.construct(callee, args) : callee.apply(target, args);
      return result?.[Symbol.asyncIterator] ? result.next() : result;
    };
    const title = target === zoowalk ? name : `${target.constructor.name}.${name}`;
    return { title, call: (...options) => zoo.settle(invoke([...leading, ...options])) };
  });
}

const STRICT = [
  calls(client, 'getConfig reconfigure whoAmI'),
  calls(client, 'exists getData getChildren getAllChildrenNumber getEphemerals getACL sync', '/a'),
  calls(client, 'ensurePath deleteRecursive addWatch removeWatches', '/a'),
  calls(client, 'create createWithStat', '/a', ''),
  calls(client, 'delete', '/a', -1),
  calls(client, 'setData', '/a', '', -1),
  calls(client, 'setACL', '/a', zoowalk.OPEN_ACL_UNSAFE, -1),
  calls(client, 'multi', []),
  calls(client, 'until', 'connected'),
  calls(zoowalk, 'retry withSessionRenewal', client, run),
  calls(zoowalk, 'protectedCreate openPersistentNode joinGroup', client, '/a', 'b'),
  calls(zoowalk, 'openCache openDiscovery Barrier Counter Queue Sequence', client, '/a'),
  calls(zoowalk, 'Mutex ReadWriteLock LeaderElection SnowflakeIds', client, '/a'),
  calls(zoowalk, 'Semaphore DoubleBarrier', client, '/a', 1),
  calls(mutex, 'acquire tryAcquire'),
  calls(readWriteLock, 'read write tryRead tryWrite'),
  calls(queue, 'put', ''),
  calls(balancer, 'call', run),
  calls(discovery, 'find', 'payout'),
  calls(client, 'changes', '/a'),
  calls(zoowalk, 'Balancer', client.world),
  calls(mutex, 'contenders'),
  calls(readWriteLock, 'contenders holders'),
  calls(new zoowalk.Semaphore(client, '/a', 1), 'acquire tryAcquire holders contenders'),
  calls(new zoowalk.LeaderElection(client, '/a'), 'lead tryLead candidates leader observe'),
  calls(new zoowalk.Sequence(client, '/a'), 'next'),
  calls(ids, 'next'),
  calls(barrier, 'wait'),
  calls(doubleBarrier, 'enter'),
  calls(participation, 'leave'),
  calls(counter, 'value'),
  calls(counter, 'add set', 1),
  calls(counter, 'compareAndSet', 1, 2),
  calls(queue, 'take tryTake size'),
  calls(cache, 'changes'),
  calls(node, 'setData', ''),
  calls(group, 'setData', ''),
  calls(discovery, 'register'),
  calls(discovery, 'register', instance),
  calls(discovery, 'watch', 'payout'),
  calls(registration, 'update'),
  calls(registration, 'update', {}),
].flat();

const USED_AS_CALLBACKS = [
  calls(barrier, 'set remove'),
  calls(item, 'done'),
  ...[lock, ids].map((target) => calls(target, 'release')),
  ...[node, group, registration, discovery, client].map((target) => calls(target, 'close')),
].flat();

const { signal } = new AbortController();

test('the lists have every exported recipe and function', () => {
  const functions = Object.entries(zoowalk).filter(([, value]) => typeof value === 'function');
  const unlisted = functions.map(([name]) => name).filter((name) => !STRICT.some(({ title }) => title === name));
  // `connect` has its own tests, and the others take no options.
  const exempt = /^(connect|ZooKeeper|errorCodeName|snowflake.*|.*(Snowflake|Error|Exception))$/;
  expect(unlisted.filter((name) => !exempt.test(name))).toEqual([]);
});

test.each([...STRICT, ...USED_AS_CALLBACKS])('$title rejects misspelled limits', async ({ call }) => {
  for (const options of [{ timeout: 5 }, { timeoutMS: 5 }, { timoutMs: 5 }, { abortSignal: signal }]) {
    await expect(call(options)).rejects.toThrow(`unknown option "${Object.keys(options)}"`);
  }
  await expect(call(signal)).rejects.toThrow('not an instance of AbortSignal');
});

test.each(STRICT)('$title rejects other values in place of its options', async ({ call }) => {
  for (const options of [{ bogus: 1 }, 1, true, null, run, [], new Map(), Promise.resolve({})]) {
    await expect(call(options), String(options)).rejects.toThrow(zoowalk.InvalidArgumentError);
  }
});

test.each(calls(client, 'create createWithStat', '/a', ''))(
  '$title rejects arguments after its options',
  async ({ call }) => {
    await expect(call(undefined, zoowalk.CreateMode.EPHEMERAL)).rejects.toThrow('unexpected extra argument (1)');
    await expect(call({}, undefined, run)).rejects.toThrow('await the result instead of passing a callback');
  },
);

test("a barrier's ACL is not an option of set", async () => {
  await expect(zoo.settle(barrier.set({ acl: zoowalk.READ_ACL_UNSAFE } as never))).rejects.toThrow(
    'unknown option "acl"',
  );
});

// This test comes last, because it closes everything.
test("a method that is passed as a callback ignores the callback's arguments", async () => {
  const timedOut = Object.assign(new Error('timed out'), { timeout: 5 });
  for (const { title, call } of USED_AS_CALLBACKS) {
    await call({ type: 'NodeDeleted', path: '/a', timedOut: false });
    if (title === 'QueueItem.done') continue;
    for (const argument of ['SIGTERM', 1, null, timedOut, run]) await call(argument, 15);
  }
  expect(client.state).toBe('Closed');
});
