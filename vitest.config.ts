import { availableParallelism } from 'node:os';
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config';
import { LongFirstSequencer, TEST_FILES, testFilesOf } from './scripts/test-files.node.js';
import { isExhaustive } from './tests/harness/test-seed.node.js';

/**
 * Only reports hangs, so even a slow machine stays far below it. Timeouts inside a test, which can say what they were
 * waiting for, are shorter and fire first. In the exhaustive run, a test can have many times as much work.
 */
const GUARD_MS = isExhaustive ? 3_600_000 : 300_000;

/**
 * Node.js loads the implementation itself, because code that Vite has rewritten takes a third more CPU time. Watch mode and
 * coverage see only what Vite loads.
 */
const isSingleRun = process.argv.includes('run') && !process.argv.includes('--coverage');
const ROOT_PATTERN = import.meta.dirname.replaceAll('\\', '/').replace(/\W/g, '\\$&');
const LOADED_BY_NODE = new RegExp(`^${ROOT_PATTERN}/(chapters|simulator)/(?!.*\\.test\\.ts)`);

/** Vitest does not pass `--exclude` on to projects. */
const inheritCliExclude: Plugin = {
  name: 'inherit-cli-exclude',
  configureVitest({ vitest, project }) {
    const excluded: string[] = Reflect.get(vitest.config, 'cliExclude') ?? [];
    project.config.exclude.push(...excluded);
  },
};

function project(test: NonNullable<TestProjectInlineConfiguration['test']>): TestProjectInlineConfiguration {
  return {
    plugins: [inheritCliExclude],
    test: {
      setupFiles: 'tests/harness/file-setup.node.ts',
      testTimeout: GUARD_MS,
      hookTimeout: GUARD_MS,
      env: { NODE_ENV: 'test' },
      // No core is free, so the collector's helper threads would only add CPU time.
      execArgv: ['--single-threaded-gc'],
      server: { deps: { external: isSingleRun && test.name !== 'mocking' ? [LOADED_BY_NODE] : [] } },
      ...test,
    },
  };
}

const isolated = testFilesOf('isolated', import.meta.dirname);
const mocking = testFilesOf('mocking', import.meta.dirname);
const servers = testFilesOf('servers', import.meta.dirname);

export default defineConfig({
  test: {
    globalSetup: 'tests/harness/global-setup.node.ts',
    // Many files spend most of their time waiting for other processes, so one worker per core would leave cores idle.
    maxWorkers: availableParallelism() + 2,
    sequence: { sequencer: LongFirstSequencer },
    projects: [
      project({ name: 'isolated', include: isolated }),
      project({ name: 'mocking', include: mocking }),
      project({ name: 'servers', include: servers, isolate: false }),
      project({
        name: 'shared',
        include: [TEST_FILES],
        exclude: [...isolated, ...mocking, ...servers],
        isolate: false,
      }),
    ],
  },
});
