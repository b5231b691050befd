/**
 * The differential check of lab 08: random sequences of elections and roles that end in every possible way, with a stop
 * at any time.
 */
import { DiskError, NetworkError } from '#00-introduction/world.js';
import type { PeerState } from '#14-leader-election/vote.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { Script, TICK_MS, voteFor } from './grade-script.js';

type MachineModule = typeof import('#08-cluster-startup/peer-state-machine.js');

const GAPS = { elected: '08.1', look: '08.2', act: '08.3', backoffMs: '08.4', live: '08.5', stop: '08.6' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];
const SEARCH_ENDS = ['returns', 'calls elected, then returns', 'is shut down', 'fails'] as const;
const ROLE_ENDS = ['ends', 'fails', 'cannot start', 'disk error'] as const;
const STATES: readonly PeerState[] = ['following', 'leading', 'observing'];
const TIMES_MS = [0, 1, TICK_MS - 1, TICK_MS, 5 * TICK_MS];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly leader: bigint;
  readonly isObserver: boolean;
  readonly searchEnd: (typeof SEARCH_ENDS)[number];
  readonly roleEnd: (typeof ROLE_ENDS)[number];
  readonly state: PeerState;
  /** The durations of consecutive roles. */
  readonly lastedMs: readonly number[];
  /** The time that passes before the next event in the main loop. */
  readonly ms: number;
}

interface Table {
  /** A machine whose methods are called one at a time; null until it is needed. */
  script: Script | null;
  /** A second machine that runs its own main loop; null until it starts. */
  life: { readonly script: Script; readonly work: Work } | null;
  readonly make: () => Script;
}

export const LIFE_GAME: ComparisonSpec<MachineModule, Table, Step> = {
  setup: ({ PeerStateMachine: Machine }, attempt: Attempt) => {
    const make = (): Script => new Script(attempt, { observerElectionDelayMs: 50, Machine });
    return { script: null, life: null, make };
  },
  generate: (random) => ({
    call: oneOf(random, CALLS),
    leader: oneOf(random, [1n, 3n]),
    isObserver: random.integer(3) === 0,
    searchEnd: oneOf(random, SEARCH_ENDS),
    roleEnd: oneOf(random, ROLE_ENDS),
    state: oneOf(random, STATES),
    lastedMs: Array.from({ length: 1 + random.integer(7) }, () => oneOf(random, TIMES_MS)),
    ms: oneOf(random, TIMES_MS),
  }),
  gapOf: ({ call }) => GAPS[call],
  apply: (table, step) => {
    if (step.call === 'live') return live(table, step);
    if (step.call === 'stop') return stop(table, step);
    if (step.call === 'backoffMs') return pausesMs(table, step);
    return callOne(table, step);
  },
  simplify: (step) => [
    ...simplifyToward<Step>({ isObserver: false, searchEnd: 'returns', roleEnd: 'ends', state: 'following', ms: 0 })(
      step,
    ),
    ...(step.lastedMs.length > 1
      ? step.lastedMs.map((_, index) => ({ ...step, lastedMs: step.lastedMs.toSpliced(index, 1) }))
      : []),
  ],
  sequences: 200,
};

/** The backoff after each of several roles in the same state. */
function pausesMs(table: Table, { state, lastedMs }: Step): number[] {
  table.script ??= table.make();
  const { machine } = table.script;
  return lastedMs.map((ms) => machine.backoffMs(state, ms));
}

async function callOne(table: Table, step: Step): Promise<unknown> {
  const { call, leader } = step;
  // Only a looking server can be elected, and only an elected one can run a role.
  if (call !== 'act' && !table.script?.told.startsWith('looking')) table.script = table.make();
  const { script } = table;
  if (script === null) return undefined;
  const { machine } = script;
  prepare(script, step);
  if (call === 'elected') {
    machine.elected(voteFor(leader));
    return script.told;
  }
  const vote = call === 'act' ? script.vote : null;
  if (call === 'act' && vote === null) return undefined;
  const work = watched(vote === null ? machine.lookForLeader() : machine.runRole(voteFor(vote.leader, vote.state)));
  const before = await script.after();
  if (vote === null) endSearch(script, step);
  else endRole(script, step);
  const happened = [...before, ...(await script.after())];
  if (endOf(work) === DONE) return [...happened, script.told];
  // A failed server is not reused.
  table.script = table.make();
  return [...happened, endOf(work)];
}

/** Advances time, then ends the election or role that the main loop is waiting for. */
async function live(table: Table, step: Step): Promise<unknown> {
  if (table.life === null) {
    const script = table.make();
    prepare(script, step);
    table.life = { script, work: watched(script.machine.run()) };
    return script.after();
  }
  const { script, work } = table.life;
  const before = await script.after(step.ms);
  prepare(script, step);
  if (script.isActing) endRole(script, step);
  else if (script.isLooking) endSearch(script, step);
  return [...before, ...(await script.after()), endOf(work)];
}

async function stop(table: Table, step: Step): Promise<unknown> {
  const { script, work } = table.life ?? { script: table.make(), work: null };
  table.life = null;
  // Race the end of the election against `stop`.
  if (script.isLooking && step.searchEnd === 'calls elected, then returns') endSearch(script, step);
  const stopped = watched(script.machine.stop());
  const atOnce = [...(await script.after()), endOf(stopped)];
  const later = [...(await script.after(10 * TICK_MS)), endOf(stopped)];
  return { immediately: atOnce, later, mainLoop: work && endOf(work), openElections: script.openElections };
}

function prepare(script: Script, { isObserver, roleEnd }: Step): void {
  script.configure(isObserver ? 'observer' : 'participant');
  script.canBegin = roleEnd !== 'cannot start';
}

function endSearch(script: Script, { searchEnd, leader }: Step): void {
  if (searchEnd === 'calls elected, then returns') script.machine.elected(voteFor(leader));
  if (searchEnd === 'is shut down') script.shutDown();
  else if (searchEnd === 'fails') script.failSearch(new NetworkError('EADDRINUSE', 'the election port is in use'));
  else script.elect(leader);
}

function endRole(script: Script, { roleEnd }: Step): void {
  if (roleEnd === 'fails') script.failRole(new NetworkError('ECONNRESET', 'the connection to the leader was reset'));
  else if (roleEnd === 'disk error') script.failRole(new DiskError('EIO', '/data/version-2/log.1'));
  else script.endRole();
}

interface Work {
  end: string | { readonly thrown: unknown };
}
const DONE = 'resolved';

function watched(promise: Promise<void>): Work {
  const work: Work = { end: 'pending' };
  promise.then(
    () => {
      work.end = DONE;
    },
    (thrown: unknown) => {
      const isOurs = thrown instanceof NetworkError || thrown instanceof DiskError;
      work.end = isOurs ? `rejected with ${thrown.name}` : { thrown };
    },
  );
  return work;
}

/** @throws any error that the learner's own code threw */
function endOf({ end }: Work): string {
  if (typeof end === 'string') return end;
  throw end.thrown;
}
