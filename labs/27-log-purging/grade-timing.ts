/** When purges begin, in simulated time. */

import { DiskError } from '#00-introduction/world.js';
import type { LogFileName, SnapshotFileName } from '#20-data-files/file-names.js';
import { Autopurge } from '#27-log-purging/purge.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { ListedFolders, snapshot } from './grade-folders.js';

interface Timing {
  readonly intervalMs: number;
  /** So long a purge takes. */
  readonly purgeMs: number;
  readonly forMs: number;
  readonly fails?: boolean;
  readonly stopAtMs?: number;
  /** What is in the folders. Default: one snapshot, so that nothing can go. */
  readonly names?: readonly string[];
}

/** @returns when purges began, in milliseconds since the start; how many errors were logged, and what else was */
export async function purgeFor(
  attempt: Attempt,
  { intervalMs, purgeMs, forMs, fails = false, stopAtMs, names = ['snapshot.1'] }: Timing,
): Promise<{ readonly begun: readonly number[]; readonly errors: number; readonly told: readonly string[] }> {
  const simulation = new Simulation({ seed: 1 });
  const machine = simulation.machine('server');
  const { clock } = machine.world;
  const startMs = clock.monotonicMs();
  const begun: number[] = [];
  class SlowFolders extends ListedFolders {
    override async isValid(file: SnapshotFileName): Promise<boolean> {
      if (file.name !== this.snapshots[0]?.name) return true;
      begun.push(Math.round(clock.monotonicMs() - startMs));
      if (fails) throw new DiskError('EIO', snapshot('snapshot.1').name);
      await new Promise<void>((resolve) => clock.schedule(purgeMs, resolve));
      return true;
    }

    override async remove(file: SnapshotFileName | LogFileName): Promise<void> {
      await super.remove(file);
      await new Promise<void>((resolve) => clock.schedule(purgeMs, resolve));
    }
  }
  const folders = new SlowFolders(attempt, names);
  const autopurge = new Autopurge(machine.world, folders, { snapRetainCount: 3, purgeIntervalMs: intervalMs });
  if (stopAtMs !== undefined) clock.schedule(stopAtMs, () => autopurge.stop());
  const stopped = stopAtMs === undefined ? '' : `, and is stopped after ${stopAtMs} ms`;
  attempt.record(`autopurge.run(): it has an interval of ${intervalMs} ms, takes ${purgeMs} ms${stopped}`);
  await simulation.settle(autopurge.run());
  await simulation.runFor(startMs + forMs - clock.monotonicMs());
  const told = machine.logEntries.filter(({ level }) => level === 'info').map(({ message }) => message);
  return { begun, told, errors: machine.logEntries.filter(({ level }) => level === 'error').length };
}
