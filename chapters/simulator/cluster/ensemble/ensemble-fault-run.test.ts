import { expect, test } from 'vitest';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createSwarmPlan } from '#simulator/cluster/ensemble/swarm-plan.js';

/** Only a few seeds; coverage-marks.test.ts runs many more. */
test('every invariant holds under random faults', async () => {
  for (let seed = 101; seed <= 106; seed++) expect((await runEnsemblePlan(createSwarmPlan(seed))).violation).toBeNull();
});

test('the same seed gives the same run', async () => {
  const textOf = async (seed: number): Promise<string> =>
    (await runEnsemblePlan(createSwarmPlan(seed))).transcript.text();
  const first = await textOf(9);
  expect(await textOf(9)).toBe(first);
  expect(await textOf(10)).not.toBe(first);
});
