/** All plays of small protocols, by the names that the texts call them. */

import { COORDINATOR, CommitCluster, type Protocol } from '#28-two-and-three-phase-commit/simulation/commit-cluster.js';
import { oneValue } from '#30-zab-and-paxos/scenarios/paxos-scenario.js';
import { earlierTerm } from '#33-outlook/scenarios/raft-scenario.js';
import type { ProtocolScenario } from '#simulator/player/protocol-run.js';

const CRASH_POINTS: Readonly<Record<string, Readonly<Record<Protocol, number>>>> = {
  never: { 'two phases': 0, 'three phases': 0 },
  'when it has asked all': { 'two phases': 3, 'three phases': 3 },
  'when it has decided': { 'two phases': 4, 'three phases': 7 },
  'when it has told one': { 'two phases': 5, 'three phases': 8 },
};

/** So long it takes until the coordinator has told one side something that the other one has not heard. */
const PARTITION_AFTER_MS = 3.5;

export const protocolScenarios: Readonly<Record<string, ProtocolScenario>> = {
  'one-value': oneValue,
  'earlier-term': earlierTerm,
  'all-or-none': {
    title: 'All of them, or none',
    description:
      'w1 pays out batch=7: bank1 takes the money from the account, bank2 gives it to the people, ledger writes it down. Kill them, cut them off, and see who waits for whom.',
    choices: {
      protocol: ['two phases', 'three phases'],
      'w1 dies': Object.keys(CRASH_POINTS),
      network: ['whole', 'w1 and bank1 are cut off from the others'],
    },
    run(choice, seed) {
      const protocol = choice('protocol') as Protocol;
      const cluster = new CommitCluster(protocol, { seed });
      const { nodes } = cluster;
      const crashPoint = CRASH_POINTS[choice('w1 dies')]?.[protocol] ?? 0;
      if (crashPoint > 0) nodes.crashAfter(COORDINATOR, crashPoint);
      return {
        nodes,
        async start() {
          await cluster.begin();
          if (choice('network') === 'whole') return;
          nodes.simulation.schedule(PARTITION_AFTER_MS, () => nodes.partition(COORDINATOR, 'bank1'));
        },
        isFinished: () => !cluster.outcomes().includes('waits') && !cluster.outcomes().includes('nothing'),
        outcome: () => formatOutcome(cluster),
      };
    },
  },
};

function formatOutcome(cluster: CommitCluster): string {
  const outcomes = new Set(cluster.outcomes());
  if (outcomes.has('commit') && outcomes.has('abort')) return 'some have done it, and others have not';
  if (outcomes.has('waits')) return 'some wait, and don’t know for what';
  return outcomes.has('commit') ? 'all have done it' : 'none has done it';
}
