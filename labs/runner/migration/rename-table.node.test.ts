/** Keeps renames.json and the released answers in line with the chapters. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { loadLabs, projectWorkspace, readText } from '../project.node.js';
import { editionOf } from './edition.node.js';
import { readReleasedAnswers } from './released-answers.node.js';
import { RENAMES } from './rename-table.node.js';
import { descendants, nameOf, ownersOf } from './syntax.js';

const labs = await loadLabs();
const fileOf = (module: string): string => projectWorkspace.path('chapters', `${module}.ts`);
const declarations = new Map<string, ReadonlySet<string>>();

/** Each declaration of a module as `Name`, or as `Owner depth name` if it is nested. */
function declarationsOf(module: string): ReadonlySet<string> {
  const known = declarations.get(module);
  if (known !== undefined) return known;
  const text = existsSync(fileOf(module)) ? readText(fileOf(module)) : '';
  const keys = descendants(ts.createSourceFile('module.ts', text, ts.ScriptTarget.Latest, true)).flatMap((node) => {
    const name = nameOf(node);
    if (name === undefined || ts.isPropertyAccessExpression(node)) return [];
    const owners = ownersOf(node);
    return owners.length === 0 ? name.getText() : `${owners[0]} ${owners.length} ${name.getText()}`;
  });
  declarations.set(module, new Set(keys));
  return declarationsOf(module);
}

test('every target in renames.json exists', () => {
  const missing = [...RENAMES.modules].flatMap(([module, { movedTo, names = {} }]) => [
    ...(movedTo === undefined || existsSync(fileOf(movedTo)) ? [] : [movedTo]),
    ...Object.keys(names)
      .map((name) => RENAMES.target(module, name))
      .filter((target) => !declarationsOf(target.module).has(target.name))
      .map((target) => `${target.module}#${target.name}`),
  ]);
  for (const { owner, depth, newName } of RENAMES.members) {
    const isDeclared = declarationsOf(owner.module).has(`${owner.name} ${depth} ${newName}`);
    if (!isDeclared) missing.push(`${owner.module}#${owner.name}.${newName}`);
  }
  expect(missing).toEqual([]);
});

test('the released answers of all 29 labs are unchanged', () => {
  const answers = labs.map(readReleasedAnswers).filter(({ length }) => length > 0);
  expect(answers).toHaveLength(29);
  expect(createHash('sha256').update(JSON.stringify(answers)).digest('hex').slice(0, 16)).toBe('3f1cac0eafaa2640');
});

test.each(labs)('the edition of a file of lab $number is told without the compiler', (lab) => {
  for (const path of [projectWorkspace.starterFile(lab), projectWorkspace.referenceFile(lab)]) {
    expect(editionOf(lab, readText(path))).toBe('current');
  }
  for (const { text } of readReleasedAnswers(lab)) expect(editionOf(lab, text)).not.toBe('current');
});
