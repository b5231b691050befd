/** Tests of a client with `renewSession` whose server comes back with an empty data directory. */
import { expect, test } from 'vitest';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

/** Both histories create the same nodes, with other data and another child. */
async function writeHistory(zoo: SimulatedServer, name: string, furtherWrites: number) {
  const writer = await zoo.settle(zoo.connect('bob'));
  await zoo.settle(writer.create('/config', name));
  await zoo.settle(writer.create(`/jobs/${name}`, '', { createParents: true }));
  for (let i = 0; i < furtherWrites; i++) await zoo.settle(writer.setData('/', ''));
}

async function setUp() {
  const zoo = new SimulatedServer({ seed: 1 });
  const { network } = zoo.simulation;
  await zoo.settle(zoo.start());
  await writeHistory(zoo, 'old', 20);
  const client = await zoo.settle(zoo.connect('alice', { sessionTimeoutMs: 6000, renewSession: true }));
  await zoo.settle(client.sync());
  const wipe = async (furtherWrites: number) => {
    network.partition('alice', 'server');
    zoo.kill();
    zoo.machine.disk.replace();
    await zoo.settle(zoo.restart());
    await writeHistory(zoo, 'new', furtherWrites);
    await zoo.settle(client.until('lost'));
    network.heal();
  };
  return { zoo, client, wipe };
}

test('an idle client keeps its new session when it reconnects', async () => {
  const { zoo, client, wipe } = await setUp();
  await wipe(0);
  await zoo.settle(client.until('connected'));
  const { sessionId } = client;
  zoo.simulation.network.breakConnections('alice', 'server');
  await zoo.simulation.runFor(30_000);
  expect([client.status, client.sessionId]).toEqual(['connected', sessionId]);
});

test.each([
  ['shorter', 0],
  ['longer', 40],
])('each change in a %s history fires its watch once, whenever the connection is lost', async (_, furtherWrites) => {
  for (let step = 0, isDone = false; !isDone; step++) {
    const { zoo, client, wipe } = await setUp();
    const { simulation } = zoo;
    const events: string[] = [];
    const options = { watch: ({ type, path }: WatchedEvent) => events.push(`${type} ${path}`) };
    for (const path of ['/config', '/jobs/old', '/jobs/new', '/zookeeper'])
      await zoo.settle(client.exists(path, options));
    for (const path of ['/jobs', '/zookeeper']) await zoo.settle(client.getChildren(path, options));
    await wipe(furtherWrites);
    await simulation.runUntil(() => client.status === 'connected');
    const faultAt = simulation.eventCount + step;
    await simulation.runUntil(() => simulation.eventCount >= faultAt);
    isDone = events.length === 4;
    simulation.network.breakConnections('alice', 'server');
    await simulation.runFor(5000);
    expect(events.sort(), `step ${step}`).toEqual([
      'NodeChildrenChanged /jobs',
      'NodeCreated /jobs/new',
      'NodeDataChanged /config',
      'NodeDeleted /jobs/old',
    ]);
  }
});
