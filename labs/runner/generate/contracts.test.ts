import { expect, test } from 'vitest';
import { withContracts } from './contracts.js';
import { withoutGapComments } from './gaps.js';

const FILE = `/** Explains the file. */
import 'a';

export class Queue {
  /**
   * Explains the answer.
   * @apache server.Queue#take
   * @lab 11.1
   */
  take(): string {
    // Explains a step.
    return '// text'; // And another.
  }

  size(): number {
    // Stays.
    return 0;
  }
}
`;

test("replaces a gap's comment and the header, and keeps their tags", () => {
  const markdown = '# Title\n\n## Queue.take\n\nMust hold.\n@returns one\n\n## queue.ts\n\nPoses the task.\n';
  expect(withContracts('11-x/queue.ts', FILE, markdown)).toBe(
    FILE.replace('Explains the answer.', 'Must hold.\n   * @returns one').replace(
      'Explains the file',
      'Poses the task',
    ),
  );
});

test.each([
  ['', 'needs the heading "## Queue.take"'],
  ['## Queue.take\nx\n## Queue.peek\nx', 'has no Queue.peek with a doc comment'],
])('rejects the contracts %j', (markdown, message) => {
  expect(() => withContracts('queue.ts', FILE, markdown)).toThrow(message);
});

test('only the comments inside the gaps are removed from a known answer', () => {
  expect(withoutGapComments('queue.ts', FILE)).toBe(
    FILE.replace('    // Explains a step.\n', '').replace(' // And another.', ''),
  );
});
