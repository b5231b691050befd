/** Chooses the model's steps: at random, with shrinking, or exhaustively. */
import { isDeepStrictEqual } from 'node:util';
import type { Zab } from '#33-outlook/capstone/zab-api.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { shrink } from '#tests/differential/shrink.js';
import { type Attempt, SilentAttempt } from '../runner/checks/attempt.js';
import { oneOf } from '../runner/checks/comparison.js';
import { host } from '../runner/checks/host.js';
import type { SearchSpec } from '../runner/checks/search.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { withoutCounting } from '../runner/checks/situations.js';
import { Model, type Stage, type Step } from './grade-model.js';
import { isSpontaneous, requireProgress } from './grade-progress.js';
import { SCENARIOS } from './grade-scenarios.js';
import { isMoreRecent, type Scenario } from './grade-state.js';

/** The last step of a random schedule. */
export interface Recovery {
  readonly kind: 'recover';
  readonly ids: readonly number[];
}

export interface ScheduleSource {
  readonly scenarios: readonly Scenario[];
  generate(model: Model, random: SeededRandom): Iterable<Step | Recovery>;
}

const ANY_FAULTS: ScheduleSource = { scenarios: Object.values(SCENARIOS), generate: generateSchedule };

const MAX_STEPS: Readonly<Record<Stage, number>> = { discovery: 60, synchronization: 150, broadcast: 300 };

/** Runs a random schedule with faults, and then requires progress. A failing schedule is shrunk before it is shown. */
export async function runRandomSchedule(
  attempt: SimulatedAttempt,
  zab: Zab,
  stage: Stage,
  { scenarios, generate }: ScheduleSource = ANY_FAULTS,
): Promise<void> {
  const random = new SeededRandom(attempt.seed);
  const scenario = oneOf(random, scenarios);
  const { zabOf, recordMix } = await mixWithReference(zab, scenario, random);
  const model = new Model(new SilentAttempt(), zabOf, scenario, stage);
  const schedule: (Step | Recovery)[] = [];
  try {
    for (const step of generate(model, random)) {
      schedule.push(step);
      take(model, step);
    }
  } catch (error) {
    const replay = (steps: readonly (Step | Recovery)[], recorder: Attempt): Promise<void> =>
      withoutCounting(() => {
        recordMix(recorder);
        const copy = new Model(recorder, zabOf, scenario, stage);
        for (const step of steps) if (isEnabled(copy, step)) take(copy, step);
      });
    const stillFails = (steps: readonly (Step | Recovery)[]): Promise<boolean> =>
      replay(steps, new SilentAttempt()).then(
        () => false,
        () => true,
      );
    const shrunk = await shrink(schedule, stillFails);
    attempt.keepsAllCalls = true;
    attempt.discardSearch();
    await replay(shrunk, attempt);
    throw error;
  }
}

/** A mistake can hide between a leader and a follower that share it, so some runs have servers of both kinds. */
export async function mixWithReference(
  zab: Zab,
  scenario: Scenario,
  random: SeededRandom,
): Promise<{ readonly zabOf: (id: number) => Zab; readonly recordMix: (attempt: Attempt) => void }> {
  const { referenceModule } = await host().loadBothModules<Zab>();
  const isMixed = random.integer(2) === 0;
  const referenceIds = scenario.servers.flatMap((_, index) => (isMixed && random.integer(2) === 0 ? [index + 1] : []));
  return {
    zabOf: (id) => (referenceIds.includes(id) ? referenceModule : zab),
    recordMix: (attempt) => {
      if (referenceIds.length > 0) attempt.record(`the reference solution runs on server ${referenceIds.join(', ')}`);
    },
  };
}

export const isEnabled = (model: Model, step: Step | Recovery): boolean =>
  step.kind === 'recover' || model.enabledSteps().some((each) => isDeepStrictEqual(each, step));

const take = (model: Model, step: Step | Recovery): void =>
  step.kind === 'recover' ? requireProgress(model, step.ids) : model.apply(step);

function* generateSchedule(model: Model, random: SeededRandom): Generator<Step | Recovery> {
  const { ensemble } = model;
  yield* randomSteps(model, random, MAX_STEPS[model.stage]);
  const all = ensemble.servers.map(({ id }) => id);
  const some = all.filter(() => random.integer(4) > 0);
  yield { kind: 'recover', ids: ensemble.isQuorum(some) ? some : all };
}

export function* randomSteps(
  model: Model,
  random: SeededRandom,
  maxCount: number,
  isAllowed: (step: Step) => boolean = () => true,
): Generator<Step> {
  const { ensemble } = model;
  // Each run has its own mix, so that some have long terms and others slow disks, slow servers or constant failovers.
  const mix = { faults: oneOf(random, [1, 3, 10]), disks: oneOf(random, [10, 100]), rivals: oneOf(random, [1, 1, 30]) };
  const speeds = ensemble.servers.map(() => oneOf(random, [1, 5, 5]));
  for (let count = random.integer(maxCount); count >= 0; count--) {
    const steps = model.enabledSteps().filter(isAllowed);
    if (steps.length === 0) return;
    const weights = steps.map(
      (step) => weightOf(model, step, mix) * (isSpontaneous(step) ? (speeds[step.server - 1] ?? 1) : 4),
    );
    yield steps[weightedIndex(random, weights)] as Step;
  }
}

/** Usually a minimal one, which needs each of its servers. @param leader a server that it must include */
export function randomQuorum({ ensemble }: Model, random: SeededRandom, leader?: number): number[] {
  const all = ensemble.servers.map(({ id }) => id);
  let ids = all;
  for (let tries = oneOf(random, [0, 8, 8]); tries > 0; tries--) {
    const dropped = oneOf(random, all);
    const rest = ids.filter((id) => id !== dropped);
    if (dropped !== leader && ensemble.isQuorum(rest)) ids = rest;
  }
  return ids;
}

function weightedIndex(random: SeededRandom, weights: readonly number[]): number {
  let remaining = random.integer(weights.reduce((sum, weight) => sum + weight));
  return weights.findIndex((weight) => {
    remaining -= weight;
    return remaining < 0;
  });
}

function weightOf({ ensemble }: Model, step: Step, mix: { faults: number; disks: number; rivals: number }): number {
  const { servers } = ensemble;
  const server = ensemble.server(step.server);
  switch (step.kind) {
    case 'lead':
      if (servers.some(({ role }) => role?.kind === 'leader')) return mix.rivals;
      return servers.some((other) => isMoreRecent(other, server)) ? 30 : 100;
    case 'leave':
    case 'break':
    case 'crash':
      return server.role?.kind === 'follower' ? 2 * mix.faults : mix.faults;
    case 'compact':
      return 3;
    case 'write':
      return server.history.length - server.deliveredCount < 3 ? 40 : 1;
    case 'fsync one':
    case 'fsync all':
      return mix.disks;
    default:
      return 100;
  }
}

/** Where a search starts, and how far it goes. */
export interface SearchStart {
  readonly scenario: Scenario;
  /** Takes the steps before the search. */
  readonly prepare: (model: Model) => void;
  /** How many more steps of each kind a schedule may have. Messages and disk writes are unlimited, and other kinds left out. */
  readonly limits: Partial<Record<Step['kind'], number>>;
}

interface SearchState {
  readonly model: Model;
  readonly remaining: SearchStart['limits'];
}

export function createSearch(
  zab: Zab,
  stage: Stage,
  starts: readonly SearchStart[],
  maxSteps: number,
): SearchSpec<SearchState, Step, SearchStart> {
  return {
    configurations: starts,
    setup: (attempt, { scenario, prepare, limits }) => {
      const model = new Model(attempt, () => zab, scenario, stage);
      prepare(model);
      return { model, remaining: { ...limits } };
    },
    enabledSteps: ({ model, remaining }) =>
      model.enabledSteps().filter((step) => isSpontaneous(step) || (remaining[step.kind] ?? 0) > 0),
    apply: ({ model, remaining }, step) => {
      if (!isSpontaneous(step)) remaining[step.kind] = (remaining[step.kind] ?? 0) - 1;
      model.apply(step);
    },
    fingerprint: ({ model, remaining }) => `${Object.values(remaining)}${model.fingerprint()}`,
    maxSteps,
    maxStates: 15_000,
  };
}
