import { expect, test } from 'vitest';
import { Theme } from '../report/theme.js';
import { formatProfileReport, functionsOf } from './profile-report.js';

const theme = new Theme({ width: 80, hasColor: false, hasUnicode: false });
const node = (id: number, functionName: string, url: string, ...children: number[]) => ({
  id,
  children,
  callFrame: { functionName, url, lineNumber: 9, columnNumber: 0 },
});

test('adds up a function over all its callers, and counts a recursive one once', () => {
  const nodes = [
    node(1, '(root)', '', 2, 3, 6),
    node(2, '(idle)', ''),
    node(3, 'flush', 'file:///labs/07/mine.ts', 4),
    node(4, 'flush', 'file:///labs/07/mine.ts', 5),
    node(5, 'write', 'node:net'),
    node(6, 'write', 'node:net'),
  ];
  const functions = functionsOf({ nodes, samples: [2, 2, 2, 2, 2, 3, 4, 5, 5, 6] });
  expect(formatProfileReport(functions, '/labs/07/mine.ts', theme).slice(0, 7)).toEqual([
    '   Self  Total  Function      Source',
    '  50.0%  50.0%  (idle)',
    '  30.0%  30.0%  write         node:net:10',
    '  20.0%  40.0%  flush         mine.ts:10',
    '',
    '                In your file',
    '  20.0%  40.0%  flush         mine.ts:10',
  ]);
});
