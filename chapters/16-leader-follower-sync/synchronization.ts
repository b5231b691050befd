/**
 * How a learner gets the history of its leader. It has said what its last transaction is; it keeps what both have in
 * common, and is sent the rest, by the shortest way:
 *
 *     learner  1 2 3          leader  1 2 3 4 5      DIFF   4 and 5 are enough
 *     learner  1 2 3 4 5 6    leader  1 2 3 4 5      TRUNC  nobody else has 6
 *     learner  1 2 3 4'       leader  1 2 3 5        TRUNC  back to 3, then 5
 *     learner  1              leader    … 8 9        SNAP   the log does not reach back: everything
 *
 * The conversation:
 *
 *     leader   DIFF | TRUNC | SNAP and a tree, PROPOSAL, COMMIT …     what was
 *     leader   NEWLEADER                                              that is all I had when you came: make it yours
 *     learner  ACK                                                    it is on my disk
 *     leader   PROPOSAL, COMMIT …                                     what happens meanwhile; some of it before NEWLEADER
 *     leader   UPTODATE                                               a quorum has it: serve
 *     learner  ACK
 *
 * The first ACK is a promise: this server will vote by what the leader has. So nothing may be left to write when it is
 * sent.
 *
 * @apache server.quorum.LearnerHandler#syncFollower, server.quorum.Learner#syncWithLeader
 */
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/txn.js';
import { receiveSnapshot, sendSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { ChannelError, type QuorumChannel } from '#29-zab/quorum-channel.js';
import { encodePacket, epochZxid, PacketType, txnOf } from '#29-zab/quorum-packets.js';
import { PendingTxns } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { applyTransaction as applyTo, type Database, type TreeAndSessions } from '#32-storage/database.js';

// ------------------------------------------------------------------------------------------- the leader's side

export type SyncPlan =
  /** The learner keeps all that it has. */
  | { readonly kind: 'diff'; readonly missing: readonly LoggedTxn[] }
  /** It keeps what comes up to `last`. */
  | { readonly kind: 'trunc'; readonly truncZxid: Zxid; readonly missing: readonly LoggedTxn[] }
  /** It gets the whole tree. */
  | { readonly kind: 'snap' };

/**
 * Finds what a learner lacks, and the shortest way to give it that.
 *
 * Each leader numbers without gaps and sends in order. So who has a transaction has all that came before it, and the two
 * histories are the same up to the learner's last one, if the leader has that. If it has not, the learner has to go back to the
 * last one before it that the leader has; as long as what the leader has next is of the same epoch as the learner's last one, or
 * nothing. From another epoch nobody can see where the ways have parted, and only the whole tree is right.
 * @param learnerZxid the last transaction in the learner's log. One that ends with a counter of 0 is none: the learner has
 *   all of the earlier epochs, and nothing of this one
 * @param leaderZxid the last transaction that is committed
 * @param historyFrom gives what was committed from a transaction on: that one, or else the last one before it, is the first
 *   of the list. Null when it is not to be had
 * @lab 16.1
 */
export function planSync(
  learnerZxid: Zxid,
  leaderZxid: Zxid,
  historyFrom: (zxid: Zxid) => readonly LoggedTxn[] | null,
): SyncPlan {
  if (learnerZxid === leaderZxid) return { kind: 'diff', missing: [] };
  const [commonTxn, ...missing] = historyFrom(learnerZxid) ?? [];
  if (commonTxn === undefined) return { kind: 'snap' };
  if (commonTxn.zxid === learnerZxid || isEpochStart(learnerZxid)) return { kind: 'diff', missing };
  // Here the learner has gone its own way. In another epoch nobody can say where the ways parted.
  const [firstMissing] = missing;
  if (firstMissing === undefined || epochOf(firstMissing.zxid) === epochOf(learnerZxid)) {
    return { kind: 'trunc', truncZxid: commonTxn.zxid, missing };
  }
  return { kind: 'snap' };
}

/** @lab 16.1 helper */
const isEpochStart = (zxid: Zxid): boolean => (zxid & 0xffff_ffffn) === 0n;

/**
 * Sends a learner what it lacks, as `planSync` has it: DIFF, with the last transaction that is committed; TRUNC, with the one
 * to go back to; or SNAP, with the last one that is committed, and the tree behind it, which `sendSnapshot` sends. Each transaction
 * that is missing follows as if it had just been made: as a PROPOSAL, and its COMMIT.
 *
 * All that is committed at this moment is on its way when the call returns, or will go before what is sent after it. So the
 * caller can send each transaction from here on like any other, and the learner gets all of them, once.
 * @param learnerZxid the last transaction in its log
 * @returns what it was given, for a log line; and a promise that settles when a tree, which takes a while, has been sent
 * @lab 16.2
 */
export function syncFollower(
  channel: QuorumChannel,
  database: Database,
  learnerZxid: Zxid,
): { readonly description: string; readonly sent: Promise<void> } {
  const last = database.tree.lastProcessedZxid;
  const plan = planSync(learnerZxid, last, (zxid) => database.historyFrom(zxid));
  if (plan.kind === 'snap') {
    channel.send(encodePacket(PacketType.snap, last));
    return { description: `the whole tree, ${database.tree.nodeCount} nodes`, sent: sendSnapshot(channel, database) };
  }
  const isTrunc = plan.kind === 'trunc';
  channel.send(isTrunc ? encodePacket(PacketType.trunc, plan.truncZxid) : encodePacket(PacketType.diff, last));
  for (const { zxid, bytes } of plan.missing) {
    channel.send(encodePacket(PacketType.proposal, zxid, bytes));
    channel.send(encodePacket(PacketType.commit, zxid));
  }
  const missing = `${plan.missing.length} transactions`;
  return { description: isTrunc ? `an earlier state, and ${missing}` : missing, sent: Promise.resolve() };
}

// ------------------------------------------------------------------------------------------ the learner's side

type SyncDependencies = Pick<EnsembleMember, 'database' | 'epochs' | 'world'>;

/**
 * Hears how much of its history this server keeps, and gives up the rest: nothing for DIFF; for TRUNC what came after the
 * packet's transaction (`truncateTo`). For SNAP all of it, as soon as there is something better: a tree follows (`receiveSnapshot`),
 * as of the packet's transaction.
 * @returns where the leader's transactions go from here on; null when this server can't go back that far
 * @throws {ChannelError | DiskError} (as a rejection) the leader has begun with something else
 * @lab 16.3
 */
export async function beginSync(
  channel: QuorumChannel,
  { database, world }: SyncDependencies,
): Promise<SyncTarget | null> {
  const { type, zxid } = await channel.readPacket();
  switch (type) {
    case PacketType.diff:
      return new LogSyncTarget(database);
    case PacketType.trunc:
      world.log.info(`going back to 0x${hex(zxid)}: what came after it was never committed`);
      return (await database.truncateTo(zxid)) ? new LogSyncTarget(database) : null;
    case PacketType.snap:
      world.log.info(`taking over the whole tree of the leader, as of 0x${hex(zxid)}`);
      return new SnapshotSyncTarget(database, await receiveSnapshot(channel, database.treeOptions, zxid));
    default:
      throw new ChannelError(`has begun to synchronise with a packet of type ${type}`);
  }
}

/**
 * Takes what the leader sends, until a packet of a certain type has come. What it proposes is kept in `pendingTxns`, and added to
 * the history when it is committed, not before. An observer is sent both in one, as an INFORM. Other packets mean nothing here.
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
    if (txn !== null) target.add(txn, decodeTransaction(txn.bytes));
  };
  return channel.readUntil(QuorumPacket.read, (packet) => {
    const { type, zxid } = packet;
    if (type === PacketType.proposal) pendingTxns.propose(txnOf(packet));
    else if (type === PacketType.commit) commit(pendingTxns.commit(zxid));
    else if (type === PacketType.inform && pendingTxns.propose(txnOf(packet))) commit(pendingTxns.commit(zxid));
    return type === untilType;
  });
}

/**
 * Makes the leader's history this server's own, until NEWLEADER comes, and says so; then goes on taking what happens, until
 * UPTODATE comes, and says that, too. Both are said with an ACK of `epochZxid(epoch)`.
 *
 * The power may fail at any moment, and this server will be asked what it knows. So neither an ACK nor the current epoch may say
 * more than what is on its disk. And a log that is ahead of the current epoch is taken for that of another server, unless
 * `epochs.prepareCurrent` has announced the epoch before.
 * @param epoch the leader's, which this server has promised to take part in
 * @returns what was proposed to this server and is not committed yet; null when it can't go back to where its history is the
 *   leader's: it has to ask for everything
 * @throws {ChannelError | OutOfOrderError | DiskError} (as a rejection)
 * @lab 16.5
 */
export async function syncWithLeader(
  channel: QuorumChannel,
  learner: SyncDependencies,
  epoch: bigint,
): Promise<PendingTxns | null> {
  const { database, epochs } = learner;
  epochs.prepareCurrent(epoch);
  const target = await beginSync(channel, learner);
  if (target === null) return null;
  const pendingTxns = new PendingTxns(target.lastZxid);
  await receiveTxnsUntil(channel, PacketType.newLeader, pendingTxns, target);
  await target.persist();
  epochs.setCurrent(epoch);
  const ack = encodePacket(PacketType.ack, epochZxid(epoch));
  channel.send(ack);
  await receiveTxnsUntil(channel, PacketType.upToDate, pendingTxns, new LogSyncTarget(database));
  await database.commit();
  channel.send(ack);
  return pendingTxns;
}

/** Where the transactions go that the leader has committed. */
export interface SyncTarget {
  /** What follows has to follow on this one. */
  readonly lastZxid: Zxid;
  add(txn: LoggedTxn, transaction: Transaction): void;
  /** Settles when all of it is on the disk. From then on it is what the database has, and goes on as a `LogSyncTarget`. */
  persist(): Promise<void>;
}

/** So much of what the leader sends is kept in memory before it is written. */
const MAX_PENDING_BYTES = 0x40_0000;

/** They follow on what this server has. */
class LogSyncTarget implements SyncTarget {
  private readonly database: Database;

  constructor(database: Database) {
    this.database = database;
  }

  get lastZxid(): Zxid {
    return this.database.lastLoggedZxid;
  }

  add(txn: LoggedTxn, transaction: Transaction): void {
    this.database.appendSerialized(txn);
    this.database.applyCommitted(txn, transaction);
    if (this.database.pendingBytes > MAX_PENDING_BYTES) this.database.commitNow();
  }

  persist(): Promise<void> {
    return this.database.commit();
  }
}

/** They follow on a tree that the leader has sent. It takes the place of the old one when it is whole. */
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
    applyTo(this.snapshot, transaction);
  }

  persist(): Promise<void> {
    return this.database.replaceWith(this.snapshot);
  }
}
