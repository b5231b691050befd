/** Tests of one-shot watchers that set their next watch, across reconnects. */
import { expect, test, vi } from 'vitest';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { retry } from '#13-curator/retry.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

async function setUp(renewSession = false) {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice', { renewSession }));
  const writer = await zoo.settle(zoo.connect('bob'));
  await zoo.settle(writer.create('/config'));
  const change = async (): Promise<void> => {
    await zoo.settle(writer.setData('/config', 'x'));
    await zoo.simulation.runFor(100);
  };
  const reconnect = async (whileDisconnected?: () => Promise<unknown>): Promise<void> => {
    await zoo.simulation.runFor(100);
    zoo.simulation.network.breakConnections('alice', 'server');
    await zoo.settle(client.until('suspended'));
    await whileDisconnected?.();
    await zoo.settle(client.until('connected'));
    await zoo.simulation.runFor(100);
  };
  const expire = async (): Promise<void> => {
    zoo.simulation.network.partition('alice', 'server');
    await zoo.settle(client.until('lost'));
    zoo.simulation.network.heal();
    await zoo.simulation.runFor(60_000);
  };
  return { zoo, client, writer, change, reconnect, expire };
}

test('a closure that two reads set on one path does not multiply', async () => {
  const { client, change, reconnect } = await setUp();
  let changes = 0;
  const read = (): void => {
    const watch = ({ type }: WatchedEvent): unknown => (type === 'None' ? read() : changes++);
    void client.exists('/config', { watch });
    void client.getData('/config', { watch });
  };
  read();
  for (let i = 0; i < 3; i++) await reconnect();
  await change();
  expect(changes).toBe(1);
});

test('a watcher that a different function sets on the same watch is kept', async () => {
  const { client, change, reconnect } = await setUp();
  const calls: string[] = [];
  const outer = ({ type, state }: WatchedEvent): void => {
    if (type !== 'None') calls.push('outer');
    else if (state === 'SyncConnected') void client.getData('/config', { watch: () => calls.push('inner') });
  };
  void client.getData('/config', { watch: outer });
  await reconnect();
  await change();
  expect(calls.sort()).toEqual(['inner', 'outer']);
});

test.each([
  { trigger: 'a change', outer: { once: true }, inner: { path: '/config', once: true } },
  { trigger: 'a reconnect', inner: { once: true } },
  { trigger: 'a reconnect', inner: { isOtherClient: true } },
])('a shared helper loses no watcher: after $trigger, a watcher sets $inner', async ({ trigger, outer, inner }) => {
  const { zoo, client, writer, reconnect } = await setUp();
  await zoo.settle(writer.create('/jobs'));
  const onNext = (callback: Watcher, { path = '/jobs', once = false, isOtherClient = false } = {}) =>
    (isOtherClient ? writer : client).getData(path, { watch: (event) => callback(event), once });
  const calls: string[] = [];
  let count = 0;
  const onJobs = ({ type, state }: WatchedEvent): void => {
    if (type === 'NodeDeleted') calls.push('outer');
    else if (state === 'SyncConnected') {
      const name = `inner ${++count}`;
      void onNext((event) => event.type === 'NodeDeleted' && calls.push(name), inner);
      if (type !== 'None') void onNext(onJobs, outer);
    }
  };
  await zoo.settle(onNext(onJobs, outer));
  for (let i = 0; i < 5; i++) {
    await (trigger === 'a change' ? zoo.settle(writer.setData('/jobs', 'x')) : reconnect());
    await zoo.simulation.runFor(100);
  }
  await zoo.settle(Promise.all([writer.delete('/jobs'), writer.delete('/config')]));
  await zoo.simulation.runFor(100);
  expect(calls.sort()).toEqual(['inner 1', 'inner 2', 'inner 3', 'inner 4', 'inner 5', 'outer']);
});

test.each([false, true])('one function that sets several watches again does not multiply (once: %s)', async (once) => {
  const { client, change, reconnect, expire } = await setUp(true);
  let calls = 0;
  const watch = (): void => {
    calls++;
    void retry(client, () => client.getData('/config', { watch, once }));
    void retry(client, () => client.getChildren('/config', { watch, once }));
  };
  watch();
  for (let i = 0; i < 3; i++) await reconnect(change);
  await expire();
  calls = 0;
  await change();
  expect(calls).toBe(1);
});

test.each<[string, (client: ZooKeeper, read: () => void) => Promise<unknown>[]]>([
  [
    'two closures on one watch',
    (client, read) => [client.getData('/', { watch: () => read() }), client.exists('/', { watch: () => read() })],
  ],
  [
    'different functions on two watches',
    (client, read) => [client.getData('/', { watch: () => read() }), client.getChildren('/', { watch: (_) => read() })],
  ],
])('a watcher that sets %s runs equally often in each reconnect', async (_, setWatches) => {
  const { client, reconnect } = await setUp();
  let calls = 0;
  const read = (): void => {
    calls++;
    setWatches(client, read);
  };
  read();
  for (let i = 0; i < 5; i++) {
    calls = 0;
    await reconnect();
    expect(calls).toBe(4);
  }
});

test('of the closures that session events add, the first gets later ones, and all learn that the watch has ended', async () => {
  const { zoo, client, reconnect } = await setUp();
  const states: string[][] = [];
  const subscribe = (): void => {
    const own: string[] = [];
    states.push(own);
    void client.getData('/config', { watch: ({ state }) => own.push(state) });
  };
  await zoo.settle(client.exists('/', { watch: ({ state }) => state === 'SyncConnected' && subscribe() }));
  for (let i = 0; i < 3; i++) await reconnect();
  await zoo.settle(client.close());
  await zoo.simulation.runFor(100);
  const twoReconnects = ['Disconnected', 'SyncConnected', 'Disconnected', 'SyncConnected'];
  expect(states).toEqual([[...twoReconnects, 'Closed'], ['Closed'], ['Closed']]);
});

test('a function that a session event sets again keeps getting session events', async () => {
  const { zoo, client, reconnect } = await setUp();
  const [first, second] = [vi.fn(), vi.fn()];
  const subscribe = (): unknown => [first, second].map((watch) => client.getData('/config', { watch }));
  subscribe();
  await zoo.settle(client.exists('/', { watch: subscribe }));
  for (let i = 0; i < 2; i++) await reconnect();
  expect([first.mock.calls.length, second.mock.calls.length]).toEqual([4, 4]);
});

test('two subscribers that set both of their functions again keep getting session events', async () => {
  const { client, reconnect } = await setUp();
  const drops = [0, 0];
  const watchers = drops.map(
    (_, index): Watcher =>
      ({ state }) => {
        if (state === 'Disconnected') drops[index] = (drops[index] ?? 0) + 1;
        subscribe();
      },
  );
  const subscribe = (): unknown => watchers.map((watch) => client.getData('/config', { watch }));
  subscribe();
  for (let i = 0; i < 3; i++) await reconnect();
  expect(drops).toEqual([3, 3]);
});

test('500 closures on one watch cause a warning', async () => {
  const { zoo, client, change } = await setUp();
  const warnings = () => JSON.stringify(zoo.simulation.machine('alice').logEntries).match(/watch \(data \/config\)/g);
  const read = (): void => {
    void client.getData('/config', { watch: () => read() });
    void client.exists('/config', { watch: (_) => read() });
  };
  read();
  await zoo.simulation.runFor(100);
  for (let i = 0; i < 7; i++) await change();
  expect(warnings()).toBeNull();
  await change();
  expect(warnings()).toHaveLength(1);
});

test('the options of a watch do not affect the same function on another path', async () => {
  const { zoo, client, writer, reconnect, expire } = await setUp(true);
  const events: string[] = [];
  const watch = ({ type, state, path }: WatchedEvent): void => void events.push(type === 'None' ? state : `${path}`);
  await zoo.settle(client.currentSession.exists('/session', { watch }));
  await zoo.settle(client.exists('/kept', { watch, once: true }));
  await reconnect();
  await expire();
  await zoo.settle(Promise.all([writer.create('/session'), writer.create('/kept')]));
  await zoo.simulation.runFor(100);
  expect(events).toEqual(['Disconnected', 'SyncConnected', 'Disconnected', 'Expired', '/kept']);
});

test('a once watcher is called only for the change, even across sessions', async () => {
  const { zoo, client, change, reconnect, expire } = await setUp(true);
  const events: string[] = [];
  const watch = ({ type, state }: WatchedEvent): void => void events.push(type === 'None' ? state : type);
  await zoo.settle(retry(client, () => client.getData('/config', { watch, once: true })));
  await reconnect();
  await expire();
  await change();
  await change();
  expect(events).toEqual(['NodeDataChanged']);
});

test.each(['Expired', 'Closed'])('a once watcher learns that its watch has ended in the state %s', async (end) => {
  const { zoo, client, expire } = await setUp();
  const states: string[] = [];
  await zoo.settle(client.exists('/missing', { watch: ({ state }) => states.push(state), once: true }));
  if (end === 'Expired') await expire();
  await zoo.settle(client.close());
  await zoo.simulation.runFor(100);
  expect(states).toEqual([end]);
});
