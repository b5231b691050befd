/** Runs seeds of the simulator with one mutant active at a time. It is bundled with the instrumented files. */
import { parentPort } from 'node:worker_threads';
import { runEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createSwarmPlan } from '#simulator/cluster/ensemble/swarm-plan.js';

export interface Trial {
  /** Undefined for the original code. */
  readonly mutant: string | undefined;
  readonly seed: number;
}

export interface TrialResult {
  readonly violated: string | null;
  /** The mutants whose code ran. */
  readonly reached: readonly string[];
}

interface StrykerState {
  activeMutant: string | undefined;
  currentTestId: string;
  readonly mutantCoverage: { readonly perTest: Record<string, object> };
}

const stryker = Reflect.get(globalThis, '__stryker__') as StrykerState;

parentPort?.on('message', async ({ mutant, seed }: Trial) => {
  const hits = {};
  stryker.activeMutant = mutant;
  stryker.currentTestId = 'trial';
  stryker.mutantCoverage.perTest.trial = hits;
  const { violation } = await runEnsemblePlan(createSwarmPlan(seed));
  parentPort?.postMessage({ violated: violation?.invariant ?? null, reached: Object.keys(hits) } satisfies TrialResult);
});
