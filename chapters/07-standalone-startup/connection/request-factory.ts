/** Builds the `Request` that the processors receive from a client's frame, and charges it to the server's byte budgets. */
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { ClientLimits } from '#07-standalone-startup/back-pressure/client-limits.js';
import type { ServerCnxn } from '#07-standalone-startup/server-cnxn.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { Operation } from '#12-request-processors/operations/operation.js';
import { type DecodedRequest, decodeRequest } from '#12-request-processors/operations/operation-table.js';
import type { ReplicaState } from '#12-request-processors/operations/replica-state.js';
import { createSession } from '#12-request-processors/operations/session.js';
import {
  forwardedSizeBytes,
  overheadBytes,
  type RawRequest,
  type Request,
  type Reservation,
} from '#12-request-processors/request.js';
import type { RequestChain } from '#12-request-processors/request-chain.js';

type ChainTraits = Pick<RequestChain, 'forwardsWrites' | 'isReplicated'>;

export class RequestFactory {
  private readonly serverId: bigint;
  private readonly state: ReplicaState;
  private readonly chain: ChainTraits;
  private readonly limits: ClientLimits;

  constructor(serverId: bigint, state: ReplicaState, chain: ChainTraits, limits: ClientLimits) {
    this.serverId = serverId;
    this.state = state;
    this.chain = chain;
    this.limits = limits;
  }

  createSession(cnxn: ServerCnxn, session: Session): Request {
    return this.newRequest(session, createSession, null, cnxn, 0, 0, null, null);
  }

  /**
   * @returns null if the opcode is unknown
   * @throws {ArchiveError} if the body is malformed
   */
  decode(
    cnxn: ServerCnxn,
    session: Session,
    xid: number,
    opcode: number,
    archive: BinaryInputArchive,
    frameBytes: number,
  ): Request | null {
    const bodyStart = archive.position;
    const decoded = decodeRequest(opcode, archive);
    if (decoded === null) return null;
    const { operation, record } = decoded;
    const isForwarded = this.chain.forwardsWrites && (operation.kind === 'write' || operation.awaitsLeader);
    const raw = isForwarded ? { opcode, body: cnxn.parser.copyFrom(bodyStart) } : null;
    const reservation = this.reserve(cnxn, session, decoded, frameBytes);
    const request = this.newRequest(session, operation, record, cnxn, xid, frameBytes, raw, reservation);
    this.state.inProcess.onRead(request);
    return request;
  }

  /** A read with nothing ahead of it needs no reservation: its reply is counted before the next request is read. */
  private reserve(cnxn: ServerCnxn, session: Session, decoded: DecodedRequest, frameBytes: number): Reservation | null {
    if (decoded.operation.kind === 'write') return cnxn.flow.replyBudget.reserveForWrite(decoded, frameBytes);
    if (cnxn.outstanding === 0) return null;
    return cnxn.flow.replyBudget.reserveForRead(decoded, frameBytes, this.state.tree, session.id, cnxn.auth.identities);
  }

  private newRequest(
    session: Session,
    operation: Operation,
    record: unknown,
    requester: ServerCnxn,
    xid: number,
    frameBytes: number,
    raw: RawRequest | null,
    reservation: Reservation | null,
  ): Request {
    const { identities } = requester.auth;
    return {
      requester,
      session,
      identities,
      xid,
      operation,
      record,
      owner: this.serverId,
      raw,
      receivedMs: requester.receivedMs,
      largeBytes: this.limits.isLarge(frameBytes) ? frameBytes : 0,
      sizeBytes:
        (raw === null ? frameBytes : forwardedSizeBytes(frameBytes, identities)) + overheadBytes(record, identities),
      reservation,
      awaitsCommit: operation.kind === 'write' || (this.chain.isReplicated && operation.awaitsLeader === true),
      txn: null,
    };
  }
}
