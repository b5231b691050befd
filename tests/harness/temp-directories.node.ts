/** Temporary directories that Vitest removes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, onTestFinished } from 'vitest';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { temporaryDirectory } from '#tests/harness/platform.node.js';

/** A prefix that finds code that does not quote or encode a path. */
export const AWKWARD_PREFIX = 'zoowalk Jürgen 测试 ';

/** Creates a directory for the current test. Call it in the test or in `beforeEach`. */
export function testDirectory(prefix = 'zoowalk-'): string {
  const directory = temporaryDirectory(prefix);
  onTestFinished(() => removeTree(directory));
  return directory;
}

/** Works in `directory` until the test ends. For a path in a JVM flag or a shell command, which a space would split. */
export function enterDirectory(directory: string = testDirectory()): void {
  const previous = process.cwd();
  process.chdir(directory);
  onTestFinished(() => process.chdir(previous));
}

/** Creates a directory for all tests of the current file or `describe`. */
export function suiteDirectory(): string {
  const directory = createTempDirectory();
  afterAll(() => removeTempDirectory(directory));
  return directory;
}

/** @returns the file's path */
export function writeFileIn(directory: string, name: string, content: string | Uint8Array): string {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}
