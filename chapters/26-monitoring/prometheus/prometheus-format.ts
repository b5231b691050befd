/**
 * The numbers of a server as Prometheus collects them: a line each, behind one that says of which kind they are.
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
import { counters, gauges, type Measured, summaries } from '#26-monitoring/metrics.js';
import type { MemberMetrics } from '#29-zab/member/member-metrics.js';

const QUANTILES = [0.5, 0.9, 0.99];

/** @param ofProcess those of the process, which the server does not know */
export function prometheusText({ server, metrics }: Measured, ofProcess: ReadonlyMap<string, number>): string {
  const families = [...ofProcess].map(([name, value]) =>
    family(name, name.endsWith('_total') ? 'counter' : 'gauge', [[name, value]]),
  );
  if (server === null) return [...(metrics ? memberFamilies(metrics) : []), ...families].join('');
  // What is no number, such as the state of a member, is for people.
  const now = [...gauges(server), ...(server.report?.metrics ?? [])].filter(
    ([, value]) => !Number.isNaN(Number(value)),
  );
  return [
    ...now.map((metric) => family(metric[0], 'gauge', [metric])),
    ...counters(server).map((metric) => family(metric[0], 'counter', [metric])),
    ...summaryFamilies(summaries(server), server.world.clock.monotonicMs()),
    ...families,
  ].join('');
}

/** Nothing of the tree: an alarm knows a member that serves nobody by the lack of `znode_count`. */
const memberFamilies = (member: MemberMetrics): string[] => [
  ...member.counters.map((metric) => family(metric[0], 'counter', [metric])),
  ...summaryFamilies(member.summaries, member.clock.monotonicMs()),
];

/** Those of one name stand together, with the server that each is of as its `key`. */
function summaryFamilies(all: readonly NamedSummary[], nowMs: number): string[] {
  const names = [...new Set(all.map(({ name }) => name))];
  return names.map((name) => {
    const samples = all.filter((one) => one.name === name).flatMap((one) => samplesOf(one, nowMs));
    return family(name, 'summary', samples);
  });
}

function samplesOf({ name, key, summary }: NamedSummary, nowMs: number): Sample[] {
  const { spread, count, sum } = summary;
  const ofKey = key === undefined ? [] : [`key="${key}"`];
  const labelled = (...labels: string[]): string => (labels.length === 0 ? '' : `{${labels.join()}}`);
  const values = spread?.percentiles(
    QUANTILES.map((part) => part * 100),
    nowMs,
  );
  return [
    ...(values ?? []).map(
      (value, index): Sample => [`${name}${labelled(...ofKey, `quantile="${QUANTILES[index]}"`)}`, value],
    ),
    [`${name}_count${labelled(...ofKey)}`, count],
    [`${name}_sum${labelled(...ofKey)}`, sum],
  ];
}

type Sample = readonly [name: string, value: string | number];

const family = (name: string, type: 'gauge' | 'counter' | 'summary', samples: readonly Sample[]): string =>
  `# TYPE ${name} ${type}\n${samples.map(([sample, value]) => `${sample} ${value}\n`).join('')}`;
