/** The checks of steps 1 to 9. Each step adds one kind of fault to those of the step before it. */
import * as zab from '#33-outlook/zab.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { SilentAttempt } from '../runner/checks/attempt.js';
import { buildStep } from '../runner/checks/checks.js';
import type { Invariant } from './grade-ensemble.js';
import { runAtLimits, STEP_SIZES } from './grade-limits.js';
import { BROADCAST_EVENT, runUnderLoad } from './grade-load.js';
import type { Model, Step } from './grade-model.js';
import { isSpontaneous } from './grade-progress.js';
import { RECONNECTS } from './grade-reconnects.js';
import { SCENARIOS } from './grade-scenarios.js';
import { isEnabled, randomQuorum, randomSteps } from './grade-schedules.js';
import { type Faults, findShortestRun, type Move } from './grade-shortest-run.js';
import { connectionOf, isMoreRecent, lastOf, type Scenario, type Server } from './grade-state.js';

// ---------------------------------------------------------------------------------------------------- the faults

const SIDE_BY_SIDE_STEPS = 200;
const SLOW_LEADER_STEPS = 60;
const LOAD_RUNS = 30;

const isLeading = ({ role }: Server): boolean => role?.kind === 'leader';

/** Whether every server serves under the same leader. */
const isSettled = ({ ensemble: { servers } }: Model): boolean =>
  servers.every(
    (each) => each.isServing && (isLeading(each) || connectionOf(each)?.term === servers.find(isLeading)?.role),
  );

/** Server 1 leads, and clients write once everyone has joined it. */
function noFaults(model: Model, step: Step): boolean {
  if (step.kind === 'lead') return step.server === 1;
  if (step.kind === 'write') return isSettled(model);
  return step.kind === 'follow' || isSpontaneous(step);
}

/** The other followers are a quorum, so a mistake in the leader's own vote is left to step 2. */
function* slowFollower(): Generator<Move> {
  yield { kind: 'recover', ids: [1, 2, 3, 4, 5] };
  yield { kind: 'recover', ids: [1, 2, 3, 4] };
}

/** A follower joins late, or leaves while it has nothing that the leader has not delivered. */
function absences(model: Model, step: Step): boolean {
  const server = model.ensemble.server(step.server);
  const leader = connectionOf(server)?.term.server;
  if (step.kind === 'leave' && leader) return server.isServing && server.history.length <= leader.deliveredCount;
  return step.kind === 'write' || step.kind === 'compact' || noFaults(model, step);
}

/** A leader that all servers follow can fail. The election is right: a quorum chooses its most recent server. */
function failovers(model: Model, step: Step): boolean {
  const { ensemble } = model;
  const server = ensemble.server(step.server);
  if (step.kind === 'lead') {
    const voters = ensemble.servers.filter((each) => each.role === null && !isMoreRecent(each, server));
    return !ensemble.servers.some(isLeading) && ensemble.isQuorum(voters.map(({ id }) => id));
  }
  if (isLeading(server) && (step.kind === 'leave' || step.kind === 'crash')) return isSettled(model);
  return step.kind === 'leave' ? server.isServing : absences(model, step);
}

/** Servers can lead side by side, and give up at any time. No leader lacks a write that its followers have. */
function rivals(model: Model, step: Step): boolean {
  const { ensemble } = model;
  const server = ensemble.server(step.server);
  // Not by `isMoreRecent` alone, which a leader that sets its current epoch too early would pass.
  const isAhead = (a: Server, b: Server): boolean => isMoreRecent(a, b) || lastOf(a.history) > lastOf(b.history);
  if (step.kind === 'follow') return !isAhead(server, ensemble.server(step.peer));
  if (step.kind === 'crash') return isLeading(server);
  return step.kind === 'lead' || step.kind === 'leave' || failovers(model, step);
}

/** Two leaders stay, and their followers change sides. Few random schedules get that far. */
function* sideBySide(model: Model, random: SeededRandom): Generator<Step> {
  for (const server of [1, 2]) yield { kind: 'lead', server };
  const isAllowed = (step: Step): boolean => {
    const server = model.ensemble.server(step.server);
    if (step.kind === 'leave') return !isLeading(server) && server.isServing;
    return step.kind !== 'lead' && step.kind !== 'crash' && rivals(model, step);
  };
  yield* randomSteps(model, random, SIDE_BY_SIDE_STEPS, isAllowed);
}

const staleLeaders = (model: Model, step: Step): boolean => step.kind === 'follow' || rivals(model, step);

const followerCrashes = (model: Model, step: Step): boolean => step.kind === 'crash' || staleLeaders(model, step);

const lostMessages = (model: Model, step: Step): boolean => step.kind === 'break' || followerCrashes(model, step);

/** The followers of a bare quorum keep reconnecting, while a slow disk of the leader keeps a proposal outstanding. */
function* slowLeader(model: Model, random: SeededRandom): Generator<Move> {
  const ids = randomQuorum(model, random);
  yield { kind: 'recover', ids };
  const leader = model.ensemble.servers.find(isLeading)?.id ?? 1;
  yield { kind: 'write', server: leader };
  const isAllowed = ({ kind, server }: Step): boolean =>
    server === leader ? kind === 'receive from' : ids.includes(server) && kind !== 'lead' && kind !== 'crash';
  yield* randomSteps(model, random, SLOW_LEADER_STEPS, isAllowed);
  const fsync: Step = { kind: 'fsync all', server: leader };
  if (isEnabled(model, fsync)) yield fsync;
}

/** Server 2 is paused, so writes need server 3 and the leader's slow disk. From step 3 on, server 3 joins late. */
function* bareQuorum(model: Model, random: SeededRandom, { allows, endings }: Faults): Generator<Move> {
  yield { kind: 'recover', ids: allows === noFaults ? [1, 2, 3] : [1, 2] };
  for (let count = random.integer(3); count >= 0; count--) yield { kind: 'write', server: 1 };
  const isAllowed = (step: Step): boolean =>
    (step.server === 3 ? step.kind !== 'lead' : step.kind === 'receive from') && allows(model, step);
  yield* randomSteps(model, random, SLOW_LEADER_STEPS, isAllowed);
  yield* randomSteps(model, random, 1, (step) => step.kind === 'leave' && isAllowed(step));
  yield* randomSteps(model, random, SLOW_LEADER_STEPS, isAllowed);
  const fsync: Step = { kind: 'fsync all', server: 1 };
  if (isEnabled(model, fsync)) yield fsync;
  yield endings.includes('blackout') ? { kind: 'blackout' } : { kind: 'recover', ids: [1, 3] };
}

// ----------------------------------------------------------------------------------------------------- the steps

const { fresh, five, behind, compacted, uncommitted, abandonedEpochs, emptyEpoch } = SCENARIOS;
/** Unlike `behind`, it leaves the leader no proposal to commit. */
const missedWrite: Scenario = {
  servers: [{ history: '1:1 1:2' }, { history: '1:1' }, { history: '1:1 1:2' }],
  committed: '1:1 1:2',
};

const EXCHANGE: readonly Invariant[] = ['agreement', 'prefix-history', 'established-before-serving'];
const DURABILITY: readonly Invariant[] = ['durable-ack', 'quorum-commit'];
const EPOCHS: readonly Invariant[] = ['fresh-epoch', 'durable-promise', 'one-leader-per-epoch'];
const DISCOVERY: readonly Invariant[] = [...EXCHANGE, ...EPOCHS, 'leader-completeness'];
const RECOVERY: readonly Invariant[] = [...DISCOVERY, 'history-before-epoch'];
const FAILOVER_SCENARIOS: readonly Scenario[] = [fresh, five, behind, compacted, uncommitted];
const ALL_SCENARIOS: readonly Scenario[] = [...FAILOVER_SCENARIOS, abandonedEpochs, emptyEpoch];

/** Few random schedules leave a write waiting for one particular vote. */
const BARE_QUORUM = { scenarios: [fresh], runs: 40, generate: bareQuorum };

function step(name: string, invariant: string, ...searches: Faults[]): void {
  buildStep({ name, invariant }, async (attempt, onProgress) => {
    for (const faults of searches) await findShortestRun(attempt, zab, faults, onProgress);
  });
}

export function registerSteps(): void {
  step(
    'a write arrives on every server',
    'All servers deliver every write, in the same order.',
    {
      scenarios: [fresh, five],
      allows: noFaults,
      endings: ['all'],
      invariants: EXCHANGE,
    },
    { scenarios: [five], runs: 2, generate: slowFollower, allows: noFaults, endings: ['all'], invariants: EXCHANGE },
  );

  step(
    'a write survives a power loss',
    'A write commits only when a quorum has it on disk.',
    {
      scenarios: [fresh, five],
      allows: noFaults,
      endings: ['all', 'blackout'],
      invariants: [...EXCHANGE, ...DURABILITY],
    },
    { ...BARE_QUORUM, allows: noFaults, endings: ['quorum'], invariants: [...EXCHANGE, ...DURABILITY] },
  );

  step(
    'a follower that was away catches up',
    "A follower's history is a prefix of the leader's, without gaps.",
    {
      scenarios: [fresh, five, missedWrite, compacted],
      allows: absences,
      endings: ['all', 'quorum', 'blackout'],
      invariants: [...EXCHANGE, ...DURABILITY],
    },
    { ...BARE_QUORUM, allows: absences, endings: ['quorum'], invariants: [...EXCHANGE, ...DURABILITY] },
  );

  step(
    'a follower that is ahead is truncated',
    'Synchronization leaves a follower only what the leader has delivered.',
    {
      scenarios: FAILOVER_SCENARIOS,
      allows: failovers,
      endings: ['all', 'quorum'],
      // Not `quorum-commit`, because a leader may count the ACKs of an earlier connection until step 8.
      invariants: [...EXCHANGE, 'durable-ack'],
    },
    {
      ...BARE_QUORUM,
      // A leader that sends its outstanding proposals after NEWLEADER hides an early ACK of its own follower.
      allows: (model, step) => step.kind === 'reorder' || failovers(model, step),
      endings: ['blackout'],
      invariants: ['durable-ack'],
      ignoresOtherFailures: true,
    },
  );

  step('only one of two leaders can commit', 'An epoch has at most one leader, to which a quorum has promised it.', {
    scenarios: [fresh, five, abandonedEpochs],
    allows: rivals,
    endings: ['all', 'quorum'],
    invariants: [...EXCHANGE, ...EPOCHS],
    generate: sideBySide,
  });

  step('a stale leader gives up', "A leader's history is at least as recent as those of the quorum that it counts.", {
    scenarios: ALL_SCENARIOS,
    allows: staleLeaders,
    endings: ['all', 'quorum'],
    invariants: DISCOVERY,
  });

  step(
    'a follower loses power while it synchronizes',
    "A follower adopts an epoch only with that epoch's initial history on disk.",
    {
      scenarios: ALL_SCENARIOS,
      allows: followerCrashes,
      endings: ['all', 'quorum'],
      isProvoked: true,
      invariants: RECOVERY,
    },
  );

  step(
    'a follower reconnects in any phase',
    'A new connection starts from the beginning, and inherits no ACK from an earlier one.',
    {
      scenarios: [fresh, five, five, behind, compacted, uncommitted],
      allows: lostMessages,
      endings: ['quorum', 'blackout'],
      invariants: [...RECOVERY, ...DURABILITY],
      isProvoked: true,
      generate: (model, random) => (random.integer(2) === 0 ? RECONNECTS.generate : slowLeader)(model, random),
    },
  );

  buildStep(
    {
      name: 'servers keep up while writes never stop',
      invariant: 'No step waits for an idle disk or an empty pipeline, and a long backlog is as safe as a short one.',
    },
    async (attempt, onProgress) => {
      for (let seed = 1; seed <= LOAD_RUNS; seed++) {
        onProgress();
        await runUnderLoad(new SilentAttempt(), seed, zab, FAILOVER_SCENARIOS).catch(async (error) => {
          attempt.discardSearch();
          attempt.keepsAllCalls = true;
          attempt.routineCalls = BROADCAST_EVENT;
          await runUnderLoad(attempt, seed, zab, FAILOVER_SCENARIOS);
          throw error;
        });
      }
      for (const [index, sizes] of STEP_SIZES.entries()) await runAtLimits(attempt, 3 + index, zab, sizes);
    },
  );
}
