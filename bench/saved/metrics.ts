/** Summarizes the rounds of a measurement as metrics, each of which compares Zoowalk with the alternatives. */
import type { LoadResult } from '../load/load-plan.js';
import { PERCENTILES } from '../report/load-tables.js';
import {
  type Better,
  type Ratio,
  ratioOf,
  type Spread,
  spreadOf,
  type Verdict,
  verdictOf,
} from '../report/statistics.js';
import { column } from '../report/table.js';
import type { FootprintResult, LockResult, MeasurementSeries, RestartResult } from '../results.js';

export type Unit = 'ops/s' | 's' | 'ms' | 'MB' | 'bytes' | '';

export interface Metric {
  readonly label: string;
  readonly unit: Unit;
  readonly better: Better;
  readonly ours: Spread;
  /** Empty if only Zoowalk was measured. */
  readonly others: readonly Alternative[];
  /** Zoowalk's speed as a fraction of the ceiling server's. Null if there is none. */
  readonly ceilingShare: number | null;
}

export interface Alternative {
  readonly name: string;
  readonly value: Spread;
  /** Null for a figure that gives context but is not comparable with Zoowalk's. */
  readonly comparison: Comparison | null;
}

export interface Comparison {
  /** Zoowalk's value divided by the alternative's. */
  readonly ratio: Ratio;
  readonly verdict: Verdict;
}

/** The names of the servers in the order of a round, with Zoowalk first. */
export type Lineup = readonly string[];

export const APACHE = 'Apache';
export const CEILING = 'Ceiling';
const LIVE_HEAP = 'Apache, live heap';

type Samples = readonly number[];

const LOCK_RECIPES: Readonly<Record<string, string>> = { curator: 'Curator' };

export function loadMetrics(servers: Lineup, { rounds }: MeasurementSeries<LoadResult>): Metric[] {
  return [
    serverMetric('Throughput', 'ops/s', servers, rounds, ({ opsPerSecond }) => opsPerSecond),
    // The ceiling handles more requests in a closed loop, so its tail latency is not a bound.
    { ...serverMetric('p99 latency', 'ms', servers, rounds, ({ p99Us }) => p99Us / 1000), ceilingShare: null },
  ];
}

/** Throughput has no ratio, because servers that sustain the rate all have the same. */
export function rateMetrics(servers: Lineup, { rounds }: MeasurementSeries<LoadResult>): Metric[] {
  const throughput = serverMetric('Throughput', 'ops/s', servers, rounds, ({ opsPerSecond }) => opsPerSecond);
  return [
    { ...throughput, others: throughput.others.map((other) => ({ ...other, comparison: null })) },
    ...PERCENTILES.map(([title, valueUs]) =>
      serverMetric(
        `${title === 'max' ? 'Maximum' : title} latency`,
        'ms',
        servers,
        rounds,
        (result) => valueUs(result) / 1000,
      ),
    ),
  ];
}

export function restartMetrics(servers: Lineup, { rounds }: MeasurementSeries<RestartResult>): Metric[] {
  return [
    serverMetric('Time to the first session', 's', servers, rounds, ({ restartSeconds }) => restartSeconds),
    ...(['creates', 'updates'] as const).flatMap((phase) => [
      serverMetric(`Throughput of ${phase}`, 'ops/s', servers, rounds, (result) => result[phase].opsPerSecond),
      serverMetric(`Longest wait during ${phase}`, 'ms', servers, rounds, (result) => result[phase].maxUs / 1000),
    ]),
  ];
}

/** @param rounds each has one result per server */
export function serverMetric<Result>(
  label: string,
  unit: Unit,
  servers: Lineup,
  rounds: readonly (readonly Result[])[],
  value: (result: Result) => number,
): Metric {
  const better = unit === 'ops/s' ? 'higher' : 'lower';
  const samplesOf = (name: string): Samples => column(rounds, servers.indexOf(name)).map(value);
  const ours = column(rounds, 0).map(value);
  const names = servers.slice(1, rounds[0]?.length);
  const others = names.map((name) => ({
    name,
    value: spreadOf(samplesOf(name)),
    comparison: name === CEILING ? null : compare(ours, samplesOf(name), better),
  }));
  const ceiling = names.includes(CEILING) ? samplesOf(CEILING) : null;
  const share = ceiling && (better === 'higher' ? ratioOf(ours, ceiling) : ratioOf(ceiling, ours));
  return { label, unit, better, ours: spreadOf(ours), others, ceilingShare: share?.value ?? null };
}

/** Adds Apache's live heap, because the JVM's resident memory also holds garbage. */
export function footprintMetric(label: string, servers: Lineup, footprints: readonly FootprintResult[]): Metric {
  const resident = serverMetric(label, 'bytes', servers, [footprints], ({ rssBytes, count }) => rssBytes / count);
  const apache = footprints[servers.indexOf(APACHE)];
  if (apache === undefined || apache.heapBytes === null) return resident;
  const heap = { name: LIVE_HEAP, value: spreadOf([apache.heapBytes / apache.count]), comparison: null };
  return { ...resident, others: [...resident.others, heap] };
}

/** @param rounds each has one result per client, with Zoowalk's first */
export function lockMetrics(rounds: readonly (readonly LockResult[])[]): Metric[] {
  const clients = (rounds[0] ?? []).map(({ client }) => LOCK_RECIPES[client] ?? client);
  const lockMetric = (label: string, unit: Unit, value: (result: LockResult) => number): Metric =>
    serverMetric(label, unit, clients, rounds, value);
  // The counts include a few requests outside the handovers, which must not decide a comparison.
  const toTenths = (count: number): number => Math.round(count * 10) / 10;
  return [
    lockMetric('Time for all handovers', 's', ({ seconds }) => seconds),
    lockMetric('Requests per handover', '', ({ requestsPerHandover }) => toTenths(requestsPerHandover)),
    lockMetric('Notifications per handover', '', ({ eventsPerHandover }) => toTenths(eventsPerHandover)),
  ];
}

function compare(ours: Samples, theirs: Samples, better: Better): Comparison {
  const ratio = ratioOf(ours, theirs);
  return { ratio, verdict: verdictOf(ratio, better) };
}
