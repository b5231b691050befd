/** Generates random call sequences in which transactions are prepared in order and applied after arbitrary delays. */

import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { type Change, ChangesFixture, type ChangesModule, PATHS, type Step } from './grade-fixture.js';

const GAPS = { add: '12.1', decide: '12.2', decideSteps: '12.3', applied: '12.4', ephemerals: '12.5' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

const ACTIONS = ['creates', 'creates ephemeral', 'writes', 'deletes'] as const;
/** Internal errors are rare, because each one resets the state. */
const FAULT_ONE_IN = 50;
/** The zxid before the first transaction. With the second, consecutive zxids are equal as JavaScript numbers. */
const INITIAL_ZXIDS = [zxid(0n), zxid(0x7fff_0000_0000_0000n)];

export const CHANGES_COMPARISON: ComparisonSpec<ChangesModule, ChangesFixture, Step, Zxid> = {
  configurations: INITIAL_ZXIDS,
  setup: (module, attempt, initialZxid) => new ChangesFixture(module, attempt, initialZxid),
  generate: (random) => {
    const call = oneOf(random, CALLS);
    const length = call === 'decideSteps' && random.integer(20) === 0 ? 0 : 1 + random.integer(2);
    const generated = Array.from({ length }, () => generateChanges(random)).flat();
    // An internal error tests `decide` and `decideSteps`, not `add`.
    const changes = generated.map(
      (change): Change =>
        call === 'add' && change.action.startsWith('hits') ? { ...change, action: 'writes' } : change,
    );
    return {
      call,
      client: oneOf(random, ['alice', 'alice', 'alice', 'bob']),
      changes: changes.map((change) => ({ ...change, isRejected: call === 'decideSteps' && random.integer(8) === 0 })),
      isRejected: random.integer(4) === 0,
      applyCount: 1 + random.integer(3),
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => fixture.run(step),
  observe: (fixture) => fixture.observe(),
  simplify: (step) => [
    ...(step.changes.length > 1
      ? step.changes.map((_, i) => ({ ...step, changes: step.changes.toSpliced(i, 1) }))
      : []),
    ...(step.isRejected ? [{ ...step, isRejected: false }] : []),
    ...(step.applyCount === 1 ? [] : [{ ...step, applyCount: 1 }]),
  ],
};

function generateChanges(random: SeededRandom): readonly Change[] {
  const path = oneOf(random, PATHS);
  if (random.integer(FAULT_ONE_IN) === 0) return [{ action: 'hits an internal error on', path }];
  const action = oneOf(random, ACTIONS);
  if (action !== 'deletes' || random.integer(3) === 0) return [{ action, path }];
  // Re-create the node after deleting it, with the same owner, a different one or none.
  return [
    { action, path },
    { action: oneOf(random, ['creates ephemeral', 'creates ephemeral', 'creates'] as const), path },
  ];
}
