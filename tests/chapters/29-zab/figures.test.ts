/** Checks the chapter's figures against the simulated runs that they describe. */
import { expect, test } from 'vitest';
import { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { leaderCrash } from '#simulator/scenarios/29-zab/leader-crash.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('29-zab');
/** The number of runs that the page shows. */
const SEEDS = 100;

test("the client's result and the write's fate when the leader crashes", async () => {
  const cases = ['Success, write committed', 'Success, write discarded', 'ConnectionLoss, write committed'];
  cases.push('ConnectionLoss, write discarded');
  const rows: string[][] = [];
  for (const after of [...(leaderCrash.choices?.['crashes after'] ?? [])].sort()) {
    const outcomes: (string | null)[] = [];
    for (let seed = 0; seed < SEEDS; seed++) {
      outcomes.push((await EnsembleRun.of(leaderCrash, { seed, choices: { 'crashes after': after } })).outcome);
    }
    const counts = cases.map((each) => outcomes.filter((outcome) => outcome === each).length);
    expect(counts.reduce((sum, count) => sum + count)).toBe(SEEDS);
    rows.push([after, ...counts.map(String)]);
  }
  TEXT.hasTable(`| \`zoo3\` crashes after | ${cases.join(' | ')} |`, rows);
  const afterSix = rows[3]?.slice(1).map(Number) as [number, number, number, number];
  TEXT.says`In ${afterSix[2]} of those runs`;
  expect(Math.min(afterSix[0], afterSix[2], afterSix[3])).toBe(afterSix[3]);
  expect(Math.max(...afterSix)).toBe(afterSix[2]);
  expect(TEXT.answerTo('Which outcome is the most frequent')).toBe(
    'w1 gets ConnectionLoss, and the write is committed',
  );
});
