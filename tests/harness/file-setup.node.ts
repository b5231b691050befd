/** Runs before each test file: seeds fast-check, and measures the file's CPU time for cpu-reporter.node.ts. */
import * as fc from 'fast-check';
import { afterAll, TestRunner } from 'vitest';
// Imported for its augmentation of Vitest's TaskMeta.
import type {} from '#tests/harness/cpu-reporter.node.js';
import { testSeed } from '#tests/harness/test-seed.node.js';
import { endedChildrenCpuSeconds } from '#tests/processes/process-stat.node.js';

fc.configureGlobal({ seed: testSeed });

const startSeconds = cpuSeconds();
const { file } = TestRunner.getCurrentSuite();
afterAll(() => {
  file.meta.cpuSeconds = cpuSeconds() - startSeconds;
});

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6 + (endedChildrenCpuSeconds() ?? 0);
}
