/** The book's running example as a scenario: three workers elect one leader. */

import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Scenario } from '#simulator/player/scenario.js';
import { DEFAULT_NETWORK } from '#simulator/world/network/network-conditions.js';

export const threeWorkers: Scenario = {
  title: "Who runs tonight's payout?",
  description: 'Three workers try to create /payout/leader at the same time. One succeeds; the others watch the node.',
  clients: ['w1', 'w2', 'w3'],
  network: { ...DEFAULT_NETWORK, splitProbability: 0, singleByteProbability: 0 },
  async run({ zoo, connect, narrate }) {
    await zoo.start();
    const workers = ['w1', 'w2', 'w3'];
    const clients = await Promise.all(workers.map(connect));
    await clients[0]?.create('/payout');
    const leaders = await Promise.all(
      clients.map(async (client, index) => {
        const worker = workers[index] ?? '';
        try {
          await client.create('/payout/leader', worker, { mode: CreateMode.ephemeral });
          narrate(worker, 'is the leader');
          return [worker];
        } catch {
          await client.exists('/payout/leader', {
            watch: () => narrate(worker, 'is notified that the leader has changed'),
          });
          narrate(worker, 'waits');
          return [];
        }
      }),
    );
    return `${leaders.flat().join(' and ')} is the leader`;
  },
};
