/** Measures the cost of replying with many writes in flight. */
import * as learners from '#18-follower/learner-request-chain.js';
import { SilentAttempt } from '../runner/checks/attempt.js';
import { slope } from '../runner/checks/bench-checks.js';
import { ScriptedEnsemble } from './grade-ensemble.js';

const CHEAP = 'The cost of matching a commit to its request does not depend on the number of writes in flight.';

export default [
  slope({
    gap: '18.2',
    name: 'replying to many in-flight writes takes linear time',
    invariant: CHEAP,
    unit: 'writes',
    sizes: [1000, 4000, 16_000],
    limit: 1.4,
    prepare: (size) => () => {
      const ensemble = new ScriptedEnsemble(new SilentAttempt(), learners);
      ensemble.addClient('alice');
      for (let i = 0; i < size; i++) ensemble.submit('alice', 'writes');
      for (let i = 0; i < size; i++) {
        // A transaction that matches no write must be cheap too.
        ensemble.writeOnLeader(i);
        ensemble.deliver();
        ensemble.roundTrip();
      }
    },
  }),
];
