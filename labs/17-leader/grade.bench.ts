/** What it costs to commit, with many writes under way. */
import * as learners from '#17-leader/proposals.js';
import { SilentAttempt } from '../runner/checks/attempt.js';
import { slope } from '../runner/checks/bench-checks.js';
import { LeaderUnderTest } from './grade-leader.js';

const CHEAP = 'An ACK costs the same, however many transactions wait for theirs.';

export default [
  slope({
    gap: '17.3',
    name: 'many writes under way are committed one by one, in proportion to their number',
    invariant: CHEAP,
    unit: 'writes',
    sizes: [2000, 8000, 32_000],
    limit: 1.4,
    prepare: (size) => () => {
      const leader = new LeaderUnderTest(new SilentAttempt(), learners);
      for (let counter = 1; counter <= size; counter++) leader.propose(counter);
      for (let counter = 1; counter <= size; counter++) for (const id of [1, 2, 3]) leader.acknowledged(id, counter);
    },
  }),
];
