/**
 * The server's metrics, under Apache's names. A metric that Zoowalk does not measure is omitted rather than reported as
 * 0.
 *
 * @apache server.ZooKeeperServer#registerMetrics, server.ServerMetrics
 */

import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import type { NamedSummary, RoleReport } from '#12-request-processors/request-chain.js';
import { formatDecimal } from '#26-monitoring/four-letter-words/text-format.js';
import { namespaceSummaries, quotaMetrics } from '#26-monitoring/sources/namespace-metrics.js';
import { MemberMetrics } from '#29-zab/member/member-metrics.js';

/** A standalone server or ensemble member that has metrics. */
export interface MetricsSource {
  /** Null while not serving clients. */
  readonly server: MonitoredServer | null;
  /** The metrics that an ensemble member has even while it is not serving. */
  readonly metrics?: MemberMetrics | undefined;
}

type Metrics = readonly (readonly [name: string, value: string | number])[];

/** The name prefix of each reported percentile. */
const PERCENTILES = [
  ['p50', 50],
  ['p95', 95],
  ['p99', 99],
  ['p999', 99.9],
] as const;

/** Returns all metrics of a serving server, plus `processMetrics`, which the server cannot measure itself. */
export function metrics(server: MonitoredServer, processMetrics: ReadonlyMap<string, number> = new Map()): Metrics {
  return [
    ...gauges(server),
    ...processMetrics,
    ...counters(server),
    ...summaries(server).flatMap(flattenSummary),
    ...quotaMetrics(server).flatMap(({ name, values }) =>
      values.map(([key, value]) => [keyedName(key, name), value] as const),
    ),
  ];
}

/** Returns the metrics that remain available while a member is not serving. */
export function memberMetrics({ counters, summaries }: MemberMetrics): Metrics {
  return [...counters, ...summaries.flatMap(flattenSummary)];
}

/** Metrics that describe the current state. */
export function gauges(server: MonitoredServer): Metrics {
  const { stats, tree, watches, world } = server;
  const { sessions, localSessions } = server.chain;
  const { min, average, max } = stats.latencies;
  return [
    ['avg_latency', formatDecimal(average)],
    ['max_latency', Math.ceil(max)],
    ['min_latency', Math.floor(min)],
    ['packets_received', stats.packetsReceived],
    ['packets_sent', stats.packetsSent],
    ['num_alive_connections', server.cnxns.connections.length],
    ['outstanding_requests', server.outstanding],
    ['znode_count', tree.nodeCount],
    ['watch_count', watches.data.watchCount + watches.children.watchCount],
    ['ephemerals_count', tree.ephemeralCount],
    ['approximate_data_size', tree.approximateDataSizeBytes],
    ['global_sessions', sessions.count],
    ['local_sessions', localSessions?.count ?? 0],
    ['uptime', Math.floor(world.clock.monotonicMs() - server.startedMs)],
    ['connection_drop_probability', formatDecimal(server.limits.connectionThrottle.dropProbability)],
    ['auth_failed_count', stats.authFailures],
    ['outstanding_tls_handshake', stats.handshakes.outstanding],
    ['non_mtls_remote_conn_count', stats.nonMtlsConnections.remote],
    ['non_mtls_local_conn_count', stats.nonMtlsConnections.local],
    ['last_client_response_size', stats.lastResponseBytes],
    ['max_client_response_size', stats.maxResponseBytes],
    ['min_client_response_size', stats.minResponseBytes],
  ];
}

/** Metrics that count events. */
export function counters(server: MonitoredServer): Metrics {
  const { stats, database } = server;
  return [
    ['bytes_received_count', stats.bytesReceived],
    ['response_bytes', stats.responseBytes],
    ['watch_bytes', stats.watchBytes],
    ['connection_request_count', stats.connectRequests],
    ['connection_revalidate_count', stats.sessionsResumed],
    ['connection_drop_count', stats.connectionsDropped],
    ['connection_rejected', stats.connectionsRejected + stats.connectionsThrottled],
    ['unsuccessful_handshake', stats.handshakes.failed],
    ['tls_handshake_exceeded', stats.handshakes.overLimit],
    ['cnxn_closed_without_zk_server_running', stats.handshakes.droppedEarly],
    ['sessionless_connections_expired', stats.sessionlessExpired],
    ['stale_sessions_expired', stats.sessionsExpired],
    ['stale_requests_dropped', stats.staleRequestsDropped],
    ['throttled_ops', stats.throttledOps],
    ['large_requests_rejected', stats.largeRequestsRejected],
    ['ensemble_auth_success', stats.ensembleAuth.success],
    ['ensemble_auth_fail', stats.ensembleAuth.fail],
    ['ensemble_auth_skip', stats.ensembleAuth.skip],
    ['digest_mismatches_count', database.divergence.mismatches - stats.clearedDigestMismatches],
    ['snapshot_error_count', stats.backupFailures.snapshot.error],
    ['snapshot_rate_limited_count', stats.backupFailures.snapshot.rateLimited],
    ['restore_error_count', stats.backupFailures.restore.error],
    ['restore_rate_limited_count', stats.backupFailures.restore.rateLimited],
    // Always 0, because the server exits on the first unrecoverable error.
    ['unrecoverable_error_count', 0],
    ...(quorumMetrics(server).counters ?? []),
  ];
}

/** Distributions of durations (in milliseconds) and of counts. */
export function summaries(server: MonitoredServer): readonly NamedSummary[] {
  const { stats, database } = server;
  const { watchEvents } = stats;
  watchEvents.flush();
  return [
    { name: 'readlatency', summary: stats.readLatencies },
    { name: 'updatelatency', summary: stats.updateLatencies },
    { name: 'fsynctime', summary: database.stats.commitTimes },
    { name: 'sync_processor_batch_size', summary: database.stats.commitSizes },
    { name: 'snapshottime', summary: database.snapshotter.times },
    { name: 'dbinittime', summary: database.stats.loadTimes },
    { name: 'startup_txns_loaded', summary: database.stats.replayedTxns },
    { name: 'node_created_watch_count', summary: watchEvents.created },
    { name: 'node_deleted_watch_count', summary: watchEvents.deleted },
    { name: 'node_changed_watch_count', summary: watchEvents.changed },
    { name: 'node_children_watch_count', summary: watchEvents.children },
    { name: 'propagation_latency', summary: stats.propagationLatencies },
    { name: 'connection_token_deficit', summary: stats.tokenDeficits },
    { name: 'restore_time', summary: stats.restoreTimes },
    ...(quorumMetrics(server).summaries ?? []),
    ...namespaceSummaries(server),
  ];
}

export const usesPrometheus = ({ metricsProviderClass }: ServerConfig): boolean =>
  metricsProviderClass.endsWith('PrometheusMetricsProvider');

/** Implements `srst`. With Prometheus, counters and summaries keep their values, because rates are computed from them. */
export function resetMetrics(server: MonitoredServer): void {
  const { stats, database, config } = server;
  const { report } = server.chain;
  stats.resetTraffic();
  if (usesPrometheus(config)) return;
  for (const { summary } of summaries(server)) summary.reset();
  report?.resetCounters?.();
  stats.reset();
  stats.clearedDigestMismatches = database.divergence.mismatches;
}

/** Monitors expect the same names from a standalone server, where nothing of the kind has happened. */
const quorumMetrics = ({ chain: { report }, world }: MonitoredServer): Pick<RoleReport, 'counters' | 'summaries'> =>
  report ?? new MemberMetrics(world.clock);

/** A key can be part of a client's path, and scripts split these lines at white space. */
const keyedName = (key: string, name: string): string => `${key.replace(/[\s\p{Cc}%]/gu, encodeURIComponent)}_${name}`;

function flattenSummary({ name: family, key, summary }: NamedSummary): Metrics {
  const { average, min, max, count, sum, spread } = summary;
  const name = key === undefined ? family : keyedName(key, family);
  const percentiles = spread?.cumulativePercentiles(PERCENTILES.map(([, percent]) => percent)) ?? [];
  return [
    [`avg_${name}`, formatDecimal(average)],
    [`min_${name}`, Math.floor(min)],
    [`max_${name}`, Math.ceil(max)],
    [`cnt_${name}`, count],
    [`sum_${name}`, Math.round(sum)],
    ...percentiles.map((value, index) => [`${PERCENTILES[index]?.[0]}_${name}`, Math.round(value || 0)] as const),
  ];
}
