/**
 * The metrics that have one value per namespace: reads, writes and quotas.
 *
 * @apache server.util.QuotaMetricsUtils
 */
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import type { NamedSummary } from '#12-request-processors/request-chain.js';
import { NamespaceSummaries } from '#12-request-processors/stats/namespace-stats.js';

export interface KeyedMetric {
  readonly name: string;
  readonly type: 'gauge' | 'counter';
  readonly values: readonly (readonly [key: string, value: number])[];
}

export function namespaceSummaries({ stats }: MonitoredServer): NamedSummary[] {
  const named = (name: string, { byNamespace }: NamespaceSummaries): NamedSummary[] =>
    [...byNamespace].map(([key, summary]) => ({ name, key, summary }));
  const { reads, writes } = stats.namespaces;
  return [...named('read_per_namespace', reads), ...named('write_per_namespace', writes)];
}

/** The quotas within a namespace are added up. As on Apache's server, a limit that is not set counts as -1. */
export function quotaMetrics({ tree, stats }: MonitoredServer): KeyedMetric[] {
  const limit = { count: new NamespaceSummaries(), bytes: new NamespaceSummaries() };
  const used = { count: new NamespaceSummaries(), bytes: new NamespaceSummaries() };
  for (const { path, limits, usage } of tree.quotas.list()) {
    if (limits) {
      limit.count.add(path, limits.countHardLimit > -1 ? limits.countHardLimit : limits.count);
      limit.bytes.add(path, limits.byteHardLimit > -1 ? limits.byteHardLimit : limits.bytes);
    }
    if (usage) {
      used.count.add(path, usage.count);
      used.bytes.add(path, usage.bytes);
    }
  }
  return [
    sums('quota_count_limit_per_namespace', 'gauge', limit.count),
    sums('quota_bytes_limit_per_namespace', 'gauge', limit.bytes),
    sums('quota_count_usage_per_namespace', 'gauge', used.count),
    sums('quota_bytes_usage_per_namespace', 'gauge', used.bytes),
    sums('quota_exceeded_error_per_namespace', 'counter', stats.namespaces.quotaErrors),
  ];
}

function sums(name: string, type: KeyedMetric['type'], { byNamespace }: NamespaceSummaries): KeyedMetric {
  return { name, type, values: [...byNamespace].map(([key, { sum }]) => [key, sum]) };
}
