/**
 * The leader's side of Zab's broadcast, a two-phase commit without aborts (chapter 31). The leader proposes each
 * transaction, every server logs it and acknowledges it, and the leader commits it once a quorum has. No server can
 * refuse a proposal: the only question is whether it will be durable.
 *
 * A leader cannot tell on its own whether it is still the leader. The others may have elected another one and committed
 * writes that it has never seen. So before it answers a `sync`, it confirms that a quorum still follows it.
 *
 * Invariants:
 *
 * - Transactions are committed in zxid order, without gaps, and only after a quorum has logged them.
 * - A `sync` is answered after all earlier proposals are committed, and before any later one is.
 * - Neither a proposal nor a `sync` waits for later ones, and any number of both can be waiting.
 *
 * @apache server.quorum.Leader#propose, server.quorum.Leader#tryToCommit, server.quorum.Leader#processSync
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
import type { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { encodePacket } from '#29-zab/channel/packet-codec.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { Fifo } from '#runtime/fifo.js';

/**
 * The effects of proposing and committing. Packets are passed in encoded form, so that all learners share one encoding.
 */
export interface ProposalSink<P> {
  sendToFollowers(packet: Buffer): void;
  sendToObservers(packet: Buffer): void;
  /** Starts writing it to this server's log. This server acknowledges it once it is durable, like any other server. */
  log(proposal: P): void;
  /**
   * Applies it on this server, and replies to the client if that is connected here. The client's next requests may call
   * `propose` and `readBarrier` before this returns.
   */
  apply(proposal: P): void;
}

/** A `sync` that is waiting for its answer. */
interface PendingSync {
  /** Sent to the followers in the zxid field of a PING, which they echo. */
  readonly heartbeatId: Zxid;
  /** The last zxid that had been proposed when the `sync` arrived. */
  readonly barrierZxid: Zxid;
  readonly callback: () => void;
}

/** The highest counter that a zxid may have. The epoch ends before the counter can overflow into the epoch bits. */
const MAX_ZXID_COUNTER = 0xffff_fffen;

export class Proposals<P extends LoggedTxn> {
  /**
   * The highest zxid that each server has acknowledged on its current connection, like `Match` in etcd's Raft. Servers
   * log in order, so it covers all earlier ones.
   */
  readonly ackedZxids = new Map<ServerId, Zxid>();
  private readonly leader: Pick<EnsembleMember, 'id' | 'verifier'>;
  private readonly sink: ProposalSink<P>;
  /** The proposals that are not committed yet, oldest first. */
  private readonly outstanding = new Fifo<P>();
  /** The last zxid that may be proposed in this epoch. */
  private readonly maxZxid: Zxid;
  private lastProposedZxid: Zxid;
  private lastCommittedZxid: Zxid;
  private readonly pendingSyncs = new Fifo<PendingSync>();
  private lastHeartbeatId = NO_ZXID;
  /** The last heartbeat id that each server has echoed. */
  private readonly ackedHeartbeatIds = new Map<ServerId, Zxid>();

  constructor(leader: Pick<EnsembleMember, 'id' | 'verifier'>, epoch: bigint, sink: ProposalSink<P>) {
    this.leader = leader;
    this.sink = sink;
    this.lastProposedZxid = epochZxid(epoch);
    this.lastCommittedZxid = this.lastProposedZxid;
    this.maxZxid = zxid(this.lastProposedZxid + MAX_ZXID_COUNTER);
  }

  /** The proposals that are not committed yet, oldest first. */
  get outstandingProposals(): readonly P[] {
    return this.outstanding.toArray();
  }

  /** How many `sync` requests are waiting. */
  get pendingSyncCount(): number {
    return this.pendingSyncs.length;
  }

  /**
   * The zxid for a periodic PING: the latest heartbeat id while a `sync` is waiting, otherwise the last proposed zxid.
   */
  get pingZxid(): Zxid {
    return this.pendingSyncs.length > 0 ? this.lastHeartbeatId : this.lastProposedZxid;
  }

  /**
   * Starts to replicate a transaction that already has its zxid. It is outstanding from now on, every follower is sent
   * its PROPOSAL, and this server logs it. Writing to the log can block, and the PROPOSAL must not wait for that.
   * @returns false, with no effect at all, if the zxid is beyond the last one of this epoch
   * @lab 17.1
   */
  propose(proposal: P): boolean {
    throw new Error('lab 17.1 is not written yet: Proposals.propose');
  }

  /**
   * Records that a server has logged a transaction. Every server logs in zxid order, but an ACK may be skipped, repeated
   * or late. The sender may have no vote, or get one later. The record must be in `ackedZxids`, from which a leader that
   * is reconfigured away chooses its successor.
   *
   * @lab 17.2
   */
  recordAck(id: ServerId, ackedZxid: Zxid): void {
    throw new Error('lab 17.2 is not written yet: Proposals.recordAck');
  }

  /**
   * Whether the servers that are known to have logged a transaction are a quorum, as the verifier defines it now.
   *
   * @lab 17.2
   */
  hasQuorumAck(proposalZxid: Zxid): boolean {
    throw new Error('lab 17.2 is not written yet: Proposals.hasQuorumAck');
  }

  /**
   * Handles an ACK. When this returns, no outstanding proposal has a quorum. That holds even if the ACK says nothing
   * new, because the verifier's definition of a quorum can change between calls, and whenever a transaction is applied.
   * Apart from the commits that it causes, its cost must not depend on the number of outstanding proposals.
   *
   * Transactions commit one at a time, in zxid order. A commit is a COMMIT to the followers and an INFORM to the
   * observers, in either order, after which this server applies the transaction.
   *
   * An ACK can also end the wait of a `sync`, whose place among the commits is given by the invariants of this file.
   * `releasePendingSyncs` answers those that are ready at the moment of the call.
   *
   * @lab 17.3
   */
  processAck(id: ServerId, ackedZxid: Zxid): void {
    throw new Error('lab 17.3 is not written yet: Proposals.processAck');
  }

  /**
   * Called when a follower joins. It has everything that is committed, and gets everything that is broadcast from here
   * on. Sends it exactly the packets that it needs in order to follow that broadcast, in which a COMMIT carries only a
   * zxid.
   *
   * @lab 17.4
   */
  sendOutstandingProposals(send: (packet: Buffer) => void): void {
    throw new Error('lab 17.4 is not written yet: Proposals.sendOutstandingProposals');
  }

  /**
   * Called when a server's connection has ended or is replaced. It may return with an empty disk, or be told to truncate
   * its log, so nothing that it has logged so far can be relied on. Whether it still counts as having confirmed a pending
   * `sync` is unspecified.
   *
   * @lab 17.4
   */
  removeLearner(id: ServerId): void {
    throw new Error('lab 17.4 is not written yet: Proposals.removeLearner');
  }

  /**
   * Calls back once this server has applied every write that any leader had acknowledged to a client before this call.
   * `canReleaseSync` defines that moment, and the callback runs during the call that brings it about, which may be this
   * one. Each `sync` immediately sends the followers one PING, whose zxid is a new heartbeat ID: 1, 2, 3 and so on.
   *
   * @lab 17.5
   */
  readBarrier(callback: () => void): void {
    throw new Error('lab 17.5 is not written yet: Proposals.readBarrier');
  }

  /**
   * Handles the reply to a PING from `readBarrier` or to a periodic one (see `pingZxid`), which echoes the PING's zxid.
   * A server replies in order, but may have missed some PINGs.
   *
   * @lab 17.5
   */
  onPingReply(id: ServerId, echoedZxid: Zxid): void {
    throw new Error('lab 17.5 is not written yet: Proposals.onPingReply');
  }

  /** Answers the pending syncs that need not wait any longer, oldest first. */
  private releasePendingSyncs(): void {
    let oldest = this.pendingSyncs.peek();
    while (oldest && this.canReleaseSync(oldest)) {
      this.pendingSyncs.shift();
      oldest.callback();
      oldest = this.pendingSyncs.peek();
    }
  }

  /**
   * Whether every proposal that was outstanding when the `sync` arrived is committed, and a quorum is known to have
   * followed this leader at some time after it arrived. This server always follows itself. Any message from another
   * server proves that it was following when it received the packet that the message answers, and nothing more: replies
   * can be delayed for any length of time. All such proof counts.
   *
   * @lab 17.5
   */
  private canReleaseSync({ heartbeatId, barrierZxid }: PendingSync): boolean {
    throw new Error('lab 17.5 is not written yet: Proposals.canReleaseSync');
  }
}
