/**
 * Formats a server's metrics in the Prometheus text exposition format.
 *
 *     # TYPE znode_count gauge
 *     znode_count 17
 *     # TYPE fsynctime summary
 *     fsynctime{quantile="0.99"} 4.2
 *     fsynctime_count 1204
 *     fsynctime_sum 1360.5
 *
 * @apache metrics.prometheus.PrometheusMetricsProvider
 */
import type { NamedSummary } from '#12-request-processors/request-chain.js';
import { joinLines } from '#26-monitoring/four-letter-words/text-format.js';
import { counters, gauges, type MetricsSource, summaries } from '#26-monitoring/metrics.js';
import { type KeyedMetric, quotaMetrics } from '#26-monitoring/sources/namespace-metrics.js';
import type { MemberMetrics } from '#29-zab/member/member-metrics.js';

const QUANTILES = [0.5, 0.9, 0.99];

/** `processMetrics` holds the metrics that the server cannot measure itself. */
export function formatPrometheus(
  { server, metrics }: MetricsSource,
  processMetrics: ReadonlyMap<string, number>,
): string {
  const families = [...processMetrics].map(([name, value]) =>
    formatFamily(name, name.endsWith('_total') ? 'counter' : 'gauge', [[name, value]]),
  );
  if (server === null) return [...(metrics ? memberFamilies(metrics) : []), ...families].join('');
  // Prometheus accepts only numbers, so values such as the peer state are omitted.
  const numericGauges = [...gauges(server), ...(server.chain.report?.metrics ?? [])].filter(
    ([, value]) => !Number.isNaN(Number(value)),
  );
  return [
    ...numericGauges.map((metric) => formatFamily(metric[0], 'gauge', [metric])),
    ...counters(server).map((metric) => formatFamily(metric[0], 'counter', [metric])),
    ...summaryFamilies(summaries(server), server.world.clock.monotonicMs()),
    ...quotaMetrics(server).map(keyedFamily),
    ...families,
  ].join('');
}

/** Reduces the output of `formatPrometheus` to the samples with these names and their TYPE lines. */
export function selectSamples(text: string, names: ReadonlySet<string>): string {
  const lines = text.split(/\n(?=# TYPE )/).flatMap((family) => {
    const [type = '', ...samples] = family.trimEnd().split('\n');
    const selected = samples.filter((sample) => names.has(sample.slice(0, sample.search(/[{ ]/))));
    return selected.length === 0 ? [] : [type, ...selected];
  });
  return joinLines(lines);
}

/** Omits the tree metrics: an alert detects a member that is not serving by the absence of `znode_count`. */
const memberFamilies = (member: MemberMetrics): string[] => [
  ...member.counters.map((metric) => formatFamily(metric[0], 'counter', [metric])),
  ...summaryFamilies(member.summaries, member.clock.monotonicMs()),
];

const keyedFamily = ({ name, type, values }: KeyedMetric): string =>
  formatFamily(
    name,
    type,
    values.map(([key, value]) => [`${name}{${keyLabel(key)}}`, value]),
  );

/** A key can be part of a client's path, and one unescaped quote would make Prometheus reject the whole scrape. */
const keyLabel = (key: string): string => `key="${key.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;

/** Groups summaries with the same name into one family. The `key` label holds the server ID or the namespace. */
function summaryFamilies(all: readonly NamedSummary[], nowMs: number): string[] {
  const names = [...new Set(all.map(({ name }) => name))];
  return names.map((name) => {
    const samples = all.filter((entry) => entry.name === name).flatMap((entry) => samplesOf(entry, nowMs));
    return formatFamily(name, 'summary', samples);
  });
}

function samplesOf({ name, key, summary }: NamedSummary, nowMs: number): Sample[] {
  const { spread, count, sum } = summary;
  const keyLabels = key === undefined ? [] : [keyLabel(key)];
  const formatLabels = (...labels: string[]): string => (labels.length === 0 ? '' : `{${labels.join()}}`);
  const values = spread?.percentiles(
    QUANTILES.map((quantile) => quantile * 100),
    nowMs,
  );
  return [
    ...(values ?? []).map(
      (value, index): Sample => [`${name}${formatLabels(...keyLabels, `quantile="${QUANTILES[index]}"`)}`, value],
    ),
    [`${name}_count${formatLabels(...keyLabels)}`, count],
    [`${name}_sum${formatLabels(...keyLabels)}`, sum],
  ];
}

type Sample = readonly [name: string, value: string | number];

const formatFamily = (name: string, type: 'gauge' | 'counter' | 'summary', samples: readonly Sample[]): string =>
  `# TYPE ${name} ${type}\n${samples.map(([sample, value]) => `${sample} ${value}\n`).join('')}`;
