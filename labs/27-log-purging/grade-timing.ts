/** Runs `Autopurge` in simulated time and records when each purge starts. */

import type { Clock, Timer } from '#00-introduction/world.js';
import type { LogFileName, SnapshotFileName } from '#20-data-files/file-names.js';
import { Autopurge } from '#27-log-purging/purge.js';
import { Simulation } from '#simulator/world/simulation.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { InMemoryDirs } from './grade-dirs.js';

interface Timing {
  readonly intervalMs: number;
  /** The duration of one purge. */
  readonly purgeMs: number;
  /** Default: `purgeMs`. */
  readonly firstPurgeMs?: number;
  readonly durationMs: number;
  /** The error with which every purge fails. */
  readonly error?: Error;
  readonly stopAtMs?: number;
  /** The files in the directory. Default: three snapshots and two logs, none of them outdated. */
  readonly names?: readonly string[];
  /** Default: 3. */
  readonly retainCount?: number;
}

interface Outcome {
  readonly startTimesMs: readonly number[];
  /** When the promise of the first `run` resolved. */
  readonly resolvedMs: number;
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

export async function runAutopurge(attempt: Attempt, timing: Timing): Promise<Outcome> {
  const { intervalMs, purgeMs, firstPurgeMs = purgeMs, durationMs, error, stopAtMs } = timing;
  const { names = NOTHING_OUTDATED, retainCount = 3 } = timing;
  const simulation = new Simulation({ seed: 1 });
  const machine = simulation.machine('server');
  const { clock } = machine.world;
  const startMs = clock.monotonicMs();
  const startTimesMs: number[] = [];
  class SlowDirs extends InMemoryDirs {
    override async isValid(file: SnapshotFileName): Promise<boolean> {
      if (file.name !== this.snapshots[0]?.name) return true;
      startTimesMs.push(Math.round(clock.monotonicMs() - startMs));
      await new Promise<void>((resolve) => clock.schedule(startTimesMs.length === 1 ? firstPurgeMs : purgeMs, resolve));
      if (error) throw error;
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
  const purges = `purges of ${purgeMs} ms${error ? ` that fail with a ${error.name}` : ''}`;
  attempt.record(
    `autopurge.run() retaining ${retainCount}, with an interval of ${intervalMs} ms and ${purges}${stopped}`,
  );
  attempt.record('the wall clock jumps forward by an hour during each purge');
  if (firstPurgeMs !== purgeMs) attempt.record(`the first purge takes ${firstPurgeMs} ms`);
  await simulation.settle(autopurge.run()).catch((thrown: unknown) => {
    if (thrown !== error) throw thrown;
    attempt.fail('it resolves', `it rejects with the ${error?.name}`, 'autopurge.run()');
  });
  const resolvedMs = Math.round(clock.monotonicMs() - startMs);
  await simulation.runFor(startMs + durationMs - clock.monotonicMs());
  const infoMessages = machine.logEntries.filter(({ level }) => level === 'info').map(({ message }) => message);
  const errors = machine.logEntries.filter(({ level }) => level === 'error').length;
  const { remaining } = dirs;
  return { startTimesMs, resolvedMs, infoMessages, errors, remaining, pendingTimers: pending.size, foregroundTimers };
}
