/** Checks the chapter's figures against the simulated runs that they describe. */
import { expect, test } from 'vitest';
import { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { leaderCrash } from '#simulator/scenarios/29-zab/leader-crash.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

const TEXT = chapterText('29-zab');
/** The number of runs that the page shows. */
const SEEDS = 100;

test("the client's result and the write's fate when the leader crashes", async () => {
  const cases = ['Success, write committed', 'Success, write discarded', 'ConnectionLoss, write committed'];
  cases.push('ConnectionLoss, write discarded');
  const countsByDelay = new Map<string, number[]>();
  for (const after of leaderCrash.choices?.['crashes after'] ?? []) {
    const outcomes: (string | null)[] = [];
    // The text counts the runs of only one delay.
    const seeds = isExhaustive || after === '6 ms' ? SEEDS : 10;
    for (let seed = 0; seed < seeds; seed++) {
      outcomes.push((await EnsembleRun.of(leaderCrash, { seed, choices: { 'crashes after': after } })).outcome);
    }
    const counts = cases.map((each) => outcomes.filter((outcome) => outcome === each).length);
    expect(counts.reduce((sum, count) => sum + count)).toBe(seeds);
    countsByDelay.set(after, counts);
  }
  const occurs = cases.map((_, index) => [...countsByDelay.values()].some((counts) => counts[index] !== 0));
  expect(occurs).toEqual([true, false, true, true]);
  const [succeeded = 0, , survivedError = 0] = countsByDelay.get('6 ms') ?? [];
  TEXT.says`In ${survivedError} of those runs`;
  TEXT.says`In the other ${succeeded}, it gets its reply`;
  expect(succeeded + survivedError).toBe(SEEDS);
  expect(survivedError).toBeGreaterThan(succeeded);
  expect(TEXT.answerTo('Which outcome is the most frequent')).toBe(
    'w1 gets ConnectionLoss, and the write is committed',
  );
});
