import { expect, test } from 'vitest';
import { integerBetween, numberBetween } from '#runtime/node/option-parsers.node.js';

test.each(['', ' 3', '3.0', '0x3', '3e0', '1', '10'])('integerBetween refuses %j', (text) => {
  expect(() => integerBetween(2, 9)(text)).toThrow('Expected an integer from 2 to 9.');
});

test('numberBetween accepts an exponent, and a fraction unless it needs an integer', () => {
  const parseInteger = numberBetween(0, 1e7, { isInteger: true });
  expect([parseInteger('1e6'), numberBetween(0, 1)('0.5'), integerBetween(2, 9)('9')]).toEqual([1_000_000, 0.5, 9]);
  expect(() => parseInteger('0.5')).toThrow('Expected an integer');
});
