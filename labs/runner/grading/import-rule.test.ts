import ts from 'typescript';
import { expect, test } from 'vitest';
import { findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { LAB_LIBRARY } from './import-rule.js';
import { TypeRules } from './type-rules.js';

const lab = findLab(await loadLabs(), '15');
const reference = readText(projectWorkspace.referenceFile(lab));

test.each([
  ['#14-leader-election/vote.js', true],
  ['#runtime/fifo.js', true],
  ['#26-monitoring/metrics.js', false],
  ['#simulator/world/timeline.js', false],
  ['#runtime/node/real-disk.node.js', false],
  ['#tests/harness/proves.js', false],
  ['node:fs', false],
])('lab 15 may import %s: %s', (specifier, isAllowed) => {
  const text = `import '${specifier}';\n`;
  expect(new TypeRules(ts).checkUsages({ root: '', learnerFile: '', text, reference }) === null).toBe(isAllowed);
});

test('labs/README.md lists the lab library', () => {
  const section = /^## What your file may import$(.*?)^## /ms.exec(
    readText(projectWorkspace.path('labs/README.md')),
  )?.[1];
  expect(section?.match(/(?<=^\| `)[^`]+/gm)).toEqual(LAB_LIBRARY);
});
