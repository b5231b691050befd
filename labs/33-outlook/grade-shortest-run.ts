/**
 * Checks a step of the capstone. Random runs with the step's faults continue after a violation, until a write is lost or
 * the servers stall. The report has the shortest such run, and only then the invariant that would have prevented it.
 */
import type { Zab } from '#33-outlook/capstone/zab-api.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { shrink } from '#tests/differential/shrink.js';
import { type Attempt, Mismatch, SilentAttempt } from '../runner/checks/attempt.js';
import { oneOf } from '../runner/checks/comparison.js';
import { isUnsafe } from '../runner/checks/unsafe-run.js';
import type { SafetyInvariant } from '../runner/grading/safety.js';
import { NO_HARM_YET } from '../runner/report/outline.js';
import type { Invariant } from './grade-ensemble.js';
import { Clients, HARM } from './grade-harm.js';
import { Model, type Step } from './grade-model.js';
import { requireProgress } from './grade-progress.js';
import { isEnabled, type Recovery, randomQuorum, randomSteps } from './grade-schedules.js';
import { connectionOf, type Scenario, type Server } from './grade-state.js';

export type Move = Step | Recovery | { readonly kind: 'blackout' };

export interface Faults {
  readonly scenarios: readonly Scenario[];
  /** Whether the step's faults include this event. It also holds for the elections that end a run. */
  readonly allows: (model: Model, step: Step) => boolean;
  /** How a run can end: all servers complete a write, a quorum does so while the others are paused, or all lose power. */
  readonly endings: readonly ('all' | 'quorum' | 'blackout')[];
  /** The invariants that must hold even in a run without harm. The others are left to other steps. */
  readonly invariants: readonly Invariant[];
  /** Whether a run without harm is tried again, with all servers losing power right after its mistake. */
  readonly isProvoked?: boolean;
  /** Replaces the random schedule in every other run. */
  readonly generate?: (model: Model, random: SeededRandom, faults: Faults) => Iterable<Move>;
  /** For events that the step does not ask a file to survive: a run fails only if it violates one of `invariants`. */
  readonly ignoresOtherFailures?: boolean;
  /** Default: 300. */
  readonly runs?: number;
}

interface FailedRun {
  readonly scenario: Scenario;
  readonly moves: readonly Move[];
  readonly error: unknown;
  readonly isHarmful: boolean;
  /** The model's steps, of which a recovery has many. */
  readonly length: number;
  /** The number of moves up to the first violation. */
  readonly mistakeMoves: number;
}

/** The first violation in a run. */
interface Mistake {
  readonly invariant: Invariant;
  readonly expected: string;
  readonly got: string;
  readonly moveCount: number;
}

const RUNS = 300;
const MAX_RANDOM_STEPS = 150;
/** Shrinking takes far longer than a run. */
const SHRUNK_RUNS = 6;
/** Each restarts another quorum. */
const PROVOCATIONS = 8;
/** The steps of a follower that joins with nothing to catch up on. */
const HANDSHAKE =
  /^(server \d+)? +(connects|sets|serves|(sends|receives) (\w+INFO|ACKEPOCH|DIFF|NEWLEADER|ACK\(\d+:0|UPTODATE))/;

export async function findShortestRun(
  attempt: Attempt,
  zab: Zab,
  faults: Faults,
  onProgress: () => void,
): Promise<void> {
  const failures: FailedRun[] = [];
  for (let seed = 1; seed <= (faults.runs ?? RUNS); seed++) {
    const random = new SeededRandom(seed);
    const generate = (model: Model): Iterable<Move> =>
      (faults.generate && seed % 2 === 0 ? faults.generate : randomMoves)(model, random, faults);
    const failure = run(new SilentAttempt(), zab, faults, oneOf(random, faults.scenarios), generate);
    if (failure !== null)
      failures.push(faults.isProvoked && !failure.isHarmful ? provoke(zab, faults, failure, random) : failure);
    if (seed % 50 === 0) onProgress();
  }
  const shrunk: FailedRun[] = [];
  for (const failure of failures.sort(byPreference).slice(0, SHRUNK_RUNS)) {
    shrunk.push(await shorten(zab, faults, failure));
    onProgress();
  }
  const [shortest] = shrunk.sort(byPreference);
  attempt.discardSearch();
  if (shortest === undefined) return;
  attempt.keepsAllCalls = true;
  throw (run(attempt, zab, faults, shortest.scenario, replayOf(shortest.moves, faults)) ?? shortest).error;
}

/** A mistake often does harm only if the power fails at once, which a random run seldom hits. */
function provoke(zab: Zab, faults: Faults, failure: FailedRun, random: SeededRandom): FailedRun {
  for (let count = 0; count < PROVOCATIONS; count++) {
    const provoked = run(new SilentAttempt(), zab, faults, failure.scenario, function* (model): Generator<Move> {
      yield* failure.moves.slice(0, failure.mistakeMoves);
      yield { kind: 'blackout' };
      yield { kind: 'recover', ids: randomQuorum(model, random) };
    });
    if (provoked?.isHarmful) return provoked;
  }
  return failure;
}

/** An unsafe run comes first, because it caps the grade. */
const byPreference = (a: FailedRun, b: FailedRun): number =>
  Number(isUnsafe(b.error)) - Number(isUnsafe(a.error)) ||
  Number(b.isHarmful) - Number(a.isHarmful) ||
  a.length - b.length;

function* randomMoves(model: Model, random: SeededRandom, { allows, endings }: Faults): Generator<Move> {
  yield* randomSteps(model, random, MAX_RANDOM_STEPS, (step) => allows(model, step));
  const ending = oneOf(random, endings);
  if (ending === 'blackout') yield { kind: 'blackout' };
  else
    yield {
      kind: 'recover',
      ids: ending === 'all' ? model.ensemble.servers.map(({ id }) => id) : randomQuorum(model, random, 1),
    };
}

/** Skips the moves that have become impossible, or that would be another step's fault. */
const replayOf = (moves: readonly Move[], { allows }: Faults) =>
  function* (model: Model): Generator<Move> {
    for (const move of moves) {
      if (move.kind === 'recover' || move.kind === 'blackout') yield move;
      else {
        // The last pending append is always written with `fsync all`.
        const steps: Step[] = move.kind === 'fsync one' ? [move, { ...move, kind: 'fsync all' }] : [move];
        yield* steps.filter((step) => isEnabled(model, step) && allows(model, step)).slice(0, 1);
      }
    }
  };

async function shorten(zab: Zab, faults: Faults, failure: FailedRun): Promise<FailedRun> {
  let best = failure;
  await shrink(failure.moves, async (moves) => {
    const candidate = run(new SilentAttempt(), zab, faults, failure.scenario, replayOf(moves, faults));
    if (candidate === null || byPreference(candidate, best) > 0) return false;
    best = candidate;
    return true;
  });
  return best;
}

/** @returns null if the run passes */
function run(
  attempt: Attempt,
  zab: Zab,
  faults: Faults,
  scenario: Scenario,
  generate: (model: Model) => Iterable<Move>,
): FailedRun | null {
  const model = new Model(attempt, () => zab, scenario, 'broadcast');
  const clients = new Clients(attempt, model.ensemble);
  const moves: Move[] = [];
  let length = 0;
  let mistake = null as Mistake | null;
  model.beforeWrite = (leader) => foldHandshake(attempt, model, leader);
  model.afterStep = () => {
    length++;
    clients.read();
  };
  let violated: SafetyInvariant | undefined;
  model.ensemble.onViolation = (invariant, describe, violates) => {
    if (!faults.invariants.includes(invariant)) return;
    violated ??= violates;
    if (mistake !== null) return;
    const [expected, got] = describe();
    mistake = { invariant, expected, got, moveCount: moves.length };
    model.ensemble.record(() => '  ^^^ the mistake');
  };
  const failedRun = (error: unknown, isHarmful: boolean): FailedRun => {
    return { scenario, moves, error, isHarmful, length, mistakeMoves: mistake?.moveCount ?? moves.length };
  };
  try {
    for (const move of generate(model)) {
      moves.push(move);
      if (move.kind === 'blackout') clients.blackOut();
      else if (move.kind === 'recover') recover(model, move.ids, faults);
      else model.apply(move);
    }
  } catch (error) {
    if (mistake === null && faults.ignoresOtherFailures) return null;
    if (!(error instanceof Mismatch)) return failedRun(error, false);
    const isHarmful = error.subject === HARM || error.subject === 'progress';
    if (mistake === null) return failedRun(error, isHarmful);
    const cause = `Expected: ${mistake.expected}. Got: ${mistake.got}`;
    return failedRun(blame(mistake, cause, error, violated ?? error.violated), isHarmful);
  }
  if (mistake === null) return null;
  return failedRun(blame(mistake, NO_HARM_YET, mistake, violated), false);
}

/** The details go only into the subject, so that the message stays short enough for a teacher's table. */
function blame(
  { invariant }: Mistake,
  details: string,
  harm: Mismatch | Mistake,
  violated?: SafetyInvariant,
): Mismatch {
  const subject = `${invariant}, at the mistake. ${details}`;
  return Object.assign(new Mismatch(invariant, undefined, harm.expected, harm.got), { subject, violated });
}

/** Folds the steps before the first write, if they are one election and complete handshakes: no fault, mistake or print. */
function foldHandshake({ log }: Attempt, { ensemble }: Model, leader: Server): void {
  const steps = log.steps.filter(({ machine }) => machine !== '');
  const followers = ensemble.servers.filter(connectionOf);
  const hasJoined = (each: Server): boolean =>
    each.currentEpoch === leader.currentEpoch &&
    (each.isServing || connectionOf(each)?.toFollower[0]?.type === 'UPTODATE');
  const isRoutine = steps.slice(1).every(({ kind, text }) => kind === 'call' && HANDSHAKE.test(text));
  if (!isRoutine || !followers.every(hasJoined)) return;
  const names = `server${followers.length === 1 ? '' : 's'} ${followers.map(({ id }) => id).join(', ')}`;
  const text = `… ${steps.length} steps: server ${leader.id} leads epoch ${leader.currentEpoch}, followed by ${names} …`;
  log.fold = { steps, text };
}

/** Requires progress from a quorum and every leader. A leader that the faults allow no follower times out first. */
function recover(model: Model, quorum: readonly number[], { allows }: Faults): void {
  const { servers } = model.ensemble;
  for (const { id: peer, role, isServing } of servers) {
    if (role?.kind !== 'leader' || isServing) continue;
    if (servers.some(({ id: server }) => !allows(model, { kind: 'follow', server, peer })))
      model.apply({ kind: 'leave', server: peer });
  }
  const ids = servers.filter(({ id, role }) => quorum.includes(id) || role?.kind === 'leader').map(({ id }) => id);
  requireProgress(model, ids, (step) => allows(model, step));
}
