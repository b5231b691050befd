import { expect, test } from 'vitest';
import { runProgram } from '#tests/processes/child-process.node.js';
import { projectRoot } from '../project.node.js';

const LIST_MODULES = `import('./labs/runner/commands/program.node.ts').then(() => {
  console.log(Object.keys(require.cache).join('\\n'));
})`;

test('npm run lab starts without the compiler', async () => {
  const args = ['--import', 'tsx', '--eval', LIST_MODULES];
  const { exitCode, stdout } = await runProgram(process.execPath, args, { cwd: projectRoot });
  expect(exitCode).toBe(0);
  expect(
    stdout.split('\n').filter((path) => /node_modules.typescript./.test(path)),
    'the compiler takes a second to load, so load the command that needs it with import()',
  ).toEqual([]);
});
