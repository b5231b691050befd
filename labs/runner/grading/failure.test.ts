import { expect, test } from 'vitest';
import { locateInStack } from './failure.js';

test.each([
  ['/Jürgen M/x.ts', '/Jürgen M/x.ts'],
  ['/Jürgen M/x.ts', 'file:///J%C3%BCrgen%20M/x.ts'],
  ['/100%20/x.ts', '/100%20/x.ts'],
  ['C:\\测试\\x.ts', 'C:\\测试\\x.ts'],
  ['C:\\测试\\x.ts', 'file:///C:/%E6%B5%8B%E8%AF%95/x.ts'],
])('an error in %s is located when the stack names it %s', (learnerFile, inStack) => {
  const error = new Error();
  error.stack = `Error: file://100%\n    at other (/other.ts:1:2)\n    at update (${inStack}:12:7)`;
  expect(locateInStack(error, learnerFile)).toEqual({ line: 12, column: 7 });
});
