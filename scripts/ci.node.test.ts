/** The first step of .ci/run, in a directory without the project. */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { isWindows } from '#tests/harness/platform.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';

test.skipIf(isWindows)("CI fails if a learner's file is committed, and if git cannot tell", () => {
  const cwd = testDirectory();
  for (const folder of ['.ci', 'bin', 'labs/11-session-buckets']) mkdirSync(join(cwd, folder), { recursive: true });
  copyFileSync(projectPath('.ci/run'), join(cwd, '.ci/run'));
  // The run ends at its second step.
  writeFileSync(join(cwd, 'bin', 'npm'), 'exit 1', { mode: 0o755 });
  const env = { ...process.env, PATH: `${cwd}/bin:${process.env.PATH}` };
  const result = () =>
    /(\w+) +No learner's/.exec(spawnSync('bash', ['.ci/run'], { cwd, env, encoding: 'utf8' }).stdout)?.[1];
  const add = (name: string) => {
    writeFileSync(join(cwd, 'labs/11-session-buckets', name), '');
    execFileSync('git', ['add', 'labs'], { cwd, env });
  };

  expect(result()).toBe('FAILED');
  execFileSync('git', ['init', '--quiet'], { cwd, env });
  add('grade.test.ts');
  expect(result()).toBe('ok');
  add('expiry-queue.ts');
  expect(result()).toBe('FAILED');
});
