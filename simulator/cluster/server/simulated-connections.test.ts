/** Tests the guarantees that clients keep while their connections break repeatedly. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { SimulatedServer, type ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import { FAULTY_NETWORK, IDEAL_NETWORK, type NetworkConditions } from '#simulator/world/network/network-conditions.js';
import { retryOnConnectionLoss } from '#tests/fixtures/retry-on-connection-loss.js';

/** About one chunk in 40 is lost, which resets its connection. */
const LOSSY_NETWORK: Partial<NetworkConditions> = {
  ...FAULTY_NETWORK,
  resetProbability: 1 / 40,
  refuseProbability: 1 / 5,
};

async function startOnLossyNetwork(seed: number): Promise<SimulatedServer> {
  const zoo = new SimulatedServer({ seed, network: LOSSY_NETWORK });
  await zoo.settle(zoo.start());
  return zoo;
}

describe('when connections break', () => {
  test('the session and its ephemeral nodes survive', async () => {
    const zoo = await startOnLossyNetwork(1);
    const alice = await zoo.settle(zoo.connect('alice'));
    const { sessionId } = alice;
    await zoo.settle(retryOnConnectionLoss(() => createIfAbsent(alice, '/alive')));
    for (let i = 0; i < 20; i++) {
      zoo.simulation.network.breakConnections('alice', 'server');
      await zoo.simulation.runFor(2000);
    }
    const stat = await zoo.settle(retryOnConnectionLoss(() => alice.exists('/alive')));
    expect(stat).toMatchObject({ ephemeralOwner: sessionId });
    expect([alice.sessionId, alice.state]).toEqual([sessionId, 'SyncConnected']);
    expect(zoo.server?.cnxns.connections).toHaveLength(1);
  });

  test('a write that got no reply may have been applied', async () => {
    const zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK });
    await zoo.settle(zoo.start());
    const alice = await zoo.settle(zoo.connect('alice'));
    await zoo.settle(alice.create('/counter', '1'));
    zoo.simulation.onEvent((event) => {
      // The server has sent its reply; drop it in flight.
      const isReply =
        event.kind === 'send' && event.from === 'server' && zoo.nodes().some(({ stat }) => stat.version > 0);
      if (isReply) zoo.simulation.network.breakConnections('alice', 'server');
    });
    await expect(zoo.settle(alice.setData('/counter', '2', 0))).rejects.toMatchObject({
      code: ErrorCode.ConnectionLoss,
    });
    expect(zoo.nodes()[1]).toMatchObject({ path: '/counter', stat: { version: 1 } });
  });
});

describe('a watch', () => {
  /** Watches a node, and on each event reads it and sets the watch again. */
  class NodeWatcher {
    /** The last version seen; -1 if the node does not exist. */
    version = -1;
    fired = 0;
    private readonly client: ZooKeeper;
    constructor(client: ZooKeeper) {
      this.client = client;
    }

    async readAndWatch(): Promise<void> {
      let calls = 0;
      let isSet = false;
      const watch = (): void => {
        calls++;
        expect([calls, isSet]).toEqual([1, true]);
        this.fired++;
        void this.readAndWatch();
      };
      const stat = await retryOnConnectionLoss(() => this.client.exists('/n', { watch: once(watch) }));
      isSet = true;
      if (stat) expect(stat.version).toBeGreaterThanOrEqual(this.version);
      this.version = stat?.version ?? -1;
    }
  }

  /** A distinct function for each attempt, because `retryOnConnectionLoss` may register the watch again. */
  const once = (watch: () => void) => () => watch();

  test('fires once per registration, and no change is missed', async () => {
    let fired = 0;
    let breaks = 0;
    for (let seed = 1; seed <= 30; seed++) {
      const zoo = await startOnLossyNetwork(seed);
      const alice = await zoo.settle(zoo.connect('alice'));
      await zoo.settle(retryOnConnectionLoss(() => createIfAbsent(alice, '/n')));
      const watchers: NodeWatcher[] = [];
      for (const name of ['bob', 'carol']) {
        const watcher = new NodeWatcher(await zoo.settle(zoo.connect(name)));
        watchers.push(watcher);
        await zoo.settle(watcher.readAndWatch());
      }
      for (let i = 0; i < 30; i++) {
        await zoo.settle(retryOnConnectionLoss(() => alice.setData('/n', `${i}`)));
        await zoo.simulation.runFor(zoo.simulation.random.integer(300));
      }
      Object.assign(zoo.simulation.network.conditions, { resetProbability: 0 });
      await zoo.simulation.runFor(10_000);
      const { stat } = await zoo.settle(alice.getData('/n'));
      for (const watcher of watchers) expect(watcher.version).toBe(stat.version);
      fired += watchers.reduce((sum, watcher) => sum + watcher.fired, 0);
      breaks += zoo.transcript.entries.filter(({ kind }) => kind === 'break').length;
    }
    expect(fired).toBeGreaterThan(500);
    expect(breaks).toBeGreaterThan(100);
  });

  test('is sent by the server once, however often the node changes', async () => {
    const zoo = new SimulatedServer({ seed: 1 });
    await zoo.settle(zoo.start());
    const alice = await zoo.settle(zoo.connect('alice'));
    const bob = await zoo.settle(zoo.connect('bob'));
    await zoo.settle(alice.create('/n'));
    await zoo.settle(bob.getData('/n', { watch: () => {} }));
    await zoo.settle(bob.getChildren('/', { watch: () => {} }));
    for (let i = 0; i < 5; i++) await zoo.settle(Promise.all([alice.setData('/n', `${i}`), alice.create(`/${i}`)]));
    await zoo.simulation.runFor(100);
    const events = zoo.transcript.entries.filter(({ text }) => text.startsWith('event'));
    expect(events.map(({ text }) => text)).toEqual(['event NodeDataChanged /n', 'event NodeChildrenChanged /']);
  });

  test('survives a server crash and reports the changes made in the meantime', async () => {
    const zoo = new SimulatedServer({ seed: 1 });
    await zoo.settle(zoo.start());
    const alice = await zoo.settle(zoo.connect('alice'));
    const bob = await zoo.settle(zoo.connect('bob'));
    await zoo.settle(alice.create('/changed'));
    await zoo.settle(alice.create('/left'));
    const events: string[] = [];
    const watch = ({ type, path }: { type: string; path: string | null }): void => {
      if (path !== null) events.push(`${type} ${path}`);
    };
    for (const path of ['/changed', '/left']) await zoo.settle(bob.getData(path, { watch }));
    await zoo.settle(bob.exists('/new', { watch }));
    await zoo.settle(bob.getChildren('/', { watch }));
    // Bob must not receive the events yet.
    zoo.simulation.network.partition('bob', 'server');
    await zoo.settle(Promise.all([alice.setData('/changed', 'x'), alice.create('/new')]));
    zoo.crash();
    zoo.simulation.network.heal();
    await zoo.settle(zoo.restart());
    await zoo.simulation.runFor(5000);
    expect(events.sort()).toEqual(['NodeChildrenChanged /', 'NodeCreated /new', 'NodeDataChanged /changed']);
    await zoo.settle(alice.setData('/left', 'y'));
    await zoo.settle(alice.setData('/changed', 'y'));
    await zoo.simulation.runFor(100);
    expect(events.sort()).toEqual([
      'NodeChildrenChanged /',
      'NodeCreated /new',
      'NodeDataChanged /changed',
      'NodeDataChanged /left',
    ]);
  });
});

/** Safe to retry: after a lost reply, the node may already exist. */
async function createIfAbsent(client: ZooKeeper, path: string): Promise<void> {
  if (!(await client.exists(path))) await client.create(path, '', { mode: 1 });
}
