import { describe, expect, test } from 'vitest';
import { parseUnwritten, unwrittenGaps } from '../grading/unwritten.js';
import { createStarter, findGaps } from './gaps.js';

const FILE = `/** A file. */
import { a } from '#00-x/a.js';

export class Queue {
  /**
   * Adds.
   * @lab 11.1
   */
  add(first: number,
      second: string): void { this.list.push(this.pair(first, second)); }

  private list: string[] = [];

  /** @lab 11.2 */
  get size(): number {
    // a comment with a brace }
    return this.list.length;
  }

  /** @lab 11.1 helper */
  private pair(first: number, second: string): string {
    return \`\${first} \${second}\`;
  }
}

/** @lab 11.3 */
export const twice = (text: string): string => text + text;
`;

const STARTER = `/** A file. */
import { a } from '#00-x/a.js';

export class Queue {
  /**
   * Adds.
   * @lab 11.1
   */
  add(first: number,
      second: string): void {
    throw new Error('lab 11.1 is not written yet: Queue.add');
  }

  private list: string[] = [];

  /** @lab 11.2 */
  get size(): number {
    throw new Error('lab 11.2 is not written yet: Queue.size');
  }
}

/** @lab 11.3 */
export const twice = (text: string): string => {
  throw new Error('lab 11.3 is not written yet: twice');
};
`;

test('a starter has open gaps and no helpers, and is otherwise unchanged', () => {
  expect(createStarter('queue.ts', FILE)).toBe(STARTER);
});

test('gaps that stay filled keep their helpers', () => {
  const text = createStarter('queue.ts', FILE, [{ id: '11.3' }]);
  expect(text).toBe(
    FILE.replace('=> text + text', "=> {\n  throw new Error('lab 11.3 is not written yet: twice');\n}"),
  );
});

test('a slow body replaces the throw, and nothing marks its function', () => {
  const tagged = '/**\n * Adds.\n *\n * @lab 07.1\n */\nfunction add(): void {\n  fast();\n}\n';
  expect(createStarter('a.ts', tagged, [{ id: '07.1', slowBody: 'slow();\nslower();' }])).toBe(
    '/** Adds. */\nfunction add(): void {\n  slow();\n  slower();\n}\n',
  );
});

test('gaps are returned in source order with their line ranges', () => {
  expect(
    findGaps('queue.ts', FILE).map(({ id, symbol, role, firstLine, lastLine }) => [
      id,
      symbol,
      role,
      firstLine,
      lastLine,
    ]),
  ).toEqual([
    ['11.1', 'Queue.add', 'body', 10, 10],
    ['11.2', 'Queue.size', 'body', 15, 18],
    ['11.1', 'Queue.pair', 'helper', 19, 24],
    ['11.3', 'twice', 'body', 27, 27],
  ]);
});

test('a file without tags has no gaps, and is its own starter', () => {
  expect(findGaps('a.ts', 'export const a = 1;\n')).toEqual([]);
  expect(createStarter('a.ts', 'export const a = 1;\n')).toBe('export const a = 1;\n');
});

test('the error of an unwritten gap is distinguished from other errors', () => {
  expect(parseUnwritten('lab 11.2 is not written yet: Queue.size')).toEqual({ id: '11.2', symbol: 'Queue.size' });
  expect(parseUnwritten('lab 11.2 is too hard')).toBeNull();
  expect(unwrittenGaps(STARTER)).toEqual(['11.1', '11.2', '11.3']);
  expect(unwrittenGaps(FILE)).toEqual([]);
  expect(unwrittenGaps(STARTER.replaceAll('throw new', '// throw new'))).toEqual([]);
});

describe('a tag is rejected', () => {
  const tag = '/** @lab 11.1 */\n';
  test.each([
    ['on a constructor', `class A {\n${tag}constructor() {}\n}`, 'only a function'],
    ['on a field', `class A {\n${tag}field = 1;\n}`, 'only a function'],
    ['on a class', `${tag}class A {}`, 'only a function'],
    ['on an overload', `${tag}function f(a: string): void;\nfunction f(a: unknown): void {}`, 'tag the implementation'],
    ['without a return type', `${tag}function f() {}`, 'explicit return type'],
    ['when it is malformed', '/** @lab 11 */\nfunction f(): void {}', 'must be "@lab 11.2"'],
    ['when a number is skipped', '/** @lab 11.2 */\nfunction f(): void {}', 'no gap 11.1'],
    [
      'when another lab is in the file',
      `${tag}function f(): void {}\n/** @lab 12.1 */\nfunction g(): void {}`,
      'more than one lab',
    ],
    [
      'when other code uses the helper',
      `${tag}function f(): void {}\n/** @lab 11.1 helper */\nfunction g(): void {}\ng();`,
      'only gaps may use it',
    ],
  ])('%s', (_, text, message) => {
    expect(() => findGaps('a.ts', text)).toThrow(message);
  });
});
