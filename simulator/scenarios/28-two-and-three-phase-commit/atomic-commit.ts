/** Scenario: a coordinator and three participants commit a payout, despite crashes and partitions, or fail to. */

import { COORDINATOR, CommitCluster, type Protocol } from '#simulator/cluster/protocols/commit-cluster.js';
import { commitPlan } from '#simulator/player/story/protocol/commit.js';
import type { ProtocolStory } from '#simulator/player/story/protocol/narrator.js';

const CRASH_POINTS: Readonly<Record<string, Readonly<Record<Protocol, number>>>> = {
  never: { 'two phases': 0, 'three phases': 0 },
  'after requesting all votes': { 'two phases': 3, 'three phases': 3 },
  'after logging its decision': { 'two phases': 4, 'three phases': 7 },
  'after notifying one participant': { 'two phases': 5, 'three phases': 8 },
};

/** At this time, the coordinator's message has reached one side of the partition but not the other. */
const PARTITION_AFTER_MS = 3.5;

export const atomicCommit: ProtocolStory = {
  title: 'Atomic commit: two phases or three',
  description:
    'w1 coordinates the payout of batch=7: bank1 debits the account, bank2 credits the recipients, and ledger records the transfer. Power them off or isolate them, and see which ones block.',
  choices: {
    protocol: ['two phases', 'three phases'],
    'w1 crashes': Object.keys(CRASH_POINTS),
    network: ['healthy', 'w1 and bank1 are partitioned from the others'],
  },
  run(choice, seed) {
    const protocol = choice('protocol') as Protocol;
    const cluster = new CommitCluster(protocol, { seed });
    const { nodes } = cluster;
    const crashPoint = CRASH_POINTS[choice('w1 crashes')]?.[protocol] ?? 0;
    if (crashPoint > 0) nodes.crashAfter(COORDINATOR, crashPoint);
    return {
      nodes,
      async start() {
        await cluster.begin();
        if (choice('network') === 'healthy') return;
        nodes.simulation.schedule(PARTITION_AFTER_MS, () => nodes.partition(COORDINATOR, 'bank1'));
      },
      isFinished: () => !cluster.outcomes().includes('waits') && !cluster.outcomes().includes('nothing'),
      outcome: () => formatOutcome(cluster),
    };
  },
  story: commitPlan,
};

function formatOutcome(cluster: CommitCluster): string {
  const outcomes = new Set(cluster.outcomes());
  if (outcomes.has('commit') && outcomes.has('abort')) return 'inconsistent: some committed and some aborted';
  if (outcomes.has('waits')) return 'blocked: some are waiting for the decision';
  return outcomes.has('commit') ? 'all committed' : 'none committed';
}
