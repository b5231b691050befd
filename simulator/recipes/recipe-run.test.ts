import { expect, test } from 'vitest';
import { RECIPE_NAMES } from '#simulator/recipes/models/recipe-models.js';
import { createRecipePlan } from '#simulator/recipes/recipe-plan.js';
import { countRecipeMarks, RECIPE_MARKS, runRecipePlan } from '#simulator/recipes/recipe-run.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

const SEEDS = (isExhaustive ? 30 : 4) * RECIPE_NAMES.length;

test('the recipes keep their promises under random faults, and the runs reach every recipe and hard case', async () => {
  const seen = new Set<string>();
  const working = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const run = await runRecipePlan(createRecipePlan(seed));
    expect(run.violation, `npm run sim -- --recipes --seed ${seed}`).toBeNull();
    const marks = countRecipeMarks(run);
    for (const [mark, times] of marks) if (times > 0) seen.add(mark);
    if ((marks.get('a call succeeded') ?? 0) > 20) working.add(run.plan.recipe);
  }
  expect([seen, working]).toEqual([new Set(RECIPE_MARKS), new Set(RECIPE_NAMES)]);
});

test('the same seed gives the same history', async () => {
  const linesOf = async (seed: number) => (await runRecipePlan(createRecipePlan(seed, 'Queue'))).history.lines;
  expect(await linesOf(1)).toEqual(await linesOf(1));
});
