/** The unit checks of gap 27.6, which run `Autopurge` in simulated time. */
import { DiskError } from '#00-introduction/world.js';
import { unit } from '../runner/checks/checks.js';
import { BOUNDED_SIZE, ONLY_OUTDATED, VALID_SNAPSHOTS } from './grade-invariants.js';
import { runAutopurge } from './grade-timing.js';

const SIX_SNAPSHOTS = ['snapshot.0', 'snapshot.10', 'snapshot.20', 'snapshot.30', 'snapshot.40', 'snapshot.50'];
const DISK_ERROR = new DiskError('EIO', 'snapshot.30');

export function registerAutopurgeChecks(): void {
  unit(
    { gap: '27.6', name: 'purges start at a fixed rate and never overlap', invariant: BOUNDED_SIZE },
    async (attempt) => {
      const timing = { intervalMs: 1000, purgeMs: 300, durationMs: 3500 };
      const { startTimesMs, resolvedMs } = await runAutopurge(attempt, timing);
      attempt.equal(resolvedMs, 300, 'the time at which run() resolves');
      attempt.equal(startTimesMs, [0, 1000, 2000, 3000], 'the start times of 300 ms purges at an interval of 1000 ms');
    },
  );

  unit(
    {
      gap: '27.6',
      name: 'a purge that outlasts the interval is followed immediately by the next',
      invariant: BOUNDED_SIZE,
    },
    async (attempt) => {
      const { startTimesMs } = await runAutopurge(attempt, { intervalMs: 100, purgeMs: 300, durationMs: 1000 });
      attempt.equal(startTimesMs, [0, 300, 600, 900], 'the start times of 300 ms purges at an interval of 100 ms');
      const once = await runAutopurge(attempt, { intervalMs: 100, purgeMs: 10, firstPurgeMs: 350, durationMs: 600 });
      attempt.equal(once.startTimesMs, [0, 350, 450, 550], 'the start times after one slow purge');
    },
  );

  unit(
    { gap: '27.6', name: 'a disk failure is logged, and the purge is retried', invariant: BOUNDED_SIZE },
    async (attempt) => {
      const { startTimesMs, errors } = await runAutopurge(attempt, {
        intervalMs: 1000,
        purgeMs: 300,
        durationMs: 2500,
        error: DISK_ERROR,
      });
      attempt.equal(startTimesMs, [0, 1000, 2000], 'the start times of the attempts');
      attempt.equal(errors, 3, 'the number of logged errors');
      await runAutopurge(attempt, { intervalMs: 1000, purgeMs: 300, durationMs: 500, error: new RangeError('a bug') });
    },
  );

  unit(
    { gap: '27.6', name: 'stopping during a purge schedules no further purge', invariant: ONLY_OUTDATED },
    async (attempt) => {
      const { startTimesMs } = await runAutopurge(attempt, {
        intervalMs: 1000,
        purgeMs: 300,
        durationMs: 5000,
        stopAtMs: 1100,
      });
      attempt.equal(startTimesMs, [0, 1000], 'the start times of purges, with a stop at 1100 ms');
    },
  );

  unit(
    { gap: '27.6', name: 'logs the names of deleted files, and nothing if there are none', invariant: BOUNDED_SIZE },
    async (attempt) => {
      const names = [...SIX_SNAPSHOTS, 'log.1', 'log.21'];
      const { infoMessages } = await runAutopurge(attempt, {
        intervalMs: 1000,
        purgeMs: 10,
        durationMs: 3500,
        names,
      });
      attempt.equal(
        infoMessages.length,
        1,
        'the number of log messages after four purges, of which only the first deleted files',
      );
      const named = names.filter((name) => infoMessages[0]?.includes(name));
      attempt.equal(named, ['snapshot.0', 'snapshot.10', 'snapshot.20', 'log.1'], 'the files named in the log message');
    },
  );

  unit(
    { gap: '27.6', name: 'stopping during a deletion makes it the last one', invariant: ONLY_OUTDATED },
    async (attempt) => {
      const { infoMessages } = await runAutopurge(attempt, {
        intervalMs: 1000,
        purgeMs: 100,
        durationMs: 900,
        stopAtMs: 150,
        names: SIX_SNAPSHOTS,
      });
      const named = SIX_SNAPSHOTS.filter((name) => infoMessages[0]?.includes(name));
      attempt.equal(named.length, 1, 'the number of files named in the log message');
    },
  );

  unit(
    { gap: '27.6', name: 'keeps the configured number of snapshots', invariant: VALID_SNAPSHOTS },
    async (attempt) => {
      const timing = { intervalMs: 1000, purgeMs: 10, durationMs: 500 };
      const { remaining } = await runAutopurge(attempt, { ...timing, names: SIX_SNAPSHOTS, retainCount: 5 });
      attempt.equal(remaining, SIX_SNAPSHOTS.slice(1), 'the remaining files');
    },
  );

  unit(
    { gap: '27.6', name: 'a timer neither outlives stop nor keeps the process alive', invariant: ONLY_OUTDATED },
    async (attempt) => {
      for (const variant of [{}, { error: DISK_ERROR }, { intervalMs: 100 }]) {
        for (const stopAtMs of [500, 100]) {
          const timing = { intervalMs: 1000, purgeMs: 300, durationMs: 900, stopAtMs, ...variant };
          const { foregroundTimers, pendingTimers } = await runAutopurge(attempt, timing);
          attempt.equal(foregroundTimers, 0, 'the number of timers that keep the process alive');
          attempt.equal(pendingTimers, 0, 'the number of timers left after the stop');
        }
      }
    },
  );
}
