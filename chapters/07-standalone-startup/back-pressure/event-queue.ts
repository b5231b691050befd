/**
 * Zoowalk only: spreads watch events over several turns. A commit cannot wait for a later turn, but its events, which cost
 * changes times watchers, can. Once a turn is long, they queue here. So does all that must keep its order with them: new
 * watches, and replies. Until the queue is empty, all requests wait but those without a body, such as pings.
 *
 * Invariant: apart from the replies to pings, a connection sends the same frames in the same order as without the queue.
 */
import type { Address, World } from '#00-introduction/world.js';
import type { TreeWatches, Watcher } from '#02-watch/watch-manager.js';
import type { ACL } from '#05-jute/records/data.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { Xid } from '#06-network-protocol/xids.js';
import type { TimeShare } from '#07-standalone-startup/back-pressure/time-share.js';
import {
  type CnxnOutput,
  ERROR_OFFSET,
  XID_OFFSET,
  ZXID_OFFSET,
} from '#07-standalone-startup/connection/cnxn-output.js';
import { ACL_ENTRY_BYTES } from '#12-request-processors/request.js';
import { Fifo } from '#runtime/fifo.js';
import { formatAddress } from '#runtime/network-error.js';

/** Longer than an ordinary turn, because each one ends with a system call for every watcher. */
const LONG_TURN_MS = 100;
/** Below the default minimum of a session's timeout. */
const MAX_TURN_MS = 3000;
const MAX_SAMPLED_CHANGES = 32;
/** The fraction of the heap that the queue may take. */
const MAX_SIZE = 0.25;
/** An estimate for V8 on 64 bits, without the path. */
const STEP_BYTES = 200;

interface Step {
  readonly run: () => void;
  readonly sizeBytes: number;
}

interface WatchingCnxn extends Watcher {
  readonly remote: Address;
  close(): void;
}

interface QueueOwner {
  readonly timeShare: TimeShare;
  readonly memory: {
    readonly heapBytes: number;
    readonly server: { readonly watches: Pick<TreeWatches, 'removeWatcher'> } | null;
  };
  readonly connections: readonly WatchingCnxn[];
  flush(): void;
  resumePaused(): void;
}

export class EventQueue {
  /** The waiting steps, and the ACLs of all steps since the queue was last empty. */
  sizeBytes = 0;
  /** Called once, when the queue is next empty. */
  onCaughtUp: (() => void) | null = null;
  /** Only their watches, recursive or not, can cost time again for every change. */
  readonly persistentWatchers = new WeakSet<Watcher>();
  private readonly world: Pick<World, 'clock' | 'log'>;
  private readonly cnxns: QueueOwner;
  private readonly steps = new Fifo<Step>();
  private readonly countedAcls = new Set<readonly ACL[]>();
  private isRunning = false;
  private untimedChanges = 0;
  /** Decides the reply that is being written. */
  private search: (() => boolean) | null = null;

  constructor(world: Pick<World, 'clock' | 'log'>, cnxns: QueueOwner) {
    this.world = world;
    this.cnxns = cnxns;
  }

  get isBehind(): boolean {
    return this.sizeBytes > 0 && !this.isRunning;
  }

  /** Fires the events of one change, now or in a later turn. */
  fire(step: () => void, path: string, acl: ACL[] | null, parentAcl: ACL[] | null = null): void {
    if (this.isBehind || this.cnxns.timeShare.spentMs > LONG_TURN_MS) {
      this.push(step, path.length);
      this.sizeBytes += this.countAcl(acl) + this.countAcl(parentAcl);
      this.limitSize();
    } else if (this.untimedChanges-- > 0) step();
    else this.runAsSample(step);
  }

  push(run: () => void, heldBytes = 0): void {
    const { timeShare } = this.cnxns;
    if (this.sizeBytes === 0) timeShare.wait(() => timeShare.run(() => this.runTurn()));
    const sizeBytes = STEP_BYTES + heldBytes;
    this.steps.push({ run, sizeBytes });
    this.sizeBytes += sizeBytes;
  }

  /** Whether `search` finds a watch. If that depends on queued steps, it says yes, and corrects the reply later. */
  finds(search: () => boolean): boolean {
    if (!this.isBehind) return search();
    this.search = search;
    return true;
  }

  /** Calls `send` once the reply that has just been written may leave. */
  sendInOrder(output: CnxnOutput, send: () => void): void {
    const { search } = this;
    this.search = null;
    const isPing = output.archive.bytes().readInt32BE(output.frameStart + XID_OFFSET) === Xid.ping;
    if (isPing && search === null && output.unsentBytes === 0) {
      // Some clients would count the server's zxid as seen, and miss the waiting events if they reconnected.
      output.archive.patchLong(output.frameStart + ZXID_OFFSET, -1n);
      send();
      return;
    }
    const restoreFrame = output.holdFrame();
    this.push(() => {
      if (!restoreFrame()) return;
      if (search?.() === false) output.archive.patchInt(output.frameStart + ERROR_OFFSET, ErrorCode.NoWatcher);
      send();
    });
    this.limitSize();
  }

  /** Timing every change would slow writes down, so one stands for the next few. The clock's last digits choose how many. */
  private runAsSample(step: () => void): void {
    const { clock } = this.world;
    const startMs = clock.monotonicMs();
    step();
    const takenMs = clock.monotonicMs() - startMs;
    this.untimedChanges = Math.floor(startMs * 1000) % MAX_SAMPLED_CHANGES;
    this.cnxns.timeShare.chargeSince(startMs - Math.min(this.untimedChanges * takenMs, LONG_TURN_MS));
  }

  /** @returns true if steps remain */
  private runTurn(): boolean {
    const hasMore = this.runFor(LONG_TURN_MS);
    this.cnxns.flush();
    this.cnxns.resumePaused();
    return hasMore;
  }

  /** Runs steps until the queue is down to `targetBytes`. @returns true if the time ran out first */
  private runFor(durationMs: number, targetBytes = 0): boolean {
    const { clock } = this.world;
    const endMs = clock.monotonicMs() + durationMs;
    this.isRunning = true;
    while (this.steps.length > 0 && this.sizeBytes > targetBytes && clock.monotonicMs() < endMs) {
      const { run, sizeBytes } = this.steps.shift() as Step;
      run();
      this.sizeBytes -= sizeBytes;
    }
    this.isRunning = false;
    if (this.steps.length > 0) return this.sizeBytes > targetBytes;
    this.countedAcls.clear();
    this.sizeBytes = 0;
    this.onCaughtUp?.();
    this.onCaughtUp = null;
    return false;
  }

  /**
   * Back-pressure does not bound the queue, because the quorum may commit without this server. In a full queue, each new
   * step runs an old one.
   */
  private limitSize(): void {
    const { memory, timeShare } = this.cnxns;
    const maxBytes = MAX_SIZE * memory.heapBytes;
    if (this.sizeBytes <= maxBytes) return;
    const startMs = this.world.clock.monotonicMs();
    if (this.runFor(MAX_TURN_MS - timeShare.spentMs, maxBytes)) {
      for (const cnxn of this.cnxns.connections) if (this.persistentWatchers.delete(cnxn)) this.drop(cnxn);
      this.runFor(Number.POSITIVE_INFINITY);
    }
    timeShare.chargeSince(startMs);
  }

  private drop(cnxn: WatchingCnxn): void {
    this.world.log.warn(
      `closing connection of ${formatAddress(cnxn.remote)}: it has persistent watches, and changes arrive faster than ` +
        'their events can be sent. Use fewer watchers on the same znodes, or spread them over more servers',
    );
    cnxn.close();
    this.cnxns.memory.server?.watches.removeWatcher(cnxn);
  }

  /** An event keeps its ACL in memory after the tree has dropped it. */
  private countAcl(acl: readonly ACL[] | null): number {
    if (acl === null || this.countedAcls.has(acl)) return 0;
    this.countedAcls.add(acl);
    return acl.reduce((sum, { id }) => sum + ACL_ENTRY_BYTES + (id.id?.length ?? 0), 0);
  }
}
