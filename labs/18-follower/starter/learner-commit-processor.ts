/**
 * The chain of a server that follows or observes: it answers reads itself, and leaves writes to the leader.
 *
 *     write → REQUEST … PROPOSAL, COMMIT → applied here like everybody's → its client is answered
 *
 * The leader takes the requests of a learner in the order in which they come, so their transactions come back in that
 * order, among those of others. The next one that is ours is the oldest that waits.
 *
 * @apache server.quorum.FollowerRequestProcessor, server.quorum.CommitProcessor
 */
import type { Buffer } from 'node:buffer';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { sessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/txn.js';
import { firstSessionIdAfter, nextSessionId } from '#09-session-creation/session-handshake.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { FinalRequestProcessor } from '#12-request-processors/final-request-processor.js';
import { createSession } from '#12-request-processors/operations/session.js';
import { createInternalRequest, type Request } from '#12-request-processors/request.js';
import type { ChainOwner, RequestChain, RoleReport } from '#12-request-processors/request-chain.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { encodeRequestPacket } from '#18-follower/request-packet.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { createMemberReport } from '#29-zab/member/member-report.js';
import { encodePacket, PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Fifo } from '#runtime/fifo.js';

/** The way to the leader. */
export interface LeaderLink {
  readonly id: ServerId;
  send(packet: Uint8Array): void;
}

export class LearnerCommitProcessor implements RequestChain {
  readonly mode: 'follower' | 'observer';
  readonly forwardsWrites = true;
  readonly isReplicated = true;
  private readonly member: EnsembleMember;
  private readonly owner: ChainOwner;
  private readonly leader: LeaderLink;
  private readonly finalProcessor: FinalRequestProcessor;
  /** Those whose clients speak to this server, or did. */
  private readonly knownSessions = new Map<SessionId, Session>();
  /** Those that were heard since the leader was told last. */
  private touchedSessions = new Map<SessionId, Session>();
  private lastSessionId: SessionId;
  /** Writes that the leader was asked for, and whose transactions have not come back; the oldest first. */
  private readonly forwardedWrites = new Fifo<Request>();
  /** The same for `sync`. */
  private readonly pendingSyncs = new Fifo<Request>();
  /** Sessions of which the leader was asked whether they are open, the oldest question first. */
  private readonly pendingRevalidations = new Fifo<{
    readonly id: SessionId;
    readonly callback: (isOpen: boolean) => void;
  }>();

  constructor(mode: LearnerCommitProcessor['mode'], member: EnsembleMember, owner: ChainOwner, leader: LeaderLink) {
    this.mode = mode;
    this.member = member;
    this.owner = owner;
    this.leader = leader;
    this.finalProcessor = new FinalRequestProcessor(owner.state, (transaction) => member.database.apply(transaction));
    const { clock } = member.world;
    this.lastSessionId = firstSessionIdAfter(member.database, clock.wallMs(), Number(BigInt.asUintN(8, member.id)));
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

  /** The leader counts their time. */
  get sessions(): RequestChain['sessions'] {
    return { buckets: () => [], count: this.member.database.sessionTimeoutsMs.size };
  }

  newSession(timeoutMs: number): Session {
    this.lastSessionId = nextSessionId(this.lastSessionId);
    const session = { id: this.lastSessionId, timeoutMs, isClosing: false, owner: this.member.id };
    this.knownSessions.set(session.id, session);
    return session;
  }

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
    this.leader.send(encodeRequestPacket(request));
  }

  /** Only the leader can say: any session may be open. */
  findSession(id: SessionId): Session {
    return this.knownSessions.get(id) ?? { id, timeoutMs: 0, isClosing: false, owner: this.member.id };
  }

  // ------------------------------------------------------------------------------- requests, and answers

  /**
   * A client of this server has asked for something. What has to wait for the leader (`awaitsCommit`: a write, or a `sync`)
   * is sent to it, and answered when `commit` or `onSyncReply` is called. All else is read from the tree of this server: at
   * once, or, if something of the same client is under way, in its turn.
   *
   * `requester.order` keeps the turns. It has to know of all that is not answered at once. When `finalProcessor` has answered what
   * the leader had to say something to, it goes on with the reads behind it.
   * @throws {Error} nobody waits for an answer: a learner asks nothing of itself
   * @lab 18.1
   */
  submit(request: Request): void {
    throw new Error('lab 18.1 is not written yet: LearnerCommitProcessor.submit');
  }

  /**
   * A transaction is committed. It takes effect on this server, whoever has asked for it. If that was a client of this server,
   * it is answered. A session that is closed by it is not known here any longer, and its client loses its connection, unless
   * it has asked for that itself.
   * @lab 18.2
   */
  commit(txn: LoggedTxn): void {
    throw new Error('lab 18.2 is not written yet: LearnerCommitProcessor.commit');
  }

  /**
   * The request that a transaction comes from, which does not wait any longer; null if no client of this server has sent it.
   * The leader takes what this server passes on in its order, and commits in the order in which it took it.
   * @lab 18.2
   */
  private matchForwardedWrite({ header }: Transaction): Request | null {
    throw new Error('lab 18.2 is not written yet: LearnerCommitProcessor.matchForwardedWrite');
  }

  /**
   * The leader answers a `sync`: everything has come that was committed when it was asked. It answers in the order of the
   * questions.
   * @lab 18.2
   */
  onSyncReply(): void {
    throw new Error('lab 18.2 is not written yet: LearnerCommitProcessor.onSyncReply');
  }

  // ------------------------------------------------------------------------------------------ sessions

  /**
   * The client of a session has come to this server, with a time-out that it may have changed. Only the leader can say whether
   * the session is open still. It is asked with a REVALIDATE: the id, a long, and the time-out, an int. If it is open, this
   * server knows it from then on.
   * @lab 18.3
   */
  resume(session: Session, timeoutMs: number, callback: (isOpen: boolean) => void): void {
    throw new Error('lab 18.3 is not written yet: LearnerCommitProcessor.resume');
  }

  /**
   * The leader says whether a session that came back is open: its id, a long, and a boolean. It answers in the order of the
   * questions; what is no answer to the oldest of them is left aside.
   * @lab 18.3
   */
  onRevalidateReply(data: Buffer): void {
    throw new Error('lab 18.3 is not written yet: LearnerCommitProcessor.onRevalidateReply');
  }

  /**
   * The client of a session was heard. The server around this chain calls it for each request, besides `submit`.
   * @lab 18.4
   */
  touch(session: Session): void {
    throw new Error('lab 18.4 is not written yet: LearnerCommitProcessor.touch');
  }

  /**
   * Whose clients were heard since the last call: for each session its id, a long, and its time-out, an int. The leader wants
   * to know that at each ping, since it counts the time of all sessions.
   * @lab 18.4
   */
  drainTouchedSessions(): Buffer {
    throw new Error('lab 18.4 is not written yet: LearnerCommitProcessor.drainTouchedSessions');
  }
}
