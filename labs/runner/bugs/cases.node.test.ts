/**
 * Static checks of the bug cases: each bug has a location, and its file does not give it away. `npm run bugs:verify`
 * proves that the runs reproduce them, and walkthrough.node.test.ts solves case 1.
 */
import { expect, test } from 'vitest';
import { loadLabs, projectWorkspace } from '../project.node.js';
import { baseAnswer } from '../verify/known-answers.node.js';
import { invariantsOfCase } from './case-runs.node.js';
import { loadCase } from './case-state.node.js';
import { CASES } from './cases.js';
import { changedLines, gradeLineGuess, originalLine } from './wrong-lines.js';

const labs = await loadLabs();
const cases = CASES.map((_, index) => loadCase({ workspace: projectWorkspace, labs }, index + 1));

test.each(cases)('case $number, $bug.title: only the faulty lines are accepted', ({ wrong, reference }) => {
  const code = wrong.split('\n');
  const ranges = changedLines(reference, wrong).filter(([first]) => !code[first - 1]?.startsWith('import '));
  expect(ranges).not.toEqual([]);
  for (const [first] of ranges) expect(gradeLineGuess(reference, wrong, first)).toEqual({ kind: 'right' });
  expect(gradeLineGuess(reference, wrong, 1)).toEqual({ kind: 'elsewhere', name: null });
});

test.each(cases)(
  'case $number: a file that a learner got with its comments still has the faulty line',
  ({ wrong, reference, answer, lab }) => {
    const [line = 0] = changedLines(baseAnswer(projectWorkspace, lab), answer.text).at(-1) ?? [];
    expect(gradeLineGuess(reference, wrong, originalLine(wrong, answer.text, line))).toEqual({ kind: 'right' });
  },
);

test.each(cases)('case $number, $bug.title: no comment or unused name reveals the bug', ({ wrong, reference }) => {
  expect(wrong.match(/\/\/ .*|\/\*[\s\S]*?\*\//g)).toEqual([expect.stringMatching(/^\/\*\*[^.]*\.\n \*\/$/)]);
  expect(unusedNames(wrong)).toEqual(unusedNames(reference));
});

test.each(cases)(
  'case $number, $bug.title: a simulated check catches it, and its lab has the listed invariants',
  async (loadedCase) => {
    expect(loadedCase.answer.caughtBy).toMatch(/^s\d+$/);
    const { all, violated } = await invariantsOfCase(loadedCase);
    expect(violated).not.toEqual([]);
    expect(all).toEqual(expect.arrayContaining([...violated, ...(loadedCase.bug.holding ?? [])]));
  },
);

/** Names that are imported or declared but never used, which an editor grays out. */
function unusedNames(text: string): string[] {
  const imported = [...text.matchAll(/^import (?:type )?\{([^}]*)\}/gm)].flatMap(([, names = '']) =>
    names.split(',').map((name) => name.replace(/^\s*type /, '').trim()),
  );
  const declared = [...text.matchAll(/^(?:function|const|class) (\w+)|^ {2}private (?:readonly )?(\w+)/gm)].map(
    ([, name, member]) => name ?? member ?? '',
  );
  return [...imported, ...declared].filter((name) => name !== '' && text.split(new RegExp(`\\b${name}\\b`)).length < 3);
}
