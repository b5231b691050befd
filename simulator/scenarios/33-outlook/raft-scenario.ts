/** Scenario: successive Raft leaders crash early, which shows when an entry from an earlier term may be committed. */

import type { CommitRule } from '#33-outlook/raft-server.js';
import { RaftCluster } from '#simulator/cluster/protocols/raft-cluster.js';
import type { ProtocolStory } from '#simulator/player/story/protocol/narrator.js';
import { raftPlan } from '#simulator/player/story/protocol/raft.js';

type Action = 'campaign' | 'start' | 'kill' | 'pay batch=7' | 'pay batch=8';

/** The timeline, in milliseconds from the start. A server campaigns only while there is no leader. */
const SCRIPT: readonly (readonly [atMs: number, name: string, action: Action])[] = [
  [0, 'zoo1', 'campaign'],
  [20, 'zoo1', 'pay batch=7'],
  [40, 'zoo3', 'campaign'],
  [60, 'zoo3', 'pay batch=8'],
  [80, 'zoo1', 'start'],
  [100, 'zoo1', 'campaign'],
  [120, 'zoo1', 'campaign'],
  [140, 'zoo1', 'kill'],
  [160, 'zoo3', 'start'],
  [180, 'zoo3', 'campaign'],
  [200, 'zoo3', 'campaign'],
  [220, 'zoo2', 'campaign'],
];
const DURATION_MS = 240;

/**
 * After how many actions the first two leaders crash: just after each has persisted an entry that no other server has.
 */
const CRASH_POINTS: Readonly<Record<CommitRule, Readonly<Record<string, number>>>> = {
  'with an entry of the current term': { zoo1: 7, zoo3: 8 },
  'as soon as a majority has it': { zoo1: 6, zoo3: 10 },
};

export const earlierTerm: ProtocolStory = {
  title: 'Committing an entry from an earlier term',
  description:
    'zoo1 is the leader and logs batch=7. Then zoo3 becomes the leader and logs an entry of its own. Each crashes before replicating its entry, and then zoo1 returns. Which entry is committed, and which server can be elected next?',
  choices: { 'an older entry commits': ['with an entry of the current term', 'as soon as a majority has it'] },
  run(choice, seed) {
    const commitRule = choice('an older entry commits') as CommitRule;
    const cluster = new RaftCluster({ commitRule, seed });
    const { nodes } = cluster;
    let startMs = 0;
    return {
      nodes,
      async start() {
        for (const [name, actions] of Object.entries(CRASH_POINTS[commitRule])) nodes.crashAfter(name, actions);
        await nodes.start();
        startMs = nodes.simulation.nowMs;
        for (const [atMs, name, action] of SCRIPT)
          nodes.simulation.schedule(atMs, () => applyAction(cluster, name, action));
      },
      isFinished: () => nodes.simulation.nowMs >= startMs + DURATION_MS,
      outcome: () => formatOutcome(cluster),
      acknowledged: () => paymentsOf(cluster),
    };
  },
  story: raftPlan,
};

function applyAction(cluster: RaftCluster, name: string, action: Action): void {
  const server = cluster.server(name);
  if (action === 'start') {
    if (server === null) void cluster.nodes.restart(name);
  } else if (action === 'kill') cluster.nodes.crash(name);
  else if (action === 'campaign') {
    if (!cluster.servers.some((other) => cluster.server(other)?.leaderTerm)) server?.startElection();
  } else if (server?.leaderTerm) server.propose(action.replace('pay ', ''));
}

const paymentsOf = ({ confirmed }: RaftCluster): string[] =>
  [...confirmed].filter((value) => value.startsWith('batch='));

function formatOutcome(cluster: RaftCluster): string {
  const { lost } = cluster;
  const payments = paymentsOf(cluster);
  if (lost.length > 0) return `${lost.join(' and ')} was acknowledged to w1 and then lost`;
  return payments.length > 0
    ? `${payments.join(' and ')} was acknowledged and is still in the log`
    : 'no write was acknowledged';
}
