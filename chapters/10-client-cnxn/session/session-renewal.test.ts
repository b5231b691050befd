/** Tests of a client with `renewSession`, whose sessions expire during simulated partitions. */
import { describe, expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ConnectOptions } from '#10-client-cnxn/api/connect.js';
import { withSessionRenewal } from '#10-client-cnxn/session/session-renewal.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { retry } from '#13-curator/retry.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { ClientFixture } from '#tests/fixtures/client-fixture.js';

interface Setup {
  readonly zoo: SimulatedServer;
  readonly client: ZooKeeper;
  readonly other: ZooKeeper;
  /** Partitions the client until its session is lost. */
  expire(): Promise<void>;
  /** Heals the partition, and runs until the client has a new session and has received its events. */
  heal(): Promise<void>;
}

async function setUp(options: ConnectOptions = {}): Promise<Setup> {
  const zoo = new SimulatedServer({ seed: 1 });
  const { simulation } = zoo;
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice', { sessionTimeoutMs: 6000, renewSession: true, ...options }));
  const other = await zoo.settle(zoo.connect('bob'));
  return {
    zoo,
    client,
    other,
    async expire() {
      simulation.network.partition('alice', 'server');
      await zoo.settle(client.until('lost'));
    },
    async heal() {
      simulation.network.heal();
      await zoo.settle(client.until('connected'));
      await simulation.runFor(100);
    },
  };
}

describe('a renewing client', () => {
  test('reports each session once, however long the outage lasts', async () => {
    const states: string[] = [];
    const { zoo, client, expire, heal } = await setUp({ watcher: ({ state }) => states.push(state) });
    const events: string[] = [];
    for (const name of ['connected', 'suspended', 'lost', 'expired', 'renewed', 'close'] as const) {
      client.on(name, () => events.push(name));
    }
    const statuses: string[] = [];
    const stop = client.onStatus((status) => statuses.push(status));
    for (const outageMs of [60_000, 0]) {
      await expire();
      await zoo.simulation.runFor(outageMs);
      await heal();
    }
    stop();
    await zoo.settle(client.close());
    await zoo.simulation.runFor(100);
    const twice = (...names: string[]): string[] => [...names, ...names];
    expect(events).toEqual([...twice('suspended', 'lost', 'expired', 'connected', 'renewed'), 'lost', 'close']);
    expect(statuses).toEqual(twice('suspended', 'lost', 'connected'));
    expect(states).toEqual(['SyncConnected', ...twice('Disconnected', 'Expired', 'SyncConnected'), 'Closed']);
  });

  test('has one currentSession, lost signal and session ID per session', async () => {
    const { zoo, client, other, expire, heal } = await setUp();
    const { currentSession, lost, sessionId } = client;
    await expire();
    expect([client.currentSession === currentSession, client.sessionId, lost.aborted]).toEqual([true, sessionId, true]);
    await heal();
    expect(client.sessionId).not.toBe(sessionId);
    expect([client.lost.aborted, client.currentSession.status, currentSession.status]).toEqual([
      false,
      'connected',
      'lost',
    ]);
    await expect(zoo.settle(currentSession.exists('/'))).rejects.toMatchObject({ codeName: 'SessionExpired' });
    await zoo.settle(currentSession.close());
    expect(client.status).toBe('connected');
    expect(other.currentSession).toBe(other);
  });

  test('treats a request between sessions like one during a disconnect', async () => {
    const { zoo, client, expire } = await setUp();
    await expire();
    await expect(zoo.settle(client.create('/a'))).rejects.toMatchObject({
      codeName: 'ConnectionLoss',
      outcome: 'notDone',
    });
    zoo.simulation.network.heal();
    expect(await zoo.settle(client.create('/a'))).toBe('/a');
  });

  test('keeps its watches and fires only those whose node has changed', async () => {
    const { zoo, client, other, expire, heal } = await setUp();
    const events: string[] = [];
    const recorder = (name: string) => (event: WatchedEvent) => {
      if (event.type !== 'None') events.push(`${name} ${event.type} ${event.path}`);
    };
    for (const path of ['/changed', '/same']) {
      await zoo.settle(client.create(path));
      await zoo.settle(client.getData(path, { watch: recorder('one-shot') }));
    }
    await zoo.settle(client.addWatch('/same', { watch: recorder('persistent') }));
    await zoo.settle(client.currentSession.addWatch('/same', { watch: recorder('session') }));
    await expire();
    await zoo.settle(other.setData('/changed', 'x'));
    await heal();
    expect(events.splice(0)).toEqual(['one-shot NodeDataChanged /changed']);
    await zoo.settle(other.setData('/same', 'x'));
    await zoo.settle(client.sync());
    expect(events).toEqual(['one-shot NodeDataChanged /same', 'persistent NodeDataChanged /same']);
  });

  test('continues its changes loops until it is closed', async () => {
    const { zoo, client, other, expire, heal } = await setUp();
    const collect = async (): Promise<string[]> => {
      const types: string[] = [];
      for await (const { type } of client.changes('/a')) types.push(type);
      return types;
    };
    const early = collect();
    await zoo.settle(client.sync());
    await expire();
    const late = collect();
    await zoo.simulation.runFor(20_000);
    await heal();
    await zoo.settle(other.create('/a'));
    await zoo.settle(client.close());
    expect(await zoo.settle(Promise.all([early, late]))).toEqual([
      ['None', 'None', 'NodeCreated'],
      ['None', 'NodeCreated'],
    ]);
  });

  test('keeps an updated server list, and starts the new session without a zxid', async () => {
    const fixture = new ClientFixture();
    await fixture.server({ onRequest: (connection, { xid }) => connection.reply(xid, 99, -101) });
    const client = await fixture.connect('server', { renewSession: true });
    await fixture.simulation.settle(client.exists('/a'));
    client.updateServerList('rebuilt');
    const rebuilt = await fixture.server({}, 'rebuilt');
    fixture.simulation.network.partition('client', 'rebuilt');
    await fixture.simulation.settle(client.until('lost'));
    fixture.simulation.network.heal();
    await fixture.simulation.settle(client.until('connected'));
    expect(rebuilt.last.connectRequest).toMatchObject({ sessionId: 0n, lastZxidSeen: 0n });
  });

  test('ends everything that waits when it is closed between sessions', async () => {
    const { zoo, client, expire } = await setUp();
    await expire();
    const waiting = Promise.allSettled([
      client.until('connected'),
      client.exists('/'),
      retry(client, () => client.exists('/')),
      protectedCreate(client, '/a'),
      withSessionRenewal(client, (session) => session.exists('/')),
    ]);
    await zoo.settle(client.close());
    const codes = (await zoo.settle(waiting)).map((result) => result.status === 'rejected' && result.reason.codeName);
    expect(codes).toEqual(Array(5).fill('SessionExpired'));
    zoo.simulation.network.heal();
    await zoo.simulation.runFor(60_000);
    expect(client.state).toBe('Closed');
  });

  test('stays lost after an authentication failure', async () => {
    const { zoo, client } = await setUp();
    client.addAuthInfo('unknown', 'x');
    await zoo.settle(client.until('lost'));
    await expect(zoo.settle(client.until('connected'))).rejects.toMatchObject({ codeName: 'AuthFailed' });
  });
});

describe('withSessionRenewal', () => {
  test('runs the function again on the next session', async () => {
    const { zoo, client, expire, heal } = await setUp();
    const done = withSessionRenewal(client, async (session) => {
      await retry(session, () => session.exists('/'));
      return session.sessionId;
    });
    await expire();
    await heal();
    expect(await zoo.settle(done)).toBe(client.sessionId);
  });

  test("rethrows the expiry of an earlier session instead of waiting for this one's", async () => {
    const { zoo, client, expire, heal } = await setUp();
    const stale = client.currentSession;
    await expire();
    await heal();
    for (const call of [withSessionRenewal(client, () => stale.sync()), retry(client, () => stale.sync())].map((one) =>
      one.catch((error) => error),
    )) {
      expect(await zoo.settle(call)).toMatchObject({ codeName: 'SessionExpired' });
    }
  });

  test('applies its limits to the wait for a session, and to a function that ignores its signal', async () => {
    const { zoo, client, expire } = await setUp();
    const forever = (): Promise<void> => new Promise(() => {});
    const ignoring = withSessionRenewal(client, forever, { timeoutMs: 50 });
    await expect(zoo.settle(ignoring)).rejects.toMatchObject({ codeName: 'RequestTimeout', outcome: 'unknown' });
    await expire();
    const waiting = withSessionRenewal(client, forever, { timeoutMs: 50 });
    await expect(zoo.settle(waiting)).rejects.toMatchObject({ codeName: 'RequestTimeout', outcome: 'notDone' });
  });
});

test.each(['persistentSequential', 'ephemeralSequential'] as const)(
  'protectedCreate ends with one %s node if the session expires before the reply',
  async (name) => {
    const { zoo, client, other, heal } = await setUp();
    await zoo.settle(client.create('/jobs'));
    zoo.simulation.network.partitionOneWay('server', 'alice');
    const creating = protectedCreate(client, '/jobs/j-', '', { mode: CreateMode[name] });
    await zoo.settle(client.until('suspended'));
    expect((await zoo.settle(other.getChildren('/jobs'))).children).toHaveLength(1);
    await zoo.settle(client.until('lost'));
    // A restart gives the old session a new timeout, so its ephemeral node outlives the renewal.
    await zoo.settle(zoo.restart());
    await heal();
    const { path, stat } = await zoo.settle(creating);
    expect(stat.ephemeralOwner).toBe(name === 'ephemeralSequential' ? client.sessionId : 0n);
    expect((await zoo.settle(client.getChildren('/jobs'))).children).toEqual([path.slice('/jobs/'.length)]);
  },
);
