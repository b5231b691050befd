import { expect, test } from 'vitest';
import { generateSteps } from '#tests/operations/generate.js';
import { describeSteps, formatSteps, parseSteps, STEP_NAMES } from '#tests/operations/steps.js';

const sequences = Array.from({ length: 200 }, (_, seed) => generateSteps(seed));

test('a sequence can be replayed from its seed and from its text', () => {
  for (const [seed, steps] of sequences.entries()) expect(parseSteps(formatSteps(steps))).toEqual(generateSteps(seed));
});

test('every kind of step occurs in at least a tenth of the sequences, except the costly grow', () => {
  const countOf = (name: string): number =>
    sequences.filter((steps) => steps.some((step) => step.name === name)).length;
  expect(STEP_NAMES.filter((name) => countOf(name) < (name === 'grow' ? 1 : sequences.length / 10))).toEqual([]);
});

test.each([
  ['check reboot:1', 'Step 2, "reboot:1", is unknown'],
  ['', 'Step 1, "", is unknown'],
  ['start:1,6', 'takes distinct members'],
  ['start:1,2,1', 'takes distinct members'],
  ['write', 'takes a number'],
  ['check:1', 'takes no argument'],
])('"%s" is rejected', (text, message) => {
  expect(() => parseSteps(text)).toThrow(message);
});

test('the help for the steps fits in 80 columns', () => {
  expect(describeSteps()).not.toMatch(/.{81}/);
});
