/** Runs `Autopurge` in simulated time and records when each purge starts. */

import { DiskError } from '#00-introduction/world.js';
import type { LogFileName, SnapshotFileName } from '#20-data-files/file-names.js';
import { Autopurge } from '#27-log-purging/purge.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { InMemoryDirs, snapshot } from './grade-dirs.js';

interface Timing {
  readonly intervalMs: number;
  /** The duration of one purge. */
  readonly purgeMs: number;
  readonly durationMs: number;
  readonly fails?: boolean;
  readonly stopAtMs?: number;
  /** The files in the directory. Default: a single snapshot, so that nothing is deleted. */
  readonly names?: readonly string[];
}

/** @returns the start time of each purge in milliseconds, the number of logged errors, and the info messages */
export async function runAutopurge(
  attempt: Attempt,
  { intervalMs, purgeMs, durationMs, fails = false, stopAtMs, names = ['snapshot.1'] }: Timing,
): Promise<{
  readonly startTimesMs: readonly number[];
  readonly errors: number;
  readonly infoMessages: readonly string[];
}> {
  const simulation = new Simulation({ seed: 1 });
  const machine = simulation.machine('server');
  const { clock } = machine.world;
  const startMs = clock.monotonicMs();
  const startTimesMs: number[] = [];
  class SlowDirs extends InMemoryDirs {
    override async isValid(file: SnapshotFileName): Promise<boolean> {
      if (file.name !== this.snapshots[0]?.name) return true;
      startTimesMs.push(Math.round(clock.monotonicMs() - startMs));
      if (fails) throw new DiskError('EIO', snapshot('snapshot.1').name);
      await new Promise<void>((resolve) => clock.schedule(purgeMs, resolve));
      return true;
    }

    override async remove(file: SnapshotFileName | LogFileName): Promise<void> {
      await super.remove(file);
      await new Promise<void>((resolve) => clock.schedule(purgeMs, resolve));
    }
  }
  const dirs = new SlowDirs(attempt, names);
  const autopurge = new Autopurge(machine.world, dirs, { snapRetainCount: 3, purgeIntervalMs: intervalMs });
  if (stopAtMs !== undefined) clock.schedule(stopAtMs, () => autopurge.stop());
  const stopped = stopAtMs === undefined ? '' : `, stopped after ${stopAtMs} ms`;
  attempt.record(`autopurge.run() with an interval of ${intervalMs} ms and purges of ${purgeMs} ms${stopped}`);
  await simulation.settle(autopurge.run());
  await simulation.runFor(startMs + durationMs - clock.monotonicMs());
  const infoMessages = machine.logEntries.filter(({ level }) => level === 'info').map(({ message }) => message);
  return { startTimesMs, infoMessages, errors: machine.logEntries.filter(({ level }) => level === 'error').length };
}
