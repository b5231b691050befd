/** What it costs to answer, with many writes under way. */
import * as learners from '#18-follower/learner-commit-processor.js';
import { SilentAttempt } from '../runner/checks/attempt.js';
import { slope } from '../runner/checks/bench-checks.js';
import { FollowerUnderTest } from './grade-follower.js';

const CHEAP = 'To find who has asked for a transaction costs the same, however many wait.';

export default [
  slope({
    gap: '18.2',
    name: 'many writes under way are answered in proportion to their number',
    invariant: CHEAP,
    unit: 'writes',
    sizes: [1000, 4000, 16_000],
    limit: 1.4,
    prepare: (size) => () => {
      const follower = new FollowerUnderTest(new SilentAttempt(), learners);
      follower.begins('alice');
      for (let i = 0; i < size; i++) follower.asks('alice', 'writes');
      for (let i = 0; i < size; i++) follower.answers();
    },
  }),
];
