import { defineConfig } from 'vitest/config';

/** Only reports hangs. It is too long for a slow machine to hit. */
const GUARD_MS = 300_000;

export default defineConfig({
  test: {
    root: import.meta.dirname,
    include: ['test/**/*.test.ts'],
    testTimeout: GUARD_MS,
    hookTimeout: GUARD_MS,
    expect: { poll: { timeout: GUARD_MS } },
    // The tests share two cores with the browser that they drive.
    fileParallelism: false,
  },
});
