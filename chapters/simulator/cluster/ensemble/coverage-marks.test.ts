import { expect, test } from 'vitest';
import { SITUATIONS, situationsOf } from '#simulator/cluster/ensemble/coverage-marks.js';
import { ensemblePicture } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import { runEnsemblePlan, shrinkEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { makeEnsemblePlan, planText } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { proves } from '#testing/harness/proves.js';

const SEEDS = 60;

test('every promise is kept, whatever goes wrong, and everything that could be difficult was', async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const run = await runEnsemblePlan(makeEnsemblePlan(seed, { observed: 'either' }));
    if (run.breach) {
      const { plan, breach } = await shrinkEnsemblePlan(run);
      expect.fail(`${breach?.promise} does not hold: ${breach?.story}.\n${planText(plan)}\n${ensemblePicture(run)}`);
    }
    for (const [situation, times] of situationsOf(run)) if (times > 0) seen.add(situation);
  }
  expect(SITUATIONS.filter((situation) => !seen.has(situation))).toEqual([]);
  proves('ZB-07', 'ZB-15', 'SY-14');
});
