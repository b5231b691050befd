/**
 * Counters of what a server has done, for those who look after it.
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
  /** Of replies and events; -1 before there was one. */
  lastResponseBytes = -1;
  minResponseBytes = -1;
  maxResponseBytes = -1;
  /** Requests that were answered from the tree alone. */
  reads = 0;
  /** Requests that were dropped because nobody waited for them any more. */
  staleRequestsDropped = 0;
  /** Requests that waited for so long that they were not done. */
  throttledOps = 0;
  /** Requests whose connection was closed because there were too many large ones. */
  largeRequestsRejected = 0;
  /** Clients that were let in to get a session, new or their own. */
  connectRequests = 0;
  /** Clients that came back to their session. */
  sessionsResumed = 0;
  sessionsExpired = 0;
  /** Proofs and log-ins that were not accepted. */
  authFailures = 0;
  /** Clients that asked for a session when too many others did. */
  connectionsThrottled = 0;
  /** Connections that were one too many, from one address or in all. */
  connectionsRejected = 0;
  /** Connections that were closed because they had no session for too long. */
  sessionlessExpired = 0;
  /** Connections that have ended, whoever has ended them. */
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

  /** Of reads and updates together, in milliseconds. */
  get latencies(): Summary {
    const all = new Summary();
    for (const { count, sum, min, max } of [this.readLatencies, this.updateLatencies]) all.addAll(count, sum, min, max);
    return all;
  }

  reset(): void {
    Object.assign(this, new ServerStats());
  }
}
