/**
 * A client request and its `Packet`, which tracks it through the unsent and in-flight queues until the caller's promise
 * is settled.
 *
 * @apache ClientCnxn.Packet
 */
import {
  type BinaryInputArchive,
  type BinaryOutputArchive,
  DEFAULT_MAX_BUFFER_BYTES,
} from '#04-serialization/binary-archive.js';
import type { Stat } from '#05-jute/records/data.js';
import { ErrorCode as Code, type ErrorCode } from '#06-network-protocol/error-codes.js';
import type { OpCode } from '#06-network-protocol/opcodes.js';
import { type FailedOperation, OperationError } from '#10-client-cnxn/client-errors.js';
import type { CancelableCall } from '#10-client-cnxn/requests/call-limits.js';
import type { Chroot } from '#10-client-cnxn/requests/chroot.js';
import {
  type ClientWatchRegistry,
  MAX_WATCHERS_PER_WATCH,
  type WatchKind,
} from '#10-client-cnxn/watches/client-watch-registry.js';
import type { ServerWatch, ServerWatches } from '#10-client-cnxn/watches/server-watches.js';
import type { RequestedWatcher } from '#10-client-cnxn/watches/watch-registration.js';

/** Describes an operation: how to serialize it and how to deserialize its reply. */
export interface ClientRequest<T> {
  readonly type: OpCode;
  /** The name of the client method, for error messages. */
  readonly operation: string;
  /** The client-side path, for error messages. */
  readonly path?: string | undefined;
  /**
   * Serializes the request body. Omitted if the request has no body.
   * @param isWatchCovered whether a persistent watch on the server already reports what a read's `watch` would
   */
  readonly writeBody?: (archive: BinaryOutputArchive, isWatchCovered?: boolean) => void;
  /** Called when the server replies with an error, before any later reply is read. */
  readonly onRefused?: (code: ErrorCode) => void;
  /** Deserializes the body of a successful reply. */
  readonly readReply: (archive: BinaryInputArchive) => T;
  /** If present, a NoNode reply resolves to this value instead of failing. */
  readonly whenNoNode?: T;
  /** Whether the request creates an ephemeral node. */
  readonly createsEphemeral?: boolean;
  /** The watch to register on success. Its path is the server-side path. */
  readonly watch?: (RequestedWatcher & { readonly kind: WatchKind; readonly path: string }) | undefined;
  /** Finds the node's `Stat` in the result of a read that can set a watch. */
  statOf?(result: T): Stat | null;
}

/** The operations that can succeed although nothing exists at or above their path. */
const NEEDS_NO_NODE: ReadonlySet<string> = new Set(['sync', 'addWatch', 'removeWatches', 'getEphemerals', 'getConfig']);

export class Packet<T = unknown> implements CancelableCall {
  /** The request ID, which the reply echoes. 0 until the request is sent. */
  xid = 0;
  /** Whether the call was canceled. The caller has already received an error, so any reply is discarded. */
  isCanceled = false;
  cleanup: (() => void) | null = null;
  /** Tells the watch registry that this request's watch is no longer pending: it is registered, or never will be. */
  onWatchSettled: (() => void) | null = null;
  /** The connection's persistent watches, one of which may cover this request's watch. */
  serverWatches: ServerWatches | null = null;
  /** The client's chroot, if it has one. */
  chroot: Chroot | null = null;
  readonly request: ClientRequest<T>;
  private coveringWatch: ServerWatch | undefined;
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

  /** What is known about the outcome while there is no reply. */
  get status(): FailedOperation {
    const { operation, path } = this.request;
    const isSent = this.xid !== 0;
    return { operation, path, isSent, outcome: isSent ? 'unknown' : 'notDone' };
  }

  /** Writes the frame, without its length prefix. */
  writeFrame(archive: BinaryOutputArchive): void {
    const start = archive.position;
    archive.writeInt(this.xid);
    archive.writeInt(this.request.type);
    const { watch } = this.request;
    if (watch?.kind === 'data' || watch?.kind === 'child') {
      this.coveringWatch = this.serverWatches?.covering(watch.path, watch.kind === 'child');
    }
    this.request.writeBody?.(archive, this.coveringWatch !== undefined);
    this.frameBytes = archive.position - start;
  }

  /**
   * Deserializes the reply and registers the request's watch. The caller is not notified until `settle`.
   * @param err the error code from the reply header
   * @throws {ArchiveError} if the body is malformed, in which case no state changes
   */
  receive(err: number, archive: BinaryInputArchive, watches: ClientWatchRegistry): void {
    const { request } = this;
    const isAbsent = err === Code.NoNode && 'whenNoNode' in request;
    if (err === Code.OK) this.result = request.readReply(archive);
    else if (isAbsent) this.result = request.whenNoNode as T;
    else this.error = new OperationError(err as ErrorCode, { ...this.status, outcome: 'notDone' }, this.explain(err));
    if (this.chroot && err === Code.OK && request.path !== undefined)
      this.chroot.isConfirmed ||= !NEEDS_NO_NODE.has(request.operation);
    if (this.error) request.onRefused?.(err as ErrorCode);
    const refusal = this.coveringWatch?.refusal;
    if (refusal) this.error ??= new OperationError(refusal, { ...this.status, outcome: 'notDone' });
    if (this.error || this.isCanceled || !request.watch) return;
    const { path, watcher, isOnce, isKept } = request.watch;
    const kind = isAbsent ? 'exist' : request.watch.kind;
    const stat = isKept ? request.statOf?.(this.result as T) : null;
    if (watches.isFull(kind, path, watcher)) this.error = tooManyWatchers(request);
    else watches.register(kind, path, watcher, { isOnce, isKept, stat });
  }

  /**
   * Records that no reply will arrive. The caller is not notified until `settle`.
   * @param detail the explanation if the reply is known to be too large; it also sets the error's `isTooLong`
   */
  fail(code: ErrorCode, detail = this.describeOversizedRequest(code)): void {
    const failed = { ...this.status, isTooLong: detail !== undefined, requestBytes: this.frameBytes };
    this.error = new OperationError(code, failed, detail ?? this.describeMissingReply(code));
  }

  /** Records a serialization error caused by the caller's arguments. The caller is not notified until `settle`. */
  failWith(error: Error): void {
    this.error = error;
  }

  /** Resolves or rejects the caller's promise. */
  settle(): void {
    this.cleanup?.();
    this.onWatchSettled?.();
    if (this.error) this.reject(this.error);
    else this.resolve(this.result as T);
  }

  /** Rejects the caller's promise immediately. If the request was sent, its reply still arrives and is discarded. */
  cancel(error: Error): void {
    this.isCanceled = true;
    this.cleanup?.();
    this.onWatchSettled?.();
    this.reject(error);
  }

  private explain(err: number): string | undefined {
    const { operation, path } = this.request;
    return err === Code.NoNode && path !== undefined ? this.chroot?.explainNoNode(operation, path) : undefined;
  }

  /** A server closes the connection on an oversized request without replying, so the client has to infer the cause. */
  private describeOversizedRequest(code: ErrorCode): string | undefined {
    if (code !== Code.ConnectionLoss || this.frameBytes <= DEFAULT_MAX_BUFFER_BYTES) return undefined;
    return `the request is ${this.frameBytes} bytes, but a server accepts at most ${DEFAULT_MAX_BUFFER_BYTES} unless its jute.maxbuffer is raised`;
  }

  private describeMissingReply(code: ErrorCode): string | undefined {
    const { operation, isSent } = this.status;
    if (isSent) return `${operation} was sent, but no reply arrived`;
    return code === Code.ConnectionLoss ? `${operation} was not sent` : undefined;
  }
}

function tooManyWatchers({ operation, path }: ClientRequest<unknown>): RangeError {
  const advice = 'if a watcher sets several watches again, pass the same function every time, not a new closure';
  return new RangeError(`${operation} ${path}: the watch already has ${MAX_WATCHERS_PER_WATCH} watchers; ${advice}`);
}
