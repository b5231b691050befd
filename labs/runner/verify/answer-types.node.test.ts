import { expect, test } from 'vitest';
import { findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { dropInAnswers } from './answer-types.node.js';

test('an answer skips the full type check only if it compiles, imports what it may, and keeps the interface', async () => {
  const lab = findLab(await loadLabs(), '11');
  const reference = readText(projectWorkspace.referenceFile(lab));
  const answers = {
    'another comparison': reference.replace('nowMs < this.nextBucketMs', 'nowMs <= this.nextBucketMs'),
    'a renamed private field': reference.replaceAll('nextBucketMs', 'nextDueMs'),
    'a type error': `${reference}\nconst count: number = 'one';`,
    'a syntax error': `${reference}\n}`,
    'a forbidden import': `import 'node:fs';\n${reference}`,
    'a renamed method': reference.replaceAll('bucketAfter', 'bucketFollowing'),
  };
  expect(new Set([reference, ...Object.values(answers)]).size).toBe(7);

  const dropIns = dropInAnswers(projectWorkspace, lab, Object.values(answers));
  const names = Object.entries(answers).flatMap(([name, text]) => (dropIns.has(text) ? [name] : []));
  expect(names).toEqual(['another comparison', 'a renamed private field']);
});
