import { writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { copyWorkspace, findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';
import { bundleChecks } from './check-bundle.node.js';
import { readWrongAnswers } from './known-answers.node.js';

test('a bundle runs the current answer inside the simulated server, and reports the sources that ran', async () => {
  const labs = await loadLabs();
  const lab = findLab(labs, '11');
  using workspace = copyWorkspace(labs);
  const wrong = readWrongAnswers(projectWorkspace, lab).find(({ caughtBy }) => caughtBy === 's2')?.text as string;
  const runner = new CheckRunner(workspace, lab, [], { program: await bundleChecks(workspace, lab, [wrong]) });
  onTestFinished(() => runner.close());
  const run = async (answer: string, slowChecks = ['s2']) => {
    writeFileSync(workspace.learnerFile(lab), answer);
    const { checks, modules } = await runner.run({ slowChecks });
    const simulations = checks.filter(({ layer, state }) => layer === 'simulation' && state !== 'not run');
    return { modules, simulations: simulations.map(({ id, state }) => `${id} ${state}`) };
  };

  expect((await run(wrong)).simulations).toEqual(['s2 failed']);
  expect((await run(wrong, ['simulation'])).simulations.slice(0, 2)).toEqual(['s1 passed', 's2 failed']);
  const { simulations, modules } = await run(readText(workspace.referenceFile(lab)));
  expect(simulations).toEqual(['s2 passed']);
  expect(modules).toContain(workspace.learnerFile(lab));
  expect(modules).toContain(workspace.path('chapters', '01-data-model', 'data-tree.ts'));
  expect(modules).not.toContain(workspace.referenceFile(lab));
});
