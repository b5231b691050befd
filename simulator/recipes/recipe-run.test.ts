import { describe, expect, test } from 'vitest';
import { RECIPE_NAMES } from '#simulator/recipes/models/recipe-models.js';
import { createRecipePlan } from '#simulator/recipes/recipe-plan.js';
import { countRecipeMarks, RECIPE_MARKS, runRecipePlan } from '#simulator/recipes/recipe-run.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

const SEEDS = (isExhaustive ? 30 : 4) * RECIPE_NAMES.length;

describe('under random faults', () => {
  const seen = new Set<string>();
  const working = new Set<string>();

  // In one test, the exhaustive run's seeds would outlast the time limit on a busy machine.
  test.each(Array.from({ length: SEEDS }, (_, index) => index + 1))(
    'a recipe keeps its promises with seed %i',
    async (seed) => {
      const run = await runRecipePlan(createRecipePlan(seed));
      expect(run.violation, `npm run sim -- --recipes --seed ${seed}`).toBeNull();
      const marks = countRecipeMarks(run);
      for (const [mark, times] of marks) if (times > 0) seen.add(mark);
      if ((marks.get('a call succeeded') ?? 0) > 20) working.add(run.plan.recipe);
    },
  );

  test('the runs above reach every recipe and every hard case', () => {
    expect([seen, working]).toEqual([new Set(RECIPE_MARKS), new Set(RECIPE_NAMES)]);
  });
});

test('the same seed gives the same history', async () => {
  const linesOf = async (seed: number) => (await runRecipePlan(createRecipePlan(seed, 'Queue'))).history.lines;
  expect(await linesOf(1)).toEqual(await linesOf(1));
});
