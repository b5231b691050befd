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
  describe.skip('signals', () => { test('one', () => {}); test('two', () => {}); });
  describe.skip('a client: excluded by ZOOWALK_SKIP_PEERS=1', () => test('connects', () => {}));
  test('links', ({ skip }) => skip('no links here'));
  test('forgets a promise', async () => {
    void Promise.reject(new Error('of nobody'));
    await new Promise(setImmediate);
  });
`;

test('reports failed tests, failed hooks and errors outside any test with their messages, and what cannot run here', async () => {
  const { outcome } = await runVitestOn(sample, {});
  expect(outcome).toEqual({
    passed: 2,
    skipped: 6,
    unsupported: [
      expect.stringMatching(/sample\.test\.ts > signals$/),
      expect.stringMatching(/> links \(no links here\)$/),
    ],
    failures: [
      expect.stringMatching(/^.*sample\.test\.ts > fails\n.*expected 1 to be 2[\s\S]*- 2.*\n.*\+ 1/),
      expect.stringMatching(/^.*sample\.test\.ts > a server\n.*does not start/),
      expect.stringMatching(/^outside any test\n.*of nobody/),
    ],
  });
});
