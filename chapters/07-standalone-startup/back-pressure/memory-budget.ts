/**
 * Zoowalk only: one budget for the memory that all connections hold: unfinished requests, unread replies and events,
 * identities and watches. Back-pressure cannot bound their sum, because it does not limit the number of connections, and
 * other clients' writes cause events. Over the budget, the connection that holds the most is closed.
 *
 * The budget is the part of the heap that the tree and the sessions leave free. Buffers count although they are outside the
 * heap, because the container's limit is usually not far above the heap's. Sizes are estimates for V8 on 64 bits.
 */
import type { Address, World } from '#00-introduction/world.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { Watcher } from '#02-watch/watch-manager.js';
import type { Identities } from '#03-acl/access-control.js';
import type { BudgetedWatches } from '#07-standalone-startup/back-pressure/budgeted-watches.js';
import { forwardedSizeBytes } from '#12-request-processors/request.js';
import type { RequestChain } from '#12-request-processors/request-chain.js';
import { formatAddress } from '#runtime/network-error.js';

/** For a simulated server. */
const DEFAULT_HEAP_BYTES = 0x1000_0000;
/** Fractions of the heap. With less than the rest free, V8 spends most of its time collecting garbage. */
const USABLE_HEAP = 0.8;
const MIN_BUDGET = 0.1;
const MAX_FOR_SESSIONS = 0.25;

/** Output leaves garbage behind, which V8 is slow to collect because it is outside the heap. */
const CHUNK_FACTOR = 1.5;
const NODE_BYTES = 140;
const SESSION_BYTES = 400;

export interface MemoryHolder extends Watcher {
  readonly remote: Address;
  readonly isClosed: boolean;
  readonly parser: { readonly bufferedBytes: number };
  readonly auth: { readonly identities: Identities };
  readonly output: { readonly heldBytes: number; readonly unsentBytes: number };
  /** Its share of the budget at the last `update`. */
  chargedBytes: number;
  close(): void;
}

interface BudgetedServer {
  readonly tree: DataTree;
  readonly watches: BudgetedWatches;
  readonly chain: Pick<RequestChain, 'sessions' | 'localSessions'>;
}

export class MemoryBudget {
  /** Null while no server is serving. */
  server: BudgetedServer | null = null;
  readonly heapBytes: number;
  private readonly log: World['log'];
  private readonly holders: () => readonly MemoryHolder[];
  private readonly referenceCounts = new Map<Uint8Array, number>();
  private readonly removals = new Map<MemoryHolder, Generator<void>>();
  private usedBytes = 0;
  private isRefusingSessions = false;

  constructor({ heapBytes, log }: Pick<World, 'heapBytes' | 'log'>, holders: () => readonly MemoryHolder[]) {
    this.heapBytes = heapBytes ?? DEFAULT_HEAP_BYTES;
    this.log = log;
    this.holders = holders;
  }

  /** Call after a connection has taken or released memory. This may close any connection, including that one. */
  update(holder: MemoryHolder): void {
    this.usedBytes -= holder.chargedBytes;
    holder.chargedBytes = (holder.isClosed ? 0 : heldBytesOf(holder)) + (this.server?.watches.bytesOf(holder) ?? 0);
    this.usedBytes += holder.chargedBytes;
    if (!holder.isClosed) this.enforce();
    else if (holder.chargedBytes > 0 && this.server) this.removalOf(holder, this.server.watches);
  }

  /** The steps that remove a closed connection's watches, which count until then. Over the budget, they are run early. */
  removalOf(holder: MemoryHolder, watches: BudgetedWatches): Iterator<void> {
    const removal = this.removals.get(holder) ?? this.removeWatches(holder, watches);
    this.removals.set(holder, removal);
    return removal;
  }

  /** Counts a chunk of output once, however many replies refer to it. */
  retain(chunk: Uint8Array): void {
    const count = this.referenceCounts.get(chunk) ?? 0;
    if (count === 0) this.usedBytes += CHUNK_FACTOR * chunk.length;
    this.referenceCounts.set(chunk, count + 1);
  }

  release(chunk: Uint8Array): void {
    const count = this.referenceCounts.get(chunk) as number;
    if (count > 1) this.referenceCounts.set(chunk, count - 1);
    else if (this.referenceCounts.delete(chunk)) this.usedBytes -= CHUNK_FACTOR * chunk.length;
  }

  /** A session outlives its connection, so closing one would free nothing. */
  admitsSession(): boolean {
    const count = this.server ? sessionCountOf(this.server) : 0;
    const isFull = count * SESSION_BYTES >= MAX_FOR_SESSIONS * this.heapBytes;
    if (isFull && !this.isRefusingSessions)
      this.log.warn(`refusing new sessions: ${count} are open, which is the limit for this heap. ${ADVICE}`);
    this.isRefusingSessions = isFull;
    return !isFull;
  }

  private enforce(): void {
    while (this.usedBytes + (this.server?.watches.tableBytes ?? 0) > this.limitBytes) {
      const [removal] = this.removals.values();
      if (removal) removal.next();
      else if (!this.closeLargest()) return;
    }
  }

  private closeLargest(): boolean {
    const holders = this.holders().filter((holder) => !holder.isClosed);
    if (holders.length === 0) return false;
    const largest = holders.reduce((a, b) => (totalBytesOf(b) > totalBytesOf(a) ? b : a));
    this.log.warn(
      `closing connection of ${formatAddress(largest.remote)}: connections hold more than the memory budget of ` +
        `${Math.round(this.limitBytes / 0x10_0000)} MiB, and this one holds the most in watches, unread replies and ` +
        `unfinished requests. ${ADVICE}`,
    );
    largest.close();
    return true;
  }

  private *removeWatches(holder: MemoryHolder, watches: BudgetedWatches): Generator<void> {
    for (const _ of watches.removeInSlices(holder)) yield this.update(holder);
    this.update(holder);
    this.removals.delete(holder);
  }

  private get limitBytes(): number {
    const { server, heapBytes } = this;
    const storedBytes = server ? treeBytesOf(server.tree) + SESSION_BYTES * sessionCountOf(server) : 0;
    const logBytes = this.log.unsentBytes ?? 0;
    return Math.max(MIN_BUDGET * heapBytes, USABLE_HEAP * heapBytes - storedBytes - logBytes);
  }
}

const ADVICE = 'If the clients need this much, raise --max-old-space-size in NODE_OPTIONS';

/** Without watches and retained chunks. A parser's buffer grows by doubling, and a character can take two bytes. */
const heldBytesOf = ({ parser, auth, output }: MemoryHolder): number =>
  2 * forwardedSizeBytes(parser.bufferedBytes, auth.identities) + output.heldBytes;

const totalBytesOf = ({ chargedBytes, output }: MemoryHolder): number => chargedBytes + output.unsentBytes;

const sessionCountOf = ({ chain }: BudgetedServer): number => chain.sessions.count + (chain.localSessions?.count ?? 0);

const treeBytesOf = (tree: DataTree): number => NODE_BYTES * tree.nodeCount + tree.pathCharacters;
