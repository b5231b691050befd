/**
 * The first request processor. It validates each write and turns it into a transaction. It is the only component that
 * assigns zxids, so the order in which requests pass through it is the total order of writes. A write that fails still
 * gets a zxid and an error transaction, because in an ensemble every server has to learn the outcome.
 *
 * Earlier writes may not have reached the tree yet, so a write is validated against the tree plus their outstanding
 * changes (`state.changes`). The transaction records the outcome, such as the new version, which makes it idempotent.
 * Only a primary, which is a leader or a standalone server, runs this processor.
 *
 * @apache server.PrepRequestProcessor
 */
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import type { WriteOperation } from '#12-request-processors/operations/operation.js';
import type { PrimaryState } from '#12-request-processors/operations/replica-state.js';
import type { Request } from '#12-request-processors/request.js';

export interface RequestProcessor<R = Request> {
  process(request: R): void;
}

export class PrepRequestProcessor implements RequestProcessor {
  private readonly state: PrimaryState;
  private readonly next: RequestProcessor;
  private lastZxid: Zxid;

  /** @param lastZxid the last zxid assigned; for a leader, its new epoch with the counter 0 */
  constructor(state: PrimaryState, lastZxid: Zxid, next: RequestProcessor) {
    this.state = state;
    this.lastZxid = lastZxid;
    this.next = next;
  }

  process(request: Request): void {
    const txnZxid = zxid(this.lastZxid + 1n);
    const timeMs = this.state.clock.wallMs();
    this.lastZxid = txnZxid;
    // If `prepare` throws, `decide` undoes its outstanding changes and returns an error transaction.
    const body = this.state.changes.decide(() => this.prepare(request, txnZxid, timeMs));
    // The checksum that the tree must have after this transaction, with which a replica detects that it has diverged.
    const digest = body.type === OpCode.error ? null : this.state.changes.digestAfter(txnZxid);
    request.txn = {
      header: { clientId: request.session.id, cxid: request.xid, zxid: txnZxid, time: timeMs, type: body.type },
      body,
      // A closeSession may have no record. Apache's server would then misread a digest in the log as that record.
      digest: body.record === null ? null : digest,
    };
    this.next.process(request);
  }

  /** @throws {KeeperException} if the request is rejected */
  private prepare(request: Request, txnZxid: Zxid, timeMs: number): TxnBody {
    const { state } = this;
    const operation = request.operation as WriteOperation;
    const { session, identities } = request;
    // closeSession skips these checks: the session may already be closing, and the request may come through any server.
    if (operation.session !== 'ends') {
      if (session.isClosing) throw KeeperException.of(ErrorCode.SessionExpired);
      // The owner is the server that the client is connected to, which a new leader does not know yet. A late write
      // through the client's previous server would break FIFO client order.
      session.owner ??= request.owner;
      if (session.owner !== request.owner) throw KeeperException.of(ErrorCode.SessionMoved);
    }
    // Each operation (create, setData and so on) checks its own conditions, and adds its outstanding changes.
    return operation.prepare({ state, session, identities, zxid: txnZxid, timeMs }, request.record);
  }
}
