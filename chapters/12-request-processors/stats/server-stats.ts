/**
 * The server's counters and latency statistics, for monitoring. They last as long as the process, across elections,
 * except for those that `onStartServing` resets.
 *
 * @apache server.ServerStats, server.ServerMetrics
 */

import type { Clock } from '#00-introduction/world.js';
import { Latencies } from '#12-request-processors/stats/latencies.js';
import { NamespaceStats } from '#12-request-processors/stats/namespace-stats.js';
import { TxnLatencies } from '#12-request-processors/stats/txn-latencies.js';
import { WatchEventStats } from '#12-request-processors/stats/watch-event-stats.js';
import { SlidingWindowHistogram } from '#runtime/sliding-window-histogram.js';
import { Summary } from '#runtime/summary.js';
import { HandshakeStats } from '#security/tls/handshake-stats.js';

export class ServerStats {
  packetsReceived = 0;
  packetsSent = 0;
  bytesReceived = 0;
  /** The total size of replies, and of watch events. */
  responseBytes = 0;
  watchBytes = 0;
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
  /** Connections that ended without a `closeSession`, unless the server closed them or a probe reset them. */
  connectionsDropped = 0;
  /** Connections to the plaintext port of a server that offers TLS. */
  readonly nonMtlsConnections = { local: 0, remote: 0 };
  /** The database's count of digest mismatches at the last reset. */
  clearedDigestMismatches = 0;
  readonly handshakes: HandshakeStats;
  readonly namespaces = new NamespaceStats();
  readonly watchEvents = new WatchEventStats();
  /** The tokens missing from the connection throttle, at each connect request. */
  readonly tokenDeficits = new Summary();
  readonly restoreTimes = new Summary();
  /** Reads and writes combined, in milliseconds. */
  readonly latencies = new Summary();
  readonly readLatencies = new Latencies(new SlidingWindowHistogram(), this.latencies);
  readonly updateLatencies = new Latencies(new SlidingWindowHistogram(), this.latencies);
  /** Until a transaction is applied here. */
  readonly propagationLatencies = new TxnLatencies();

  constructor(handshakes = new HandshakeStats()) {
    this.handshakes = handshakes;
  }

  recordResponseSize(bytes: number, isWatchEvent = false): void {
    if (isWatchEvent) this.watchBytes += bytes;
    else this.responseBytes += bytes;
    this.lastResponseBytes = bytes;
    if (bytes < this.minResponseBytes || this.minResponseBytes === -1) this.minResponseBytes = bytes;
    if (bytes > this.maxResponseBytes) this.maxResponseBytes = bytes;
  }

  onRepliesFlushed(clock: Pick<Clock, 'monotonicMs'>): void {
    this.readLatencies.onRepliesFlushed(clock);
    this.updateLatencies.onRepliesFlushed(clock);
  }

  onStartServing(): void {
    this.resetTraffic();
    this.authFailures = 0;
    this.nonMtlsConnections.local = 0;
    this.nonMtlsConnections.remote = 0;
  }

  /** Resets the packet counts, response sizes and overall latency. */
  resetTraffic(): void {
    this.packetsReceived = 0;
    this.packetsSent = 0;
    this.lastResponseBytes = -1;
    this.minResponseBytes = -1;
    this.maxResponseBytes = -1;
    this.latencies.reset();
  }

  /** Apache's server exports the counts of failed logins and plaintext connections as gauges, which a reset leaves alone. */
  reset(): void {
    const { handshakes, namespaces, authFailures, nonMtlsConnections } = this;
    handshakes.reset();
    namespaces.reset();
    Object.assign(this, new ServerStats(handshakes), { namespaces, authFailures, nonMtlsConnections });
  }
}
