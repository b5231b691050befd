/**
 * The server's metrics, under Apache's names. A metric that Zoowalk does not measure is omitted rather than reported as
 * 0.
 *
 * @apache server.ZooKeeperServer#registerMetrics, server.ServerMetrics
 */
import type { MonitoredServer } from '#07-standalone-startup/four-letter-words.js';
import type { NamedSummary } from '#12-request-processors/request-chain.js';
import { formatDecimal } from '#26-monitoring/text-format.js';
import type { MemberMetrics } from '#29-zab/member/member-metrics.js';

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
  const nowMs = server.world.clock.monotonicMs();
  return [
    ...gauges(server),
    ...processMetrics,
    ...counters(server),
    ...summaries(server).flatMap((summary) => flattenSummary(summary, nowMs)),
  ];
}

/** Returns the metrics that remain available while a member is not serving. */
export function memberMetrics({ counters, summaries, clock }: MemberMetrics): Metrics {
  return [...counters, ...summaries.flatMap((summary) => flattenSummary(summary, clock.monotonicMs()))];
}

/** Metrics that describe the current state. */
export function gauges(server: MonitoredServer): Metrics {
  const { stats, tree, watches, world, sessions } = server;
  const { min, average, max } = stats.latencies;
  return [
    ['avg_latency', formatDecimal(average)],
    ['max_latency', Math.ceil(max)],
    ['min_latency', Math.floor(min)],
    ['packets_received', stats.packetsReceived],
    ['packets_sent', stats.packetsSent],
    ['num_alive_connections', server.connections.length],
    ['outstanding_requests', server.outstanding],
    ['znode_count', tree.nodeCount],
    ['watch_count', watches.data.watchCount + watches.children.watchCount],
    ['ephemerals_count', tree.ephemeralCount],
    ['approximate_data_size', tree.approximateDataSizeBytes],
    ['global_sessions', sessions.count],
    ['local_sessions', server.localSessionCount],
    ['uptime', Math.floor(world.clock.monotonicMs() - server.startedMs)],
    ['connection_drop_probability', formatDecimal(server.connectionThrottle.dropProbability)],
    ['auth_failed_count', stats.authFailures],
    ['last_client_response_size', stats.lastResponseBytes],
    ['max_client_response_size', stats.maxResponseBytes],
    ['min_client_response_size', stats.minResponseBytes],
  ];
}

/** Metrics that count events. */
export function counters({ stats, database, report }: MonitoredServer): Metrics {
  return [
    ['bytes_received_count', stats.bytesReceived],
    ['connection_request_count', stats.connectRequests],
    ['connection_revalidate_count', stats.sessionsResumed],
    ['connection_drop_count', stats.connectionsClosed],
    ['connection_rejected', stats.connectionsRejected + stats.connectionsThrottled],
    ['sessionless_connections_expired', stats.sessionlessExpired],
    ['stale_sessions_expired', stats.sessionsExpired],
    ['stale_requests_dropped', stats.staleRequestsDropped],
    ['throttled_ops', stats.throttledOps],
    ['large_requests_rejected', stats.largeRequestsRejected],
    ['ensemble_auth_success', stats.ensembleAuth.success],
    ['ensemble_auth_fail', stats.ensembleAuth.fail],
    ['ensemble_auth_skip', stats.ensembleAuth.skip],
    ['digest_mismatches_count', database.digestMismatches],
    ['snapshot_error_count', stats.backupFailures.snapshot.error],
    ['snapshot_rate_limited_count', stats.backupFailures.snapshot.rateLimited],
    ['restore_error_count', stats.backupFailures.restore.error],
    ['restore_rate_limited_count', stats.backupFailures.restore.rateLimited],
    // Always 0, because the server exits on the first unrecoverable error.
    ['unrecoverable_error_count', 0],
    ...(report?.counters ?? []),
  ];
}

/** Distributions of durations (in milliseconds) and of counts. */
export function summaries({ stats, database, report }: MonitoredServer): readonly NamedSummary[] {
  const { watchEvents } = stats;
  watchEvents.flush();
  return [
    { name: 'readlatency', summary: stats.readLatencies },
    { name: 'updatelatency', summary: stats.updateLatencies },
    { name: 'fsynctime', summary: database.commitTimes },
    { name: 'sync_processor_batch_size', summary: database.commitSizes },
    { name: 'snapshottime', summary: database.snapshotTimes },
    { name: 'dbinittime', summary: database.loadTimes },
    { name: 'startup_txns_loaded', summary: database.replayedTxns },
    { name: 'node_created_watch_count', summary: watchEvents.created },
    { name: 'node_deleted_watch_count', summary: watchEvents.deleted },
    { name: 'node_changed_watch_count', summary: watchEvents.changed },
    { name: 'node_children_watch_count', summary: watchEvents.children },
    ...(report?.summaries ?? []),
  ];
}

function flattenSummary({ name: family, key, summary }: NamedSummary, nowMs: number): Metrics {
  const { average, min, max, count, sum, spread } = summary;
  const name = key === undefined ? family : `${key}_${family}`;
  const percentiles =
    spread?.percentiles(
      PERCENTILES.map(([, percent]) => percent),
      nowMs,
    ) ?? [];
  return [
    [`avg_${name}`, formatDecimal(average)],
    [`min_${name}`, Math.floor(min)],
    [`max_${name}`, Math.ceil(max)],
    [`cnt_${name}`, count],
    [`sum_${name}`, Math.round(sum)],
    ...percentiles.map((value, index) => [`${PERCENTILES[index]?.[0]}_${name}`, Math.round(value || 0)] as const),
  ];
}
