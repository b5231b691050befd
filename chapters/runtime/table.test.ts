import { expect, test } from 'vitest';
import { formatTable } from '#runtime/table.js';

test('aligns cells by their width on the screen', () => {
  const rows = [
    ['\x1b[1mab\x1b[22m', 1, 22],
    ['日本', 333, 4],
  ];
  expect(formatTable(rows, { align: ['left', 'right'], indent: ' ' })).toEqual([
    ' \x1b[1mab\x1b[22m      1  22',
    ' 日本  333   4',
  ]);
});
