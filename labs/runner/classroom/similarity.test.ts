import { expect, test } from 'vitest';
import { findLab, loadLabs, projectWorkspace, readText } from '../project.node.js';
import { readRightAnswers } from '../verify/known-answers.node.js';
import { compareAnswer, fingerprintAnswer, similarityOf } from './similarity.js';

const lab = findLab(await loadLabs(), '11');
const starter = readText(projectWorkspace.starterFile(lab));
const reference = readText(projectWorkspace.referenceFile(lab));
const independent = readRightAnswers(projectWorkspace, lab).find(({ name }) => name === 'lazy-buckets')?.text as string;
const fingerprint = (text: string) => fingerprintAnswer(text, starter);
const likeReference = (text: string) => similarityOf(fingerprint(text), fingerprint(reference));

test('a copy stays a copy with other names, comments and layout', () => {
  const disguised = reference
    .replace(/\/\*\*[\s\S]*?\*\//g, '// My own work.')
    .replace(/(?<!\.)\b(bucket|nowMs)\b/g, 'my_$1')
    .replaceAll(';\n', '\n\n');
  expect(disguised).toContain('my_nowMs');
  expect([likeReference(reference), likeReference(disguised)]).toEqual([100, 100]);
});

test('an independent answer is not similar, and the starter has nothing to compare', () => {
  expect(likeReference(independent)).toBeLessThan(60);
  expect(likeReference(starter)).toBeNull();
});

test('the closest classmate is the most similar one', () => {
  const classmates = Object.entries({ alice: starter, bob: reference, carol: independent }).map(([student, text]) => ({
    student,
    fingerprint: fingerprint(text),
  }));
  expect(compareAnswer(fingerprint(independent), fingerprint(reference), classmates)).toEqual({
    referenceSimilarity: likeReference(independent),
    closestStudent: 'carol',
    closestSimilarity: 100,
  });
});
