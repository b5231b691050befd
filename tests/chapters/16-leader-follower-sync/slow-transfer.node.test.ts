/** Socket buffers hide a slow transfer's progress from the leader. The simulator does not model them, so this needs real TCP. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { ProxiedNetwork } from '#tests/faults/proxied-network.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';

const LIMITS = { tickTime: '500', initLimit: '4', syncLimit: '4', 'admin.enableServer': 'false' };
const NODE_BYTES = 500_000;

test('a SNAP that takes longer than initLimit and syncLimit together completes at the first attempt', async () => {
  await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], LIMITS);
  await using network = await ProxiedNetwork.install(zoo);
  await Promise.all([zoo.startZoowalk(2), zoo.startZoowalk(3)]);
  const leader = await zoo.waitUntilServing();
  const client = await connect(zoo.connectStringOf(leader));
  for (let i = 0; i < 6; i++) await client.create(`/${i}`, Buffer.alloc(NODE_BYTES));
  await client.close();
  // The leader needs the slow follower for its quorum, so both its own deadline and that of the connection apply.
  await zoo.kill(leader === 2 ? 3 : 2);

  // 3 MB take 5 seconds, and the limits add up to 4.
  network.throttleLearner(1, 600_000);
  zoo.initialize(1);
  const follower = await zoo.startZoowalk(1);
  await zoo.waitUntilServing();
  expect(follower.logText().match(/receiving a snapshot/g)).toHaveLength(1);
  expect(zoo.logText(leader)).not.toMatch(/server 1 is disconnected|no quorum has synchronized/);
});
