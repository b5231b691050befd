/** Tests of `throttled_op_wait_time` in an ensemble. */
import { expect, test } from 'vitest';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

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
