/**
 * The differential check of lab 23: list updates, calls with every kind of result, and elapsed time, in random order.
 */
import type { PoolMember } from '#23-load-balancing/instance-pool.js';
import type { ServiceInstance } from '#23-load-balancing/registry/service-instance.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { type Call, COOLDOWN_MS, type Ending, instance, PoolHarness, type PoolModule } from './grade-harness.js';

export const SITUATIONS = {
  allDisabled: 'a list in which every instance is disabled',
  emptyList: 'an empty list while a member is in cooldown',
  earlierRestart: 'a restart with an earlier registration time',
  updatedInFlight: 'an instance is updated while a call to it is in flight',
  allInCooldown: 'every member is in cooldown',
  cooldownEnds: 'a pick at the exact end of a cooldown',
  earlyProbe: 'a probe during the cooldown',
  abortedProbe: 'a probe is aborted',
  runThrows: 'run throws instead of returning a promise',
  lateSuccess: 'a call that began before a failure succeeds',
  repeatedFailure: 'a failure during the cooldown',
  unlistedFailure: 'a member fails while the list is empty',
  replacedFailure: 'a replaced member fails while the list is empty',
  relistedFailure: 'a member fails after it was removed and listed again, while the list is empty',
} as const;

const GAPS = { update: '23.1', wait: '23.1', next: '23.2', startCall: '23.3', endCall: '23.3' } as const;
/** Repeated entries are picked more often. */
const ACTIONS = [
  ...(['update', 'update', 'update', 'wait', 'wait', 'next', 'next'] as const),
  ...(['startCall', 'startCall', 'startCall', 'startCall', 'endCall', 'endCall', 'endCall'] as const),
];
const IDS = ['w1', 'w2', 'w3'];
const ENDINGS: readonly Ending[] = ['succeeds', 'succeeds', 'fails', 'fails', 'is aborted'];

/** How a worker can appear in a list. */
const LISTINGS = {
  listed: {},
  absent: null,
  disabled: { enabled: false },
  restarted: { registeredMs: 2 },
  'without a registration time': { registeredMs: 0 },
  'with a new payload': { payload: 1 },
  'with a new address': { payload: 2, address: 'elsewhere' },
} satisfies Record<string, Partial<ServiceInstance> | null>;
type Listing = keyof typeof LISTINGS;
const LISTING_CHOICES = ['listed', 'listed', 'listed', 'listed', ...Object.keys(LISTINGS)] as Listing[];

interface Config {
  readonly workers: number;
  readonly cooldownMs: number;
}

interface Step {
  readonly action: keyof typeof GAPS;
  /** How each worker appears in the new list. */
  readonly list: readonly Listing[];
  readonly ms: number;
  readonly id: string;
  readonly key: string | undefined;
  readonly ending: Ending;
  /** Whether `run` throws at once, if `ending` is an error. */
  readonly isSynchronous: boolean;
  /** Selects the call to end. */
  readonly callIndex: number;
}

interface State {
  readonly attempt: Attempt;
  readonly harness: PoolHarness;
  isListEmpty: boolean;
}

export const POOL_COMPARISON: ComparisonSpec<PoolModule, State, Step, Config> = {
  configurations: [
    { workers: 1, cooldownMs: COOLDOWN_MS },
    { workers: 2, cooldownMs: COOLDOWN_MS },
    { workers: 3, cooldownMs: 5000 },
    { workers: 1, cooldownMs: 5000 },
    { workers: 2, cooldownMs: 0 },
  ],
  sequences: 1000,
  maxSteps: 40,
  setup: (module, attempt, { cooldownMs }) => {
    attempt.record(`the cooldown is ${cooldownMs} ms`);
    return { attempt, harness: new PoolHarness(attempt, module, cooldownMs), isListEmpty: false };
  },
  generate: (random, index, { workers, cooldownMs }) => ({
    action: index === 0 ? 'update' : oneOf(random, ACTIONS),
    list: random.integer(4) === 0 ? [] : IDS.slice(0, workers).map(() => oneOf(random, LISTING_CHOICES)),
    ms: oneOf(random, [0.5, 1, Math.max(1, cooldownMs - 1), cooldownMs]),
    id: oneOf(random, IDS),
    key: oneOf(random, [undefined, '', 'seller 17']),
    ending: oneOf(random, ENDINGS),
    callIndex: random.integer(6),
    isSynchronous: random.integer(6) === 0,
  }),
  gapOf: ({ action }) => GAPS[action],
  apply: applyStep,
  observe: ({ harness }) => ({ members: harness.states, 'the members when run is called': harness.statesDuringRun }),
  simplify: simplifyToward<Step>({
    list: ['listed'],
    ms: 1,
    id: 'w1',
    key: undefined,
    ending: 'fails',
    isSynchronous: false,
    callIndex: 0,
  }),
};

async function applyStep(state: State, step: Step): Promise<unknown> {
  const { action, list, ms, id, key, ending, isSynchronous, callIndex } = step;
  const { harness } = state;
  const members = harness.pool.all;
  const isInCooldown = ({ downUntilMs }: PoolMember): boolean => downUntilMs > harness.nowMs;
  const areAllInCooldown = members.length > 0 && members.every(isInCooldown);
  switch (action) {
    case 'update':
      if (list.length === 0 && members.some(isInCooldown)) reach(SITUATIONS.emptyList);
      return update(state, list);
    case 'wait':
      return harness.wait(ms);
    case 'next':
      if (areAllInCooldown) reach(SITUATIONS.allInCooldown);
      if (members.length > 1 && members.some(({ downUntilMs }) => downUntilMs === harness.nowMs))
        reach(SITUATIONS.cooldownEnds);
      return harness.candidates(key);
    case 'startCall':
      if (areAllInCooldown) reach(SITUATIONS.earlyProbe);
      if (!isSynchronous || ending === 'succeeds') return harness.startCall(id);
      if (members.length > 0) reach(SITUATIONS.runThrows);
      return harness.callThrowing(id, ending);
    case 'endCall':
      return harness.calls.length > 0 ? endCall(state, ending, callIndex % harness.calls.length) : undefined;
  }
}

function update(state: State, list: readonly Listing[]): void {
  const { attempt, harness } = state;
  const instances = list.flatMap((listing, index) => {
    const changes = LISTINGS[listing];
    return changes ? [instance(IDS[index] as string, changes)] : [];
  });
  const before = harness.pool.all.map((member) => ({ member, ...member.instance }));
  if (before.length > 0 && instances.length > 0 && instances.every(({ enabled }) => !enabled))
    reach(SITUATIONS.allDisabled);
  state.isListEmpty = instances.length === 0;
  harness.update(...instances);
  for (const { member, id, registeredMs, payload } of before) {
    const listed = instances.find((other) => other.id === id && other.enabled);
    if (!listed) continue;
    if (listed.registeredMs < registeredMs) reach(SITUATIONS.earlierRestart);
    if (listed.registeredMs !== registeredMs) continue;
    if (member.underWay > 0 && listed.payload !== payload) reach(SITUATIONS.updatedInFlight);
    if (!harness.pool.all.includes(member)) attempt.fail('the same object', 'it is gone', `the member ${id}`);
  }
}

async function endCall(state: State, ending: Ending, callIndex: number): Promise<unknown> {
  const { attempt, harness } = state;
  const { member, isProbe, earlierFailures } = harness.calls[callIndex] as Call;
  const { id, registeredMs } = member.instance;
  const { downUntilMs } = member;
  const current = harness.pool.all.find(({ instance }) => instance.id === id);
  const isLateSuccess = ending === 'succeeds' && harness.failuresOf(member) > earlierFailures;
  if (isLateSuccess) reach(SITUATIONS.lateSuccess);
  if (ending === 'is aborted' && isProbe) reach(SITUATIONS.abortedProbe);
  if (ending === 'fails' && downUntilMs > harness.nowMs) reach(SITUATIONS.repeatedFailure);
  if (ending === 'fails' && state.isListEmpty && current) {
    if (current === member) reach(SITUATIONS.unlistedFailure);
    else
      reach(current.instance.registeredMs === registeredMs ? SITUATIONS.relistedFailure : SITUATIONS.replacedFailure);
  }
  const result = await harness.end(ending, callIndex);
  if (isLateSuccess && isProbe && current === member) {
    if (member.downUntilMs !== 0) attempt.equal(member.downUntilMs, downUntilMs, `the downUntilMs of ${id}`);
    // The contract allows two outcomes here. One more success makes the member healthy after either.
    attempt.record(`call(${id}, …), which succeeds at once`);
    await harness.pool.call(member, async () => {});
  }
  return result;
}
