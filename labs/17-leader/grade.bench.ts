/** Measures the cost of committing with many outstanding proposals. */
import * as proposalsModule from '#17-leader/proposals.js';
import { SilentAttempt } from '../runner/checks/attempt.js';
import { slope } from '../runner/checks/bench-checks.js';
import { LeaderUnderTest } from './grade-leader.js';

const CHEAP = 'The cost of an ACK does not depend on the number of outstanding proposals.';

export default [
  slope({
    gap: '17.3',
    name: 'committing many outstanding proposals takes linear time',
    invariant: CHEAP,
    unit: 'writes',
    sizes: [2000, 8000, 32_000],
    limit: 1.4,
    prepare: (size) => () => {
      const leader = new LeaderUnderTest(new SilentAttempt(), proposalsModule);
      for (let counter = 1; counter <= size; counter++) leader.propose(counter);
      for (let counter = 1; counter <= size; counter++) for (const id of [1, 2, 3]) leader.processAck(id, counter);
    },
  }),
];
