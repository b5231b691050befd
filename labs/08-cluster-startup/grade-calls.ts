/**
 * The differential test of lab 08: random sequences of elections and roles that end in every possible way, with a stop
 * at any time.
 */
import type { PeerState } from '#14-leader-election/vote.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { ERRORS, type ErrorKind, isFatal, ScriptedPeer, TICK_MS, TrackedPromise, voteFor } from './grade-script.js';

type MachineModule = typeof import('#08-cluster-startup/peer-state-machine.js');

export const SITUATIONS = {
  foreignState: 'a winning vote whose state is not this server’s new state',
  designated: 'an election that calls elected as soon as it starts',
  cannotStart: 'a role that fails while it is being created',
  fatal: 'a role that fails with a fatal error',
  shortTick: 'a short role, with a tick below 100 ms',
  manyShortRoles: 'more than 32 consecutive short roles',
  reconfigured: 'a role ends after the configured role has changed',
  slowElection: 'a short role after a long election',
  clockJump: 'the wall clock jumps during a role',
  restart: 'the election is restarted between two short roles',
  stopInBackoff: 'a stop during the backoff',
  stopAfterFailure: 'a stop after the main loop has failed',
} as const;

const GAPS = {
  elected: '08.1',
  lookForLeader: '08.2',
  runRole: '08.3',
  backoffMs: '08.4',
  runLoop: '08.5',
  stop: '08.6',
} as const;
type Call = keyof typeof GAPS;
const ALL_CALLS = Object.keys(GAPS) as Call[];
/** Lets one main loop run through several roles. */
const LOOP_CALLS: readonly Call[] = [...Array.from({ length: 14 }, (): Call => 'runLoop'), 'stop'];

const ELECTION_OUTCOMES = ['returns', 'calls elected, then returns', 'is designated', 'is shut down', 'fails'] as const;
const STATES: readonly PeerState[] = ['following', 'leading', 'observing'];

interface Config {
  readonly calls: readonly Call[];
  readonly tickTimeMs: number;
  readonly observerElectionDelayMs: number;
  /** What every random draw returns, so that the order of the draws does not matter. */
  readonly draw: 'the largest value' | 'a third of the limit' | 'zero';
}

const TIMINGS: readonly Omit<Config, 'calls'>[] = [
  { tickTimeMs: TICK_MS, observerElectionDelayMs: 50, draw: 'the largest value' },
  { tickTimeMs: 2000, observerElectionDelayMs: 5000, draw: 'a third of the limit' },
  { tickTimeMs: 50, observerElectionDelayMs: 200, draw: 'the largest value' },
  { tickTimeMs: 60_000, observerElectionDelayMs: 0, draw: 'the largest value' },
  { tickTimeMs: TICK_MS, observerElectionDelayMs: 200, draw: 'zero' },
];

interface Step {
  readonly call: Call;
  readonly leader: bigint;
  /** Whether the winning vote came from a server that was already leading or following. */
  readonly isEstablished: boolean;
  readonly isObserver: boolean;
  readonly electionOutcome: (typeof ELECTION_OUTCOMES)[number];
  readonly roleError: ErrorKind | null;
  readonly failsAtCreation: boolean;
  /** The states and durations of consecutive roles. */
  readonly roles: readonly (readonly [state: PeerState, durationMs: number])[];
  /** The time that passes before the next event in the main loop. */
  readonly ms: number;
  readonly wallClockJumpMs: number;
}

interface MainLoop {
  readonly script: ScriptedPeer;
  readonly promise: TrackedPromise;
  /** These only serve to count situations. */
  wasElectionLong: boolean;
  wasRoleShort: boolean;
  wasRestarted: boolean;
}

interface Fixture {
  readonly attempt: Attempt;
  readonly config: Config;
  /** A machine whose methods are called one at a time; null until it is needed. */
  script: ScriptedPeer | null;
  /** A second machine that runs its own main loop; null until it starts. */
  mainLoop: MainLoop | null;
  readonly createScript: () => ScriptedPeer;
}

export const PEER_COMPARISON: ComparisonSpec<MachineModule, Fixture, Step, Config> = {
  configurations: TIMINGS.flatMap((timing) => [ALL_CALLS, LOOP_CALLS].map((calls) => ({ ...timing, calls }))),
  setup: ({ PeerStateMachine: Machine }, attempt, config) => {
    const { draw } = config;
    attempt.record(`every random draw returns ${draw}`);
    const integer = (limit: number): number =>
      ({ 'the largest value': limit - 1, 'a third of the limit': Math.floor(limit / 3), zero: 0 })[draw];
    const createScript = (): ScriptedPeer => new ScriptedPeer(attempt, { ...config, random: { integer }, Machine });
    return { attempt, config, script: null, mainLoop: null, createScript };
  },
  generate: (random, _index, { calls, tickTimeMs }) => {
    const call = oneOf(random, calls);
    const shortMs = [0, 1, tickTimeMs - 0.25];
    const timesMs = [...shortMs, tickTimeMs, 5 * tickTimeMs];
    const isFailing = random.integer(6) === 0;
    const roleCount = call === 'backoffMs' ? 1 + random.integer(isFailing ? 70 : 7) : 0;
    // A fatal error ends the main loop, so it is rare there.
    const mayBeFatal = call !== 'runLoop' || random.integer(4) === 0;
    return {
      call,
      leader: oneOf(random, [1n, 1n, 0n, 3n, 10n]),
      isEstablished: random.integer(2) === 0,
      isObserver: random.integer(3) === 0,
      electionOutcome: oneOf(random, mayBeFatal ? ELECTION_OUTCOMES : ELECTION_OUTCOMES.slice(0, -1)),
      roleError: oneOf(random, [null, null, null, 'network', 'malformed', ...(mayBeFatal ? FATAL_ERRORS : [])]),
      failsAtCreation: random.integer(3) === 0,
      roles: Array.from({ length: roleCount }, () => [
        oneOf(random, STATES),
        oneOf(random, isFailing ? shortMs : timesMs),
      ]),
      ms: oneOf(random, timesMs),
      wallClockJumpMs: oneOf(random, [0, 0, 0, 3_600_000, -3_600_000]),
    };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => {
    if (step.call === 'runLoop') return advanceMainLoop(fixture, step);
    if (step.call === 'stop') return stop(fixture, step);
    if (step.call === 'backoffMs') return backoffsMs(fixture, step);
    return callOne(fixture, step);
  },
  observe: ({ mainLoop }) => ({ 'when the latest election started, in ms': mainLoop?.script.electionStartMs }),
  simplify: (step) => [
    ...simplifyToward<Step>({
      isEstablished: false,
      isObserver: false,
      electionOutcome: 'returns',
      roleError: null,
      ms: 0,
      wallClockJumpMs: 0,
    })(step),
    ...(step.roles.length > 1
      ? step.roles.map((_, index) => ({ ...step, roles: step.roles.toSpliced(index, 1) }))
      : []),
  ],
  sequences: 300,
};

const FATAL_ERRORS: readonly ErrorKind[] = ['disk', 'invariant'];

/** The backoff after each of several roles. */
function backoffsMs(fixture: Fixture, step: Step): number[] {
  const { tickTimeMs } = fixture.config;
  fixture.script ??= fixture.createScript();
  const { machine } = fixture.script;
  let shortCount = 0;
  return step.roles.map(([state, durationMs]) => {
    shortCount = durationMs < tickTimeMs ? shortCount + 1 : 0;
    if (shortCount === 1 && tickTimeMs < 100) reach(SITUATIONS.shortTick);
    if (shortCount > 32) reach(SITUATIONS.manyShortRoles);
    return machine.backoffMs(state, durationMs);
  });
}

async function callOne(fixture: Fixture, step: Step): Promise<unknown> {
  const { call } = step;
  // Only a looking server can be elected, and only an elected one can run a role.
  if (call !== 'runRole' && fixture.script?.state !== 'looking') fixture.script = fixture.createScript();
  const { script } = fixture;
  if (script === null) return undefined;
  const { machine, vote } = script;
  prepare(script, step);
  if (call === 'elected') {
    machine.elected(voteFor(step.leader, senderStateOf(step)));
    if (step.isEstablished && script.state !== senderStateOf(step)) reach(SITUATIONS.foreignState);
    return describe(fixture, script);
  }
  if (call === 'runRole' && vote === null) return undefined;
  if (vote === null && step.electionOutcome === 'is designated') script.designatedLeader = step.leader;
  const promise = new TrackedPromise(
    vote === null ? machine.lookForLeader() : machine.runRole(voteFor(vote.leader, vote.state)),
  );
  const events = await script.runFor();
  if (vote !== null) endRole(fixture, script, step);
  else if (script.isLooking) endElection(script, step);
  else reach(SITUATIONS.designated);
  events.push(...(await script.runFor()));
  if (promise.outcome !== 'resolved') {
    // A failed server is not reused.
    fixture.script = fixture.createScript();
    return [...events, promise.outcome];
  }
  if (vote !== null && step.roleError !== null && !isFatal(step.roleError)) script.expectLogged(ERRORS[step.roleError]);
  return [...events, describe(fixture, script)];
}

/** Advances time, then ends the election or role that the main loop is waiting for. */
async function advanceMainLoop(fixture: Fixture, step: Step): Promise<unknown> {
  if (fixture.mainLoop === null) {
    const script = fixture.createScript();
    prepare(script, step);
    const promise = new TrackedPromise(script.machine.run());
    fixture.mainLoop = { script, promise, wasElectionLong: false, wasRoleShort: false, wasRestarted: false };
    return script.runFor();
  }
  const { script, promise } = fixture.mainLoop;
  const before = await script.runFor(step.ms);
  prepare(script, step);
  if (step.wallClockJumpMs !== 0) script.jumpWallClock(step.wallClockJumpMs);
  countLoopStep(fixture.mainLoop, step, step.ms < fixture.config.tickTimeMs);
  if (script.hasRole) {
    if (step.electionOutcome === 'is designated') script.designatedLeader = step.leader;
    endRole(fixture, script, step);
  } else if (script.isLooking) endElection(script, step);
  return [...before, ...(await script.runFor()), promise.outcome];
}

function countLoopStep(loop: MainLoop, step: Step, isShort: boolean): void {
  const { script } = loop;
  if (script.isLooking) {
    loop.wasElectionLong = !isShort;
    loop.wasRestarted ||= loop.wasRoleShort && step.electionOutcome === 'is shut down';
  } else if (script.hasRole) {
    if (script.state === (step.isObserver ? 'following' : 'observing')) reach(SITUATIONS.reconfigured);
    if (step.wallClockJumpMs !== 0) reach(SITUATIONS.clockJump);
    if (isShort && loop.wasElectionLong) reach(SITUATIONS.slowElection);
    if (isShort && loop.wasRestarted) reach(SITUATIONS.restart);
    loop.wasRoleShort = isShort;
    loop.wasRestarted = false;
  }
}

async function stop(fixture: Fixture, step: Step): Promise<unknown> {
  const { script, promise } = fixture.mainLoop ?? { script: fixture.createScript(), promise: null };
  fixture.mainLoop = null;
  if (promise !== null && !script.isLooking && !script.hasRole)
    reach(promise.outcome === 'pending' ? SITUATIONS.stopInBackoff : SITUATIONS.stopAfterFailure);
  // Race the end of the election against `stop`.
  if (script.isLooking && step.electionOutcome === 'calls elected, then returns') endElection(script, step);
  const stopped = new TrackedPromise(script.machine.stop());
  const immediately = [...(await script.runFor()), stopped.outcome];
  const later = [...(await script.runFor(10 * TICK_MS)), stopped.outcome];
  return { immediately, later, mainLoop: promise?.outcome, openElections: script.openElections };
}

/** Also checks that the vote keeps the fields that a description leaves out. */
function describe({ attempt }: Fixture, { vote, description }: ScriptedPeer): string {
  if (vote !== null) attempt.equal({ ...vote }, { ...voteFor(vote.leader, vote.state) }, 'the vote');
  return description;
}

const senderStateOf = ({ isEstablished, leader }: Step): PeerState => {
  if (!isEstablished) return 'looking';
  return leader === 3n ? 'leading' : 'following';
};

function prepare(script: ScriptedPeer, { isObserver, roleError, failsAtCreation }: Step): void {
  script.configure(isObserver ? 'observer' : 'participant');
  script.roleCreationError = failsAtCreation && roleError !== null ? ERRORS[roleError] : null;
}

function endElection(script: ScriptedPeer, step: Step): void {
  const { electionOutcome, leader } = step;
  if (electionOutcome === 'calls elected, then returns') script.machine.elected(voteFor(leader, senderStateOf(step)));
  if (electionOutcome === 'is shut down') script.shutDown();
  else if (electionOutcome === 'fails') script.failElection(ERRORS.network);
  else script.elect(leader, senderStateOf(step));
}

function endRole({ attempt }: Fixture, script: ScriptedPeer, { roleError }: Step): void {
  if (roleError !== null && isFatal(roleError)) reach(SITUATIONS.fatal);
  if (!script.hasRole) {
    reach(SITUATIONS.cannotStart);
    return;
  }
  attempt.equal({ ...script.roleVote }, { ...script.vote }, 'the vote that the role was created with');
  if (roleError === null) script.endRole();
  else script.failRole(ERRORS[roleError]);
}
