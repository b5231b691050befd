/** Servers that want different things, and choose one: a play for the page. */

import { PaxosCluster } from '#30-zab-and-paxos/simulation/paxos-cluster.js';
import type { ProtocolScenario } from '#simulator/player/protocol-run.js';

const PROPOSALS = ['w1 leads', 'w2 leads', 'w3 leads'];

export const oneValue: ProtocolScenario = {
  title: 'One value, for ever',
  description:
    'zoo1 wants w1 to lead tonight, zoo2 wants w2, zoo3 wants w3. Kill them, cut them off, start them again, and try to get two answers.',
  choices: { 'who wants something': ['all three', 'zoo1 and zoo3', 'zoo1'] },
  run(choice, seed) {
    const cluster = new PaxosCluster({ seed, network: { latencyMs: [0.5, 3] } });
    const { nodes, servers } = cluster;
    const proposers = choice('who wants something');
    return {
      nodes,
      async start() {
        await nodes.start();
        for (const [index, name] of servers.entries()) {
          if (proposers === 'all three' || proposers.includes(name))
            cluster.server(name)?.propose(PROPOSALS[index] as string);
        }
      },
      isFinished: () => servers.every((name) => (cluster.server(name)?.chosen ?? null) !== null),
      outcome: () => (cluster.chosen.size === 0 ? 'nothing is known to be chosen' : [...cluster.chosen].join(' and ')),
    };
  },
};
