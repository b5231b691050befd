/**
 * The door before the first processor. `globalOutstandingLimit` stops reading from connections, but every connection may
 * have one request under way; with forty thousand of them that is too much for some servers. Where
 * `request_throttle_max_requests` is set, no more requests than that are let in at a time, and the others wait here, in
 * the order in which they came.
 *
 * Nobody needs the answer to a request whose connection is gone: it is dropped instead of being let in. If one request of
 * a connection is dropped, so are all that come after it, and the connection is closed: a client must not see its second
 * request done without its first.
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
  /** How many requests may be in process; 0: any number, and nothing waits here. */
  readonly requestThrottleMaxRequests: number;
  /** How long it waits at most before it looks again whether what waits is still wanted. */
  readonly requestThrottleStallTimeMs: number;
  /** Whether requests that nobody waits for any more are dropped. */
  readonly requestThrottleDropStale: boolean;
  /** Whether those are such whose connection is closed. */
  readonly requestStaleConnectionCheck: boolean;
  /** Whether those are such that have waited for longer than the time-out of their session. */
  readonly requestStaleLatencyCheck: boolean;
  /** A request that has waited for longer is answered with ThrottledOp instead of being done; 0: none is. */
  readonly throttledOpWaitTimeMs: number;
}

export interface ThrottlerDependencies {
  readonly clock: Clock;
  readonly stats: ServerStats;
  readonly inProcess: RequestsInProcess;
  /** Where a request goes that is let in. */
  admit(request: Request): void;
}

export class RequestThrottler {
  private readonly dependencies: ThrottlerDependencies;
  private readonly settings: ThrottleSettings;
  private queue = new Fifo<Request>();
  private timer: Timer | null = null;
  /** One of their requests was dropped. */
  private readonly invalid = new WeakSet<Requester>();

  constructor(dependencies: ThrottlerDependencies, settings: ThrottleSettings) {
    this.dependencies = dependencies;
    this.settings = settings;
  }

  /** How many requests wait. */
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

  /** There may be room again. */
  wake(): void {
    while (this.queueLength > 0 && this.admitOrDrop(this.queue.peek() as Request)) this.queue.shift();
    if (this.queueLength > 0) this.scheduleRetry();
  }

  /** What waits is not done any more. */
  stop(): void {
    this.timer?.cancel();
    this.timer = null;
    this.queue = new Fifo();
  }

  private get hasCapacity(): boolean {
    const { requestThrottleMaxRequests: max } = this.settings;
    return max === 0 || this.dependencies.inProcess.count < max;
  }

  /** @returns false when it has to wait on */
  private admitOrDrop(request: Request): boolean {
    const { requester } = request;
    const { stats, inProcess, clock } = this.dependencies;
    if (requester !== null && (this.invalid.has(requester) || this.isStale(request))) {
      this.onDequeued(request);
      inProcess.onDropped(request);
      stats.staleRequestsDropped++;
      this.invalid.add(requester);
      requester.close();
      return true;
    }
    if (!this.hasCapacity) return false;
    this.onDequeued(request);
    const { throttledOpWaitTimeMs: maxWaitMs } = this.settings;
    const isTimedOut =
      maxWaitMs > 0 && clock.monotonicMs() - request.receivedMs > maxWaitMs && !request.operation.isNeverThrottled;
    if (isTimedOut) stats.throttledOps++;
    this.dependencies.admit(isTimedOut ? { ...request, operation: throttledOp, record: null } : request);
    return true;
  }

  private onDequeued({ requester }: Request): void {
    if (requester) requester.throttledCount--;
  }

  private isStale(request: Request): boolean {
    const { requester, session, operation, receivedMs } = request;
    const { requestThrottleDropStale, requestStaleConnectionCheck, requestStaleLatencyCheck } = this.settings;
    // The end of a session is wanted by all who wait for its nodes to go.
    const endsSession = operation.kind === 'write' && operation.session === 'ends';
    if (!requestThrottleDropStale || requester === null || endsSession) return false;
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

/** It is answered in its turn, and does nothing. */
const throttledOp: ReadOperation<null> = {
  kind: 'read',
  opcode: OpCode.error,
  decode: () => null,
  writeReply() {
    throw KeeperException.of(ErrorCode.ThrottledOp);
  },
};
