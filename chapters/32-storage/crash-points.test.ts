/**
 * What a server has promised is there, whatever befalls it at whichever of its steps with the disk. Some work is done once to
 * count these steps, and then once more for each of them, with something going wrong right there; then the server starts again.
 */
import { expect, test } from 'vitest';
import { Epochs } from '#29-zab/epochs.js';
import type { PowerLossMode } from '#simulator/world/disk/power-loss.js';
import { HEALTHY_DISK } from '#simulator/world/disk/simulated-disk.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import { Simulation } from '#simulator/world/simulation.js';
import { DATABASE_SETTINGS, SNAPSHOT_DIR } from '#testing/fixtures/data-dir-fixture.js';
import { DatabaseWorkload, DataLossError } from '#testing/fixtures/database-workload.js';
import { type DiskCall, interceptDisk, MUTATING_CALLS, READ_CALLS } from '#testing/fixtures/intercepted-disk.js';
import { ModelHistory } from '#testing/fixtures/model-history.js';

/** Short files, so that there are several, and a snapshot now and then. */
const SETTINGS = { ...DATABASE_SETTINGS, snapCount: 8, txnLogSizeLimitBytes: 900, preAllocSizeBytes: 512 };

const OURS = ModelHistory.random(1, 60);
const OTHERS = ModelHistory.random(2, 60);
const TWO_EPOCHS = OURS.continueWith(OTHERS, 10, true);
/** More than a slice of a snapshot, so that others come in between. */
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
  /** Whether the server belongs to an ensemble. Default: it is alone. */
  readonly isMember?: boolean;
  /** Nothing goes wrong in it. */
  readonly before?: (work: DatabaseWorkload) => Promise<void>;
  /** What then becomes of what was not synced; the next thing is a start. Default: the power stays, and the work goes on. */
  readonly thenPowerCut?: PowerLossMode;
  readonly run: (work: DatabaseWorkload) => Promise<void>;
}

const writeSome = async (work: DatabaseWorkload): Promise<void> => {
  await work.start();
  await work.write([4, 4, 4, 4, 4, 4]);
};

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  'writing, with new logs, snapshots and purges': {
    run: async (work) => {
      await work.start();
      for (let round = 0; round < 4; round++) {
        await work.write([1, 3, 2, 4]);
        await work.purge();
      }
    },
  },
  'a snapshot while others write': {
    history: LARGE_NODES,
    before: async (work) => {
      await work.start();
      await work.write([6]);
    },
    run: async (work) => {
      await work.write([1, 1, 1, 1, 1, 1, 1, 1, 1]);
      // Waits for the snapshot.
      await work.database.close();
    },
  },
  'a start after a power cut': {
    before: writeSome,
    thenPowerCut: 'torn',
    run: async (work) => {
      await work.start();
      await work.write([1]);
    },
  },
  'a start of a member after a power cut': {
    isMember: true,
    before: writeSome,
    thenPowerCut: 'emptied',
    run: async (work) => {
      await work.start();
      await work.write([1]);
    },
  },
  'writing what others have written already': {
    isMember: true,
    run: async (work) => {
      await work.start();
      await work.writeAsSlowFollower([1, 3, 2, 4, 4, 1, 3, 2, 4, 4, 2, 6]);
    },
  },
  'going back to what the leader has': {
    isMember: true,
    before: writeSome,
    run: async (work) => {
      await work.truncateTo(5, OTHERS);
      await work.write([2, 1]);
    },
  },
  ...Object.fromEntries(
    [10, 24, 40].map((length): [string, Scenario] => [
      `taking over all data of the leader, ${length} transactions in place of 24`,
      {
        isMember: true,
        before: writeSome,
        run: async (work) => {
          await work.replaceWith(OTHERS, length);
          await work.write([2, 1]);
        },
      },
    ]),
  ),
  'a new epoch': {
    history: TWO_EPOCHS,
    isMember: true,
    before: async (work) => {
      await work.start();
      await work.write([10]);
    },
    run: takePart,
  },
};

/**
 * A member does this with the leader of an epoch, whose transactions come next.
 * @throws {EpochFileError} (as a rejection) its log is ahead of its epochs
 */
async function takePart(work: DatabaseWorkload): Promise<void> {
  const epochs = Epochs.load(work.world, SNAPSHOT_DIR, work.database.lastLoggedZxid);
  epochs.setAccepted(1n);
  epochs.prepareCurrent(1n);
  await work.write([2, 1]);
  epochs.setCurrent(1n);
  await work.write([1]);
}

/** Something that goes wrong right before a step. */
interface Trouble {
  readonly at: ReadonlySet<DiskCall>;
  strike(machine: SimulatedMachine, call: DiskCall): void;
  /** What becomes of the machine when its server has stopped because of it. Default: it goes on. */
  readonly thenPowerCut?: PowerLossMode;
}

const powerCut = (fate: PowerLossMode): Trouble => ({ at: MUTATING_CALLS, strike: (machine) => machine.crash(fate) });

const failure = (thenPowerCut?: PowerLossMode): Trouble => ({
  at: MUTATING_CALLS,
  strike: ({ disk: { faults } }, call) => {
    if (call === 'sync' || call === 'syncNow') faults.failSyncs = 1;
    else if (call === 'syncDirectory') faults.failDirectorySyncs = 1;
    else if (call === 'write' || call === 'writeNow' || call === 'truncate') faults.failWrites = 1;
    else faults.failNameChanges = 1;
  },
  ...(thenPowerCut && { thenPowerCut }),
});

const TROUBLES: Readonly<Record<string, Trouble>> = {
  'a power cut that loses what was not synced': powerCut('lost'),
  'a power cut that leaves names without bytes': powerCut('emptied'),
  'a power cut in the middle of the last write': powerCut('torn'),
  'a power cut that has kept only the latest': powerCut('reordered'),
  'a power cut with any outcome': powerCut('any'),
  'the end of the process': { at: MUTATING_CALLS, strike: (machine) => machine.kill() },
  'a step that fails': failure(),
  'a step that fails, and then a power cut': failure('any'),
  'a full disk': {
    at: MUTATING_CALLS,
    strike: ({ disk }) => {
      disk.faults.limitBytes = disk.usedBytes;
    },
  },
  'a read that fails': {
    at: READ_CALLS,
    strike: ({ disk }) => {
      disk.faults.failReads = 1;
    },
  },
};

/** One run. @returns false when the work was done before it came to that step */
async function play(scenario: Scenario, trouble: Trouble, step: number): Promise<boolean> {
  const simulation = new Simulation({ seed: step });
  const machine = simulation.machine('server');
  const { history = OURS, isMember = false, before, thenPowerCut, run } = scenario;
  const options = { settings: SETTINGS, isMember };
  let stepsLeft = Number.POSITIVE_INFINITY;
  const begin = (possible: DatabaseWorkload['allowedStates']): DatabaseWorkload => {
    const { world } = machine;
    const disk = interceptDisk(world.disk, (call) => {
      if (trouble.at.has(call) && stepsLeft-- === 0) trouble.strike(machine, call);
    });
    return new DatabaseWorkload({ ...world, disk }, options, possible);
  };

  let work = begin([{ history, minLength: 0 }]);
  if (before) await simulation.settle(before(work));
  if (thenPowerCut) {
    machine.crash(thenPowerCut);
    machine.restart();
    work = begin(work.allowedStates);
  }
  stepsLeft = step;
  await untilOver(simulation, machine, run(work));
  const wasStruck = stepsLeft < 0;
  stepsLeft = Number.POSITIVE_INFINITY;
  if (trouble.thenPowerCut) machine.crash(trouble.thenPowerCut);
  else machine.kill();
  Object.assign(machine.disk.faults, HEALTHY_DISK);

  // What one start has found and mended, the next one finds as well, with all that came in between.
  for (let starts = 0; starts < 2; starts++) {
    machine.restart();
    work = begin(work.allowedStates);
    await simulation.settle(work.start().then(() => (isMember ? takePart(work) : work.write([1, 2]))));
    machine.crash('lost');
  }
  return wasStruck;
}

/** Until the work is done, has failed, or its machine is down. A server stops when its disk fails, and says why. */
async function untilOver(simulation: Simulation, machine: SimulatedMachine, running: Promise<void>): Promise<void> {
  let failure: unknown = null;
  let isOver = false;
  running.then(
    () => {
      isOver = true;
    },
    (error) => {
      isOver = true;
      failure = error;
    },
  );
  await simulation.run({ until: () => isOver || !machine.isRunning });
  if (failure instanceof DataLossError) throw failure;
}

test.each(Object.entries(SCENARIOS))('%s, whatever goes wrong at whichever step', async (_, scenario) => {
  let runs = 0;
  for (const [name, trouble] of Object.entries(TROUBLES)) {
    for (let step = 0, isThere = true; isThere; step++) {
      try {
        isThere = await play(scenario, trouble, step);
      } catch (error) {
        throw new Error(`${name}, at step ${step}`, { cause: error });
      }
      runs++;
    }
  }
  expect(runs).toBeGreaterThan(100);
});
