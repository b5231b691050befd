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
 * Decides how a learner catches up, from its last zxid alone: DIFF if it is only behind, TRUNC if it is only ahead, and
 * SNAP if it has diverged or is too far behind. One zxid is enough because each epoch has one leader, which sends its
 * transactions in order. Two servers that have the same transaction therefore agree on everything before it.
 * @param learnerZxid the last zxid in the learner's log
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
  if (learnerZxid === leaderZxid) return { kind: 'diff', missing: [] };
  const [commonTxn, ...missing] = historyFrom(learnerZxid) ?? [];
  // The leader's log does not reach back far enough.
  if (commonTxn === undefined) return { kind: 'snap' };
  if (commonTxn.zxid === learnerZxid || isEpochStart(learnerZxid)) return { kind: 'diff', missing };
  // The learner has transactions that are not in the committed history.
  const [firstMissing] = missing;
  // Zab would always allow TRUNC, but Apache's leader does not follow it with transactions from another epoch.
  if (firstMissing === undefined || epochOf(firstMissing.zxid) === epochOf(learnerZxid)) {
    return { kind: 'trunc', truncZxid: commonTxn.zxid, missing };
  }
  return { kind: 'snap' };
}

/**
 * A zxid with the counter 0 is not a transaction. The learner has the history with which that epoch began.
 *
 * @lab 16.1 helper
 */
const isEpochStart = (zxid: Zxid): boolean => (zxid & 0xffff_ffffn) === 0n;

/**
 * Sends a learner the committed history that it lacks, as `planSync` decides: a snapshot, or a DIFF or TRUNC followed
 * by a PROPOSAL and a COMMIT for each missing transaction. The caller sends the uncommitted proposals and NEWLEADER.
 *
 * Zoowalk only: this function never waits, and later packets queue behind a snapshot. The caller can therefore add the
 * learner to the broadcast before anything else commits. Apache's leader holds a lock instead.
 * @param learnerZxid the last zxid in the learner's log
 * @returns a description for the log, and a promise that resolves once the snapshot, if any, has been sent
 * @lab 16.2
 */
export function syncFollower(
  channel: QuorumChannel,
  database: Database,
  learnerZxid: Zxid,
): { readonly description: string; readonly sent: Promise<void> } {
  // The last committed zxid. The log may already hold later proposals.
  const last = database.tree.lastProcessedZxid;
  const plan = planSync(learnerZxid, last, (zxid) => database.historyFrom(zxid));
  if (plan.kind === 'snap') {
    // The snapshot is fuzzy: it may pick up changes after `last`. Applying those again on the learner is harmless.
    channel.send(encodePacket({ type: PacketType.snap, zxid: last }));
    return { description: `a snapshot of ${database.tree.nodeCount} znodes`, sent: sendSnapshot(channel, database) };
  }
  const isTrunc = plan.kind === 'trunc';
  if (isTrunc) channel.send(encodePacket({ type: PacketType.trunc, zxid: plan.truncZxid }));
  else channel.send(encodePacket({ type: PacketType.diff, zxid: last }));
  for (const txn of plan.missing) {
    channel.send(encodePacket({ type: PacketType.proposal, txn }));
    channel.send(encodePacket({ type: PacketType.commit, zxid: txn.zxid }));
  }
  const missing = `${plan.missing.length} transactions`;
  return { description: isTrunc ? `TRUNC and ${missing}` : missing, sent: Promise.resolve() };
}

// ------------------------------------------------------------------------------------------ the learner's side

type SyncDependencies = Pick<EnsembleMember, 'database' | 'epochs' | 'world'>;

/**
 * Reads the leader's first packet, which says how much of its history this server keeps: all of it (DIFF), everything
 * up to a zxid (TRUNC), or nothing (SNAP). Zoowalk only: the old data is kept until the snapshot is durable.
 * @returns where the leader's transactions go from here on; null if this server cannot truncate its log that far
 * @throws {ChannelError | DiskError} (as a rejection) a `ChannelError` if the leader starts with any other packet
 * @lab 16.3
 */
export async function beginSync(
  channel: QuorumChannel,
  { database, world }: SyncDependencies,
): Promise<SyncTarget | null> {
  const packet = decodePacket(await channel.readPacket(), 'leader');
  switch (packet.type) {
    case PacketType.diff:
      return new LogSyncTarget(database);
    case PacketType.trunc:
      world.log.info(`truncating the log after zxid 0x${hex(packet.zxid)}: later transactions were never committed`);
      return (await database.truncateTo(packet.zxid)) ? new LogSyncTarget(database) : null;
    case PacketType.snap:
      world.log.info(`receiving a snapshot from the leader, as of zxid 0x${hex(packet.zxid)}`);
      return new SnapshotSyncTarget(database, await receiveSnapshot(channel, database.treeOptions, packet.zxid));
    default:
      throw unexpectedPacket(packet, PacketType.diff, PacketType.trunc, PacketType.snap);
  }
}

/**
 * Receives transactions until a packet of type `untilType` arrives. A proposal waits in `pendingTxns` and goes to
 * `target` only with its COMMIT, because the stream can include live proposals that may never be committed.
 * @throws {ChannelError | OutOfOrderError} (as a rejection)
 * @lab 16.4
 */
export function receiveTxnsUntil(
  channel: QuorumChannel,
  untilType: number,
  pendingTxns: PendingTxns,
  target: SyncTarget,
): Promise<void> {
  const commit = (txn: LoggedTxn | null): void => {
    // Null stands for a transaction that this server already has.
    if (txn !== null) target.add(txn, decodeTransaction(txn.bytes));
  };
  return channel.readPacketsUntil((record) => {
    const packet = decodePacket(record, 'leader');
    switch (packet.type) {
      case PacketType.proposal:
        pendingTxns.propose(packet.txn);
        break;
      case PacketType.commit:
      case PacketType.commitAndActivate:
        commit(pendingTxns.commit(packet.zxid));
        break;
      case PacketType.inform:
      case PacketType.informAndActivate:
        // An observer gets the proposal and its commit in one packet.
        if (pendingTxns.propose(packet.txn)) commit(pendingTxns.commit(packet.txn.zxid));
        break;
      default:
        packet satisfies HandshakePacket | PingPacket | RevalidateReplyPacket | SyncPacket;
    }
    return packet.type === untilType;
  });
}

/**
 * The learner's side of synchronization. Receives the leader's history up to NEWLEADER, persists it and acknowledges
 * it. Then receives new transactions until UPTODATE says that a quorum has that history and clients may be served.
 * @param epoch the leader's epoch, which this server has accepted
 * @returns the proposals that are not committed yet; null if this server cannot truncate its log and needs a snapshot
 * @throws {ChannelError | OutOfOrderError | DiskError} (as a rejection)
 * @lab 16.5
 */
export async function syncWithLeader(
  channel: QuorumChannel,
  learner: SyncDependencies,
  epoch: bigint,
): Promise<PendingTxns | null> {
  const { database, epochs } = learner;
  // Zoowalk only: announce the epoch on disk, so that the server can restart if it crashes with a log that is ahead of
  // its current epoch.
  epochs.prepareCurrent(epoch);
  const target = await beginSync(channel, learner);
  if (target === null) return null;
  const pendingTxns = new PendingTxns(target.lastZxid);
  await receiveTxnsUntil(channel, PacketType.newLeader, pendingTxns, target);
  // Persist the history first. Elections compare epochs before zxids, so a server that crashed with the new epoch but
  // without its history could win, and make the others discard committed transactions.
  await target.persist();
  epochs.setCurrent(epoch);
  // Acknowledge last. The leader then relies on this server to vote with that epoch and history, even after a crash.
  const ack = encodePacket({ type: PacketType.ack, zxid: epochZxid(epoch) });
  channel.send(ack);
  // Any snapshot has replaced the old data by now, so further transactions always go to the log.
  await receiveTxnsUntil(channel, PacketType.upToDate, pendingTxns, new LogSyncTarget(database));
  // Zoowalk only: fsync before the second ACK too.
  await database.commit();
  channel.send(ack);
  return pendingTxns;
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
