/**
 * The differential check of lab 08: random sequences of elections and roles that end in every possible way, with a stop
 * at any time.
 */
import { DiskError, NetworkError } from '#00-introduction/world.js';
import type { PeerState } from '#14-leader-election/vote.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { ScriptedPeer, TICK_MS, voteFor } from './grade-script.js';

type MachineModule = typeof import('#08-cluster-startup/peer-state-machine.js');

const GAPS = { elected: '08.1', look: '08.2', act: '08.3', backoffMs: '08.4', live: '08.5', stop: '08.6' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];
const ELECTION_OUTCOMES = ['returns', 'calls elected, then returns', 'is shut down', 'fails'] as const;
const ROLE_OUTCOMES = ['ends', 'fails', 'cannot start', 'disk error'] as const;
const STATES: readonly PeerState[] = ['following', 'leading', 'observing'];
const TIMES_MS = [0, 1, TICK_MS - 1, TICK_MS, 5 * TICK_MS];

interface Step {
  readonly call: keyof typeof GAPS;
  readonly leader: bigint;
  readonly isObserver: boolean;
  readonly electionOutcome: (typeof ELECTION_OUTCOMES)[number];
  readonly roleOutcome: (typeof ROLE_OUTCOMES)[number];
  readonly state: PeerState;
  /** The durations of consecutive roles. */
  readonly roleDurationsMs: readonly number[];
  /** The time that passes before the next event in the main loop. */
  readonly ms: number;
}

interface Fixture {
  /** A machine whose methods are called one at a time; null until it is needed. */
  script: ScriptedPeer | null;
  /** A second machine that runs its own main loop; null until it starts. */
  mainLoop: { readonly script: ScriptedPeer; readonly tracked: TrackedPromise } | null;
  readonly createScript: () => ScriptedPeer;
}

export const PEER_COMPARISON: ComparisonSpec<MachineModule, Fixture, Step> = {
  setup: ({ PeerStateMachine: Machine }, attempt: Attempt) => {
    const createScript = (): ScriptedPeer => new ScriptedPeer(attempt, { observerElectionDelayMs: 50, Machine });
    return { script: null, mainLoop: null, createScript };
  },
  generate: (random) => ({
    call: oneOf(random, CALLS),
    leader: oneOf(random, [1n, 3n]),
    isObserver: random.integer(3) === 0,
    electionOutcome: oneOf(random, ELECTION_OUTCOMES),
    roleOutcome: oneOf(random, ROLE_OUTCOMES),
    state: oneOf(random, STATES),
    roleDurationsMs: Array.from({ length: 1 + random.integer(7) }, () => oneOf(random, TIMES_MS)),
    ms: oneOf(random, TIMES_MS),
  }),
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => {
    if (step.call === 'live') return live(fixture, step);
    if (step.call === 'stop') return stop(fixture, step);
    if (step.call === 'backoffMs') return backoffsMs(fixture, step);
    return callOne(fixture, step);
  },
  simplify: (step) => [
    ...simplifyToward<Step>({
      isObserver: false,
      electionOutcome: 'returns',
      roleOutcome: 'ends',
      state: 'following',
      ms: 0,
    })(step),
    ...(step.roleDurationsMs.length > 1
      ? step.roleDurationsMs.map((_, index) => ({ ...step, roleDurationsMs: step.roleDurationsMs.toSpliced(index, 1) }))
      : []),
  ],
  sequences: 200,
};

/** The backoff after each of several roles in the same state. */
function backoffsMs(fixture: Fixture, { state, roleDurationsMs }: Step): number[] {
  fixture.script ??= fixture.createScript();
  const { machine } = fixture.script;
  return roleDurationsMs.map((ms) => machine.backoffMs(state, ms));
}

async function callOne(fixture: Fixture, step: Step): Promise<unknown> {
  const { call, leader } = step;
  // Only a looking server can be elected, and only an elected one can run a role.
  if (call !== 'act' && !fixture.script?.description.startsWith('looking')) fixture.script = fixture.createScript();
  const { script } = fixture;
  if (script === null) return undefined;
  const { machine } = script;
  prepare(script, step);
  if (call === 'elected') {
    machine.elected(voteFor(leader));
    return script.description;
  }
  const vote = call === 'act' ? script.vote : null;
  if (call === 'act' && vote === null) return undefined;
  const tracked = track(vote === null ? machine.lookForLeader() : machine.runRole(voteFor(vote.leader, vote.state)));
  const before = await script.runFor();
  if (vote === null) endElection(script, step);
  else endRole(script, step);
  const events = [...before, ...(await script.runFor())];
  if (outcomeOf(tracked) === DONE) return [...events, script.description];
  // A failed server is not reused.
  fixture.script = fixture.createScript();
  return [...events, outcomeOf(tracked)];
}

/** Advances time, then ends the election or role that the main loop is waiting for. */
async function live(fixture: Fixture, step: Step): Promise<unknown> {
  if (fixture.mainLoop === null) {
    const script = fixture.createScript();
    prepare(script, step);
    fixture.mainLoop = { script, tracked: track(script.machine.run()) };
    return script.runFor();
  }
  const { script, tracked } = fixture.mainLoop;
  const before = await script.runFor(step.ms);
  prepare(script, step);
  if (script.hasRole) endRole(script, step);
  else if (script.isLooking) endElection(script, step);
  return [...before, ...(await script.runFor()), outcomeOf(tracked)];
}

async function stop(fixture: Fixture, step: Step): Promise<unknown> {
  const { script, tracked } = fixture.mainLoop ?? { script: fixture.createScript(), tracked: null };
  fixture.mainLoop = null;
  // Race the end of the election against `stop`.
  if (script.isLooking && step.electionOutcome === 'calls elected, then returns') endElection(script, step);
  const stopped = track(script.machine.stop());
  const immediately = [...(await script.runFor()), outcomeOf(stopped)];
  const later = [...(await script.runFor(10 * TICK_MS)), outcomeOf(stopped)];
  return { immediately, later, mainLoop: tracked && outcomeOf(tracked), openElections: script.openElections };
}

function prepare(script: ScriptedPeer, { isObserver, roleOutcome }: Step): void {
  script.configure(isObserver ? 'observer' : 'participant');
  script.canStartRole = roleOutcome !== 'cannot start';
}

function endElection(script: ScriptedPeer, { electionOutcome, leader }: Step): void {
  if (electionOutcome === 'calls elected, then returns') script.machine.elected(voteFor(leader));
  if (electionOutcome === 'is shut down') script.shutDown();
  else if (electionOutcome === 'fails')
    script.failElection(new NetworkError('EADDRINUSE', 'the election port is in use'));
  else script.elect(leader);
}

function endRole(script: ScriptedPeer, { roleOutcome }: Step): void {
  if (roleOutcome === 'fails')
    script.failRole(new NetworkError('ECONNRESET', 'the connection to the leader was reset'));
  else if (roleOutcome === 'disk error') script.failRole(new DiskError('EIO', '/data/version-2/log.1'));
  else script.endRole();
}

interface TrackedPromise {
  end: string | { readonly thrown: unknown };
}
const DONE = 'resolved';

function track(promise: Promise<void>): TrackedPromise {
  const tracked: TrackedPromise = { end: 'pending' };
  promise.then(
    () => {
      tracked.end = DONE;
    },
    (thrown: unknown) => {
      const isInjected = thrown instanceof NetworkError || thrown instanceof DiskError;
      tracked.end = isInjected ? `rejected with ${thrown.name}` : { thrown };
    },
  );
  return tracked;
}

/** @throws any error that the learner's own code threw */
function outcomeOf({ end }: TrackedPromise): string {
  if (typeof end === 'string') return end;
  throw end.thrown;
}
