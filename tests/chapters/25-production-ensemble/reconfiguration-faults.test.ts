/** Runs in which a reconfiguration leaves an election in a rare state. coverage-marks.test.ts has the random search. */
import { expect, test } from 'vitest';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';

test.each([
  [800160, 'the joining server is in a later round than the voters'],
  [800335, 'the joining server is a candidate, but a voter does not know it'],
  [1003551, 'a looking server has a superseded proposal'],
  [2000826, 'all the voters that a server knows have become non-voters'],
])('seed %i: the ensemble recovers although %s', async (seed) => {
  const { violation } = await runEnsemblePlan(createEnsemblePlan(seed, { observerSource: 'either', reconfig: true }));
  expect(violation).toBeNull();
});
