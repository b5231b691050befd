/**
 * The last request processor. It applies committed transactions to the tree, executes reads and sends replies. Watches
 * fire as the change is applied, so a client that changes a node it watches receives the event before the reply.
 *
 * A request's `requester` is the client's connection. It is null if the client is connected to another server, or if the
 * server issued the request itself. For FIFO client order, a read waits in `requester.order` while an earlier write or
 * sync of its session is unanswered. `inProcess`, `stats`, `audit` and `onReplied` only serve limits and monitoring.
 *
 * @apache server.FinalRequestProcessor
 */
import type { TxnResult } from '#01-data-model/apply-txn.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import type { ReadOperation, WriteOperation } from '#12-request-processors/operations/operation.js';
import type { ReplicaState } from '#12-request-processors/operations/replica-state.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import type { Request, Requester } from '#12-request-processors/request.js';

export class FinalRequestProcessor implements RequestProcessor {
  private readonly state: ReplicaState;
  private readonly apply: (transaction: Transaction) => TxnResult;
  /** Skips the session check: if the session is closing now, the close was requested after this read. */
  private readonly processQueuedRead = (request: Request): void => this.executeRead(request, false);

  /** @param apply applies a transaction to the tree and the sessions */
  constructor(state: ReplicaState, apply: (transaction: Transaction) => TxnResult) {
    this.state = state;
    this.apply = apply;
  }

  /** Applies and answers a committed write. */
  process(request: Request): void {
    this.completeWrite(request, request.txn === null ? null : this.apply(request.txn));
  }

  /**
   * Answers a completed write, then executes the same client's reads that were queued behind it.
   *
   * @param result null if the write needed no transaction: it opened a local session, which only this server knows
   */
  completeWrite(request: Request, result: TxnResult | null): void {
    const { requester } = request;
    this.state.inProcess.onFinished(request);
    if (!requester) return;
    if (result !== null) this.state.audit?.logRequest(request, result);
    this.reply(request, result, requester);
    this.state.stats.updateLatencies.onReplyWritten(request.receivedMs);
    requester.onReplied(request, this.state.tree.lastProcessedZxid);
    requester.order.onWriteCompleted(request, this.processQueuedRead);
  }

  /** Answers a sync that was waiting for the leader, then executes the reads queued behind it. */
  completeSync(request: Request): void {
    this.processQueuedRead(request);
    request.requester?.order.onWriteCompleted(request, this.processQueuedRead);
  }

  /** Executes a read that has no request ahead of it. */
  processRead(request: Request): void {
    this.executeRead(request, request.session.isClosing);
  }

  private executeRead(request: Request, isExpired: boolean): void {
    const { requester, session, identities, record } = request;
    this.state.inProcess.onFinished(request);
    if (!requester || requester.isClosed) return;
    const operation = request.operation as ReadOperation;
    const client = { session, identities, watcher: requester };
    let error: ErrorCode = ErrorCode.OK;
    try {
      if (isExpired) throw KeeperException.of(ErrorCode.SessionExpired);
      // A client that sets its watches again after reconnecting receives the events that it missed before the reply.
      operation.beforeReply?.(this.state, record, client);
    } catch (failure) {
      error = errorCodeOf(failure);
    }
    // A reply repeats the request's sequence number, the xid. Only the reply to a ping has a fixed one.
    const reply = requester.beginReply(operation.replyXid ?? request.xid);
    try {
      if (error === ErrorCode.OK) operation.writeReply(this.state, record, reply, client);
    } catch (failure) {
      error = errorCodeOf(failure);
    }
    requester.endReply(this.state.tree.lastProcessedZxid, error);
    this.state.stats.reads++;
    this.state.stats.readLatencies.onReplyWritten(request.receivedMs);
    requester.onReplied(request, this.state.tree.lastProcessedZxid);
    // Closing a local session needs no transaction, so it takes the path of a read.
    if (operation.session === 'ends') requester.closeAfterReplies();
  }

  private reply(request: Request, result: TxnResult | null, requester: Requester): void {
    const operation = request.operation as WriteOperation;
    if (operation.session === 'begins') {
      // The reply to createSession is the response to the client's handshake.
      requester.finishSessionInit(request.session);
      return;
    }
    if (result?.error === ErrorCode.SessionMoved) {
      // The client has moved to another server and would never read the reply.
      requester.close();
      return;
    }
    const reply = requester.beginReply(request.xid);
    // A multi, which is an atomic batch of operations, reports errors per operation, not in the reply header.
    const isError = result !== null && result.error !== ErrorCode.OK && result.type !== OpCode.multi;
    if (result && !isError) operation.writeReply(result, reply);
    requester.endReply(this.state.tree.lastProcessedZxid, isError ? result.error : ErrorCode.OK);
    if (operation.session === 'ends') requester.closeAfterReplies();
  }
}

function errorCodeOf(failure: unknown): ErrorCode {
  if (failure instanceof KeeperException) return failure.code;
  throw failure;
}
