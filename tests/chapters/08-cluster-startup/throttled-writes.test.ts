/** Tests of the request throttler in an ensemble. */

import { expect, test } from 'vitest';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedRawClient } from '#tests/clients/simulated-raw-client.js';

test.each([
  ['a follower', 1],
  ['the leader', 3],
])('a write that %s throttles fails, and is not applied', async (_, to) => {
  const zoo = new SimulatedEnsemble({ seed: 1, server: { requestThrottleMaxRequests: 1, throttledOpWaitTimeMs: 10 } });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  const client = await zoo.settle(zoo.connect('alice', { to }));
  for (const { machine } of zoo.members) machine.disk.faults.syncMs = [30, 30];
  const outcomes = await zoo.settle(Promise.all(['/a', '/b'].map((path) => client.create(path).catch(String))));
  await zoo.simulation.runFor(1000);
  const isApplied = zoo.member(3).peer?.database.tree.get('/b') !== undefined;
  expect({ outcomes, isApplied }).toEqual({
    outcomes: ['/a', expect.stringContaining('ThrottledOp')],
    isApplied: false,
  });
});

test('a throttled handshake for a local session is answered once, although a request follows in the same chunk', async () => {
  const zoo = new SimulatedEnsemble({
    seed: 1,
    network: { latencyMs: [1, 1] },
    peer: { localSessionsEnabled: true },
    server: { requestThrottleMaxRequests: 1 },
  });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  const writer = await zoo.settle(zoo.connect('alice', { to: 1 }));
  for (const { machine } of zoo.members) machine.disk.faults.syncMs = [100, 100];
  void writer.create('/slow');
  await zoo.simulation.runFor(10);
  // A ConnectRequest of zeros, except for its length, its timeout and the length of its password.
  const handshake = Buffer.alloc(49);
  handshake.writeInt32BE(45);
  handshake.writeInt32BE(30_000, 16);
  handshake.writeInt32BE(16, 28);
  const existsRoot = Buffer.from('0000000e0000000100000003000000012f00', 'hex');
  const client = new SimulatedRawClient(zoo, 'bob', 'zoo1');
  client.sendBytes(Buffer.concat([handshake, existsRoot]));
  await zoo.simulation.runFor(1000);
  expect(client.replies.map(({ xid }) => xid)).toEqual([1]);
});
