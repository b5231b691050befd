/** Runs `Autopurge` in simulated time and records when each purge starts. */

import { type Clock, DiskError, type Timer } from '#00-introduction/world.js';
import type { LogFileName, SnapshotFileName } from '#20-data-files/file-names.js';
import { Autopurge } from '#27-log-purging/purge.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { InMemoryDirs } from './grade-dirs.js';

interface Timing {
  readonly intervalMs: number;
  /** The duration of one purge. */
  readonly purgeMs: number;
  readonly durationMs: number;
  readonly fails?: boolean;
  readonly stopAtMs?: number;
  /** The files in the directory. Default: three snapshots and two logs, none of them outdated. */
  readonly names?: readonly string[];
  /** Default: 3. */
  readonly retainCount?: number;
}

interface Outcome {
  readonly startTimesMs: readonly number[];
  /** The number of logged errors. */
  readonly errors: number;
  readonly infoMessages: readonly string[];
  readonly remaining: readonly string[];
  /** The number of timers that have neither run nor been canceled. */
  readonly pendingTimers: number;
  /** The number of timers that were set to keep the process alive. */
  readonly foregroundTimers: number;
}

const NOTHING_OUTDATED = ['snapshot.10', 'snapshot.20', 'snapshot.30', 'log.1', 'log.21'];
const WALL_CLOCK_JUMP_MS = 3_600_000;

export async function runAutopurge(
  attempt: Attempt,
  { intervalMs, purgeMs, durationMs, fails = false, stopAtMs, names = NOTHING_OUTDATED, retainCount = 3 }: Timing,
): Promise<Outcome> {
  const simulation = new Simulation({ seed: 1 });
  const machine = simulation.machine('server');
  const { clock } = machine.world;
  const startMs = clock.monotonicMs();
  const startTimesMs: number[] = [];
  class SlowDirs extends InMemoryDirs {
    override async isValid(file: SnapshotFileName): Promise<boolean> {
      if (file.name !== this.snapshots[0]?.name) return true;
      startTimesMs.push(Math.round(clock.monotonicMs() - startMs));
      await new Promise<void>((resolve) => clock.schedule(purgeMs, resolve));
      if (fails) throw new DiskError('EIO', file.name);
      return true;
    }

    override async remove(file: SnapshotFileName | LogFileName): Promise<void> {
      await super.remove(file);
      await new Promise<void>((resolve) => clock.schedule(purgeMs, resolve));
    }
  }
  const dirs = new SlowDirs(attempt, names);
  const pending = new Set<Timer>();
  let foregroundTimers = 0;
  const observedClock: Clock = {
    monotonicMs: () => clock.monotonicMs(),
    // The wall clock jumps forward during every purge.
    wallMs: () => clock.wallMs() + startTimesMs.length * WALL_CLOCK_JUMP_MS,
    atEndOfTurn: (run) => clock.atEndOfTurn(run),
    schedule(delayMs, run, isBackground) {
      if (!isBackground) foregroundTimers++;
      const timer = clock.schedule(delayMs, () => {
        pending.delete(timer);
        run();
      });
      pending.add(timer);
      return {
        cancel() {
          pending.delete(timer);
          timer.cancel();
        },
      };
    },
  };
  const settings = { snapRetainCount: retainCount, purgeIntervalMs: intervalMs };
  const autopurge = new Autopurge({ clock: observedClock, log: machine.world.log }, dirs, settings);
  if (stopAtMs !== undefined) clock.schedule(stopAtMs, () => autopurge.stop());
  const stopped = stopAtMs === undefined ? '' : `, stopped after ${stopAtMs} ms`;
  const purges = `${fails ? 'failing ' : ''}purges of ${purgeMs} ms`;
  attempt.record(
    `autopurge.run() retaining ${retainCount}, with an interval of ${intervalMs} ms and ${purges}${stopped}`,
  );
  attempt.record('the wall clock jumps forward by an hour during each purge');
  await simulation.settle(autopurge.run());
  await simulation.runFor(startMs + durationMs - clock.monotonicMs());
  const infoMessages = machine.logEntries.filter(({ level }) => level === 'info').map(({ message }) => message);
  const errors = machine.logEntries.filter(({ level }) => level === 'error').length;
  const { remaining } = dirs;
  return { startTimesMs, infoMessages, errors, remaining, pendingTimers: pending.size, foregroundTimers };
}
