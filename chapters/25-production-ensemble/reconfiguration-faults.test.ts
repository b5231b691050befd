/** Ensembles that somebody changes all the time, while everything else goes wrong as well. */
import { expect, test } from 'vitest';
import { formatEnsembleDiagram } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, formatPlan } from '#simulator/cluster/ensemble/ensemble-plan.js';

const SEEDS = 20;

test('no promise is broken by a change, whatever goes wrong besides', async () => {
  let changes = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const run = await runEnsemblePlan(createEnsemblePlan(seed, { observerSource: 'either', reconfig: true }));
    const { violation, plan } = run;
    if (violation)
      expect.fail(
        `${violation.invariant} does not hold: ${violation.details}.\n${formatPlan(plan)}\n${formatEnsembleDiagram(run)}`,
      );
    changes += run.nemesis?.reconfigCount ?? 0;
  }
  expect(changes).toBeGreaterThan(5 * SEEDS);
});

test.each([
  [800160, 'the server that joins is in a later round than the voters'],
  [800335, 'the server that joins stands for election, and a voter has not heard of it'],
  [1003551, 'a server looks with a proposal that is overtaken'],
  [2000826, 'all whom a server takes for voters have lost their votes'],
])('seed %i: the ensemble comes to itself, though %s', async (seed) => {
  const { violation } = await runEnsemblePlan(createEnsemblePlan(seed, { observerSource: 'either', reconfig: true }));
  expect(violation).toBeNull();
});
