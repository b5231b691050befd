import { expect, test } from 'vitest';
import { wrap } from '#runtime/fit-text.js';

test('wrap breaks between words and preserves indentation', () => {
  expect(wrap('one two three', 11)).toEqual(['one two', 'three']);
  expect(wrap('  [ 5000, 6000 ]', 12)).toEqual(['  [ 5000,', '  6000 ]']);
  expect(wrap('a\n\nb', 10)).toEqual(['a', '', 'b']);
});

test('a word that is longer than a line is split, unless it must stay copyable', () => {
  expect(wrap('x'.repeat(25), 10)).toEqual(['xxxxxxxxxx', 'xxxxxxxxxx', 'xxxxx']);
  expect(wrap('see labs/11-session-buckets', 10, false)).toEqual(['see', 'labs/11-session-buckets']);
});

test('color codes take no room, and wide characters take two columns', () => {
  expect(wrap('\x1b[31mone\x1b[39m two three', 10)).toEqual(['\x1b[31mone\x1b[39m two', 'three']);
  expect(wrap('東京本社 東京', 10)).toEqual(['東京本社', '東京']);
});
