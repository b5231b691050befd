/** Runs the steps of a plan and keeps a checkpoint, so that a failure or an interruption loses only one step. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Progress } from '../interleave.node.js';
import type { BenchResults, PageStep } from '../results.js';

export interface StepRunner {
  readonly checkpointPath: string;
  /** Identifies the code under test, so that a run never mixes two builds. */
  readonly buildId: string;
  readonly isResuming: boolean;
  readonly progress: Progress;
  measure(args: string): Promise<BenchResults>;
}

interface Checkpoint {
  readonly buildId: string;
  readonly plan: readonly string[];
  readonly steps: PageStep[];
}

/**
 * @returns the steps that succeeded, in the order of the plan
 * @throws {Error} (as a rejection) if there is no matching run to resume
 */
export async function runSteps(plan: readonly string[], runner: StepRunner): Promise<PageStep[]> {
  const { checkpointPath, buildId, isResuming, progress } = runner;
  const checkpoint: Checkpoint = isResuming ? readCheckpoint(plan, runner) : { buildId, plan, steps: [] };
  const stepFor = (args: string): PageStep | undefined => checkpoint.steps.find((step) => step.args === args);
  const startMs = performance.now();
  for (const [index, args] of plan.entries()) {
    if (stepFor(args)) continue;
    const title = `step ${index + 1} of ${plan.length}`;
    progress(`${title}, after ${((performance.now() - startMs) / 60_000).toFixed(1)} min: ${args}`);
    try {
      checkpoint.steps.push({ args, results: await runner.measure(args) });
    } catch (error) {
      progress(`${title} failed: ${(error as Error).message}`);
    }
    mkdirSync(dirname(checkpointPath), { recursive: true });
    writeFileSync(`${checkpointPath}.tmp`, JSON.stringify(checkpoint));
    renameSync(`${checkpointPath}.tmp`, checkpointPath);
  }
  return plan.flatMap((args) => stepFor(args) ?? []);
}

function readCheckpoint(plan: readonly string[], { checkpointPath, buildId }: StepRunner): Checkpoint {
  if (!existsSync(checkpointPath)) throw new Error('there is no run to resume; leave out --resume');
  const checkpoint = JSON.parse(readFileSync(checkpointPath, 'utf8')) as Checkpoint;
  if (checkpoint.buildId !== buildId) throw new Error('the last run measured another build; leave out --resume');
  if (checkpoint.plan.join() !== plan.join()) {
    throw new Error('the last run had other options; repeat them, or leave out --resume');
  }
  return checkpoint;
}
