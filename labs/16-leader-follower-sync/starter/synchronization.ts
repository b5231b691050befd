/**
 * Zab's synchronization phase: how a learner gets its leader's history. The learner has reported its last zxid. It
 * keeps the prefix that both histories share, and the leader sends the rest in the cheapest way:
 *
 *     learner  1 2 3          leader  1 2 3 4 5      DIFF   send 4 and 5
 *     learner  1 2 3 4 5 6    leader  1 2 3 4 5      TRUNC  6 was never committed: truncate the log after 5
 *     learner  1 2 3 4'       leader  1 2 3 5        SNAP   5 is from a later epoch than 4': Apache sends no TRUNC
 *     learner  1              leader    … 8 9        SNAP   the leader's log starts too late: send a snapshot
 *
 * The exchange:
 *
 *     leader   DIFF | TRUNC | SNAP and a snapshot, PROPOSAL, COMMIT …   the history
 *     leader   NEWLEADER                                                the history is complete: persist it
 *     learner  ACK                                                      it is durable
 *     leader   PROPOSAL, COMMIT …                                       new transactions, possibly before NEWLEADER
 *     leader   UPTODATE                                                 a quorum has the history: serve clients
 *     learner  ACK
 *
 * An Apache learner that has synchronized but logged nothing since reports the start of its epoch, with the counter 0.
 *
 * The first ACK promises that this server will vote with the leader's history, so all of it must be durable before that
 * ACK is sent. `chapters/32-storage/history/truncate-log.ts` does the truncation.
 *
 * @apache server.quorum.LearnerHandler#syncFollower, server.quorum.Learner#syncWithLeader
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import { invariant } from '#00-introduction/invariant.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import { receiveSnapshot, sendSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import { decodePacket, encodePacket, unexpectedPacket } from '#29-zab/channel/packet-codec.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import {
  epochZxid,
  type HandshakePacket,
  PacketType,
  type PingPacket,
  type RevalidateReplyPacket,
  type SyncPacket,
} from '#29-zab/quorum-packets.js';
import { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { Database } from '#32-storage/database.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { applyTransaction, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import { threshold } from '#runtime/threshold.js';

// ------------------------------------------------------------------------------------------- the leader's side

export type SyncPlan =
  /** The learner keeps its whole log. */
  | { readonly kind: 'diff'; readonly missing: readonly LoggedTxn[] }
  /** The learner truncates its log after `truncZxid`. */
  | { readonly kind: 'trunc'; readonly truncZxid: Zxid; readonly missing: readonly LoggedTxn[] }
  /** The learner is sent a snapshot. */
  | { readonly kind: 'snap' };

/**
 * Returns the cheapest plan that leaves a learner with exactly the leader's committed history: DIFF if possible, else
 * TRUNC, else SNAP. `missing` lists, in order, the transactions after the last one that the learner keeps.
 *
 * Each leader assigns consecutive zxids and sends them in order, so two servers that have the same transaction agree on
 * everything before it. A transaction that the leader does not have was never committed. Zab would allow TRUNC for all
 * of those. Apache's leader does not trust a learner to have the truncation point once the two histories have continued
 * in different epochs, and this one follows its rule: TRUNC is ruled out if the first missing transaction would be from
 * another epoch than the learner's last. A learner that is ahead of `leaderZxid` may be sent a snapshot if `historyFrom`
 * returns null.
 * @param learnerZxid the last zxid in the learner's log. A zxid whose counter is 0 is not a transaction: it means that
 * the learner has everything from earlier epochs and nothing from this one
 * @param leaderZxid the last committed zxid
 * @param historyFrom returns the committed transactions starting with the given one or, if the leader does not have it,
 * with the last one before it; null if that part of the history is not available
 * @lab 16.1
 */
export function planSync(
  learnerZxid: Zxid,
  leaderZxid: Zxid,
  historyFrom: (zxid: Zxid) => readonly LoggedTxn[] | null,
): SyncPlan {
  throw new Error('lab 16.1 is not written yet: planSync');
}

/**
 * Sends a learner what it is missing, according to `planSync`: DIFF with the last committed zxid; TRUNC with the zxid
 * to truncate after; or SNAP with the last committed zxid, followed by the snapshot (`sendSnapshot`). Each missing
 * transaction follows as it would in the broadcast, as a PROPOSAL and its COMMIT.
 *
 * Proposals that the leader has logged but not committed are left to the caller. When the call returns, everything that
 * is committed has been sent or is queued ahead of any later packet. The caller can therefore add the learner to the
 * broadcast right away, and the learner gets every transaction exactly once.
 * @param learnerZxid the last zxid in the learner's log
 * @returns a description of what was sent, for the log; and a promise that resolves once the snapshot, if any, has been
 * sent
 * @lab 16.2
 */
export function syncFollower(
  channel: QuorumChannel,
  database: Database,
  learnerZxid: Zxid,
): { readonly description: string; readonly sent: Promise<void> } {
  throw new Error('lab 16.2 is not written yet: syncFollower');
}

// ------------------------------------------------------------------------------------------ the learner's side

type SyncDependencies = Pick<EnsembleMember, 'database' | 'epochs' | 'world'>;

/**
 * Reads the first packet of the synchronization, which says how much of its history this server keeps. For DIFF, it
 * keeps everything. For TRUNC, it discards what follows the packet's zxid (`truncateTo`). For SNAP, it receives a
 * snapshot as of the packet's zxid (`receiveSnapshot`), and keeps the old data until the snapshot is persisted.
 * @returns where the leader's transactions go from here on; null if this server cannot truncate its log that far
 * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError` if the connection ends, or the leader starts with
 * any other packet
 * @lab 16.3
 */
export async function beginSync(
  channel: QuorumChannel,
  { database, world }: SyncDependencies,
): Promise<SyncTarget | null> {
  throw new Error('lab 16.3 is not written yet: beginSync');
}

/**
 * Processes the leader's packets up to and including the first one of type `untilType`. A proposed transaction waits in
 * `pendingTxns`, and is added to `target` only when it is committed. An observer gets both steps in one INFORM.
 * COMMITANDACTIVATE and INFORMANDACTIVATE count as COMMIT and INFORM, and a leader's other packets are ignored.
 * @param untilType NEWLEADER or UPTODATE
 * @throws {ChannelError | OutOfOrderError} (as a rejection)
 * @lab 16.4
 */
export function receiveTxnsUntil(
  channel: QuorumChannel,
  untilType: number,
  pendingTxns: PendingTxns,
  target: SyncTarget,
): Promise<void> {
  throw new Error('lab 16.4 is not written yet: receiveTxnsUntil');
}

/**
 * The learner's side of synchronization. Receives the leader's history up to NEWLEADER, persists it and acknowledges
 * it. Then receives new transactions up to UPTODATE, and acknowledges that too. Both replies are an ACK of
 * `epochZxid(epoch)`.
 *
 * The power, the disk or the connection may fail at any moment, and this server will then vote with whatever it finds
 * on disk. At every point:
 *
 * - If the current epoch is `epoch`, the history with which that epoch began is durable.
 * - Once an ACK has been passed to `channel.send`, the current epoch is `epoch`, and every transaction that was
 *   committed before the acknowledged packet is durable.
 * - The server can restart. It refuses to if its disk has a transaction from a later epoch than its current one, unless
 *   `epochs.prepareCurrent` has announced that epoch. A `SyncTarget` may write before `persist` is called.
 *
 * The leader waits for this server, so the number of fsyncs must not grow with the number of transactions. The leader
 * also keeps broadcasting, so neither ACK may wait for a later packet. After a broken connection, the call is repeated
 * for the same server, possibly in the same epoch.
 * @param epoch the leader's epoch, which this server has accepted
 * @returns the proposals that are not committed yet; null if this server cannot truncate its log as the leader demands,
 * and must ask for a snapshot instead
 * @throws {ChannelError | OutOfOrderError | DiskError} (as a rejection)
 * @lab 16.5
 */
export async function syncWithLeader(
  channel: QuorumChannel,
  learner: SyncDependencies,
  epoch: bigint,
): Promise<PendingTxns | null> {
  throw new Error('lab 16.5 is not written yet: syncWithLeader');
}

/** Where a learner puts the committed transactions that it receives during synchronization. */
export interface SyncTarget {
  /** The zxid that the next transaction must follow. */
  readonly lastZxid: Zxid;
  add(txn: LoggedTxn, transaction: Transaction): void;
  /** Resolves when everything is durable and in the database. Later transactions go to a `LogSyncTarget`. */
  persist(): Promise<void>;
}

/** How much is buffered in memory before it is written to the log. */
const MAX_PENDING_BYTES = 0x40_0000;

/** Appends the transactions to this server's existing log. */
class LogSyncTarget implements SyncTarget {
  private readonly database: Database;

  constructor(database: Database) {
    this.database = database;
  }

  get lastZxid(): Zxid {
    return this.database.lastAppendedZxid;
  }

  add(txn: LoggedTxn, transaction: Transaction): void {
    invariant('synchronization-appends-in-zxid-order', txn.zxid > this.lastZxid);
    this.database.appendSerialized(txn);
    this.database.applyCommitted(txn, transaction);
    if (this.database.pendingBytes > threshold(MAX_PENDING_BYTES)) this.database.commitNow();
  }

  persist(): Promise<void> {
    return this.database.commit();
  }
}

/** Applies the transactions to a snapshot from the leader, which replaces this server's data when it is persisted. */
class SnapshotSyncTarget implements SyncTarget {
  private readonly database: Database;
  private readonly snapshot: TreeAndSessions;

  constructor(database: Database, snapshot: TreeAndSessions) {
    this.database = database;
    this.snapshot = snapshot;
  }

  get lastZxid(): Zxid {
    return this.snapshot.tree.lastProcessedZxid;
  }

  add(_: LoggedTxn, transaction: Transaction): void {
    applyTransaction(this.snapshot, transaction);
  }

  persist(): Promise<void> {
    return this.database.replaceWith(this.snapshot);
  }
}
