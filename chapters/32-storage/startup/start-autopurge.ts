/** Connects `Autopurge` to a server's directories, including their discarded history. */
import type { Clock, World } from '#00-introduction/world.js';
import { DataDirs } from '#27-log-purging/data-dirs.js';
import { Autopurge, type AutopurgeSettings, MIN_RETAIN_COUNT } from '#27-log-purging/purge.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { purgeDiscarded } from '#32-storage/discarded/purge-discarded.js';

/** Resolves after the first purge, or at once if purging is disabled. Failures are only logged. */
export async function startAutopurge(
  world: Pick<World, 'clock' | 'disk' | 'log'>,
  directories: DataDirectories,
  settings: AutopurgeSettings,
): Promise<Autopurge> {
  const { clock, log } = world;
  const { snapRetainCount = MIN_RETAIN_COUNT, purgeIntervalMs = 0 } = settings;
  const dirs = new DataDirs(world, directories);
  const beforePurge = async (): Promise<void> => {
    try {
      const names = await purgeDiscarded(world, directories, snapRetainCount);
      if (names.length > 0) log.info(`purged: ${names.join(', ')}`);
    } catch (error) {
      log.error('cannot purge discarded history; retrying at the next interval', error);
    }
    await dirs.refresh();
  };
  const purgeClock: Clock = {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    atEndOfTurn: (run) => clock.atEndOfTurn(run),
    schedule: (delayMs, run, isBackground) => clock.schedule(delayMs, () => void beforePurge().then(run), isBackground),
  };
  const autopurge = new Autopurge({ clock: purgeClock, log }, dirs, settings);
  if (purgeIntervalMs > 0) {
    await beforePurge();
    await autopurge.run();
  }
  return autopurge;
}
