/**
 * The differential check of lab 23: list updates, calls with every kind of result, and elapsed time, in random order.
 */
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { COOLDOWN_MS, type Ending, instance, PoolHarness, type PoolModule } from './grade-harness.js';

const GAPS = { update: '23.1', wait: '23.1', next: '23.2', ask: '23.3', end: '23.3' } as const;
/** Repeated entries are picked more often. */
const ACTIONS = ['update', 'wait', 'wait', 'next', 'ask', 'ask', 'ask', 'end', 'end', 'end'] as const;
const IDS = ['w1', 'w2', 'w3'];
const ENDINGS: readonly Ending[] = ['succeeds', 'succeeds', 'fails', 'fails', 'is aborted'];

interface Step {
  readonly action: keyof typeof GAPS;
  /** The state of each worker in the new list. */
  readonly list: readonly ('listed' | 'absent' | 'not enabled' | 'restarted' | 'with new data')[];
  readonly ms: number;
  readonly id: string;
  readonly ending: Ending;
  /** The index of the call to end, oldest first. */
  readonly callIndex: number;
}

const LIST_STATES = [
  'listed',
  'listed',
  'listed',
  'absent',
  'absent',
  'not enabled',
  'restarted',
  'with new data',
] as const;

export const POOL_COMPARISON: ComparisonSpec<PoolModule, PoolHarness, Step> = {
  setup: (module, attempt) => new PoolHarness(attempt, module),
  generate: (random, index) => ({
    action: index === 0 ? 'update' : oneOf(random, ACTIONS),
    list: IDS.map(() => oneOf(random, LIST_STATES)),
    ms: oneOf(random, [1, COOLDOWN_MS - 1, COOLDOWN_MS]),
    id: oneOf(random, IDS),
    ending: oneOf(random, ENDINGS),
    callIndex: random.integer(3),
  }),
  gapOf: ({ action }) => GAPS[action],
  apply: (harness, step) => applyStep(harness, step),
  observe: (harness) => ({ members: harness.states }),
  simplify: simplifyToward<Step>({
    list: ['listed', 'absent', 'absent'],
    ms: 1,
    id: 'w1',
    ending: 'fails',
    callIndex: 0,
  }),
};

async function applyStep(harness: PoolHarness, { action, list, ms, id, ending, callIndex }: Step): Promise<unknown> {
  switch (action) {
    case 'update':
      return harness.update(
        ...list.flatMap((state, index) => {
          if (state === 'absent') return [];
          const changes = {
            enabled: state !== 'not enabled',
            registeredMs: state === 'restarted' ? 2 : 1,
            payload: state === 'with new data' ? 'new' : null,
          };
          return instance(IDS[index] as string, changes);
        }),
      );
    case 'wait':
      return harness.wait(ms);
    case 'next':
      return harness.candidates(id);
    case 'ask':
      return harness.startCall(id);
    case 'end':
      return harness.end(ending, callIndex);
  }
}
