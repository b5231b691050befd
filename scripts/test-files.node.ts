/** Decides which test files can share a process, and in which order Vitest runs the files. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { globSync } from 'tinyglobby';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { longTests } from './long-tests.js';

export const TEST_FILES: string = '{chapters,simulator,tests,bench,scripts,traces,labs/runner}/**/*.test.ts';

/** The Vitest projects, in the order in which they run. Files share processes only within a group. */
const TEST_GROUPS = ['isolated', 'mocking', 'servers', 'shared'] as const;
export type TestGroup = (typeof TEST_GROUPS)[number];

/** Only a module that Vite has loaded can be replaced, or have its exports replaced. */
const MOCKS_MODULES = /\bvi\.(?:mock|doMock|resetModules)\(|import \* as (\w+) .*\bvi\.spyOn\(\1\b/s;
const SERVER_HARNESS = /['"]#tests\/harness\/describe-(?:servers|server-processes)\.js['"]/;
const SIMULATES_OR_MOCKS = /['"]#simulator\/(?!world\/seeded-random)|-fixture\.js|\bvi\./;

/** Imports that lead to real sockets, timers or processes. `chapter-text`, `facts` and `test-seed` have none. */
const REAL_IO_IMPORTS: readonly RegExp[] = [
  /['"](?!#tests\/harness\/(?:chapter-text|facts|test-seed)\.)[^'"\s]+\.node\.js['"]/,
  SERVER_HARNESS,
  /['"]node:(?:child_process|dgram|dns|https?|net|timers|tls|worker_threads)\b/,
];

/**
 * Sharing a process saves loading and compiling the server for each file. But a callback that real I/O leaves behind could
 * fire during a later simulation and trip the determinism guard, so the two never share one. Files that only talk to
 * `servers` share with each other, and any other real I/O is `isolated`.
 */
export function groupOf(path: string, source: string): TestGroup {
  if (MOCKS_MODULES.test(source)) return 'mocking';
  if (path.endsWith('.node.test.ts')) return 'isolated';
  if (SERVER_HARNESS.test(source) && !SIMULATES_OR_MOCKS.test(source)) return 'servers';
  return REAL_IO_IMPORTS.some((pattern) => pattern.test(source)) ? 'isolated' : 'shared';
}

/** @returns paths relative to `root`, with forward slashes */
export function testFilesOf(group: TestGroup, root: string): string[] {
  return globSync(TEST_FILES, { cwd: root }).filter(
    (path) => groupOf(path, readFileSync(join(root, path), 'utf8')) === group,
  );
}

/**
 * Starts long files first, so that no core idles at the end. Unlike Vitest's default order, this one does not depend on earlier
 * runs. The groups stay together, because Vitest stops a worker when the next file belongs to another one.
 */
export class LongFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const long = new Set(globSync(Object.values(longTests).flat(), { cwd: this.ctx.config.root, absolute: true }));
    const ranked = files.map((file) => ({
      file,
      group: TEST_GROUPS.indexOf(file.project.name as TestGroup),
      long: Number(long.has(file.moduleId)),
      sizeBytes: statSync(file.moduleId).size,
    }));
    ranked.sort((a, b) => a.group - b.group || b.long - a.long || b.sizeBytes - a.sizeBytes);
    return ranked.map(({ file }) => file);
  }
}
