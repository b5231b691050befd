import ts from 'typescript';
import { expect, test } from 'vitest';
import { importedModules } from '../migration/modules.js';
import { findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { hasImportRule, LAB_LIBRARY, withImportRuleOf } from './import-rule.js';
import { TypeRules } from './type-rules.js';

const labs = await loadLabs();
const lab = findLab(labs, '15');
const starter = readText(projectWorkspace.starterFile(lab));
const reference = readText(projectWorkspace.referenceFile(lab));
const isAllowed = (file: string, specifier: string): boolean =>
  new TypeRules(ts).checkImports({ root: '', learnerFile: '', text: `import '${specifier}';\n${file}`, reference }) ===
  null;

test.each([
  ['#14-leader-election/vote.js', true, true],
  ['#runtime/fifo.js', true, true],
  ['#26-monitoring/metrics.js', false, true],
  ['#simulator/world/timeline.js', false, true],
  ['#runtime/node/real-disk.node.js', false, false],
  ['#tests/harness/proves.js', false, false],
  ['node:fs', false, false],
])("%s: allowed in today's starter: %s; in a file from an earlier one: %s", (specifier, today, earlier) => {
  expect([isAllowed(starter, specifier), isAllowed(withImportRuleOf('', starter), specifier)]).toEqual([
    today,
    earlier,
  ]);
});

test('every starter has the rule', () => {
  expect(labs.filter((each) => !hasImportRule(readText(projectWorkspace.starterFile(each))))).toEqual([]);
});

test("no starter loses an import, which students' files may still have", async () => {
  const lines = labs.map(
    (each) => `${each.number}: ${importedModules(readText(projectWorkspace.starterFile(each))).join(' ')}\n`,
  );
  await expect(lines.join('')).toMatchFileSnapshot(
    'starter-imports.txt',
    'add a module that a starter no longer imports to LAB_LIBRARY, and then run: npm test -- import-rule --update',
  );
});

test('labs/README.md lists the lab library', () => {
  const section = /^## What your file may import$(.*?)^## /ms.exec(
    readText(projectWorkspace.path('labs/README.md')),
  )?.[1];
  expect(section?.match(/(?<=^\| `)[^`]+/gm)).toEqual(LAB_LIBRARY);
});
