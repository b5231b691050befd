/** The checks of lab 23, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */
import * as submission from '#23-load-balancing/instance-pool.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.js';
import { POOL_COMPARISON, SITUATIONS } from './grade-calls.js';
import { COOLDOWN_MS, instance, PoolHarness } from './grade-harness.js';
import { checkCooldown, checkRegistryDataLoss } from './grade-payout.js';

const LIST_DETERMINES_MEMBERS = 'The instance list determines the members, except that an empty list is not trusted.';
const CALL_IS_ATTEMPTED = 'As long as some instance may be alive, a call is attempted.';
const COOLDOWN_THEN_PROBE = 'A member that has failed is skipped during its cooldown and then probed with one call.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';

const w1 = instance('w1');
const w2 = instance('w2');

const createHarness = (attempt: Attempt): PoolHarness => new PoolHarness(attempt, submission);

// ------------------------------------------------------------------------------------------ 23.1 updating the list

unit(
  { gap: '23.1', name: 'the members are exactly the listed instances', invariant: LIST_DETERMINES_MEMBERS },
  (attempt) => {
    const harness = createHarness(attempt);
    harness.update(w1, w2);
    attempt.equal(harness.ids, ['w1', 'w2'], 'the members');
    harness.update(w2);
    attempt.equal(harness.ids, ['w2'], 'the members');
  },
);

unit(
  { gap: '23.1', name: 'an empty list does not remove the members', invariant: LIST_DETERMINES_MEMBERS },
  (attempt) => {
    const harness = createHarness(attempt);
    harness.update(w1, w2);
    harness.update();
    attempt.equal(harness.ids, ['w1', 'w2'], 'the members');
  },
);

unit({ gap: '23.1', name: 'a disabled instance is not a member', invariant: LIST_DETERMINES_MEMBERS }, (attempt) => {
  const harness = createHarness(attempt);
  harness.update(w1, instance('w2', { enabled: false }));
  attempt.equal(harness.ids, ['w1'], 'the members');
});

// ------------------------------------------------------------------------------------------ 23.2 picking a member

unit({ gap: '23.2', name: 'choose receives all members and the key', invariant: CALL_IS_ATTEMPTED }, (attempt) => {
  const harness = createHarness(attempt);
  harness.update(w1, w2);
  attempt.equal(harness.candidates('seller 17'), 'w1 (0), w2 (0), for seller 17', 'the arguments of choose');
});

unit({ gap: '23.2', name: 'an empty pool throws NoInstanceError', invariant: CALL_IS_ATTEMPTED }, (attempt) => {
  const harness = createHarness(attempt);
  attempt.throws(() => harness.candidates(), submission.NoInstanceError);
});

// ---------------------------------------------------------------------------------- 23.3 tracking calls and failures

unit(
  { gap: '23.3', name: 'a call counts as in flight until it settles', invariant: CALL_IS_ATTEMPTED },
  async (attempt) => {
    const harness = createHarness(attempt);
    harness.update(w1, w2);
    await harness.startCall('w1');
    attempt.equal(harness.candidates(), 'w1 (1), w2 (0)', 'the arguments of choose');
    attempt.equal(await harness.end('succeeds'), 'the reply from w1', 'the result of the call');
    attempt.equal(harness.candidates(), 'w1 (0), w2 (0)', 'the arguments of choose');
  },
);

unit(
  { gap: '23.3', name: 'a failed member is skipped until its cooldown ends', invariant: COOLDOWN_THEN_PROBE },
  async (attempt) => {
    const harness = createHarness(attempt);
    harness.update(w1, w2);
    await harness.startCall('w1');
    attempt.equal(await harness.end('fails'), 'w1 timed out', 'the result of the call');
    attempt.equal(harness.candidates(), 'w2 (0)', 'the arguments of choose');
    harness.wait(COOLDOWN_MS);
    attempt.equal(harness.candidates(), 'w1 (0), w2 (0)', 'the arguments of choose');
  },
);

unit(
  { gap: '23.3', name: 'an error caused by the caller starts no cooldown', invariant: COOLDOWN_THEN_PROBE },
  async (attempt) => {
    const harness = createHarness(attempt);
    harness.update(w1, w2);
    await harness.startCall('w1');
    await harness.end('is aborted');
    attempt.equal(harness.candidates(), 'w1 (0), w2 (0)', 'the arguments of choose');
  },
);

// ------------------------------------------------------------------------------------------ simulated checks

simulated(
  {
    gap: '23.3',
    name: 'crashed and paused workers are skipped and then probed',
    invariant: COOLDOWN_THEN_PROBE,
    points: 4,
    seeds: 8,
  },
  checkCooldown,
);

simulated(
  {
    gap: '23.1',
    name: 'calls succeed after ZooKeeper loses its data',
    invariant: CALL_IS_ATTEMPTED,
    points: 4,
    seeds: 4,
  },
  checkRegistryDataLoss,
);

compared(
  {
    gap: '23.3',
    name: 'random sequences of updates and calls match the reference',
    invariant: MATCHES_CONTRACT,
    points: 4,
    situations: Object.values(SITUATIONS),
  },
  POOL_COMPARISON,
);
