import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { projectPath } from '#tests/harness/project-files.node.js';
import { testDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';

test("tests see neither the user's temporary files nor their settings for ZooKeeper", async () => {
  const dir = testDirectory();
  mkdirSync(join(dir, 'logs'));
  writeFileIn(dir, 'java.env', 'exit');
  const args = ['node_modules/vitest/vitest.mjs', 'run', 'commands/jvm-environment.node.test'];
  const env = { TMPDIR: dir, TEMP: dir, ZOOCFGDIR: dir };
  const { exitCode, stderr } = await runProgram(process.execPath, args, { cwd: projectPath(), env });
  expect(exitCode, stderr).toBe(0);
});
