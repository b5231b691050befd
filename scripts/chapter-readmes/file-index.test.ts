import { expect, test } from 'vitest';
import { inReadingOrder } from './file-index.js';

test('lists the lesson before the subfolders, each in order of first mention', () => {
  const names = ['ack.ts', 'health/check.ts', 'health/latency.ts', 'leader.ts', 'proposals.ts', 'sub-leader.ts'];
  const text = [
    'See `latency.ts` and `sub-leader.ts`.',
    '```ts file=proposals.ts symbol=Proposals.commit',
    'Then read `17-leader/leader.ts`, and `proposals.ts` again.',
  ].join('\n');
  const ordered = inReadingOrder(
    names.map((name) => ({ name })),
    text,
  );
  expect(ordered.map(({ name }) => name)).toEqual([
    'sub-leader.ts',
    'proposals.ts',
    'leader.ts',
    'ack.ts',
    'health/latency.ts',
    'health/check.ts',
  ]);
});
