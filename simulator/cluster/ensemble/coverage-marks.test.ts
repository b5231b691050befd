import { expect, test } from 'vitest';
import { COVERAGE_MARKS, countCoverageMarks } from '#simulator/cluster/ensemble/coverage-marks.js';
import { formatEnsembleDiagram } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import { runEnsemblePlan, shrinkEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { formatPlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { createSwarmPlan } from '#simulator/cluster/ensemble/swarm-plan.js';
import { proves } from '#tests/harness/proves.js';

const SEEDS = 120;

test('every invariant holds under any faults, and the runs reach every coverage mark', async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const run = await runEnsemblePlan(createSwarmPlan(seed));
    if (run.violation) {
      const { plan, violation } = await shrinkEnsemblePlan(run);
      expect.fail(
        `Invariant ${violation?.invariant} violated: ${violation?.details}.\n${formatPlan(plan)}\n${formatEnsembleDiagram(run)}`,
      );
    }
    for (const [mark, times] of countCoverageMarks(run)) if (times > 0) seen.add(mark);
  }
  expect(COVERAGE_MARKS.filter((mark) => !seen.has(mark))).toEqual([]);
  proves('ZB-07', 'ZB-15', 'SY-14');
});
