import { expect, test } from 'vitest';
import type { Connection } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { ELECTION_PORT, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

test.each([
  ['quorum port', 0],
  ['observer master port', 2191],
])('the %s refuses a learner whose id the transport rejects', async (_, observerMasterPort) => {
  const zoo = new SimulatedEnsemble({ seed: 1, observers: 2, peer: { observerMasterPort } });
  const authenticated = (connection: Connection): Connection =>
    Object.assign(connection, { acceptClaim: (id: ServerId) => id !== 5n });
  for (const { machine } of zoo.members) {
    const { network } = machine.world;
    const listen = network.listen.bind(network);
    network.listen = (address, accept) =>
      listen(address, (connection) => accept(address.port === ELECTION_PORT ? connection : authenticated(connection)));
  }
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(15_000);
  expect(zoo.members.map(({ peer }) => peer?.report.isServing)).toEqual([true, true, true, true, false]);
});
