import { defineConfig } from 'vitest/config';

/**
 * No deadline that a slow machine could miss: only there so that a hang is reported. The guards within a test, which know
 * what was waited for, speak first: they have a third of it.
 */
const GUARD_MS = 180_000;

export default defineConfig({
  test: {
    include: ['chapters/**/*.test.ts', 'bench/**/*.test.ts', 'scripts/**/*.test.ts', 'labs/runner/**/*.test.ts'],
    globalSetup: 'chapters/testing/global-setup.node.ts',
    testTimeout: GUARD_MS,
    hookTimeout: GUARD_MS,
    // By default one processor has nothing to do; of two, that is half of them.
    maxWorkers: '100%',
  },
});
