import { fork } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { copyTree } from '#runtime/node/file-tree.node.js';
import { copyWorkspace, findLab, loadLabs } from '../project.node.js';

// The process outlives a grader that exits during a check.
test('the type checker ends silently if the grader is gone when it responds', async () => {
  const labs = await loadLabs();
  const lab = findLab(labs, '00');
  using workspace = copyWorkspace(labs);
  copyTree(workspace.referenceFile(lab), workspace.learnerFile(lab));
  const program = workspace.path('labs', 'runner', 'sandbox', 'types-child.node.ts');
  const child = fork(program, [workspace.root, lab.folder], {
    execArgv: ['--import', 'tsx'],
    stdio: ['ignore', 'ignore', 'pipe', 'ipc', 'pipe'],
  });
  child.send('check');
  await once(child, 'message');
  // The second check keeps the child busy while the grader disconnects.
  child.send('check', () => child.disconnect());

  const [stderr, [code]] = await Promise.all([text(child.stderr as NodeJS.ReadableStream), once(child, 'exit')]);
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
});
