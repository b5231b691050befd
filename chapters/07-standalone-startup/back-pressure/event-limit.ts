/**
 * Zoowalk only: bounds the time that watch events take in one turn. A commit cannot wait for a later turn, and each change
 * in it costs time for every connection that watches the znode or one of its ancestors.
 *
 * Once a turn has taken `MAX_TURN_MS`, connections pay for further events from an allowance. One that has used it up is
 * closed, and loses its watches at once. The rest of the turn then costs changes plus watchers, instead of their product.
 */
import type { Address, World } from '#00-introduction/world.js';
import { PathMap } from '#01-data-model/path-map.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { Watcher, WatchManager } from '#02-watch/watch-manager.js';
import type { TimeShare } from '#07-standalone-startup/back-pressure/time-share.js';
import { formatAddress } from '#runtime/network-error.js';

/** Below the default minimum of a session's timeout. */
const MAX_TURN_MS = 3000;
/** Enough for a full batch of ordinary writes. */
const ALLOWANCE_EVENTS = 2000;
/** What a watch on an ancestor counts for. The search for recursive watches passes it, even if it does not match. */
const ANCESTOR_EVENTS = 0.1;
/** An event with few watchers costs no more than the change itself, and is free. */
const FREE_EVENT_MS = 0.02;

interface WatchingCnxn extends Watcher {
  readonly remote: Address;
  readonly isClosed: boolean;
  close(): void;
}

export class EventLimit {
  private readonly world: Pick<World, 'clock' | 'log'>;
  private readonly timeShare: TimeShare;
  private eventCounts: WeakMap<Watcher, number> | null = null;

  constructor(world: Pick<World, 'clock' | 'log'>, timeShare: TimeShare) {
    this.world = world;
    this.timeShare = timeShare;
  }

  /** Fires an event on a path, and charges its time. */
  fire(manager: WatchManager, path: string, trigger: () => ReadonlySet<Watcher>): ReadonlySet<Watcher> {
    const startMs = this.world.clock.monotonicMs();
    const matched = trigger();
    const takenMs = this.timeShare.chargeSince(startMs) - startMs;
    if (this.timeShare.spentMs <= MAX_TURN_MS) this.eventCounts = null;
    else if (takenMs > FREE_EVENT_MS) {
      for (const watcher of matched) this.charge(manager, watcher, 1);
      for (const watcher of watchersAbove(manager, path)) this.charge(manager, watcher, ANCESTOR_EVENTS);
    }
    return matched;
  }

  private charge(manager: WatchManager, watcher: Watcher, events: number): void {
    this.eventCounts ??= new WeakMap();
    const count = (this.eventCounts.get(watcher) ?? 0) + events;
    this.eventCounts.set(watcher, count);
    if (count <= ALLOWANCE_EVENTS) return;
    const cnxn = watcher as WatchingCnxn;
    if (!cnxn.isClosed)
      this.world.log.warn(
        `closing connection of ${formatAddress(cnxn.remote)}: watch events have held the server for more than ` +
          `${MAX_TURN_MS} ms, and this one keeps adding to them. Use smaller multis, or fewer watchers on the same znodes`,
      );
    cnxn.close();
    manager.removeWatcher(cnxn);
  }
}

/** Finds none if a learner's watch manager has another kind of table. */
function* watchersAbove(manager: WatchManager, path: string): Generator<Watcher> {
  const table = manager.entries();
  if (!(table instanceof PathMap)) return;
  for (let ancestor = path; ancestor !== '/'; ) {
    ancestor = parentPath(ancestor);
    yield* table.get(ancestor)?.keys() ?? [];
  }
}
