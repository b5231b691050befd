/**
 * Finds and claims the first unclaimed item of a queue.
 *
 * The cost of a listing grows with the queue's length, so the head of each listing is cached. The cache is used only
 * while no item has been added or returned to the queue, because such an item may belong in front.
 */
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { hasErrorCode, ignoreNoNode } from '#10-client-cnxn/requests/expected-errors.js';
import type { WatchedEvent } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type CreatedNode, randomUuid } from '#13-curator/protected-create.js';
import { trackCleanup } from '#13-curator/retries/cleanups.js';
import { guaranteedDelete, withRetry } from '#13-curator/retries/retry-loop.js';
import { Grant } from '#21-distributed-lock/held-lock.js';
import { LockNode, makePath } from '#21-distributed-lock/lock-internals.js';
import {
  claimsPath,
  deserializeParts,
  entriesPath,
  type ListedEntry,
  sortByPriority,
} from '#21-distributed-lock/queue/layout.js';
import { QueueItem } from '#21-distributed-lock/queue/queue-item.js';
import { clientView } from '#21-distributed-lock/support/client-view.js';
import { withoutStrayWatches } from '#21-distributed-lock/support/contenders.js';
import { deleteOwnNode } from '#21-distributed-lock/support/delete-own-node.js';
import type { Recipe } from '#21-distributed-lock/support/recipe.js';
import { abortable } from '#21-distributed-lock/support/run-with-limits.js';

/** The fraction of a listing that is cached. */
const LISTING_REUSE_FRACTION = 1 / 100;

type Directory = { readonly children: readonly string[]; readonly stat: Stat } | null;
type Listing = readonly [entries: Directory, claims: Directory];

export class QueueConsumer {
  private readonly recipe: Recipe;
  private readonly entries: string;
  private readonly claims: string;
  /** The first items that were unclaimed in the last listing, in queue order. */
  private available: ListedEntry[] = [];
  /** The number of claimed items in the last listing, which estimates the number of competing consumers. */
  private claimedCount = 0;
  /** The result of `arrivalVersion` for the last listing. */
  private listedVersion = '';

  constructor(recipe: Recipe) {
    this.recipe = recipe;
    this.entries = entriesPath(recipe.path);
    this.claims = claimsPath(recipe.path);
  }

  /** @param onBlocked called before waiting for an item */
  async take(session: ZooKeeper, signal: AbortSignal, onBlocked: () => void): Promise<QueueItem> {
    try {
      for (;;) {
        const first = await this.claimNext(session, signal);
        if (first) return first;
        onBlocked();
        signal.throwIfAborted();
        for await (const event of session.changes(this.recipe.path, { recursive: true, signal })) {
          const item = this.mayMakeItemAvailable(event) ? await this.claimNext(session, signal) : null;
          if (item) return item;
        }
        // The stream ended because the client was closed. The next request throws the matching error.
      }
    } catch (error) {
      // An item may have left the cache without being claimed.
      this.available = [];
      throw error;
    }
  }

  /** Whether an item was added or a claim released, or events may have been missed. */
  private mayMakeItemAvailable({ type, path }: WatchedEvent): boolean {
    if (type === 'NodeCreated') return path?.startsWith(`${this.entries}/`) ?? false;
    if (type === 'NodeDeleted') return path?.startsWith(`${this.claims}/`) ?? false;
    return type === 'None';
  }

  private async claimNext(session: ZooKeeper, signal: AbortSignal): Promise<QueueItem | null> {
    let justSeen = await this.checkCache(session, signal);
    for (let lostRace = false; ; lostRace = true) {
      // No await may separate the listing from the choice, or a concurrent take could empty the cache in between.
      if (this.available.length === 0) {
        this.cacheListing(await this.readListing(session, signal));
        justSeen = this.available[0];
      }
      // After losing a race, pick at random among the next few items. Otherwise all consumers would keep colliding.
      const window = this.available.slice(0, lostRace ? this.claimedCount + 1 : 1);
      const choices = window.filter(({ priority }) => priority === window[0]?.priority).length;
      const [entry] = this.available.splice(session.world.random.integer(Math.max(choices, 1)), 1);
      if (entry === undefined) return null;
      if (entry !== justSeen && !(await this.isAvailable(session, entry.name, signal))) continue;
      const claim = await this.claim(session, entry.name, signal);
      const item = claim && (await this.readClaimedItem(session, entry.name, claim, signal));
      if (item) return item;
    }
  }

  /** Empties the cache if an item has arrived. @returns its first item, if the same round trip shows it to be unclaimed */
  private async checkCache(session: ZooKeeper, signal: AbortSignal): Promise<ListedEntry | undefined> {
    const [first] = this.available;
    if (first === undefined) return undefined;
    const [stats, isAvailable] = await Promise.all([
      this.readDirectories(session, (path) => session.exists(path, { signal }), signal),
      this.isAvailable(session, first.name, signal),
    ]);
    if (arrivalVersion(...stats) !== this.listedVersion) this.available = [];
    return isAvailable ? first : undefined;
  }

  /** Reads `entries` and `taken`. The sync makes every completed put visible, whichever server it went through. */
  private async readDirectories<T>(
    session: ZooKeeper,
    read: (path: string) => Promise<T>,
    signal: AbortSignal,
  ): Promise<[entries: T, claims: T]> {
    const readAll = () =>
      Promise.all([session.sync(this.recipe.path, { signal }), read(this.claims), read(this.entries)]);
    const [, claims, entries] = await withRetry(session, readAll, signal);
    return [entries, claims];
  }

  private readListing(session: ZooKeeper, signal: AbortSignal): Promise<Listing> {
    return this.readDirectories(session, (path) => session.getChildren(path, { signal }).catch(ignoreNoNode), signal);
  }

  private cacheListing([entries, claims]: Listing): void {
    const claimedNames = new Set(claims?.children);
    const available = sortByPriority((entries?.children ?? []).filter((name) => !claimedNames.has(name)));
    this.claimedCount = claimedNames.size;
    this.available = available.slice(
      0,
      Math.max(Math.ceil(available.length * LISTING_REUSE_FRACTION), this.claimedCount + 1),
    );
    this.listedVersion = arrivalVersion(entries?.stat ?? null, claims?.stat ?? null);
  }

  /** The cached listing may be stale. A read is cheap, whereas a failed claim costs a write on every server. */
  private async isAvailable(session: ZooKeeper, name: string, signal: AbortSignal): Promise<boolean> {
    const statIn = (directory: string) => session.exists(makePath(directory, name), { signal });
    const [entry, claim] = await withRetry(session, () => Promise.all([this.entries, this.claims].map(statIn)), signal);
    return Boolean(entry) && !claim;
  }

  /** @returns null if another consumer claimed the item first */
  private async claim(session: ZooKeeper, name: string, signal: AbortSignal): Promise<CreatedNode | null> {
    // Let the create finish even after an abort, then undo it. An orphaned claim would hide the item from all
    // consumers.
    const claiming = this.createClaim(session, makePath(this.claims, name));
    try {
      return await abortable(claiming, signal);
    } catch (error) {
      const undone = claiming.then((orphan) => orphan && guaranteedDelete(claimOwner(session, orphan), orphan.path));
      trackCleanup(session, undone).catch(() => {});
      throw error;
    }
  }

  private async createClaim(session: ZooKeeper, path: string): Promise<CreatedNode | null> {
    const id = randomUuid(session.world.random);
    for (;;) {
      try {
        return await withRetry(session, () => session.createWithStat(path, id, { mode: CreateMode.ephemeral }));
      } catch (error) {
        if (hasErrorCode(error, ErrorCode.NodeExists)) break;
        if (!hasErrorCode(error, ErrorCode.NoNode)) throw error;
      }
      // Curator creates the parent as a container node, which the server deletes when it is empty.
      await withRetry(session, () => session.ensurePath(this.claims));
    }
    // The claim is ours if an earlier create succeeded and its reply was lost.
    const existing = await withRetry(session, () => session.getData(path)).catch(ignoreNoNode);
    return existing && String(existing.data) === id ? { path, stat: existing.stat } : null;
  }

  /** @returns null if another consumer completed the item before we claimed it */
  private async readClaimedItem(
    session: ZooKeeper,
    name: string,
    claim: CreatedNode,
    signal: AbortSignal,
  ): Promise<QueueItem | null> {
    const path = makePath(this.entries, name);
    // Only one client can create the claim node, so there is never a blocker.
    const lockSpec = { directory: this.claims, name, data: null, blocker: () => null };
    const lockNode = new LockNode(claimOwner(session, claim), lockSpec, claim);
    try {
      const read = withRetry(session, () => session.getData(path, { signal }), signal);
      const [isLocked, { data, stat }] = await Promise.all([lockNode.waitUntilAcquired(signal), read]);
      if (isLocked) {
        const grant = new Grant(this.recipe, 'queue item', lockNode);
        return new QueueItem(grant, session, [{ path, stat }, claim], deserializeParts(name, data));
      }
    } catch (error) {
      lockNode.releaseInBackground();
      return ignoreNoNode(error);
    }
    lockNode.releaseInBackground();
    return null;
  }
}

/** Returns a view of the session that cannot delete a later claim on the same item. */
const claimOwner = (session: ZooKeeper, claim: CreatedNode): ZooKeeper =>
  clientView(withoutStrayWatches(session), {
    delete: (path) => deleteOwnNode(session, path, ({ czxid }) => czxid === claim.stat.czxid),
  });

/**
 * Returns a value that changes when an item is added or returned, but not when one is claimed or completed. Completing
 * an item deletes both its entry and its claim, whereas returning it deletes only the claim.
 */
function arrivalVersion(entries: Stat | null, claims: Stat | null): string {
  // `cversion` counts both the creations and the deletions of children.
  const deletions = (stat: Stat | null): number => (stat ? (stat.cversion - stat.numChildren) / 2 : 0);
  const additions = deletions(entries) + (entries?.numChildren ?? 0);
  return [entries?.czxid, claims?.czxid, additions, deletions(claims) - deletions(entries)].join();
}
