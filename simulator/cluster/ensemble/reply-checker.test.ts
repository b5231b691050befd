import { expect, onTestFinished, test, vi } from 'vitest';
import { SessionSecret } from '#07-standalone-startup/connection/session-secret.js';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, type EnsembleFault } from '#simulator/cluster/ensemble/ensemble-plan.js';

const SCRIPT: readonly EnsembleFault[] = [{ kind: 'crash', server: 1, atMs: 2500, forMs: 200 }];

test.each<[string, () => unknown, string | undefined]>([
  ['keeps its secret', () => {}, undefined],
  [
    "sends Apache's passwords",
    () => vi.spyOn(SessionSecret.prototype, 'mask').mockImplementation((response) => response),
    'only-an-ensemble-issues-public-passwords',
  ],
  [
    'loses its secret in a crash',
    () => vi.spyOn(SessionSecret.prototype, 'persist').mockImplementation(() => {}),
    'expired-sessions-are-closed',
  ],
])('the checker of replies, on a standalone server that %s', async (_, plant, invariant) => {
  plant();
  onTestFinished(() => void vi.restoreAllMocks());
  const plan = createEnsemblePlan(1, { participants: 1, observers: 0, clients: 1, script: SCRIPT });
  const { violation } = await runEnsemblePlan({ ...plan, features: ['standalone'], durationMs: 5000 });
  expect(violation?.invariant).toBe(invariant);
});
