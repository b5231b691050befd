/**
 * Admission control in front of the request processors. `globalOutstandingLimit` stops reading from connections, but
 * each connection may still have one request outstanding, which with 40,000 connections can overload a server. If
 * `request_throttle_max_requests` is set, at most that many requests are in process at once, and the rest wait here in
 * arrival order.
 *
 * A stale request, such as one whose connection has closed, is dropped instead of admitted. All later requests of that
 * connection are then dropped too, and the connection is closed: a client's second request must not execute without its
 * first.
 *
 * @apache server.RequestThrottler
 */

import type { Clock, Timer } from '#00-introduction/world.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ReadOperation } from '#12-request-processors/operations/operation.js';
import type { Request, Requester } from '#12-request-processors/request.js';
import type { RequestsInProcess } from '#12-request-processors/stats/requests-in-process.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';
import { Fifo } from '#runtime/fifo.js';

export interface ThrottleSettings {
  /** The maximum number of requests in process, or 0 for no limit. */
  readonly requestThrottleMaxRequests: number;
  /** The maximum interval between checks of the queue for stale requests. */
  readonly requestThrottleStallTimeMs: number;
  /** Whether to drop stale requests. */
  readonly requestThrottleDropStale: boolean;
  /** Whether a request is stale once its connection is closed. */
  readonly requestStaleConnectionCheck: boolean;
  /** Whether a request is stale once it has waited longer than its session timeout. */
  readonly requestStaleLatencyCheck: boolean;
  /** A request that waits longer fails with ThrottledOp. 0 disables this. */
  readonly throttledOpWaitTimeMs: number;
}

export interface ThrottlerDependencies {
  readonly clock: Clock;
  readonly stats: ServerStats;
  readonly inProcess: RequestsInProcess;
  /** Passes an admitted request to the request processors. */
  admit(request: Request): void;
  /** Called when a stale handshake is dropped, so that its session never opens. */
  abandonSession?(session: Request['session']): void;
}

export class RequestThrottler {
  private readonly dependencies: ThrottlerDependencies;
  private readonly settings: ThrottleSettings;
  private queue = new Fifo<Request>();
  private timer: Timer | null = null;
  /** Connections that have had a request dropped. */
  private readonly invalid = new WeakSet<Requester>();
  /** The connection on which each session was last resumed; null if that is on another server. */
  private readonly latestRequesters = new WeakMap<Request['session'], Requester | null>();

  constructor(dependencies: ThrottlerDependencies, settings: ThrottleSettings) {
    this.dependencies = dependencies;
    this.settings = settings;
  }

  get queueLength(): number {
    return this.queue.length;
  }

  submit(request: Request): void {
    if (this.queueLength === 0 && this.hasCapacity) {
      this.dependencies.admit(request);
      return;
    }
    this.queue.push(request);
    if (request.requester) request.requester.throttledCount++;
    this.wake();
  }

  /** Whatever the settings, the requests of the session's earlier connections are stale from now on. */
  onSessionMoved(session: Request['session'], requester: Requester | null): void {
    this.latestRequesters.set(session, requester);
  }

  /** Admits queued requests while there is capacity. */
  wake(): void {
    while (this.queueLength > 0) if (!this.admitOrDrop(this.queue.peek() as Request)) break;
    if (this.queueLength > 0) this.scheduleRetry();
  }

  /** Discards the queued requests. */
  stop(): void {
    this.timer?.cancel();
    this.timer = null;
    this.queue = new Fifo();
  }

  private get hasCapacity(): boolean {
    const { requestThrottleMaxRequests: max } = this.settings;
    return max === 0 || this.dependencies.inProcess.count < max;
  }

  /** @returns false if the request has to keep waiting */
  private admitOrDrop(request: Request): boolean {
    const { requester } = request;
    const { stats, inProcess, clock } = this.dependencies;
    if (requester !== null && (this.invalid.has(requester) || this.isStale(request))) {
      this.dequeue();
      inProcess.onDropped(request);
      stats.staleRequestsDropped++;
      this.invalid.add(requester);
      if (request.operation.session === 'begins') this.dependencies.abandonSession?.(request.session);
      requester.close();
      return true;
    }
    if (!this.hasCapacity) return false;
    this.dequeue();
    if (request.operation.session === 'ends') this.closeLaterConnection(request);
    const { throttledOpWaitTimeMs: maxWaitMs } = this.settings;
    const isTimedOut =
      maxWaitMs > 0 && clock.monotonicMs() - request.receivedMs > maxWaitMs && !request.operation.isNeverThrottled;
    if (isTimedOut) stats.throttledOps++;
    this.dependencies.admit(
      isTimedOut ? { ...request, operation: throttledOp, record: null, awaitsCommit: false } : request,
    );
    return true;
  }

  /** A closeSession from an earlier connection ends the session for the latest one too. */
  private closeLaterConnection({ session, requester }: Request): void {
    const latest = this.latestRequesters.get(session);
    if (latest !== requester) latest?.close();
  }

  /** Precedes the admission, which can answer a request at once and so lead to another `wake`. */
  private dequeue(): void {
    const { requester } = this.queue.shift() as Request;
    if (requester) requester.throttledCount--;
  }

  private isStale(request: Request): boolean {
    const { requester, session, operation, receivedMs } = request;
    const { requestThrottleDropStale, requestStaleConnectionCheck, requestStaleLatencyCheck } = this.settings;
    // closeSession is never stale, because other clients may be waiting for the session's ephemeral nodes to be
    // deleted.
    const endsSession = operation.kind === 'write' && operation.session === 'ends';
    if (requester === null || endsSession) return false;
    if (this.latestRequesters.has(session) && this.latestRequesters.get(session) !== requester) return true;
    if (!requestThrottleDropStale) return false;
    if (requestStaleConnectionCheck && requester.isClosed) return true;
    return requestStaleLatencyCheck && this.dependencies.clock.monotonicMs() - receivedMs > session.timeoutMs;
  }

  private scheduleRetry(): void {
    this.timer ??= this.dependencies.clock.schedule(this.settings.requestThrottleStallTimeMs, () => {
      this.timer = null;
      this.wake();
    });
  }
}

/** Replaces a timed-out request, so that the error is sent in FIFO client order. */
const throttledOp: ReadOperation<null> = {
  kind: 'read',
  opcode: OpCode.error,
  decode: () => null,
  writeReply() {
    throw KeeperException.of(ErrorCode.ThrottledOp);
  },
};
