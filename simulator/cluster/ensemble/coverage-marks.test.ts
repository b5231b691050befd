import { expect, test } from 'vitest';
import { COVERAGE_MARKS, countCoverageMarks } from '#simulator/cluster/ensemble/coverage-marks.js';
import { formatEnsembleDiagram } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import { runEnsemblePlan, shrinkEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, type EnsemblePlan, formatPlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { createSwarmPlan } from '#simulator/cluster/ensemble/swarm-plan.js';
import { proves } from '#tests/harness/proves.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

const SEEDS = 120;
/** The last test runs further ones until it has seen every mark. */
const PLANS_IN_CI = 60;
/** Few seeds leave a deposed leader anything to propose. This one expires the sessions that it no longer hears of. */
const DEPOSED_LEADER: EnsemblePlan = {
  ...createEnsemblePlan(1, {
    participants: 3,
    clients: 3,
    script: [{ kind: 'deserted leader', atMs: 4000, forMs: 4000 }],
  }),
  network: 'normal',
  disks: 'fast',
  features: ['short sessions'],
};

const PLANS = [DEPOSED_LEADER, ...Array.from({ length: SEEDS }, (_, index) => createSwarmPlan(index + 1))];
const seen = new Set<string>();
const passed = new Set<EnsemblePlan>();

async function check(each: EnsemblePlan) {
  const run = await runEnsemblePlan(each);
  if (run.violation) {
    const { plan, violation } = await shrinkEnsemblePlan(run);
    expect.fail(
      `Invariant ${violation?.invariant} violated: ${violation?.details}.\n${formatPlan(plan)}\n${formatEnsembleDiagram(run)}`,
    );
  }
  for (const [mark, times] of countCoverageMarks(run)) if (times > 0) seen.add(mark);
  passed.add(each);
}

// One test each, because on a slow machine they would together be taken for a hang.
test.each(PLANS.slice(0, isExhaustive ? undefined : PLANS_IN_CI))(
  'every invariant holds under the faults of plan %#',
  (plan) => check(plan),
);

test('the plans reach every coverage mark', async () => {
  proves('ZB-07', 'ZB-15', 'SY-14');
  const unseen = () => COVERAGE_MARKS.filter((mark) => !seen.has(mark));
  for (const plan of PLANS) if (unseen().length > 0 && !passed.has(plan)) await check(plan);
  expect(unseen()).toEqual([]);
});
