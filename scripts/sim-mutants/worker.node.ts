/** Runs seeds of the simulator with one mutant active. It is bundled with the instrumented files. */
import { parentPort } from 'node:worker_threads';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createSwarmPlan } from '#simulator/cluster/ensemble/swarm-plan.js';

export interface TrialResult {
  readonly violated: string | null;
  /** The mutants whose code ran, in this trial or while the files were loaded. */
  readonly reached: readonly string[];
}

interface StrykerState {
  currentTestId: string;
  readonly mutantCoverage: { readonly static: object; readonly perTest: Record<string, object> };
}

const stryker = Reflect.get(globalThis, '__stryker__') as StrykerState;

parentPort?.on('message', async (seed: number) => {
  const hits = { ...stryker.mutantCoverage.static };
  stryker.currentTestId = 'trial';
  stryker.mutantCoverage.perTest.trial = hits;
  const { violation } = await runEnsemblePlan(createSwarmPlan(seed));
  parentPort?.postMessage({ violated: violation?.invariant ?? null, reached: Object.keys(hits) } satisfies TrialResult);
});
