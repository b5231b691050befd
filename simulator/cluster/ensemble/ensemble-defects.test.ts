import { expect, test } from 'vitest';
import { findViolation } from '#simulator/cluster/ensemble/defect-injection.js';
import { ENSEMBLE_DEFECTS } from '#simulator/cluster/ensemble/ensemble-defects.js';
import { formatEnsembleDiagram } from '#simulator/cluster/ensemble/ensemble-diagram.js';
import { runEnsemblePlan, shrinkEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, type EnsembleFault, formatPlan } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { SESSION_DEFECTS } from '#simulator/cluster/ensemble/session-defects.js';

test.each([...ENSEMBLE_DEFECTS, ...SESSION_DEFECTS])(
  'the simulation catches servers that assume: $assumption',
  async (defect) => {
    const run = await findViolation(defect);
    expect(defect.caughtBy).toContain(run?.violation?.invariant);
    // Correct servers pass the same plan, so the defect caused the violation.
    expect(run && (await runEnsemblePlan(run.plan)).violation).toBeNull();
  },
);

test('a run that violates an invariant is shrunk and drawn as a diagram', async () => {
  const defect = ENSEMBLE_DEFECTS.find(({ assumption }) => assumption.startsWith('A proposal that was sent to all'));
  const script: EnsembleFault[] = [
    { kind: 'slow disk', server: 1, atMs: 1000, forMs: 2000 },
    { kind: 'isolate the leader', atMs: 3000, forMs: 6000 },
    { kind: 'lost connections', atMs: 5000, forMs: 0 },
  ];
  const plan = {
    ...createEnsemblePlan(1, { script }),
    network: 'normal',
    disks: 'slow',
    durationMs: 10_000,
  } as const;
  const failed = await runEnsemblePlan(plan, defect?.roles);
  expect(failed.violation?.invariant).toBe('a-quorum-of-disks-holds-every-commit');
  const smallest = await shrinkEnsemblePlan(failed, defect?.roles);
  expect(smallest.violation?.invariant).toBe('a-quorum-of-disks-holds-every-commit');
  expect(smallest.plan).toMatchObject({ participants: 3, clients: 1, network: 'ideal', disks: 'fast' });
  // The disks give this defect away without any fault.
  expect(formatPlan(failed.plan)).toMatch(/\n +3000 ms: the leader is isolated/);
  expect(formatPlan(smallest.plan)).toMatch(
    /^seed \d+: 3 servers, 1 client, ideal network, fast disks, rare snapshots\s*$/,
  );
  expect(formatEnsembleDiagram(smallest)).toMatch(
    /^ +ms +zoo1 +zoo2 +zoo3\n[\s\S]* leads in epoch 1, at 0\.0 [\s\S]* logged 1\.\d+, applied 1\.\d+/,
  );
});
