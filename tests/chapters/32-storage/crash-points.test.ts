/**
 * Crash-point tests: acknowledged transactions survive a fault at any disk operation. Each workload is run once per
 * disk operation, with a fault injected at that operation, and then the server is restarted and checked.
 */
import { expect, test } from 'vitest';
import { loadEpochs } from '#29-zab/member/load-epochs.js';
import type { PowerLossMode } from '#simulator/world/disk/power-loss.js';
import { HEALTHY_DISK } from '#simulator/world/disk/simulated-disk.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { DATABASE_SETTINGS, SNAPSHOT_DIR } from '#tests/fixtures/data-dir-fixture.js';
import { DatabaseWorkload, DataLossError } from '#tests/fixtures/database-workload.js';
import { type DiskCall, interceptDisk, MUTATING_CALLS, READ_CALLS } from '#tests/fixtures/intercepted-disk.js';
import { ModelHistory } from '#tests/fixtures/model-history.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

/** Small limits, so that the log rolls and snapshots are taken often. */
const SETTINGS = { ...DATABASE_SETTINGS, snapCount: 8, txnLogSizeLimitBytes: 900, preAllocSizeBytes: 512 };

const OURS = await ModelHistory.random(1, 60);
const OTHERS = await ModelHistory.random(2, 60);
const TWO_EPOCHS = OURS.continueWith(OTHERS, 10, true);
/** Larger than a snapshot slice, so that transactions are applied between slices. */
const LARGE = ''.padEnd(270_000, '.');
const LARGE_NODES = new ModelHistory([
  ...['/a', '/b', '/c'].map((path) => ({ does: 'create', path, kind: 'persistent', data: LARGE, acl: 1 }) as const),
  ...(['/a/a', '/b/a', '/c/a'] as const).map(
    (path) => ({ does: 'create', path, kind: 'persistent', data: '', acl: 2 }) as const,
  ),
  ...(['/c/a', '/b/a', '/a/a'] as const).flatMap(
    (path) =>
      [
        { does: 'setData', path, data: 'x' },
        { does: 'delete', path },
        { does: 'create', path, kind: { ephemeralOf: 1 }, data: 'y', acl: 3 },
        { does: 'setAcl', path, acl: 4 },
      ] as const,
  ),
]);

interface Scenario {
  /** Default: `OURS`. */
  readonly history?: ModelHistory;
  /** Whether the server is an ensemble member. Default: standalone. */
  readonly isMember?: boolean;
  /** Setup, which runs without faults. */
  readonly before?: (workload: DatabaseWorkload) => Promise<void>;
  /** A power loss after `before`, so that `run` must begin with a restart. Default: none. */
  readonly thenPowerLoss?: PowerLossMode;
  readonly run: (workload: DatabaseWorkload) => Promise<void>;
}

const writeSome = async (workload: DatabaseWorkload): Promise<void> => {
  await workload.start();
  await workload.write([4, 4, 4, 4, 4, 4]);
};

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'writing with log rolls, snapshots and purges': {
    run: async (workload) => {
      await workload.start();
      for (let round = 0; round < 4; round++) {
        await workload.write([1, 3, 2, 4]);
        await workload.purge();
      }
    },
  },
  'a snapshot with concurrent writes': {
    history: LARGE_NODES,
    before: async (workload) => {
      await workload.start();
      await workload.write([6]);
    },
    run: async (workload) => {
      await workload.write([1, 1, 1, 1, 1, 1, 1, 1, 1]);
      // Waits for the snapshot.
      await workload.database.close();
    },
  },
  'recovery after a power loss': {
    before: writeSome,
    thenPowerLoss: 'torn',
    run: async (workload) => {
      await workload.start();
      await workload.write([1]);
    },
  },
  'recovery of an ensemble member after a power loss': {
    isMember: true,
    before: writeSome,
    thenPowerLoss: 'emptied',
    run: async (workload) => {
      await workload.start();
      await workload.write([1]);
    },
  },
  'a slow follower logging transactions that are already committed': {
    isMember: true,
    run: async (workload) => {
      await workload.start();
      await workload.writeAsSlowFollower([1, 3, 2, 4, 4, 1, 3, 2, 4, 4, 2, 6]);
    },
  },
  'truncating to the leader’s zxid': {
    isMember: true,
    before: writeSome,
    run: async (workload) => {
      await workload.truncateTo(5, OTHERS);
      await workload.write([2, 1]);
    },
  },
  ...Object.fromEntries(
    [10, 24, 40].map((length): [string, Scenario] => [
      `replacing 24 transactions with a leader’s snapshot of ${length}`,
      {
        isMember: true,
        before: writeSome,
        run: async (workload) => {
          await workload.replaceWith(OTHERS, length);
          await workload.write([2, 1]);
        },
      },
    ]),
  ),
  'a new epoch': {
    history: TWO_EPOCHS,
    isMember: true,
    before: async (workload) => {
      await workload.start();
      await workload.write([10]);
    },
    run: joinEpoch,
  },
};

/**
 * Joins epoch 1 as a follower would: records the epoch and logs its first transactions.
 * @throws {EpochFileError} (as a rejection) if the log is ahead of the epoch files
 */
async function joinEpoch(workload: DatabaseWorkload): Promise<void> {
  const epochs = loadEpochs(workload.world, SNAPSHOT_DIR, workload.database.lastAppendedZxid);
  epochs.setAccepted(1n);
  epochs.prepareCurrent(1n);
  await workload.write([2, 1]);
  epochs.setCurrent(1n);
  await workload.write([1]);
}

/** A fault that is injected just before a disk operation. */
interface Fault {
  readonly at: ReadonlySet<DiskCall>;
  inject(machine: SimulatedMachine, call: DiskCall): void;
  /** A power loss after the fault has stopped the server. Default: only the process ends. */
  readonly thenPowerLoss?: PowerLossMode;
}

const powerLoss = (mode: PowerLossMode): Fault => ({ at: MUTATING_CALLS, inject: (machine) => machine.crash(mode) });

const failure = (thenPowerLoss?: PowerLossMode): Fault => ({
  at: MUTATING_CALLS,
  inject: ({ disk: { faults } }, call) => {
    if (call === 'sync' || call === 'syncNow') faults.failSyncs = 1;
    else if (call === 'syncDirectory') faults.failDirectorySyncs = 1;
    else if (call === 'write' || call === 'writeNow' || call === 'truncate') faults.failWrites = 1;
    else faults.failNameChanges = 1;
  },
  ...(thenPowerLoss && { thenPowerLoss }),
});

const FAULTS: Readonly<Record<string, Fault>> = {
  'a power loss that drops all unsynced writes': powerLoss('lost'),
  'a power loss that leaves empty files': powerLoss('emptied'),
  'a power loss that tears the last write': powerLoss('torn'),
  'a power loss that persists writes out of order': powerLoss('reordered'),
  'a power loss with a random outcome': powerLoss('any'),
  'a process kill': { at: MUTATING_CALLS, inject: (machine) => machine.kill() },
  'an I/O error': failure(),
  'an I/O error followed by a power loss': failure('any'),
  'a full disk': {
    at: MUTATING_CALLS,
    inject: ({ disk }) => {
      disk.faults.limitBytes = disk.usedBytes;
    },
  },
  'a read error': {
    at: READ_CALLS,
    inject: ({ disk }) => {
      disk.faults.failReads = 1;
    },
  },
};

/** Runs the scenario with the fault at the given step. Returns false if the workload has fewer steps. */
async function runWithFault(scenario: Scenario, fault: Fault, step: number): Promise<boolean> {
  const simulation = new Simulation({ seed: step });
  const machine = simulation.machine('server');
  const { history = OURS, isMember = false, before, thenPowerLoss, run } = scenario;
  const options = { settings: SETTINGS, isMember };
  let stepsLeft = Number.POSITIVE_INFINITY;
  const createWorkload = (allowedStates: DatabaseWorkload['allowedStates']): DatabaseWorkload => {
    const { world } = machine;
    const disk = interceptDisk(world.disk, (call) => {
      if (fault.at.has(call) && stepsLeft-- === 0) fault.inject(machine, call);
    });
    return new DatabaseWorkload({ ...world, disk }, options, allowedStates);
  };

  let workload = createWorkload([{ history, minLength: 0 }]);
  if (before) await simulation.settle(before(workload));
  if (thenPowerLoss) {
    machine.crash(thenPowerLoss);
    machine.restart();
    workload = createWorkload(workload.allowedStates);
  }
  stepsLeft = step;
  await runUntilStopped(simulation, machine, run(workload));
  const wasInjected = stepsLeft < 0;
  stepsLeft = Number.POSITIVE_INFINITY;
  if (fault.thenPowerLoss) machine.crash(fault.thenPowerLoss);
  else machine.kill();
  Object.assign(machine.disk.faults, HEALTHY_DISK);

  // Restart twice: the repairs made by the first recovery, and the writes after it, must be durable too.
  for (let starts = 0; starts < 2; starts++) {
    machine.restart();
    workload = createWorkload(workload.allowedStates);
    await simulation.settle(workload.start().then(() => (isMember ? joinEpoch(workload) : workload.write([1, 2]))));
    machine.crash('lost');
  }
  return wasInjected;
}

/**
 * Runs until the workload finishes or fails, or the machine is down. Only data loss fails the test: a server may stop
 * on a disk error.
 */
async function runUntilStopped(
  simulation: Simulation,
  machine: SimulatedMachine,
  running: Promise<void>,
): Promise<void> {
  let failure: unknown = null;
  let isDone = false;
  running.then(
    () => {
      isDone = true;
    },
    (error) => {
      isDone = true;
      failure = error;
    },
  );
  await simulation.run({ until: () => isDone || !machine.isRunning });
  if (failure instanceof DataLossError) throw failure;
}

/** In CI, the faults take turns, so that each step gets a third of them. */
const STRIDE = isExhaustive ? 1 : 3;

test.each(Object.entries(SCENARIOS))('%s survives faults at every step', async (_, scenario) => {
  let runs = 0;
  for (const [index, [name, fault]] of Object.entries(FAULTS).entries()) {
    for (let step = index % STRIDE, hasStep = true; hasStep; step += STRIDE) {
      try {
        hasStep = await runWithFault(scenario, fault, step);
      } catch (error) {
        throw new Error(`${name}, at step ${step}`, { cause: error });
      }
      runs++;
    }
  }
  expect(runs).toBeGreaterThan(100 / STRIDE);
});
