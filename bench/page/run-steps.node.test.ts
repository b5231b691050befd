import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { sampleRun } from '../saved/sample-runs.js';
import { runSteps, type StepRunner } from './run-steps.node.js';

const PLAN = ['get', 'set', 'lock'];

function runnerThatFailsSet(): StepRunner {
  const dir = mkdtempSync(join(tmpdir(), 'zoowalk-bench-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return {
    checkpointPath: join(dir, 'checkpoint.json'),
    buildId: 'one',
    isResuming: false,
    progress() {},
    measure: async (args) => (args === 'set' ? Promise.reject(new Error('no reply')) : sampleRun({})),
  };
}

test('a failed step does not stop the others, and resuming repeats only that step', async () => {
  const runner = runnerThatFailsSet();
  expect((await runSteps(PLAN, runner)).map(({ args }) => args)).toEqual(['get', 'lock']);
  const measure = vi.fn(async () => sampleRun({}));
  expect((await runSteps(PLAN, { ...runner, isResuming: true, measure })).map(({ args }) => args)).toEqual(PLAN);
  expect(measure.mock.calls).toEqual([['set']]);
});

test('only a run of the same build and plan can be resumed', async () => {
  const runner = runnerThatFailsSet();
  const resuming = { ...runner, isResuming: true };
  await expect(runSteps(PLAN, resuming)).rejects.toThrow('no run to resume');
  await runSteps(PLAN, runner);
  await expect(runSteps(PLAN, { ...resuming, buildId: 'two' })).rejects.toThrow('another build');
  await expect(runSteps(['get'], resuming)).rejects.toThrow('other options');
});
