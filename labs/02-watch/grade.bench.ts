/** Scalability checks for lab 02: the cost of watch operations when there are many watches. */

import { type Watcher, WatchManager } from '#02-watch/watch-manager.js';
import { EventType } from '#06-network-protocol/event-types.js';
import { zxid } from '#06-network-protocol/ids.js';
import { slope } from '../runner/checks/bench-checks.js';

const EVENT_ZXID = zxid(7n);
const PATHS_PER_WATCHER = 5;

const watchersOf = (count: number): Watcher[] => Array.from({ length: count }, () => ({ process() {} }));
const pathsOf = (count: number): string[] => Array.from({ length: count }, (_, index) => `/payout/order${index}`);

/**
 * Returns a prepopulated manager. Managers are reused because the garbage collector moves new objects, which distorts
 * the timing.
 */
function managerWith(count: number): WatchManager {
  const manager = managers.get(count) ?? new WatchManager();
  if (!managers.has(count)) {
    for (const [index, watcher] of watchersOf(count).entries()) {
      for (let i = 0; i < PATHS_PER_WATCHER; i++) manager.add(`/there/${(index * 7 + i) % count}`, watcher);
    }
  }
  managers.set(count, manager);
  return manager;
}

const managers = new Map<number, WatchManager>();

export default [
  slope({
    gap: '02.2',
    name: 'removing a connection takes time proportional to its own watches, not to all watches',
    invariant: 'The cost of removing a connection does not depend on the watches of other connections.',
    points: 2,
    unit: 'connections',
    sizes: [100, 400, 1600],
    limit: 1.5,
    prepare: (size) => {
      const manager = managerWith(size);
      const watchers = watchersOf(size);
      return () => {
        for (const [index, watcher] of watchers.entries()) {
          for (let i = 0; i < PATHS_PER_WATCHER; i++) manager.add(`/payout/${(index * 7 + i) % size}`, watcher);
          manager.removeWatcher(watcher);
        }
      };
    },
  }),
  slope({
    gap: '02.4',
    name: 'firing an event takes the same time however many watches are on other paths',
    invariant: 'The cost of an event depends only on the watchers that it notifies.',
    points: 2,
    unit: 'watches',
    sizes: [250, 1000, 4000],
    limit: 1.5,
    prepare: (size) => {
      const manager = managerWith(size);
      const [watcher] = watchersOf(1) as [Watcher];
      manager.add('/payout', watcher);
      const paths = pathsOf(size);
      return () => {
        for (const path of paths) {
          manager.add(path, watcher);
          manager.trigger(path, EventType.NodeDataChanged, EVENT_ZXID, null);
        }
      };
    },
  }),
];
