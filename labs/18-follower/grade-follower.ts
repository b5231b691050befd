/** The server around the `LearnerRequestChain` under test: its tree, its clients' connections and its leader link. */
import { Buffer } from 'node:buffer';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { newStat } from '#01-data-model/data-node.js';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { ExistsResponse } from '#05-jute/records/proto.js';
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, type SessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { Request } from '#12-request-processors/request.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { LearnerRequestChain } from '#18-follower/learner-request-chain.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { newState, TestRequester } from '#tests/fixtures/processor-fixtures.js';
import { type Link, PATH, type Upstream } from './grade-leader.js';

export type FollowerModule = typeof import('#18-follower/learner-request-chain.js');
export type Mode = LearnerRequestChain['mode'];
export type ClientAction = 'reads' | 'writes' | 'syncs' | 'closes its session';

interface FollowerOptions {
  readonly id: number;
  readonly mode: Mode;
  readonly link: Link;
  readonly onSend: (packet: Upstream) => void;
}

export class Follower {
  readonly id: number;
  readonly link: Link;
  readonly processor: LearnerRequestChain;
  /** The latest connection of each session. */
  readonly connections = new Map<SessionId, Connection>();
  /** How many transactions it has applied. */
  applied = 0;

  constructor({ LearnerRequestChain }: FollowerModule, { id, mode, link, onSend }: FollowerOptions) {
    this.id = id;
    this.link = link;
    const state = newState(0);
    state.tree.createNode(PATH, null, null, newStat(zxid(0n), 0, NO_SESSION), -1);
    state.inProcess.onFinished = (finished) => {
      const { requester, xid, awaitsCommit } = finished as Request;
      if (requester instanceof Connection) requester.onFinished(xid, awaitsCommit);
    };
    // Only the parts of a member that the processor uses.
    const member = {
      id: serverId(BigInt(id)),
      world: { clock: state.clock },
      database: {
        sessionTimeoutsMs: new Map(),
        lastSessions: new Map(),
        lastTimeMs: 0,
        applyCommitted: (_: LoggedTxn, { header, body }: Transaction) => {
          this.applied++;
          return applyTxn(state.tree, header, body);
        },
      },
    } as unknown as EnsembleMember;
    const owner = {
      state,
      closeSessionConnection: (session: SessionId) => this.connections.get(session)?.close(),
      onBatchDone: () => {},
      fail: (error: unknown) => {
        throw error;
      },
    };
    const leader = { id: serverId(3n), send: (packet: Uint8Array) => onSend(link.send(Buffer.from(packet))) };
    this.processor = new LearnerRequestChain(mode, member, owner, leader);
  }

  /** Whether the session is in `knownSessions`. For any other, `findSession` creates a new object. */
  knows(id: SessionId): boolean {
    const session = this.processor.findSession(id);
    return this.processor.findSession(id) === session;
  }
}

export interface SentRequest {
  readonly xid: number;
  readonly action: ClientAction;
  /** The leader's version of the node when the request was sent. */
  readonly leaderVersion: number;
}

export interface ReceivedReply {
  readonly xid: number;
  /** The version of the node, if the reply has one. */
  readonly version: number | null;
}

/** A client's connection. It reports what the client observes or, once it is closed, which forwarded requests end. */
export class Connection extends TestRequester {
  readonly follower: Follower;
  readonly session: Session;
  readonly sent: SentRequest[] = [];
  readonly received: ReceivedReply[] = [];
  /** The xids of the requests that the server still counts as in process. */
  readonly inProcess = new Set<number>();
  /** Whether the handshake has completed. */
  isEstablished = false;
  /** Closed, but with replies that an immediate close would still discard. */
  private isFlushing = false;
  private readonly report: (event: string) => void;

  constructor(follower: Follower, session: Session, report: (event: string) => void) {
    super();
    this.follower = follower;
    this.session = session;
    this.report = report;
  }

  onFinished(xid: number, wasForwarded: boolean): void {
    this.inProcess.delete(xid);
    if (this.isClosed && wasForwarded) this.report(`has request ${xid} completed on a closed connection`);
  }

  override endReply(last: Zxid, error: ErrorCode): void {
    if (this.isClosed) return;
    super.endReply(last, error);
    const { xid, body } = this.replies.at(-1) as (typeof this.replies)[0];
    const hasStat = error === ErrorCode.OK && body.length > 60;
    const version = hasStat ? ExistsResponse.read(new BinaryInputArchive(body)).stat.version : null;
    this.received.push({ xid, version });
    const result = hasStat ? `: version ${version}` : error === ErrorCode.OK ? '' : `: ${errorCodeName(error)}`;
    this.report(`gets the reply to request ${xid}${result}`);
  }

  override finishSessionInit(): void {
    this.isEstablished = true;
    if (!this.isClosed) this.report('gets a new session');
  }

  override closeAfterReplies(): void {
    if (this.isClosed) return;
    this.report('is disconnected after its replies');
    this.isFlushing = true;
    this.isClosed = true;
  }

  override close(): void {
    if (!this.isClosed || this.isFlushing) this.report('is disconnected');
    this.isFlushing = false;
    this.isClosed = true;
  }
}
