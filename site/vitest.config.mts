import { defineConfig } from 'vitest/config';

/** Only reports hangs. It is too long for a slow machine to hit. */
const GUARD_MS = 300_000;

export default defineConfig(({ mode }) => ({
  test: {
    root: import.meta.dirname,
    include: [mode === 'browsers' ? 'test/browsers/*.test.ts' : 'test/*.test.ts'],
    setupFiles: '../tests/harness/file-setup.node.ts',
    reporters: ['default', '../tests/harness/cpu-reporter.node.ts'],
    testTimeout: GUARD_MS,
    hookTimeout: GUARD_MS,
    expect: { poll: { timeout: GUARD_MS } },
    // A worker and its browser take turns, so together they use about one core.
    maxWorkers: '100%',
  },
}));
