/** Decides which test files need a process of their own, and in which order Vitest runs the files. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { longTests } from './test-parts.js';

export const TEST_DIRECTORIES: readonly string[] = ['chapters', 'bench', 'scripts', 'labs/runner'];

/** Imports that lead to real sockets, timers or processes. `chapter-text` and `facts` only read files. */
const REAL_IO_IMPORTS: readonly RegExp[] = [
  /['"](?!#testing\/harness\/(?:chapter-text|facts)\.)[^'"\s]+\.node\.js['"]/,
  /['"]#testing\/harness\/describe-(?:servers|server-processes)\.js['"]/,
  /['"]node:(?:child_process|dgram|dns|https?|net|timers|tls|worker_threads)\b/,
];

/**
 * Test files share worker processes, which saves loading and compiling the server for each of them. A file that does real I/O
 * is the exception: a callback that it leaves behind could fire during a later simulation and trip the determinism guard.
 */
export function needsIsolation(path: string, source: string): boolean {
  return path.endsWith('.node.test.ts') || REAL_IO_IMPORTS.some((pattern) => pattern.test(source));
}

/** @returns paths relative to `root`, with forward slashes */
export function isolatedTestFiles(root: string): string[] {
  return TEST_DIRECTORIES.flatMap((directory) =>
    readdirSync(join(root, directory), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.test.ts'))
      .map((name) => withSlashes(join(directory, name)))
      .filter((path) => needsIsolation(path, readFileSync(join(root, path), 'utf8'))),
  );
}

/**
 * Starts long files first, so that no core idles at the end. Unlike Vitest's default order, this one does not depend on earlier
 * runs. Isolated files come before all others, because Vitest stops a shared worker when the next file is an isolated one.
 */
export class LongFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const long = new Set<string>(Object.values(longTests).flat());
    const ranked = files.map((file) => ({
      file,
      isolated: Number(file.project.config.isolate),
      long: Number(long.has(withSlashes(relative(this.ctx.config.root, file.moduleId)))),
      sizeBytes: statSync(file.moduleId).size,
    }));
    ranked.sort((a, b) => b.isolated - a.isolated || b.long - a.long || b.sizeBytes - a.sizeBytes);
    return ranked.map(({ file }) => file);
  }
}

function withSlashes(path: string): string {
  return path.replaceAll('\\', '/');
}
