/** Scenario: servers propose different values, and Paxos chooses one. */

import { PaxosCluster } from '#simulator/cluster/protocols/paxos-cluster.js';
import type { ProtocolStory } from '#simulator/player/story/protocol/narrator.js';
import { paxosPlan } from '#simulator/player/story/protocol/paxos.js';

const PROPOSALS = ['w1 leads', 'w2 leads', 'w3 leads'];
/** Long enough for a ballot to finish. */
const LATE_MS = 40;

export const oneValue: ProtocolStory = {
  title: 'Paxos chooses one value',
  description:
    'zoo1 proposes w1 as the leader, zoo2 proposes w2, and zoo3 proposes w3. Crash, partition and restart the servers, and try to get two different values chosen.',
  choices: { proposers: ['all three', 'zoo1 and zoo3', 'zoo1', 'zoo1, and later zoo3'] },
  run(choice, seed) {
    const cluster = new PaxosCluster({ seed, network: { latencyMs: [0.5, 3] } });
    const { nodes, servers } = cluster;
    const proposers = choice('proposers');
    return {
      nodes,
      async start() {
        await nodes.start();
        if (proposers === 'zoo1, and later zoo3') return proposeLate(cluster);
        for (const [index, name] of servers.entries()) {
          if (proposers === 'all three' || proposers.includes(name))
            cluster.server(name)?.propose(PROPOSALS[index] as string);
        }
      },
      isFinished: () => servers.every((name) => (cluster.server(name)?.chosen ?? null) !== null),
      outcome: () =>
        cluster.chosen.size === 0 ? 'no server has learned a chosen value' : [...cluster.chosen].join(' and '),
    };
  },
  story: paxosPlan,
};

/** zoo3 is down while the value of zoo1 is chosen, and then proposes its own. */
function proposeLate(cluster: PaxosCluster): void {
  const { nodes } = cluster;
  nodes.crash('zoo3');
  nodes.simulation.schedule(1, () => cluster.server('zoo1')?.propose('w1 leads'));
  nodes.simulation.schedule(LATE_MS, () => void (nodes.isRunning('zoo3') || nodes.restart('zoo3')));
  nodes.simulation.schedule(LATE_MS + 5, () => cluster.server('zoo3')?.propose('w3 leads'));
}
