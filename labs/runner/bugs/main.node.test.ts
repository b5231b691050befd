/** The command line of `npm run bug`, run in a copy of the project. */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';
import { type RunResult, runProgram } from '#tests/processes/child-process.node.js';
import { copyWorkspace, loadLabs, projectRoot } from '../project.node.js';

const workspace = copyWorkspace(await loadLabs());
copyTree(join(projectRoot, 'solutions'), workspace.path('solutions'));
afterAll(() => workspace[Symbol.dispose]());

const runCase = (command: string): Promise<RunResult> =>
  runProgram(process.execPath, ['--import', 'tsx', 'labs/runner/bugs/main.node.ts', '1', command], {
    cwd: workspace.root,
  });

test.each([
  ['mend', 'fix', 'is unchanged'],
  ['promise', 'invariant', 'Which invariant is violated?'],
  ['story', 'explain', 'The explanation reveals the bug'],
])('%s is an alias of %s', async (alias, command, message) => {
  const { exitCode, stdout, stderr } = await runCase(alias);
  expect(stdout + stderr).toContain(message);
  if (isExhaustive) expect(await runCase(command)).toMatchObject({ exitCode, stdout, stderr });
});
