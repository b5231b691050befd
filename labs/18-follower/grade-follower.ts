/**
 * Wraps the `LearnerCommitProcessor` under test with scripted clients and a scripted leader, and records its effects as
 * text.
 */
import { Buffer } from 'node:buffer';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { newStat } from '#01-data-model/data-node.js';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { ExistsResponse } from '#05-jute/records/proto.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import type { ErrorCode } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, type SessionId, sessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode, opCodeName } from '#06-network-protocol/opcodes.js';
import { encodeTransaction, type Transaction, type TxnBody } from '#06-network-protocol/txn.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { exists, sync } from '#12-request-processors/operations/reads.js';
import { closeSession } from '#12-request-processors/operations/session.js';
import { setData } from '#12-request-processors/operations/set-data.js';
import { serverId } from '#14-leader-election/server-id.js';
import type { LearnerCommitProcessor } from '#18-follower/learner-commit-processor.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';
import { Fifo } from '#runtime/fifo.js';
import { setDataRequest } from '#testing/clients/requests.js';
import { newRequest, newState, TestRequester } from '#testing/fixtures/processor-fixtures.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type FollowerModule = typeof import('#18-follower/learner-commit-processor.js');

/** All clients use this node. */
const PATH = '/payout';
const OPERATIONS = { reads: exists, writes: setData, syncs: sync, leaves: closeSession } as const;
export type ClientAction = keyof typeof OPERATIONS;

/** A client of the follower. */
interface Client {
  readonly name: string;
  readonly session: Session;
  readonly requester: TestRequester;
  lastXid: number;
}

/** A forwarded request that the leader has not answered yet. */
interface ForwardedRequest {
  readonly session: SessionId;
  readonly xid: number;
  readonly opcode: number;
}

export class FollowerUnderTest {
  readonly chain: LearnerCommitProcessor;
  private readonly attempt: Attempt;
  private readonly state = newState(0);
  private readonly clients = new Map<string, Client>();
  private readonly names = new Map<SessionId, string>();
  private readonly closed = new Set<SessionId>();
  private readonly forwarded = new Fifo<ForwardedRequest>();
  private readonly revalidating: SessionId[] = [];
  private lastZxid = 0x1_0000_0000n;
  private version = 0;
  private effects: string[] = [];

  constructor(attempt: Attempt, { LearnerCommitProcessor }: FollowerModule) {
    this.attempt = attempt;
    const { state } = this;
    state.tree.createNode(PATH, null, null, newStat(zxid(0n), 0, NO_SESSION), -1);
    // Only the parts of a member that the processor uses.
    const member = {
      id: serverId(1n),
      world: { clock: state.clock },
      database: {
        sessionTimeoutsMs: new Map(),
        lastSessions: new Map(),
        lastTimeMs: 0,
        applyCommitted: (_: LoggedTxn, { header, body }: Transaction) => applyTxn(state.tree, header, body),
      },
    } as unknown as EnsembleMember;
    const owner = {
      state,
      closeSessionConnection: (id: SessionId) => this.recordEffect(`the connection of ${this.nameOf(id)} is closed`),
      onBatchDone: () => {},
      fail: (error: unknown) => {
        throw error;
      },
    };
    const leader = { id: serverId(3n), send: (packet: Uint8Array) => this.onPacket(Buffer.from(packet)) };
    this.chain = new LearnerCommitProcessor('follower', member, owner, leader);
  }

  // ------------------------------------------------------------------------------------------- clients

  /** Opens a session on this follower. */
  openSession(name: string): void {
    this.add(name, this.chain.newSession(4000));
  }

  /** Submits a request with the client's next xid. */
  submit(name: string, action: ClientAction): void {
    const client = this.clients.get(name);
    if (client === undefined) throw new Error(`${name} has no session here`);
    const xid = ++client.lastXid;
    this.attempt.record(`${name} ${action} (request ${xid})`);
    const record = action === 'writes' ? setDataRequest(PATH, '') : { path: PATH, watch: false };
    const request = newRequest(client.session, OPERATIONS[action], record, { requester: client.requester, xid });
    this.chain.submit({ ...request, awaitsCommit: action !== 'reads' });
  }

  /** A client reconnects with an existing session, from this server or another. */
  resume(name: string, timeoutMs: number): void {
    const session = this.chain.findSession(this.clients.get(name)?.session.id ?? remoteSessionId(name));
    this.names.set(session.id, name);
    this.attempt.record(`resume(the session of ${name}, ${timeoutMs})`);
    this.chain.resume(session, timeoutMs, (isOpen) => {
      this.recordEffect(`${name} ${isOpen ? 'resumes its session' : 'learns that its session has expired'}`);
      if (isOpen && !this.clients.has(name)) this.add(name, session);
    });
  }

  touch(name: string): void {
    const client = this.clients.get(name);
    if (client === undefined) return;
    this.attempt.record(`touch(the session of ${name})`);
    this.chain.touch(client.session);
  }

  isHere(name: string): boolean {
    return this.clients.has(name);
  }

  /** Whether the leader has yet to answer a request of this client. */
  isWaiting(name: string): boolean {
    return this.forwarded.toArray().some(({ session }) => session === this.clients.get(name)?.session.id);
  }

  // -------------------------------------------------------------------------------------------- leader

  /** The leader answers the oldest forwarded request. */
  answerOldest(): void {
    const first = this.forwarded.shift();
    if (first === undefined) return;
    const { session, xid, opcode } = first;
    if (opcode === OpCode.sync) {
      this.attempt.record('onSyncReply()');
      this.chain.onSyncReply();
    } else this.commit(session, xid, opcode === OpCode.closeSession);
  }

  /** Commits a write from another server's client, whose xid may equal that of a local request. */
  commitRemoteWrite(xid: number): void {
    this.commit(remoteSessionId('a remote client'), xid, false);
  }

  /** Commits a write that the client sent to another server before it moved here. */
  commitEarlierWrite(name: string): void {
    const client = this.clients.get(name);
    if (client) this.commit(client.session.id, 1000, false);
  }

  /** Commits the expiry of a session, which no client requested. */
  expire(name: string): void {
    const client = this.clients.get(name);
    if (client) this.commit(client.session.id, 0, true);
  }

  /** Delivers a REVALIDATE reply that matches no pending revalidation. */
  revalidateUnknown(): void {
    this.deliverRevalidation(remoteSessionId('a remote client'), true);
  }

  revalidateOldest(isOpen: boolean): void {
    const id = this.revalidating.shift();
    if (id !== undefined) this.deliverRevalidation(id, isOpen);
  }

  private deliverRevalidation(id: SessionId, isOpen: boolean): void {
    this.attempt.record(`onRevalidateReply(the session of ${this.nameOf(id)}, ${isOpen})`);
    const archive = new BinaryOutputArchive(9);
    archive.writeLong(id);
    archive.writeBoolean(isOpen);
    this.chain.onRevalidateReply(archive.bytes());
  }

  /** Omits closed sessions, which the answer may report or not, because the leader ignores them. */
  drainTouchedSessions(): string[] {
    this.attempt.record('drainTouchedSessions()');
    const archive = new BinaryInputArchive(this.chain.drainTouchedSessions());
    const heard: string[] = [];
    while (archive.remainingBytes > 0) {
      const [id, timeoutMs] = [sessionId(archive.readLong()), archive.readInt()];
      if (!this.closed.has(id)) heard.push(`${this.nameOf(id)}, ${timeoutMs} ms`);
    }
    return heard.sort();
  }

  // --------------------------------------------------------------------------------------- effects

  /** Returns and clears the recorded effects. */
  drainEffects(): string[] {
    const { effects } = this;
    this.effects = [];
    return effects;
  }

  expectEffects(...expected: string[]): void {
    this.attempt.equal(this.drainEffects(), expected, 'the effects');
  }

  /**
   * The timeouts of the sessions that this server knows, except those being revalidated, which the contract leaves
   * open.
   */
  knownSessions(): Record<string, number> {
    const sure = [...this.names].filter(([id]) => !this.revalidating.includes(id));
    const timeouts = sure.map(([id, name]) => [name, this.chain.findSession(id).timeoutMs] as const);
    return Object.fromEntries(timeouts.filter(([, timeoutMs]) => timeoutMs > 0).sort());
  }

  /** The client of the oldest pending revalidation, if any. */
  get nextToRevalidate(): string | undefined {
    const [first] = this.revalidating;
    return first === undefined ? undefined : this.nameOf(first);
  }

  private commit(session: SessionId, xid: number, isEnd: boolean): void {
    this.lastZxid++;
    const body: TxnBody = isEnd
      ? { type: OpCode.closeSession, record: { paths2Delete: [] } }
      : { type: OpCode.setData, record: { path: PATH, data: null, version: ++this.version } };
    const what = isEnd ? 'closeSession' : `version ${this.version}`;
    this.attempt.record(`commit(${what}, for request ${xid} of ${this.nameOf(session)})`);
    const header = { clientId: session, cxid: xid, zxid: zxid(this.lastZxid), time: 0, type: body.type };
    this.chain.commit({ zxid: header.zxid, bytes: encodeTransaction({ header, body, digest: null }) });
    if (!isEnd) return;
    this.clients.delete(this.nameOf(session));
    this.closed.add(session);
  }

  private add(name: string, session: Session): void {
    const requester = new RecordingRequester((what) => this.recordEffect(`${name} ${what}`));
    this.clients.set(name, { name, session, requester, lastXid: 0 });
    this.names.set(session.id, name);
  }

  private nameOf(id: SessionId): string {
    return this.names.get(id) ?? 'a remote client';
  }

  private recordEffect(what: string): void {
    this.effects.push(what);
  }

  /** Records a packet for the leader. */
  private onPacket(packet: Buffer): void {
    const { type, data } = QuorumPacket.read(new BinaryInputArchive(packet));
    const archive = new BinaryInputArchive(data ?? Buffer.alloc(0));
    const session = sessionId(archive.readLong());
    if (type === PacketType.revalidate) {
      this.revalidating.push(session);
      this.recordEffect(`revalidates the session of ${this.nameOf(session)}, ${archive.readInt()} ms`);
      return;
    }
    const [xid, opcode] = [archive.readInt(), archive.readInt()];
    this.forwarded.push({ session, xid, opcode });
    this.recordEffect(`forwards ${opCodeName(opcode)}, request ${xid} of ${this.nameOf(session)}`);
  }
}

/** The id of a session that another server created. */
const remoteSessionId = (name: string): SessionId =>
  sessionId(0x200_0000_0000_0000n + BigInt([...name].reduce((sum, letter) => sum + letter.charCodeAt(0), 0)));

/** Reports the replies that its client receives. */
class RecordingRequester extends TestRequester {
  private readonly report: (what: string) => void;

  constructor(report: (what: string) => void) {
    super();
    this.report = report;
  }

  override endReply(last: Zxid, error: ErrorCode): void {
    super.endReply(last, error);
    const { xid, body } = this.replies.at(-1) as (typeof this.replies)[0];
    const isStat = error === 0 && body.length > 60;
    const found = isStat ? `: version ${ExistsResponse.read(new BinaryInputArchive(body)).stat.version}` : '';
    this.report(`gets the reply to request ${xid}${found}`);
  }

  override closeAfterReplies(): void {
    this.report('is disconnected after its replies');
  }
}
