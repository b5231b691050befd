/**
 * The server's counters and latency statistics, for monitoring.
 *
 * @apache server.ServerStats
 */

import type { Clock } from '#00-introduction/world.js';
import { Latencies } from '#12-request-processors/stats/latencies.js';
import { WatchEventStats } from '#12-request-processors/stats/watch-event-stats.js';
import { SlidingWindowHistogram } from '#runtime/sliding-window-histogram.js';
import { Summary } from '#runtime/summary.js';

export class ServerStats {
  packetsReceived = 0;
  packetsSent = 0;
  bytesReceived = 0;
  /** Sizes of replies and watch events, or -1 before the first one. */
  lastResponseBytes = -1;
  minResponseBytes = -1;
  maxResponseBytes = -1;
  /** Requests answered without a transaction. */
  reads = 0;
  /** Stale requests dropped by the throttler. */
  staleRequestsDropped = 0;
  /** Requests that failed with ThrottledOp. */
  throttledOps = 0;
  /** Requests whose connection was closed because of `largeRequestMaxBytes`. */
  largeRequestsRejected = 0;
  /** Connect requests, for new or existing sessions, that passed the connection throttle. */
  connectRequests = 0;
  /** Reconnections to an existing session. */
  sessionsResumed = 0;
  sessionsExpired = 0;
  /** Failed auth requests and SASL exchanges. */
  authFailures = 0;
  /** Auth requests of the `ensemble` scheme, by outcome. */
  readonly ensembleAuth = { success: 0, fail: 0, skip: 0 };
  /** Calls of the admin server's backup commands that did not succeed. */
  readonly backupFailures = { snapshot: { error: 0, rateLimited: 0 }, restore: { error: 0, rateLimited: 0 } };
  /** Connect requests rejected by the connection throttle. */
  connectionsThrottled = 0;
  /** Connections rejected because of `maxClientCnxns` or `maxCnxns`. */
  connectionsRejected = 0;
  /** Connections closed because they were without a session for too long. */
  sessionlessExpired = 0;
  /** Connections closed by either side. */
  connectionsClosed = 0;
  readonly watchEvents = new WatchEventStats();
  readonly readLatencies = new Latencies(new SlidingWindowHistogram());
  readonly updateLatencies = new Latencies(new SlidingWindowHistogram());

  recordResponseSize(bytes: number): void {
    this.lastResponseBytes = bytes;
    if (bytes < this.minResponseBytes || this.minResponseBytes === -1) this.minResponseBytes = bytes;
    if (bytes > this.maxResponseBytes) this.maxResponseBytes = bytes;
  }

  onRepliesFlushed(clock: Pick<Clock, 'monotonicMs'>): void {
    this.readLatencies.onRepliesFlushed(clock);
    this.updateLatencies.onRepliesFlushed(clock);
  }

  /** Reads and writes combined, in milliseconds. */
  get latencies(): Summary {
    const all = new Summary();
    for (const { count, sum, min, max } of [this.readLatencies, this.updateLatencies]) all.addAll(count, sum, min, max);
    return all;
  }

  reset(): void {
    Object.assign(this, new ServerStats());
  }
}
