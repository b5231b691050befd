/** Scalability checks for lab 02: the cost of watch operations when there are many watches. */

import { type Watcher, WatchManager, WatchMode } from '#02-watch/watch-manager.js';
import { EventType } from '#06-network-protocol/event-types.js';
import { zxid } from '#06-network-protocol/ids.js';
import { slope } from '../runner/checks/bench-checks.js';

const EVENT_ZXID = zxid(7n);
const PATHS_PER_WATCHER = 5;
/** Every watcher of a prepopulated manager watches these. They are not related to the paths under /payout. */
const POPULAR_PATHS = ['/config', '/config/banks', '/config/banks/europe'];

const watchersOf = (count: number): Watcher[] => Array.from({ length: count }, () => ({ process() {} }));
/** Has a watch on every path under /there in each prepopulated manager. */
const BUSY_WATCHER: Watcher = { process() {} };
const pathsUnder = (parent: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${parent}/node${index}`);

/**
 * Returns a manager with `count` watchers, whose watches all have this mode. Managers are reused because the garbage
 * collector moves new objects, which distorts the timing.
 */
function managerWith(count: number, mode: number): WatchManager {
  const key = `${count} ${mode}`;
  const manager = managers.get(key) ?? new WatchManager();
  if (!managers.has(key)) {
    for (const [index, watcher] of watchersOf(count).entries()) {
      for (let i = 0; i < PATHS_PER_WATCHER; i++) manager.add(`/there/${(index * 7 + i) % count}`, watcher, mode);
      for (const path of POPULAR_PATHS) manager.add(path, watcher, mode);
      manager.add(`/there/${index}`, BUSY_WATCHER, mode);
    }
  }
  managers.set(key, manager);
  return manager;
}

const managers = new Map<string, WatchManager>();

const fire = (manager: WatchManager, path: string): void =>
  void manager.trigger(path, EventType.NodeDataChanged, EVENT_ZXID, null);

export default [
  slope({
    gap: '02.2',
    name: 'removing a connection takes time proportional to its own watches, not to all watches',
    invariant: 'The cost of removing a connection does not depend on the watches of others, even on the same paths.',
    points: 2,
    unit: 'connections',
    sizes: [100, 400, 1600],
    limit: 1.5,
    prepare: (size) => {
      const manager = managerWith(size, WatchMode.standard);
      const watchers = watchersOf(size);
      return () => {
        for (const [index, watcher] of watchers.entries()) {
          for (let i = 0; i < PATHS_PER_WATCHER; i++) manager.add(`/payout/${(index * 7 + i) % size}`, watcher);
          for (const path of POPULAR_PATHS) manager.add(path, watcher, WatchMode.recursive);
          manager.removeWatcher(watcher);
        }
      };
    },
  }),
  slope({
    gap: '02.4',
    name: 'firing an event takes the same time however many watches are on other paths',
    invariant:
      'An event never examines the watches on unrelated paths, even recursive ones. If its path has no watch and no ' +
      'watch is recursive, it does not examine those on its ancestors either.',
    points: 2,
    unit: 'watches',
    sizes: [125, 500, 2000],
    limit: 1.5,
    prepare: (size) => {
      const [oneShots, recursives] = [managerWith(size, WatchMode.standard), managerWith(size, WatchMode.recursive)];
      const [watcher, closed] = watchersOf(2) as [Watcher, Watcher];
      // A recursive watch that has been removed no longer justifies a look at the ancestors.
      oneShots.add('/payout', watcher);
      for (const each of [watcher, watcher, closed]) oneShots.add('/payout', each, WatchMode.recursive);
      oneShots.remove('/payout', watcher, WatchMode.recursive);
      oneShots.removeWatcher(closed);
      oneShots.add('/payout', closed, WatchMode.recursive);
      oneShots.remove('/payout', closed);
      const unrelatedPaths = pathsUnder('/payout', size);
      const pathsUnderPopular = pathsUnder(POPULAR_PATHS.at(-1) as string, size);
      return () => {
        for (const manager of [oneShots, recursives]) {
          for (const path of unrelatedPaths) {
            manager.add(path, BUSY_WATCHER);
            fire(manager, path);
            // The one-shot watch is gone, so this event matches nothing.
            fire(manager, path);
          }
        }
        for (const path of pathsUnderPopular) fire(oneShots, path);
      };
    },
  }),
];
