/** Tests of requests that take effect only after the situation has changed. */
import { expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

// Alice holds /lock. Her write is delayed until her session has expired and Bob has taken over. It reaches her server
// before the COMMIT of her close does.
test.each(['following', 'observing'])(
  'an expired session cannot write through a %s server with local sessions',
  async (state) => {
    const peer = { localSessionsEnabled: true, localSessionsUpgradingEnabled: true, observerMasterPort: 2191 };
    const zoo = new SimulatedEnsemble({ seed: 1, observers: 1, peer });
    const { simulation } = zoo;
    await zoo.settle(zoo.startAll());
    await simulation.runFor(8000);
    const leader = zoo.leader as SimulatedMember;
    const learner = zoo.members.find((member) => member.state === state) as SimulatedMember;
    const alice = await zoo.settle(zoo.connect('alice', { to: Number(learner.id), sessionTimeoutMs: 4000 }));
    const bob = await zoo.settle(zoo.connect('bob', { to: Number(leader.id), sessionTimeoutMs: 30_000 }));
    // This write is made while the session is still local.
    await zoo.settle(alice.create('/data'));
    await zoo.settle(alice.create('/lock', '', { mode: CreateMode.ephemeral }));

    simulation.network.partitionOneWay('alice', learner.machine.name);
    alice.setData('/data', 'alice').catch(() => {});
    await simulation.runFor(10);
    simulation.machine('alice').freeze(60_000);
    for (const { machine } of zoo.members)
      simulation.network.setLatency(machine.name, learner.machine.name, [1500, 1500]);
    await simulation.runUntil(() => !leader.database?.tree.get('/lock'));
    await zoo.settle(bob.setData('/data', 'bob'));
    simulation.network.heal();
    await simulation.runFor(5000);
    expect(String((await zoo.settle(bob.getData('/data'))).data)).toBe('bob');
  },
);

test('a node that is used after the scan has chosen it is not deleted', async () => {
  const zoo = new SimulatedServer({ seed: 1, config: { extendedTypesEnabled: true, containerMaxPerMinute: 60 } });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('client'));
  const ttl = { mode: CreateMode.persistentWithTtl, ttlMs: 10_000 };
  const container = { mode: CreateMode.container };
  const created = ['/first', '/refreshed', '/recreated'].map((path) => client.create(path, '', ttl));
  created.push(client.create('/container', '', container), client.create('/container/child'));
  await zoo.settle(Promise.all([...created, client.delete('/container/child'), client.create('/last', '', ttl)]));
  await zoo.simulation.runUntil(() => !zoo.server?.tree.get('/first'));

  await zoo.settle(client.setData('/refreshed', ''));
  await zoo.settle(Promise.all([client.delete('/recreated'), client.create('/recreated', '', ttl)]));
  await zoo.settle(Promise.all([client.delete('/container'), client.create('/container', '', container)]));
  await zoo.simulation.runUntil(() => !zoo.server?.tree.get('/last'));
  const { children } = await zoo.settle(client.getChildren('/'));
  expect(children.sort()).toEqual(['container', 'recreated', 'refreshed', 'zookeeper']);
});

// The disk stalls under another client's writes, so the SetWatches of the reconnecting client waits in the throttler.
test('an overloaded server does not throttle SetWatches', async () => {
  const zoo = new SimulatedServer({ seed: 1, config: { requestThrottleMaxRequests: 2, throttledOpWaitTimeMs: 100 } });
  await zoo.settle(zoo.start());
  const writer = await zoo.settle(zoo.connect('writer'));
  const watcher = await zoo.settle(zoo.connect('watcher'));
  await zoo.settle(watcher.exists('/config', { watch: () => {} }));
  zoo.machine.disk.faults.syncMs = [3000, 3000];
  const writes = Promise.all([writer.create('/a'), writer.create('/b')]);
  await zoo.simulation.runFor(50);
  zoo.simulation.network.breakConnections('watcher', 'server');
  await zoo.settle(writes);
  await zoo.simulation.runFor(100);
  expect(zoo.formatTranscript()).toMatch(/reply #\d+ setWatches ok/);
  expect(zoo.server?.stats.throttledOps).toBe(0);
});

test('a follower forgets the session of a handshake that its throttler has dropped', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, server: { requestThrottleMaxRequests: 1 } });
  await zoo.settle(zoo.startAll());
  const writer = await zoo.settle(zoo.connect('writer', { to: 1 }));
  for (const { machine } of zoo.members) machine.stallDisk(2000);
  const write = writer.setData('/', '');
  zoo.connect('leaver', { to: 1 }).catch(() => {});
  await zoo.simulation.runFor(200);
  zoo.simulation.machine('leaver').kill();
  // The socket is paused during the handshake, and so reports no reset.
  for (const cnxn of zoo.member(1).server?.cnxns.connections ?? []) if (cnxn.session === null) cnxn.close();
  await zoo.settle(write);
  const { chain, stats } = zoo.member(1).server ?? expect.unreachable();
  expect(stats.staleRequestsDropped).toBe(1);
  expect([...Reflect.get(chain, 'knownSessions').keys()]).toEqual([writer.sessionId]);
});

test('the close of a local session does not fail its earlier write, which waits behind a reconfig', async () => {
  const peer = { reconfigEnabled: true, localSessionsEnabled: true };
  const zoo = new SimulatedEnsemble({ seed: 1, observers: 1, server: { skipAcl: true }, peer });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  const { id, machine } = zoo.leader as SimulatedMember;
  const admin = await zoo.settle(zoo.connect('admin', { to: Number(id) }));
  const client = await zoo.settle(zoo.connect('client', { to: Number(id) }));
  machine.stallDisk(50);
  const reconfig = admin.reconfigure({ leaving: ['4'] });
  await zoo.simulation.runFor(10);
  await zoo.settle(Promise.all([client.create('/result'), client.close(), reconfig]));
  expect(await zoo.settle(admin.exists('/result'))).not.toBeNull();
});
