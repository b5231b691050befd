/** Tests of how often a one-shot watcher is called, across reconnects and sessions. */
import { expect, test } from 'vitest';
import type { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { MAX_WATCHERS_PER_WATCH } from '#10-client-cnxn/watches/client-watch-registry.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';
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

test('a watcher that sets itself again with a new closure does not multiply', async () => {
  const { client, change, reconnect, expire } = await setUp(true);
  let reads = 0;
  const read = (): void => {
    reads++;
    void retry(client, () => client.getData('/config', { watch: () => read() }));
  };
  read();
  for (let i = 0; i < 3; i++) await reconnect();
  await expire();
  await change();
  expect(reads).toBe(2);
});

test('a watcher that adds a subscriber to its own watch in a reconnect still sees the change', async () => {
  const { client, change, reconnect } = await setUp();
  const calls: string[] = [];
  const subscribe = (callback: Watcher): void =>
    void client.getData('/config', { watch: (event) => callback(event), once: false });
  subscribe(({ type, state }) => {
    if (type !== 'None') calls.push('first');
    else if (state === 'SyncConnected') subscribe((event) => event.type !== 'None' && calls.push('second'));
  });
  await reconnect();
  await change();
  expect(calls).toEqual(['first', 'second']);
});

test('subscribers that start one another through a shared helper all keep following', async () => {
  const { client, change } = await setUp();
  const subscribe = (callback: Watcher): void => void client.getData('/config', { watch: (event) => callback(event) });
  let calls = 0;
  const follow = (isNew: boolean): void =>
    subscribe(() => {
      calls++;
      follow(false);
      if (isNew) follow(true);
    });
  follow(true);
  for (let i = 0; i < 120; i++) await change();
  calls = 0;
  await change();
  expect(calls).toBe(121);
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

test('a full watch refuses a new watcher, keeps the others, and has room again after the change', async () => {
  const { zoo, client, change } = await setUp();
  let calls = 0;
  const watchers = Array.from({ length: MAX_WATCHERS_PER_WATCH }, () => () => calls++);
  const read = (watch: Watcher = () => calls++) => client.getData('/config', { watch });
  // So many simulated reads would take seconds.
  const { watches } = (client as unknown as { cnxn: ClientCnxn }).cnxn;
  for (const watch of watchers.slice(1)) watches.register('data', '/config', watch);
  await zoo.settle(read(watchers[0]));
  await expect(zoo.settle(read())).rejects.toThrow(/getData \/config: .* 100000 watchers; .* the same function/);
  await zoo.settle(read(watchers[0]));
  await change();
  await zoo.settle(read());
  await change();
  expect(calls).toBe(MAX_WATCHERS_PER_WATCH + 1);
});

test('the options of a watch do not affect the same function on another path', async () => {
  const { zoo, client, writer, reconnect, expire } = await setUp(true);
  const events: string[] = [];
  const watch = ({ type, state, path }: WatchedEvent): void => void events.push(type === 'None' ? state : `${path}`);
  await zoo.settle(client.currentSession.exists('/session', { watch, once: false }));
  await zoo.settle(client.exists('/kept', { watch }));
  await reconnect();
  await expire();
  await zoo.settle(Promise.all([writer.create('/session'), writer.create('/kept')]));
  await zoo.simulation.runFor(100);
  expect(events).toEqual(['Disconnected', 'SyncConnected', 'Disconnected', 'Expired', '/kept']);
});

test('a watcher is called only for the change, even across sessions', async () => {
  const { zoo, client, change, reconnect, expire } = await setUp(true);
  const events: string[] = [];
  const watch = ({ type, state }: WatchedEvent): void => void events.push(type === 'None' ? state : type);
  await zoo.settle(retry(client, () => client.getData('/config', { watch })));
  await reconnect();
  await expire();
  await change();
  await change();
  expect(events).toEqual(['NodeDataChanged']);
});

test.each(['Expired', 'Closed'])('a watcher learns that its watch has ended in the state %s', async (end) => {
  const { zoo, client, expire } = await setUp();
  const states: string[] = [];
  await zoo.settle(client.exists('/missing', { watch: ({ state }) => states.push(state) }));
  if (end === 'Expired') await expire();
  await zoo.settle(client.close());
  await zoo.simulation.runFor(100);
  expect(states).toEqual([end]);
});
