/**
 * The exhaustive search of lab 08: every order of the events that a main loop waits for, with a stop between any two of
 * them or at any `await` that follows one.
 */
import type { Attempt } from '../runner/checks/attempt.js';
import { fingerprintOf, type SearchSpec } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { ERRORS, ScriptedPeer, TICK_MS, TrackedPromise, voteFor } from './grade-script.js';

export const SEARCH_SITUATIONS = {
  beforeRun: 'a stop before the main loop starts',
  racesElection: 'a stop just as an election ends',
  racesRole: 'a stop just as a role ends',
  inBackoff: 'a stop during the backoff',
  fatalWhileStopping: 'a fatal error in a role that is being stopped',
  failsWhileStopping: 'a nonfatal error in a role that is being stopped',
  secondStop: 'a second stop while the role is still ending',
  restartInRole: 'the election is restarted during a role',
} as const;

const ELECTION_EVENTS = ['returns a vote', 'calls elected', 'wins and is restarted', 'election fails'] as const;
const ROLE_EVENTS = ['role ends', 'role fails', 'disk fails'] as const;
type Event = (typeof ELECTION_EVENTS | typeof ROLE_EVENTS)[number] | 'run' | 'restartElection' | 'time passes' | 'stop';

interface Step {
  readonly event: Event;
  /** If set, `stop` is called this many microtasks after the event. */
  readonly stopAfter?: number;
}

/** Covers every `await` between an event and the next thing that the main loop waits for. */
const STOP_DELAYS = [0, 1, 2, 3, 4, 5, 6, 7, 8];
/** Longer than any backoff. */
const LONG_MS = 2 * TICK_MS;

interface System {
  readonly attempt: Attempt;
  readonly script: ScriptedPeer;
  mainLoop: TrackedPromise | null;
  /** The promise of each call to `stop`. */
  readonly stops: TrackedPromise[];
  /** The error that must end the main loop. */
  fatalError: Error | null;
  isRoleLong: boolean;
  /** The first violation that a callback saw. Throwing there would hand the error to the learner's code. */
  violation: { readonly expected: string; readonly got: string } | null;
}

export const PEER_SEARCH: SearchSpec<System, Step> = {
  setup,
  enabledSteps,
  apply,
  fingerprint: ({ script, mainLoop, stops, fatalError, isRoleLong }) => {
    const { machine, isLooking, hasRole, openElections } = script;
    // Leaves out the dependencies and the timer, through which the whole simulation is reachable.
    const fields = Object.values(machine).map((field) => (typeof field === 'object' ? field !== null : field));
    const promises = [mainLoop?.outcome, stops.map(({ outcome }) => outcome), fatalError?.name];
    return fingerprintOf([fields, promises, script.description, isLooking, hasRole, openElections, isRoleLong]);
  },
  maxSteps: 9,
  maxStates: 600,
};

function setup(attempt: Attempt): System {
  const script = new ScriptedPeer(attempt);
  const system: System = {
    attempt,
    script,
    mainLoop: null,
    stops: [],
    fatalError: null,
    isRoleLong: false,
    violation: null,
  };
  script.onStart = (what) => {
    const expected = 'that a role or election ends before the next one starts';
    if (script.hasRole || script.isLooking) system.violation ??= { expected, got: `${what} starts before that` };
    if (what === 'a role' && system.stops.length > 0)
      system.violation ??= { expected: 'that no role starts after stop is called', got: 'a role starts' };
  };
  return system;
}

function enabledSteps({ script, mainLoop, stops }: System): Step[] {
  const events: Event[] = [];
  if (mainLoop === null) events.push('run');
  else if (mainLoop.outcome === 'pending') events.push('restartElection', 'time passes');
  if (script.isLooking) events.push(...ELECTION_EVENTS);
  if (script.hasRole) events.push(...ROLE_EVENTS);
  const steps: Step[] = events.map((event) => ({ event }));
  if (stops.length === 1 && script.hasRole) steps.push({ event: 'stop' });
  if (stops.length > 0) return steps;
  const races = events.filter((event) => event !== 'time passes');
  return [
    ...steps,
    { event: 'stop' },
    ...races.flatMap((event) => STOP_DELAYS.map((stopAfter) => ({ event, stopAfter }))),
  ];
}

async function apply(system: System, { event, stopAfter }: Step): Promise<void> {
  const { attempt, script } = system;
  if (event === 'time passes') {
    system.isRoleLong = script.hasRole;
    await script.runFor(LONG_MS);
  } else {
    trigger(system, event);
  }
  if (stopAfter !== undefined) {
    for (let count = 0; count < stopAfter; count++) await Promise.resolve();
    if (stopAfter > 0) attempt.record(`${stopAfter} ${stopAfter === 1 ? 'microtask runs' : 'microtasks run'}`);
    if (event === 'returns a vote' || event === 'calls elected') reach(SEARCH_SITUATIONS.racesElection);
    if (event === 'role ends') reach(SEARCH_SITUATIONS.racesRole);
    stop(system);
  }
  await script.runFor();
  if (!script.hasRole) system.isRoleLong = false;
  checkInvariants(system, event);
}

function trigger(system: System, event: Exclude<Event, 'time passes'>): void {
  const { script } = system;
  const { machine } = script;
  switch (event) {
    case 'run':
      if (system.stops.length > 0) reach(SEARCH_SITUATIONS.beforeRun);
      system.mainLoop = new TrackedPromise(machine.run());
      break;
    case 'returns a vote':
      script.elect(3n);
      break;
    case 'calls elected':
    case 'wins and is restarted':
      machine.elected(voteFor(3n));
      script.elect(3n);
      if (event === 'wins and is restarted') machine.restartElection();
      break;
    case 'election fails':
      system.fatalError = ERRORS.network;
      script.failElection(ERRORS.network);
      break;
    case 'restartElection':
      if (script.hasRole) reach(SEARCH_SITUATIONS.restartInRole);
      machine.restartElection();
      break;
    case 'role ends':
      script.endRole();
      break;
    case 'role fails':
      if (system.stops.length > 0) reach(SEARCH_SITUATIONS.failsWhileStopping);
      script.failRole(ERRORS.network);
      break;
    case 'disk fails':
      if (system.stops.length > 0) reach(SEARCH_SITUATIONS.fatalWhileStopping);
      system.fatalError = ERRORS.disk;
      script.failRole(ERRORS.disk);
      break;
    case 'stop':
      if (system.stops.length > 0) reach(SEARCH_SITUATIONS.secondStop);
      if (system.mainLoop?.outcome === 'pending' && !script.isLooking && !script.hasRole)
        reach(SEARCH_SITUATIONS.inBackoff);
      stop(system);
  }
}

function stop(system: System): void {
  system.stops.push(new TrackedPromise(system.script.machine.stop()));
}

function checkInvariants({ attempt, script, mainLoop, stops, fatalError, violation }: System, event: Event): void {
  if (violation !== null) attempt.fail(violation.expected, violation.got);
  const { hasRole, isLooking, openElections, description } = script;
  if (hasRole) attempt.equal(description, 'following, its vote is for server 3, following', 'the state during a role');
  if (isLooking) attempt.equal(description, 'looking, no vote', 'the state during an election');
  attempt.assert(openElections <= 1, 'at most one open election', `${openElections} of them`);

  if (event === 'role fails') script.expectLogged(ERRORS.network);

  const hasEnded = stops.length > 0 && !hasRole;
  for (const { outcome } of stops) {
    attempt.equal(outcome, hasEnded ? 'resolved' : 'pending', 'the promise of stop');
    if (hasEnded) attempt.equal(openElections, 0, 'the number of open elections after stop');
    else attempt.assert(script.isRoleStopping, 'that stop asks the role to end', 'it is still running');
  }
  if (mainLoop === null) return;
  const withoutError = hasEnded ? 'resolved' : 'pending';
  attempt.equal(mainLoop.outcome, fatalError ? `rejected with ${fatalError.name}` : withoutError, 'the main loop');
  if (event === 'time passes' && mainLoop.outcome === 'pending')
    attempt.assert(hasRole || isLooking, 'an election or a role after the backoff', 'neither is running');
}
