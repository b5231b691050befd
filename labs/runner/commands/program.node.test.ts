import { expect, test } from 'vitest';
import { runProgram } from '#tests/processes/child-process.node.js';
import { loadLabs, projectRoot } from '../project.node.js';
import { normalizeArgs } from './program.node.js';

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

test.each([
  [['labs/11-session-buckets/expiry-queue.ts'], ' 11'],
  [['.\\labs\\11-session-buckets\\starter\\expiry-queue.ts', 'hint'], ' 11 hint'],
  [['watch', 'labs/11-session-buckets/'], ' 11 watch'],
  [['11', 'expiry-queue.ts'], ' 11'],
  [['chapters/12-request-processors/sync-request-processor.ts'], ' 7'],
  [['notes/mine.ts'], ''],
])('the path in %j gets the command that was meant', async (args, command) => {
  const labs = await loadLabs();
  expect(() => normalizeArgs(args, labs, null)).toThrow(new RegExp(`npm run lab${command}$`));
});
