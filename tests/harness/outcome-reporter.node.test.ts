import { expect, test } from 'vitest';
import { runVitestOn } from '#tests/harness/nested-vitest.node.js';

const sample = `
  import { beforeAll, describe, expect, test } from 'vitest';
  test('passes', () => {});
  test('fails', () => expect(1).toBe(2));
  describe('a server', () => {
    beforeAll(() => { throw new Error('does not start'); });
    test('answers', () => {});
    test('stops', () => {});
  });
  test('forgets a promise', async () => {
    void Promise.reject(new Error('of nobody'));
    await new Promise(setImmediate);
  });
`;

test('reports failed tests, failed hooks and errors outside any test, with their locations and messages', async () => {
  const { outcome } = await runVitestOn(sample, {});
  expect(outcome).toEqual({
    passed: 2,
    skipped: 2,
    failures: [
      expect.stringMatching(/^.*sample\.test\.ts > fails\n.*expected 1 to be 2[\s\S]*- 2.*\n.*\+ 1/),
      expect.stringMatching(/^.*sample\.test\.ts > a server\n.*does not start/),
      expect.stringMatching(/^outside any test\n.*of nobody/),
    ],
  });
});
