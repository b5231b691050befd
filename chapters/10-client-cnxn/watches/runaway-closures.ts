/**
 * A last resort against closures that multiply with every change, until the process runs out of memory (Zoowalk only). A
 * function that reads two znodes with `watch: () => load()` makes those if the znodes change in turn.
 *
 * The evidence is that many copies of copies set one watch again. Neither half is enough alone: one watcher may start a
 * thousand others, which are not copies of copies, and a loader that ignores its outdated closures makes copies of copies,
 * of which only one sets its watch again.
 */
import type { Log } from '#00-introduction/world.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';

const MAX_COPY_DEPTH = 3;
const MAX_REARMED_RELATIVES = 100;
const WARNING =
  'a watcher multiplies with every change, so only its newest closure on each watch is kept; pass the same function every time';

interface Ancestry {
  /** Shared by the closures of one function that descend from one watcher. These are *relatives*. */
  readonly origin: { isRunaway: boolean };
  /** How often, on the way from the origin to this closure, one was added to a watch that already had a relative. */
  readonly copyDepth: number;
  readonly hasRearmed: boolean;
}

const ancestries = new WeakMap<Watcher, Ancestry>();

/**
 * Called before a watcher is added to a watch. If its closures have run away, this removes its relatives from `others`.
 * @param parent the closure of the same function whose call has set it, if any
 * @param isRearming whether it takes the place of `parent`
 * @returns whether they have run away
 */
export function stopRunaway(
  watcher: Watcher,
  parent: Watcher | undefined,
  isRearming: boolean,
  others: Map<Watcher, unknown>,
  log: Log,
): boolean {
  const known = ancestries.get(watcher);
  const inherited = known ?? (parent && ancestries.get(parent));
  if (!inherited) {
    ancestries.set(watcher, { origin: { isRunaway: false }, copyDepth: 0, hasRearmed: false });
    return false;
  }
  const { origin, copyDepth } = inherited;
  // A function, because most calls need not search a watch that may have thousands of watchers.
  const relatives = (): Watcher[] => [...others.keys()].filter((other) => ancestries.get(other)?.origin === origin);
  if (!known) {
    const isCopy = !isRearming && relatives().length > 0;
    ancestries.set(watcher, { origin, copyDepth: copyDepth + (isCopy ? 1 : 0), hasRearmed: isRearming });
    if (isRearming && copyDepth > MAX_COPY_DEPTH && relatives().filter(hasRearmed).length >= MAX_REARMED_RELATIVES) {
      origin.isRunaway = true;
      log.warn(WARNING);
    }
  }
  if (origin.isRunaway) for (const other of relatives()) others.delete(other);
  return origin.isRunaway;
}

const hasRearmed = (watcher: Watcher): boolean => ancestries.get(watcher)?.hasRearmed === true;
