/** Simulates ensembles that are reconfigured continually while faults are injected. */
import { expect, test } from 'vitest';
import { formatEnsembleDiagram } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, formatPlan } from '#simulator/cluster/ensemble/ensemble-plan.js';

const SEEDS = 20;

test('reconfiguration violates no invariant under random faults', async () => {
  let changes = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const run = await runEnsemblePlan(createEnsemblePlan(seed, { observerSource: 'either', reconfig: true }));
    const { violation, plan } = run;
    if (violation)
      expect.fail(
        `Invariant ${violation.invariant} violated: ${violation.details}.\n${formatPlan(plan)}\n${formatEnsembleDiagram(run)}`,
      );
    changes += run.nemesis?.reconfigCount ?? 0;
  }
  expect(changes).toBeGreaterThan(5 * SEEDS);
});

test.each([
  [800160, 'the joining server is in a later round than the voters'],
  [800335, 'the joining server is a candidate, but a voter does not know it'],
  [1003551, 'a looking server has a superseded proposal'],
  [2000826, 'all the voters that a server knows have become non-voters'],
])('seed %i: the ensemble recovers although %s', async (seed) => {
  const { violation } = await runEnsemblePlan(createEnsemblePlan(seed, { observerSource: 'either', reconfig: true }));
  expect(violation).toBeNull();
});
