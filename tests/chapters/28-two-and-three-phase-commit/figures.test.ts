/** Checks the figures in this chapter's text against the runs that it describes. */
import { expect, test } from 'vitest';
import {
  COORDINATOR,
  CommitCluster,
  type Outcome,
  type Protocol,
} from '#simulator/cluster/protocols/commit-cluster.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('28-two-and-three-phase-commit');
const LONG_MS = 20_000;

/** The participants' outcomes after the coordinator crashes at the given step, and again after it restarts. */
async function outcomesAfterCrash(
  protocol: Protocol,
  steps: number,
): Promise<{ whileDown: Outcome[]; afterRestart: Outcome[] }> {
  const cluster = new CommitCluster(protocol);
  const { nodes } = cluster;
  nodes.crashAfter(COORDINATOR, steps);
  await cluster.begin();
  await nodes.simulation.runFor(LONG_MS);
  const whileDown = cluster.outcomes();
  await nodes.simulation.settle(nodes.restart(COORDINATOR));
  await nodes.simulation.runFor(LONG_MS);
  return { whileDown, afterRestart: cluster.outcomes() };
}

async function rowsOf(protocol: Protocol, crashPoints: Readonly<Record<string, number>>): Promise<string[][]> {
  const rows: string[][] = [];
  for (const [crashPoint, steps] of Object.entries(crashPoints)) {
    const { whileDown, afterRestart } = await outcomesAfterCrash(protocol, steps);
    expect(new Set(afterRestart).size).toBe(1);
    rows.push([
      crashPoint,
      ...whileDown.map((outcome) => (outcome === 'waits' ? 'in doubt' : outcome)),
      afterRestart[0] as string,
    ]);
  }
  return rows;
}

test('the message trace of one transaction', async () => {
  const cluster = new CommitCluster('two phases');
  await cluster.begin();
  await cluster.nodes.simulation.runFor(1000);
  const trace = cluster.nodes.entries.map((entry) =>
    entry.kind === 'protocolMessage' ? `${entry.from} → ${entry.to}: ${entry.text}` : `${entry.machine} ${entry.text}`,
  );
  TEXT.hasFence('Here is a complete run', trace);
});

test('two-phase commit blocks when the coordinator crashes', async () => {
  const crashPoints = { 'sending every PREPARE': 3, 'logging the commit': 4, 'sending COMMIT to `bank1`': 5 };
  TEXT.hasTable(
    '| `w1` crashes after | `bank1` | `bank2` | `ledger` | Outcome once `w1` restarts |',
    await rowsOf('two phases', crashPoints),
  );
});

test('three-phase commit does not block when the coordinator crashes', async () => {
  const crashPoints = {
    'sending every PREPARE': 3,
    'sending READY to `bank1`': 4,
    'sending every READY': 6,
    'logging the commit': 7,
  };
  TEXT.hasTable(
    '| `w1` crashes after | `bank1` | `bank2` | `ledger` | Final outcome |',
    await rowsOf('three phases', crashPoints),
  );
});

test('the outcomes of a network partition at any moment', async () => {
  const counts: string[][] = [];
  for (const protocol of ['two phases', 'three phases'] as const) {
    const tally = { same: 0, waits: 0, split: 0 };
    for (let tenth = 0; tenth < 100; tenth++) {
      const cluster = new CommitCluster(protocol);
      await cluster.begin();
      await cluster.nodes.simulation.runFor(tenth / 10);
      cluster.nodes.partition(COORDINATOR, 'bank1');
      await cluster.nodes.simulation.runFor(LONG_MS);
      const outcomes = new Set(cluster.outcomes());
      // A participant that never received PREPARE has effectively aborted.
      if (outcomes.delete('nothing')) outcomes.add('abort');
      tally[outcomes.has('waits') ? 'waits' : outcomes.size > 1 ? 'split' : 'same']++;
    }
    counts.push([protocol === 'two phases' ? '2PC' : '3PC', ...Object.values(tally).map(String)]);
  }
  TEXT.hasTable('| Protocol | All agree | Some are blocked | Some commit and some abort |', counts);
});
