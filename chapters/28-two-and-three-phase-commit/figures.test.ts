/** Checks the figures in this chapter's text against the runs that it describes. */
import { expect, test } from 'vitest';
import {
  COORDINATOR,
  CommitCluster,
  type Outcome,
  type Protocol,
} from '#28-two-and-three-phase-commit/simulation/commit-cluster.js';
import { chapterText } from '#testing/harness/chapter-text.node.js';

const TEXT = chapterText(import.meta.dirname);
const LONG_MS = 20_000;

/** The participants' outcomes after the coordinator crashes at the given step, and again after it restarts. */
async function deathAfter(protocol: Protocol, steps: number): Promise<{ alone: Outcome[]; back: Outcome[] }> {
  const trial = new CommitCluster(protocol);
  const { nodes } = trial;
  nodes.crashAfter(COORDINATOR, steps);
  await trial.begin();
  await nodes.simulation.runFor(LONG_MS);
  const alone = trial.outcomes();
  await nodes.simulation.settle(nodes.restart(COORDINATOR));
  await nodes.simulation.runFor(LONG_MS);
  return { alone, back: trial.outcomes() };
}

async function rowsOf(protocol: Protocol, deaths: Readonly<Record<string, number>>): Promise<string[][]> {
  const rows: string[][] = [];
  for (const [when, steps] of Object.entries(deaths)) {
    const { alone, back } = await deathAfter(protocol, steps);
    expect(new Set(back).size).toBe(1);
    rows.push([when, ...alone, back[0] as string]);
  }
  return rows;
}

test('the message trace of one transaction', async () => {
  const trial = new CommitCluster('two phases');
  await trial.begin();
  await trial.nodes.simulation.runFor(1000);
  const told = trial.nodes.entries.map((entry) =>
    entry.kind === 'protocolMessage' ? `${entry.from} → ${entry.to}: ${entry.text}` : `${entry.machine} ${entry.text}`,
  );
  expect(TEXT.fenceAfter('This is the whole of it')).toEqual(told);
});

test('two-phase commit blocks when the coordinator crashes', async () => {
  const deaths = { 'it has asked all': 3, 'its decision is on its disk': 4, 'it has told `bank1`': 5 };
  expect(TEXT.table('| `w1` dies when | `bank1` | `bank2` | `ledger` | when `w1` is back |')).toEqual(
    await rowsOf('two phases', deaths),
  );
});

test('three-phase commit does not block when the coordinator crashes', async () => {
  const deaths = {
    'it has asked all': 3,
    'it has told `bank1` that all are ready': 4,
    'it has told all that they are': 6,
    'its decision is on its disk': 7,
  };
  expect(TEXT.table('| `w1` dies when | `bank1` | `bank2` | `ledger` | and later |')).toEqual(
    await rowsOf('three phases', deaths),
  );
});

test('the outcomes of a network partition at any moment', async () => {
  const counts: string[][] = [];
  for (const protocol of ['two phases', 'three phases'] as const) {
    const ends = { same: 0, waits: 0, split: 0 };
    for (let tenth = 0; tenth < 100; tenth++) {
      const trial = new CommitCluster(protocol);
      await trial.begin();
      await trial.nodes.simulation.runFor(tenth / 10);
      trial.nodes.partition(COORDINATOR, 'bank1');
      await trial.nodes.simulation.runFor(LONG_MS);
      const outcomes = new Set(trial.outcomes());
      // A participant that never received PREPARE has effectively aborted.
      if (outcomes.delete('nothing')) outcomes.add('abort');
      ends[outcomes.has('waits') ? 'waits' : outcomes.size > 1 ? 'split' : 'same']++;
    }
    counts.push([protocol, ...Object.values(ends).map(String)]);
  }
  expect(TEXT.table('| | all do the same | some wait | some have done it, others have not |')).toEqual(counts);
});
