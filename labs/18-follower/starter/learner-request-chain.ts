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
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
   * Handles a request from a client of this server. A write or a `sync` (`awaitsCommit`) needs the leader, and is
   * forwarded at once. Any other request is a read from this server's tree, which the leader never sees.
   *
   * Each connection gets its replies in the order of its requests, and a read sees the writes that preceded it there. A
   * read waits no longer than that requires. `finalProcessor` expects every request that is not answered yet to be in
   * `requester.order`. Every request must eventually reach `finalProcessor`, even if its connection or session has been
   * closed, because the server counts it as in process until then.
   * @throws {Error} if the request has no requester, since a learner submits no requests of its own
   * @lab 18.1
   */
  submit(request: Request): void {
    throw new Error('lab 18.1 is not written yet: LearnerRequestChain.submit');
  }

  /**
   * Handles a committed transaction, which every server applies. If this server forwarded its request, that request is
   * completed with the result, even if its connection has been lost or it has no requester (`upgradeSession`).
   *
   * A closed session must not stay in `knownSessions`, and its client must not stay connected. If the client requested
   * the close here, `finalProcessor` disconnects it after the reply.
   *
   * @lab 18.2
   */
  commit(txn: LoggedTxn): void {
    throw new Error('lab 18.2 is not written yet: LearnerRequestChain.commit');
  }

  /**
   * Removes and returns the forwarded write that produced a transaction; null if this server did not forward it. Each
   * session numbers its own requests, possibly from 0, and one that has moved can have writes in flight on several
   * servers. An expiry is a closeSession with cxid 0 that no request produced. The cost must not depend on the number of
   * writes in flight.
   *
   * A client that reuses an xid on a new connection makes the match ambiguous. To narrow that window, a write should not
   * match while an earlier `sync` of its client is unanswered (`requester.order.isNext`).
   *
   * @lab 18.2
   */
  private matchForwardedWrite({ header, body }: Transaction): Request | null {
    throw new Error('lab 18.2 is not written yet: LearnerRequestChain.matchForwardedWrite');
  }

  /**
   * Handles the leader's reply to a `sync`, which means that this server has received everything that was committed
   * when the `sync` reached the leader. Each `sync` gets its own reply, in the order of the requests.
   *
   * @lab 18.2
   */
  onSyncReply(): void {
    throw new Error('lab 18.2 is not written yet: LearnerRequestChain.onSyncReply');
  }

  // ------------------------------------------------------------------------------------------ sessions

  /**
   * Handles a client that reconnects to this server with an existing session, and possibly with a different timeout.
   * Only the leader knows whether the session is still open, and it must learn of every reconnection and its timeout,
   * through one REVALIDATE each. `callback` gets the leader's reply. If the session is open, then by the time of that
   * call `session` has the new timeout (or that of a later reconnection) and is in `knownSessions`. This call never
   * leaves a closed one there.
   *
   * @lab 18.3
   */
  resume(session: Session, timeoutMs: number, callback: (isOpen: boolean) => void): void {
    throw new Error('lab 18.3 is not written yet: LearnerRequestChain.resume');
  }

  /**
   * Handles the leader's reply to a REVALIDATE, which `decodeRevalidateResult` reads. The leader replies in the order
   * of the requests. A reply that is not about the session of the oldest request is ignored.
   *
   * @lab 18.3
   */
  onRevalidateReply(result: Buffer): void {
    throw new Error('lab 18.3 is not written yet: LearnerRequestChain.onRevalidateReply');
  }

  /**
   * Records that a session's client is active. The server calls this for every request, in addition to `submit`. A
   * follower also calls it for the clients of the observers that it serves, with a new `Session` object each time.
   * Those sessions need not be in `knownSessions`.
   *
   * @lab 18.4
   */
  touch(session: Session): void {
    throw new Error('lab 18.4 is not written yet: LearnerRequestChain.touch');
  }

  /**
   * Returns the sessions that have been active since the last call, each once and with its current timeout, in any
   * order, encoded by `encodeSessions`. They go into the reply to each PING, because the leader tracks the expiry of all
   * sessions. A session that has been closed may be left out.
   *
   * @lab 18.4
   */
  drainTouchedSessions(): Buffer {
    throw new Error('lab 18.4 is not written yet: LearnerRequestChain.drainTouchedSessions');
  }
}
