/** Tests the table of labs and the commands on the page for teachers, and how pages name the labs. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { AFTER_FIRST_LAB } from '../report/suggestions.js';
import { linesToWrite, withLabTable } from './lab-table.js';

const REFERENCE = `
/** @lab 11.1 */
export function add(first: number): number {
  // Why it is so.
  const sum = first + 1;

  return sum;
}

/** @lab 11.1 helper */
const half = (sum: number): number => sum / 2;

export const given = 1;
`;

test('linesToWrite counts the code in gaps and their helpers', () => {
  expect(linesToWrite('add.ts', REFERENCE)).toBe(3);
});

test('withLabTable replaces only the table', async () => {
  const [lab] = await loadLabs();
  if (lab === undefined) throw new Error('there are no labs');
  const manifest = { ...lab.manifest, title: 'Adding', effortMinutes: [5, 9] as const, after: ['04', '09'], points: 7 };
  const page = 'Before.\n\n| Lab | Gaps | Lines | Points | Minutes | Prerequisites |\n|---|\n| old |\n\nBehind.\n';
  const planned = withLabTable(page, [{ number: '11', folder: '11-adding', manifest, reference: REFERENCE }]);
  expect(planned.split('\n')).toEqual([
    'Before.',
    '',
    '| Lab | Gaps | Lines | Points | Minutes | Prerequisites |',
    '|---|---|---|---|---|---|',
    `| [11 Adding](../labs/11-adding/README.md) | ${manifest.gaps.length} | 3 | 7 | 5 to 9 | 04, 09 |`,
    '',
    'Behind.',
    '',
  ]);
});

test('every wrong answer named in the course plan or its questions exists', async () => {
  const labs = await loadLabs();
  const pages = ['for-teachers.md', 'for-teachers/questions.md'];
  const text = pages.map((page) => readText(projectWorkspace.path('site', page))).join('\n');
  const named = [...text.matchAll(/npm run lab (\d\d) wrong (\w[\w-]*)/g)].map(([, number, name]) => ({
    number,
    name,
  }));
  const missing = named.filter(({ number, name }) => {
    const folder = labs.find((lab) => lab.number === number)?.folder ?? '';
    const wrong = readdirSync(projectWorkspace.path('solutions', folder, 'wrong'));
    return !wrong.some((file) => file.replace(/\.\w+$/, '') === name);
  });
  expect(named.length).toBeGreaterThan(0);
  expect(missing).toEqual([]);
});

test('the weekly plan requires lab 07', () => {
  expect(readText(projectWorkspace.path('site', 'for-teachers.md'))).toMatch(/^\| \d+ \|[^|]*\| 07\b/m);
});

test("a lab's headings, from which the sidebar takes its label, have its two-digit number", async () => {
  for (const { folder, number } of await loadLabs()) {
    for (const page of [`labs/${folder}/README.md`, `solutions/${folder}/README.md`, `chapters/${folder}/index.mdx`]) {
      const headings = readText(projectWorkspace.path(page)).match(/(?<=^#+ )Lab \d+/gm);
      if (headings !== null || page.startsWith('labs')) expect(headings, page).toEqual([`Lab ${number}`]);
    }
  }
});

test("each suggestion's command and link lead to the same lab", async () => {
  const labs = await loadLabs();
  for (const { argument, folder } of AFTER_FIRST_LAB) expect(findLab(labs, argument).folder).toBe(folder);
});
