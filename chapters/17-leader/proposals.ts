/**
 * What a leader has decided and not everybody may know yet: its side of the two phases (chapter 31). It proposes each
 * transaction to all; each logs it, and says so when it is on disk; when a quorum has said so, it is committed. Nobody can
 * refuse: what a leader proposes is decided already, and the question is only whether it will be remembered.
 *
 * A leader can't know by itself whether it still is one. The others may have given it up, have another one, and have
 * committed what it has never heard of. So before it says that somebody knows everything, it asks who follows.
 *
 * Invariants:
 *
 * - Transactions are committed in their order, without a gap, and only when a quorum has them on disk.
 * - Who has asked is told before anything is committed that was proposed later.
 *
 * @apache server.quorum.Leader#propose, server.quorum.Leader#tryToCommit, server.quorum.Leader#processSync
 */
import type { Buffer } from 'node:buffer';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { encodePacket, epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Fifo } from '#runtime/fifo.js';

/** What becomes of proposals. */
export interface ProposalSink<P> {
  /** To those who log what is proposed. */
  sendToFollowers(packet: Buffer): void;
  /** To those who only hear what is committed. */
  sendToObservers(packet: Buffer): void;
  /** Begins to write it to the log of this server, which acknowledges it when it is on disk, like any other. */
  log(proposal: P): void;
  /** It takes effect on this server, and who has asked for it is answered. */
  apply(proposal: P): void;
}

/** Somebody wants to know everything that was ever acknowledged. */
interface PendingSync {
  /** Goes to the followers in place of a zxid. They send it back. */
  readonly heartbeatId: Zxid;
  /** What had been proposed last when it was asked. */
  readonly barrierZxid: Zxid;
  readonly callback: () => void;
}

/** So many transactions can be numbered in an epoch: the next number would belong to the epoch after it. */
const MAX_ZXID_COUNTER = 0xffff_fffen;

export class Proposals<P extends LoggedTxn> {
  private readonly leader: Pick<EnsembleMember, 'id' | 'verifier'>;
  private readonly sink: ProposalSink<P>;
  /** Those that are not committed yet, the oldest first. */
  private readonly outstanding = new Fifo<P>();
  /** Up to where each server has everything on disk. They say it in order, so the last word of each is enough. */
  private readonly ackedZxids = new Map<ServerId, Zxid>();
  /** The last number of the epoch. */
  private readonly maxZxid: Zxid;
  private lastProposedZxid: Zxid;
  private lastCommittedZxid: Zxid;
  private readonly pendingSyncs = new Fifo<PendingSync>();
  private lastHeartbeatId = NO_ZXID;
  /** The last call that each server has answered. */
  private readonly ackedHeartbeatIds = new Map<ServerId, Zxid>();

  constructor(leader: Pick<EnsembleMember, 'id' | 'verifier'>, epoch: bigint, sink: ProposalSink<P>) {
    this.leader = leader;
    this.sink = sink;
    this.lastProposedZxid = epochZxid(epoch);
    this.lastCommittedZxid = this.lastProposedZxid;
    this.maxZxid = zxid(this.lastProposedZxid + MAX_ZXID_COUNTER);
  }

  /** Those that are not committed yet, the oldest first. */
  get outstandingProposals(): readonly P[] {
    return this.outstanding.toArray();
  }

  /** How many wait to be told that this server knows everything. */
  get pendingSyncCount(): number {
    return this.pendingSyncs.length;
  }

  /** What a PING says: the last transaction, or else the call that some have not answered yet. */
  get pingZxid(): Zxid {
    return this.pendingSyncs.length > 0 ? this.lastHeartbeatId : this.lastProposedZxid;
  }

  /**
   * Begins the first phase of a transaction that is decided and has its number: it is outstanding from now on. The followers
   * get it as a PROPOSAL, with its number and its bytes, before this server begins to log it. So all disks work at the same
   * time.
   * @returns false, and nothing is proposed, when the number is later than the last one of this epoch
   * @lab 17.1
   */
  propose(proposal: P): boolean {
    const { zxid: proposalZxid, bytes } = proposal;
    if (proposalZxid > this.maxZxid) return false;
    this.lastProposedZxid = proposalZxid;
    this.outstanding.push(proposal);
    this.sink.sendToFollowers(encodePacket(PacketType.proposal, proposalZxid, bytes));
    this.sink.log(proposal);
    return true;
  }

  /**
   * A server says that it has a transaction on disk, and so everything before it. It may say so again, or late.
   * @lab 17.2
   */
  recordAck(id: ServerId, ackedZxid: Zxid): void {
    if (ackedZxid > (this.ackedZxids.get(id) ?? NO_ZXID)) this.ackedZxids.set(id, ackedZxid);
  }

  /**
   * Whether a quorum has said that it has a transaction on disk. This server counts as any other does.
   * @lab 17.2
   */
  hasQuorumAck(proposalZxid: Zxid): boolean {
    const ackSet = new Set<ServerId>();
    for (const [id, ackedZxid] of this.ackedZxids) if (ackedZxid >= proposalZxid) ackSet.add(id);
    return this.leader.verifier.containsQuorum(ackSet);
  }

  /**
   * Hears that a server has a transaction on disk, and commits what a quorum has now: in order, and nothing before what was
   * proposed earlier. The followers get a COMMIT with the number, since they have the rest. Observers get all of it with
   * INFORM. Then it takes effect here.
   *
   * `releasePendingSyncs` tells those who wait to be in step. It is called before each commit, and when there is none left: who has asked
   * before a transaction was proposed is told before that is committed.
   * @lab 17.3
   */
  processAck(id: ServerId, ackedZxid: Zxid): void {
    this.recordAck(id, ackedZxid);
    this.releasePendingSyncs();
    for (
      let oldest = this.outstanding.peek();
      oldest && this.hasQuorumAck(oldest.zxid);
      oldest = this.outstanding.peek()
    ) {
      this.outstanding.shift();
      this.commit(oldest);
      this.releasePendingSyncs();
    }
  }

  /** @lab 17.3 helper */
  private commit(proposal: P): void {
    const { zxid: proposalZxid, bytes } = proposal;
    this.lastCommittedZxid = proposalZxid;
    this.sink.sendToFollowers(encodePacket(PacketType.commit, proposalZxid));
    this.sink.sendToObservers(encodePacket(PacketType.inform, proposalZxid, bytes));
    this.sink.apply(proposal);
  }

  /**
   * One more follower has come. It has all that is committed, and from now on it gets what the others get. Here it is sent
   * what lies between: the proposals whose COMMIT is still to come.
   * @lab 17.4
   */
  sendOutstandingProposals(send: (packet: Buffer) => void): void {
    for (const { zxid: proposalZxid, bytes } of this.outstandingProposals)
      send(encodePacket(PacketType.proposal, proposalZxid, bytes));
  }

  /**
   * The connection to a server has ended. What it has then, it will say when it is back; it may have lost its disk.
   * @lab 17.4
   */
  removeLearner(id: ServerId): void {
    this.ackedZxids.delete(id);
  }

  /**
   * Calls back when this server knows everything that was acknowledged up to now, by any leader: when all is committed that
   * is under way now, and a quorum has shown that it follows still. The followers are asked at once, with a PING that has a
   * call of its own in place of a zxid: 1, 2, 3 and so on.
   * @lab 17.5
   */
  readBarrier(callback: () => void): void {
    this.lastHeartbeatId = zxid(this.lastHeartbeatId + 1n);
    this.pendingSyncs.push({ heartbeatId: this.lastHeartbeatId, barrierZxid: this.lastProposedZxid, callback });
    this.sink.sendToFollowers(encodePacket(PacketType.ping, this.lastHeartbeatId));
    this.releasePendingSyncs();
  }

  /**
   * A PING has come back: one with a call, or one of those that only say that this server lives.
   * @lab 17.5
   */
  onPingReply(id: ServerId, echoedZxid: Zxid): void {
    // Those have the zxid of a transaction, and so an epoch.
    if (epochOf(echoedZxid) !== 0n) return;
    this.ackedHeartbeatIds.set(id, echoedZxid);
    this.releasePendingSyncs();
  }

  /** Tells all who need not wait any longer. */
  private releasePendingSyncs(): void {
    for (
      let oldest = this.pendingSyncs.peek();
      oldest && this.canReleaseSync(oldest);
      oldest = this.pendingSyncs.peek()
    ) {
      this.pendingSyncs.shift();
      oldest.callback();
    }
  }

  /**
   * Whether all is committed that was under way when somebody asked, and a quorum has shown since then that it follows. This
   * server does. Another one does if it has answered this call, or a later one; or if it has acknowledged what was proposed
   * after the question.
   * @lab 17.5
   */
  private canReleaseSync({ heartbeatId, barrierZxid }: PendingSync): boolean {
    if (this.lastCommittedZxid < barrierZxid) return false;
    const confirmedIds = new Set([this.leader.id]);
    for (const [id, acked] of this.ackedHeartbeatIds) if (acked >= heartbeatId) confirmedIds.add(id);
    for (const [id, acked] of this.ackedZxids) if (acked > barrierZxid) confirmedIds.add(id);
    return this.leader.verifier.containsQuorum(confirmedIds);
  }
}
