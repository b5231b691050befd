import { expect, onTestFinished, test, vi } from 'vitest';
import { EmptyVoter } from '#15-fast-leader-election/extensions/empty-voter.js';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, type EnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';

const PLAN: EnsemblePlan = {
  ...createEnsemblePlan(1, { participants: 3, observers: 0, clients: 1 }),
  network: 'normal',
  disks: 'fast',
  durationMs: 8000,
  faults: [
    { kind: 'crash', server: 1, atMs: 1500, forMs: 2500 },
    { kind: 'crash', server: 3, atMs: 4000, forMs: 3000 },
    { kind: 'wiped disk', server: 2, atMs: 4000, forMs: 0 },
  ],
};

test('the simulation catches an empty server that votes like any other', async () => {
  expect((await runEnsemblePlan(PLAN)).violation).toBeNull();
  const spy = vi.spyOn(EmptyVoter.prototype, 'isRestricted').mockReturnValue(false);
  onTestFinished(() => spy.mockRestore());
  expect((await runEnsemblePlan(PLAN)).violation?.invariant).toBe('an-empty-server-elects-no-stale-leader');
});
