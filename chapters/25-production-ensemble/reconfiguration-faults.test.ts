/** Ensembles that somebody changes all the time, while everything else goes wrong as well. */
import { expect, test } from 'vitest';
import { ensemblePicture } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { makeEnsemblePlan, planText } from '#simulator/cluster/ensemble/ensemble-plan.js';

const SEEDS = 20;

test('no promise is broken by a change, whatever goes wrong besides', async () => {
  let changes = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const run = await runEnsemblePlan(makeEnsemblePlan(seed, { observed: 'either', changes: true }));
    const { breach, plan } = run;
    if (breach)
      expect.fail(`${breach.promise} does not hold: ${breach.story}.\n${planText(plan)}\n${ensemblePicture(run)}`);
    changes += run.operator?.changes ?? 0;
  }
  expect(changes).toBeGreaterThan(5 * SEEDS);
});

test.each([
  [800160, 'the server that joins is in a later round than the voters'],
  [800335, 'the server that joins stands for election, and a voter has not heard of it'],
  [1003551, 'a server looks with a proposal that is overtaken'],
  [2000826, 'all whom a server takes for voters have lost their votes'],
])('seed %i: the ensemble comes to itself, though %s', async (seed) => {
  const { breach } = await runEnsemblePlan(makeEnsemblePlan(seed, { observed: 'either', changes: true }));
  expect(breach).toBeNull();
});
