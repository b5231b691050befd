/** Keeps renames/ and the released answers in line with the chapters. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { loadLabs, projectWorkspace, readText } from '../project.node.js';
import { editionsOf } from './migrate-source.node.js';
import { sourcePathOf } from './modules.js';
import { readReleasedAnswers } from './released-answers.node.js';
import { TABLES } from './releases.node.js';
import { declaredName, RenameTable } from './rename-table.js';
import { descendants, nameOf, ownersOf } from './syntax.js';

const labs = await loadLabs();
const fileOf = (module: string): string => projectWorkspace.path(sourcePathOf(module));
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

function missingTargets(table: RenameTable): string[] {
  const missing: string[] = [];
  for (const [module, { movedTo, names = {} }] of table.modules) {
    if (movedTo !== undefined && !existsSync(fileOf(table.currentModule(module))))
      missing.push(table.currentModule(module));
    for (const name of Object.keys(names)) {
      const target = table.follow({ module, path: [name] }, 'names');
      if (target && !declarationsOf(target.module).has(target.path.join()))
        missing.push(`${target.module}#${target.path}`);
    }
  }
  for (const member of table.ownMembers) {
    const { owner, depth, newName } = member;
    const isDeclared = declarationsOf(owner.module).has(`${owner.name} ${depth} ${declaredName(member)}`);
    if (!isDeclared) missing.push(`${owner.module}#${owner.name}.${newName}`);
  }
  return missing;
}

test('every rename leads to a declaration that exists', () => {
  expect(TABLES.flatMap(missingTargets), "record these in the newest release's file in renames/").toEqual([]);
});

test('a rename in a later release also applies to an earlier one', () => {
  const later = new RenameTable({
    b: {
      movedTo: 'c',
      names: { B: 'C', kept: 'd#kept' },
      members: { 'B.y': 'z', 'B.gone': null, 'B.up': 'd#Base.up' },
    },
  });
  const table = new RenameTable(
    { a: { movedTo: 'b', names: { A: 'B' }, members: { 'A.x': 'y', 'A.old': 'gone', 'A.down': 'up' } } },
    later,
  );
  expect([table.currentModule('a'), table.releasedModule('c')]).toEqual(['c', 'a']);
  expect(table.target('a', 'kept')).toEqual({ module: 'd', name: 'kept' });
  expect(table.ownMembers).toEqual([
    { oldName: 'x', newName: 'z', owner: { module: 'c', name: 'C' }, depth: 1 },
    { oldName: 'down', newName: 'up', owner: { module: 'd', name: 'Base' }, depth: 1 },
  ]);
});

test('the released answers of all 30 labs are unchanged', () => {
  const answers = labs.map(readReleasedAnswers).filter(({ length }) => length > 0);
  expect(answers).toHaveLength(30);
  expect(createHash('sha256').update(JSON.stringify(answers)).digest('hex').slice(0, 16)).toBe('2ed0d915afdd4484');
});

test.each(labs)('the edition of a file of lab $number is told without the compiler', (lab) => {
  for (const path of [projectWorkspace.starterFile(lab), projectWorkspace.referenceFile(lab)]) {
    expect(editionsOf(lab, readText(path))).toEqual([]);
  }
  // Every lab has changed since the first two releases.
  for (const { text } of readReleasedAnswers(lab).filter(({ release }) => ['f1c6996', 'e9dccb3'].includes(release))) {
    expect(editionsOf(lab, text)[0]?.table).toBe(TABLES[0]);
  }
});
