/** A night in which each new leader dies early: when does a write of an earlier one count? */

import type { CommitRule } from '#33-outlook/raft-server.js';
import { RaftCluster } from '#33-outlook/simulation/raft-cluster.js';
import type { ProtocolScenario } from '#simulator/player/protocol-run.js';

type Action = 'stand' | 'start' | 'kill' | 'pay batch=7' | 'pay batch=8';

/** Who does what, in milliseconds from the beginning. Who is not elected the first time tries again. */
const SCRIPT: readonly (readonly [atMs: number, name: string, action: Action])[] = [
  [0, 'zoo1', 'stand'],
  [20, 'zoo1', 'pay batch=7'],
  [40, 'zoo3', 'stand'],
  [60, 'zoo3', 'pay batch=8'],
  [80, 'zoo1', 'start'],
  [100, 'zoo1', 'stand'],
  [120, 'zoo1', 'stand'],
  [140, 'zoo1', 'kill'],
  [160, 'zoo3', 'start'],
  [180, 'zoo3', 'stand'],
  [200, 'zoo3', 'stand'],
  [220, 'zoo2', 'stand'],
];
const DURATION_MS = 240;

/** When the first two leaders die: with an entry on their own disks that nobody else has. By what each has done until then. */
const CRASH_POINTS: Readonly<Record<CommitRule, Readonly<Record<string, number>>>> = {
  'with one of the new term': { zoo1: 7, zoo3: 8 },
  'as soon as a majority has it': { zoo1: 6, zoo3: 10 },
};

export const earlierTerm: ProtocolScenario = {
  title: 'A write of an earlier leader',
  description:
    'zoo1 leads and is asked to pay batch=7, zoo3 leads after it and is asked to pay batch=8, and both die before anybody else has heard of it. Then zoo1 is back. What counts, and who may lead next?',
  choices: { 'an older write counts': ['with one of the new term', 'as soon as a majority has it'] },
  run(choice, seed) {
    const commitRule = choice('an older write counts') as CommitRule;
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
    };
  },
};

function applyAction(cluster: RaftCluster, name: string, action: Action): void {
  const server = cluster.server(name);
  if (action === 'start') {
    if (server === null) void cluster.nodes.restart(name);
  } else if (action === 'kill') cluster.nodes.crash(name);
  else if (action === 'stand') server?.startElection();
  else if (server?.leaderTerm) server.propose(action.replace('pay ', ''));
}

function formatOutcome({ confirmed, lost }: RaftCluster): string {
  const payments = [...confirmed].filter((value) => value.startsWith('batch='));
  if (lost.length > 0) return `w1 was told that ${lost.join(' and ')} is paid, and it is gone`;
  return payments.length > 0 ? `${payments.join(' and ')} is paid, and stays so` : 'w1 was told nothing';
}
