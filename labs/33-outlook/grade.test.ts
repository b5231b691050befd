/** The capstone's graded checks, stage by stage. The first two stages do not depend on later ones. */
import * as zab from '#33-outlook/zab.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { budget, explored, simulated, unit } from '../runner/checks/checks.js';
import { EVEN_RUNS } from '../runner/checks/even-ensembles.js';
import { SEEDS_PER_CHECK } from '../runner/checks/seeds.js';
import { LIMIT_SITUATIONS, runAtLimits, SIZES } from './grade-limits.js';
import { LOAD_SITUATIONS, runUnderLoad } from './grade-load.js';
import { Model, STAGES, type Stage } from './grade-model.js';
import { elect, requireProgress, requireStageComplete, settle } from './grade-progress.js';
import { RECONNECT_SITUATIONS, RECONNECTS } from './grade-reconnects.js';
import { SCENARIOS, SITUATIONS } from './grade-scenarios.js';
import { createSearch, runRandomSchedule } from './grade-schedules.js';
import type { Scenario } from './grade-state.js';
import { registerSteps } from './grade-steps.js';

registerSteps();

/** Loading the server takes longer than the model's checks do. */
const loadServerChecks = (): Promise<typeof import('./grade-server.js')> => import('./grade-server.js');

function createModel(attempt: Attempt, scenario: Scenario, stage: Stage): Model {
  attempt.keepsAllCalls = true;
  return new Model(attempt, () => zab, scenario, stage);
}

/** Registers a run without faults, in which the given servers complete a stage. */
function completes(stage: Stage, name: string, invariant: string, scenario: Scenario, ids: readonly number[]): void {
  unit({ gap: STAGES[stage], name, invariant }, (attempt) =>
    requireProgress(createModel(attempt, scenario, stage), ids),
  );
}

/** Server 1 leads the given followers, and they complete synchronization. */
function establish(model: Model, followers: readonly number[]): void {
  elect(model, 1, followers);
  settle(model, [1, ...followers]);
  requireStageComplete(
    model,
    model.ensemble.server(1),
    [1, ...followers].map((id) => model.ensemble.server(id)),
  );
}

// -------------------------------------------------------------------------------------------------- 1: discovery

const DISCOVERY =
  'Discovery completes, and an epoch has at most one leader, whose history is at least as recent as that of a quorum.';

completes('discovery', 'a leader and a follower agree on an epoch', DISCOVERY, SCENARIOS.fresh, [1, 2]);
completes('discovery', 'the epoch is above all accepted ones', DISCOVERY, SCENARIOS.abandonedEpochs, [1, 2, 3]);

simulated(
  {
    gap: '33.1',
    name: 'discovery is safe with rival leaders and lost connections',
    invariant: DISCOVERY,
    points: 4,
    seeds: 400,
    situations: [SITUATIONS.sameEpoch, SITUATIONS.repeatedPromise, SITUATIONS.staleLeader, SITUATIONS.followerAhead],
  },
  (attempt) => runRandomSchedule(attempt, zab, 'discovery'),
);

explored(
  {
    gap: '33.1',
    name: 'two leaders compete for a follower in every order',
    invariant: DISCOVERY,
    points: 4,
    situations: [SITUATIONS.sameEpoch, SITUATIONS.repeatedPromise],
  },
  createSearch(
    zab,
    'discovery',
    [SCENARIOS.fresh, SCENARIOS.emptyEpoch].map((scenario) => ({
      scenario,
      prepare: (model) => {
        for (const server of [1, 2]) model.apply({ kind: 'lead', server });
      },
      limits: { follow: 3, leave: 2 },
    })),
    12,
  ),
);

// -------------------------------------------------------------------------------------------- 2: synchronization

const SYNCHRONIZATION = "Servers start serving, but not before a quorum has the leader's history and epoch on disk.";

completes('synchronization', 'a follower gets what it has missed', SYNCHRONIZATION, SCENARIOS.behind, [1, 2]);
completes(
  'synchronization',
  'a follower loses an uncommitted proposal',
  SYNCHRONIZATION,
  SCENARIOS.uncommitted,
  [1, 2],
);
completes(
  'synchronization',
  "a follower is behind the leader's snapshot",
  SYNCHRONIZATION,
  SCENARIOS.compacted,
  [1, 2],
);
completes('synchronization', 'a single server is its own quorum', SYNCHRONIZATION, SCENARIOS.single, [1]);

simulated(
  {
    gap: '33.2',
    name: 'synchronization is safe with slow disks and power loss',
    invariant: SYNCHRONIZATION,
    points: 4,
    seeds: 400,
    situations: [
      SITUATIONS.divergedFollower,
      SITUATIONS.behindSnapshot,
      SITUATIONS.newLeaderBeforeDisk,
      SITUATIONS.inheritedProposal,
    ],
  },
  (attempt) => runRandomSchedule(attempt, zab, 'synchronization'),
);

explored(
  {
    gap: '33.2',
    name: 'a follower synchronizes, and loses power at any point',
    invariant: SYNCHRONIZATION,
    points: 4,
    situations: [SITUATIONS.newLeaderBeforeDisk],
  },
  createSearch(
    zab,
    'synchronization',
    [SCENARIOS.behind, SCENARIOS.uncommitted].map((scenario) => ({
      scenario,
      prepare: (model) => elect(model, 1, [2]),
      limits: { crash: 1, follow: 1 },
    })),
    20,
  ),
);

// -------------------------------------------------------------------------------------------------- 3: broadcast

const BROADCAST = 'All servers deliver every write in the same order, once a quorum has it on disk.';

completes('broadcast', 'a write is delivered on all servers', BROADCAST, SCENARIOS.fresh, [1, 2, 3]);

unit({ gap: '33.3', name: 'writes commit while a follower is paused', invariant: BROADCAST }, (attempt) => {
  const model = createModel(attempt, SCENARIOS.fresh, 'broadcast');
  establish(model, [2, 3]);
  model.apply({ kind: 'write', server: 1 });
  requireProgress(model, [1, 2]);
});

simulated(
  {
    gap: '33.3',
    name: 'broadcast is safe while followers rejoin and leaders fail',
    invariant: BROADCAST,
    points: 5,
    seeds: 600,
    situations: [
      SITUATIONS.joinsDuringProposal,
      SITUATIONS.rejoinsWithProposal,
      SITUATIONS.commitBeforeLeaderDisk,
      SITUATIONS.inheritedProposal,
      SITUATIONS.divergedFollower,
    ],
  },
  (attempt) => runRandomSchedule(attempt, zab, 'broadcast'),
);

explored(
  {
    gap: '33.3',
    name: 'writes race with a follower that joins or rejoins',
    invariant: BROADCAST,
    points: 4,
    situations: [SITUATIONS.joinsDuringProposal, SITUATIONS.rejoinsWithProposal],
  },
  createSearch(
    zab,
    'broadcast',
    [{ write: 2 }, { write: 1, follow: 1, leave: 1, reorder: 1 }].map((limits) => ({
      scenario: SCENARIOS.fresh,
      prepare: (model) => establish(model, [2]),
      limits,
    })),
    16,
  ),
);

const GUARANTEES = "Clients get ZooKeeper's guarantees, whichever faults occur.";

simulated(
  { gap: '33.3', name: 'complete servers survive faults', invariant: GUARANTEES, points: 4, seeds: 3 + EVEN_RUNS },
  async (attempt) => (await loadServerChecks()).runWithFaults(attempt, false),
);

simulated(
  { gap: '33.3', name: "they form a quorum with Zoowalk's own servers", invariant: GUARANTEES, points: 4, seeds: 4 },
  async (attempt) => (await loadServerChecks()).runWithFaults(attempt, true),
);

simulated(
  {
    gap: '33.3',
    name: 'followers lose messages and reconnect in every phase',
    invariant: 'A follower that reconnects starts again with FOLLOWERINFO, and ends up serving under the same leader.',
    points: 2,
    seeds: 400,
    situations: Object.values(RECONNECT_SITUATIONS),
  },
  (attempt) => runRandomSchedule(attempt, zab, 'broadcast', RECONNECTS),
);

const SMALL_LOAD_RUNS = 80;
const LOAD_RUNS = SMALL_LOAD_RUNS + SIZES.length;

simulated(
  {
    gap: '33.3',
    name: 'servers keep up while writes never stop',
    invariant:
      'No step waits for an idle disk, an empty pipeline or one more write, and a long backlog is as safe as a short one.',
    points: 3,
    seeds: LOAD_RUNS,
    situations: Object.values({ ...LOAD_SITUATIONS, ...LIMIT_SITUATIONS }),
  },
  (attempt) => {
    const { seed } = attempt;
    const sizes = SIZES[(((seed - 1) % SEEDS_PER_CHECK) % LOAD_RUNS) - SMALL_LOAD_RUNS];
    return sizes ? runAtLimits(attempt, seed, zab, sizes) : runUnderLoad(attempt, seed, zab);
  },
);

budget(
  {
    gap: '33.2',
    name: 'a follower that has missed 10 writes catches up cheaply',
    invariant: 'A follower gets a snapshot only if the log cannot bring it up to date.',
    points: 2,
    unit: 'KiB sent',
    reference: 2.42,
    limit: 5,
  },
  async (attempt) => (await loadServerChecks()).measureCatchUp(attempt),
);

budget(
  {
    gap: '33.3',
    name: '100 concurrent writes are pipelined',
    invariant: 'A proposal does not wait for the previous one to commit.',
    points: 2,
    unit: 'simulated ms',
    reference: 7.88,
    limit: 25,
  },
  async (attempt) => (await loadServerChecks()).measureBurst(attempt),
);
