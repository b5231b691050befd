/**
 * A request on its way: from the call, through the queue of those that wait to be sent and the queue of those that
 * wait for their reply, to the promise of the caller.
 *
 * @apache ClientCnxn.Packet
 */
import {
  type BinaryInputArchive,
  type BinaryOutputArchive,
  DEFAULT_MAX_BUFFER_BYTES,
} from '#04-serialization/binary-archive.js';
import { ErrorCode as Code, type ErrorCode } from '#06-network-protocol/error-codes.js';
import type { OpCode } from '#06-network-protocol/opcodes.js';
import { type FailedOperation, OperationError } from '#10-client-cnxn/client-errors.js';
import type { CancelableCall } from '#10-client-cnxn/requests/call-limits.js';
import type { ClientWatchRegistry, WatchKind } from '#10-client-cnxn/watches/client-watch-registry.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';

/** What a caller wants. */
export interface ClientRequest<T> {
  readonly type: OpCode;
  /** The method that was called, for errors. */
  readonly operation: string;
  /** The path as the caller knows it, for errors. */
  readonly path?: string | undefined;
  /** Writes what follows the header; nothing does when this is missing. */
  readonly writeBody?: (archive: BinaryOutputArchive) => void;
  /** Reads what follows the header of a good reply. */
  readonly readReply: (archive: BinaryInputArchive) => T;
  /** The result when the node is not there, for requests to which that is no error. */
  readonly whenNoNode?: T;
  /** Whether it makes nodes that go with the session. */
  readonly createsEphemeral?: boolean;
  /** With the path as the server knows it. */
  readonly watch?: { readonly kind: WatchKind; readonly path: string; readonly watcher: Watcher } | undefined;
}

export class Packet<T = unknown> implements CancelableCall {
  /** The number that the reply will have; 0 until the request is sent. */
  xid = 0;
  /** The caller has its error already, and takes no reply any more. */
  isCanceled = false;
  cleanup: (() => void) | null = null;
  /** Tells the registry that its watch is set by now, or never will be. */
  onWatchSettled: (() => void) | null = null;
  readonly request: ClientRequest<T>;
  private readonly resolve: (value: T) => void;
  private readonly reject: (error: unknown) => void;
  private result: T | undefined;
  private error: Error | null = null;
  private frameBytes = 0;

  constructor(request: ClientRequest<T>, resolve: (value: T) => void, reject: (error: unknown) => void) {
    this.request = request;
    this.resolve = resolve;
    this.reject = reject;
  }

  /** What is known of it as long as there is no reply. */
  get status(): FailedOperation {
    const { operation, path } = this.request;
    const isSent = this.xid !== 0;
    return { operation, path, isSent, outcome: isSent ? 'unknown' : 'notDone' };
  }

  /** A whole frame but for its length. */
  writeFrame(archive: BinaryOutputArchive): void {
    const start = archive.position;
    archive.writeInt(this.xid);
    archive.writeInt(this.request.type);
    this.request.writeBody?.(archive);
    this.frameBytes = archive.position - start;
  }

  /**
   * Takes the reply in, and notes the watch that it sets. The caller hears of it at `settle`.
   * @param err of the header
   * @throws {ArchiveError} when the bytes are not what such a reply has; nothing is noted then
   */
  receive(err: number, archive: BinaryInputArchive, watches: ClientWatchRegistry): void {
    const { request } = this;
    const isAbsent = err === Code.NoNode && 'whenNoNode' in request;
    if (err === Code.OK) this.result = request.readReply(archive);
    else if (isAbsent) this.result = request.whenNoNode as T;
    else this.error = new OperationError(err as ErrorCode, { ...this.status, outcome: 'notDone' });
    if (this.error || this.isCanceled || !request.watch) return;
    const { kind, path, watcher } = request.watch;
    watches.register(isAbsent ? 'exist' : kind, path, watcher);
  }

  /**
   * There will be no reply.
   * @param detail that its answer is too long, if the client knows that
   */
  fail(code: ErrorCode, detail = this.describeOversizedRequest(code)): void {
    const failed = { ...this.status, isTooLong: detail !== undefined };
    this.error = new OperationError(code, failed, detail ?? this.describeMissingReply(code));
  }

  /** The caller gave something that no request can be made of. */
  failWith(error: Error): void {
    this.error = error;
  }

  /** Tells the caller. */
  settle(): void {
    this.cleanup?.();
    this.onWatchSettled?.();
    if (this.error) this.reject(this.error);
    else this.resolve(this.result as T);
  }

  /** Tells the caller now, and lets the reply come when it will. */
  cancel(error: Error): void {
    this.isCanceled = true;
    this.cleanup?.();
    this.onWatchSettled?.();
    this.reject(error);
  }

  /** No server says so: it closes the connection. */
  private describeOversizedRequest(code: ErrorCode): string | undefined {
    if (code !== Code.ConnectionLoss || this.frameBytes <= DEFAULT_MAX_BUFFER_BYTES) return undefined;
    return `the request has ${this.frameBytes} bytes, and a server takes ${DEFAULT_MAX_BUFFER_BYTES} unless its jute.maxbuffer is larger`;
  }

  private describeMissingReply(code: ErrorCode): string | undefined {
    const { operation, isSent } = this.status;
    if (isSent) return `${operation} was sent, and no answer came`;
    return code === Code.ConnectionLoss ? `${operation} was not sent` : undefined;
  }
}
