/**
 * The request chain of a follower or an observer. It serves reads locally, forwards writes to the leader, and matches
 * each committed transaction with the request that is waiting for it.
 *
 *     write → REQUEST … PROPOSAL, COMMIT → apply, as on every server → reply to the client
 *
 * The leader answers a learner's writes and syncs in the order in which they were forwarded. Every write produces
 * exactly one transaction, even if it fails or its session has ended, and other servers' transactions come in between.
 *
 * @apache server.quorum.FollowerRequestProcessor, server.quorum.CommitProcessor
 */
import type { Buffer } from 'node:buffer';
import type { SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import { firstUnusedSessionId } from '#09-session-creation/first-unused-id.js';
import { nextSessionId } from '#09-session-creation/session-handshake.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { FinalRequestProcessor } from '#12-request-processors/final-request-processor.js';
import { createSession } from '#12-request-processors/operations/session.js';
import { createInternalRequest, type Request } from '#12-request-processors/request.js';
import type { ChainOwner, RequestChain, RoleReport } from '#12-request-processors/request-chain.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { decodeRevalidateResult, encodePacket, encodeSessions, toRequestPacket } from '#29-zab/channel/packet-codec.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { createMemberReport } from '#29-zab/member/member-report.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { Fifo } from '#runtime/fifo.js';

/** The connection to the leader, or to the observer master that relays to it. */
export interface LeaderLink {
  readonly id: ServerId;
  send(packet: Uint8Array): void;
}

export class LearnerRequestChain implements RequestChain {
  readonly mode: 'follower' | 'observer';
  /** These make the server keep the bytes of a write for its REQUEST, and have a `sync` wait for the leader. */
  readonly forwardsWrites = true;
  readonly isReplicated = true;
  private readonly member: EnsembleMember;
  private readonly owner: ChainOwner;
  private readonly leader: LeaderLink;
  private readonly finalProcessor: FinalRequestProcessor;
  /** The sessions whose clients are or were connected to this server. */
  private readonly knownSessions = new Map<SessionId, Session>();
  /** The sessions that have been active since the last PING reply. */
  private touchedSessions = new Map<SessionId, Session>();
  private lastSessionId: SessionId;
  /** The forwarded writes whose transactions have not been committed yet, oldest first. */
  private readonly forwardedWrites = new Fifo<Request>();
  /** The forwarded `sync` requests that have not been answered yet, oldest first. */
  private readonly pendingSyncs = new Fifo<Request>();
  /** The REVALIDATE requests that have not been answered yet, oldest first. */
  private readonly pendingRevalidations = new Fifo<{
    readonly id: SessionId;
    readonly callback: (isOpen: boolean) => void;
  }>();

  constructor(mode: LearnerRequestChain['mode'], member: EnsembleMember, owner: ChainOwner, leader: LeaderLink) {
    this.mode = mode;
    this.member = member;
    this.owner = owner;
    this.leader = leader;
    this.finalProcessor = new FinalRequestProcessor(owner.state, (transaction) => member.database.apply(transaction));
    this.lastSessionId = firstUnusedSessionId(member.database, member.world, member.id);
  }

  get report(): RoleReport {
    const isObserver = this.mode === 'observer';
    return createMemberReport(this.member, {
      state: isObserver ? 'observing' : 'following',
      metrics: isObserver ? [['observer_master_id', String(this.leader.id)]] : [],
    });
  }

  start(): void {}
  stop(): void {}
  onBatchDone(): void {}

  /** Only the leader tracks session expiry. */
  get sessions(): RequestChain['sessions'] {
    return { buckets: () => [], count: this.member.database.sessionTimeoutsMs.size };
  }

  newSession(timeoutMs: number): Session {
    this.lastSessionId = nextSessionId(this.lastSessionId);
    const session = { id: this.lastSessionId, timeoutMs, isClosing: false, owner: this.member.id };
    this.knownSessions.set(session.id, session);
    return session;
  }

  abandonSession({ id }: Session): void {
    this.knownSessions.delete(id);
  }

  /** With the option of local sessions, replicates one that only this server knows, before its first ephemeral node. */
  upgradeSession(session: Session): void {
    const { world, id } = this.member;
    const fields = {
      owner: id,
      receivedMs: world.clock.monotonicMs(),
      session,
      operation: createSession,
      record: null,
    };
    const request = createInternalRequest(fields);
    this.knownSessions.set(session.id, session);
    this.forwardedWrites.push(request);
    this.leader.send(encodePacket(toRequestPacket(request)));
  }

  /** Any session may be open: only the leader knows. */
  findSession(id: SessionId): Session {
    return this.knownSessions.get(id) ?? { id, timeoutMs: 0, isClosing: false, owner: this.member.id };
  }

  // ------------------------------------------------------------------------------- requests and replies

  /**
   * Handles a client's request. A write or a `sync` is forwarded to the leader. A read is answered from this server's
   * tree, but only after the client's earlier requests, so that the client sees its own writes (FIFO client order).
   * Each client has its own queue, `requester.order`, so a read never waits for another client's write.
   * @throws {Error} if the request has no requester, since a learner submits no requests of its own
   * @lab 18.1
   */
  submit(request: Request): void {
    const { requester } = request;
    if (requester === null) throw new Error('a learner only accepts requests from clients');
    if (request.awaitsCommit) {
      requester.order.add(request);
      // `sync` is the only read that waits for the leader.
      const isSync = request.operation.kind === 'read';
      if (isSync) this.pendingSyncs.push(request);
      else this.forwardedWrites.push(request);
      this.leader.send(encodePacket(toRequestPacket(request)));
    } else if (requester.order.isIdle) {
      this.finalProcessor.processRead(request);
    } else {
      requester.order.add(request);
    }
  }

  /**
   * Applies a committed transaction. The leader sends no other reply to a forwarded write, so if the request came from
   * this server, this is also when its client gets the result.
   *
   * @lab 18.2
   */
  commit(txn: LoggedTxn): void {
    const transaction = decodeTransaction(txn.bytes);
    const result = this.member.database.applyCommitted(txn, transaction);
    const { clientId } = transaction.header;
    const request = this.matchForwardedWrite(transaction);
    // This also answers the reads that were queued behind the write, so the tree has to be updated first.
    if (request) this.finalProcessor.completeWrite(request, result);
    if (transaction.body.type !== OpCode.closeSession) return;
    this.knownSessions.delete(clientId);
    // The session expired or was closed elsewhere. A client that closed it here is disconnected after its reply.
    if (!request) this.owner.closeSessionConnection(clientId);
  }

  /**
   * Removes and returns the forwarded write that produced a transaction; null if this server did not forward it. Every
   * session numbers its own requests, so both the session ID and the xid have to match.
   *
   * @lab 18.2
   */
  private matchForwardedWrite({ header, body }: Transaction): Request | null {
    // Transactions come back in the order of their requests, so only the oldest can match.
    const oldest = this.forwardedWrites.peek();
    if (oldest?.session.id !== header.clientId || oldest.xid !== header.cxid) return null;
    // Zoowalk only: an expiry has cxid 0, which some clients also use for their first request.
    if (body.type === OpCode.closeSession && oldest.operation.opcode !== OpCode.closeSession) return null;
    // Zoowalk only: the leader answers in order, so a write cannot complete before its client's earlier `sync`. What
    // has arrived is then the rejection of a late write with the same xid, from the client's previous connection.
    if (oldest.requester?.order.isNext(oldest) === false) return null;
    this.forwardedWrites.shift();
    return oldest;
  }

  /**
   * Completes the oldest `sync`. The leader's reply follows its earlier COMMITs on the same connection, so this server
   * now has everything that was committed when the `sync` reached the leader.
   *
   * @lab 18.2
   */
  onSyncReply(): void {
    const request = this.pendingSyncs.shift();
    if (request) this.finalProcessor.completeSync(request);
  }

  // ------------------------------------------------------------------------------------------ sessions

  /**
   * Handles a client that reconnects to this server with an existing session. Only the leader knows whether the session
   * is still open, so this server asks it with a REVALIDATE, and passes the answer to `callback`.
   *
   * @lab 18.3
   */
  resume(session: Session, timeoutMs: number, callback: (isOpen: boolean) => void): void {
    // The client may have a new timeout, and PING replies report the one that is stored here.
    session.timeoutMs = timeoutMs;
    const onReply = (isOpen: boolean): void => {
      if (isOpen) this.knownSessions.set(session.id, session);
      callback(isOpen);
    };
    this.pendingRevalidations.push({ id: session.id, callback: onReply });
    this.leader.send(encodePacket({ type: PacketType.revalidate, sessionId: session.id, timeoutMs }));
  }

  /**
   * Handles the leader's reply to a REVALIDATE. Replies arrive in order, so it belongs to the oldest request.
   *
   * @lab 18.3
   */
  onRevalidateReply(result: Buffer): void {
    const { sessionId, isOpen } = decodeRevalidateResult(result);
    if (this.pendingRevalidations.peek()?.id !== sessionId) return;
    this.pendingRevalidations.shift()?.callback(isOpen);
  }

  /**
   * Records that a session's client is active, for the next PING reply. A follower also records the clients of the
   * observers that it serves.
   *
   * @lab 18.4
   */
  touch(session: Session): void {
    this.touchedSessions.set(session.id, session);
  }

  /**
   * Returns the sessions that have been active since the last call, encoded for the reply to a PING. The leader tracks
   * the expiry of all sessions, and these replies tell it which of this server's clients are alive.
   *
   * @lab 18.4
   */
  drainTouchedSessions(): Buffer {
    const sessions = encodeSessions(this.touchedSessions.values());
    this.touchedSessions = new Map();
    return sessions;
  }
}
