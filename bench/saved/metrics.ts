/** Summarizes the rounds of a measurement as metrics, each of which compares Zoowalk with the alternatives. */
import type { LoadResult } from '../load/load-plan.js';
import { ratioSpread, type Spread, spreadOf } from '../report/statistics.js';
import type { FootprintResult, LockResult, MeasurementSeries, ServerKind } from '../results.js';

export type Unit = 'ops/s' | 's' | 'ms' | 'MB' | 'bytes' | '';

export interface Metric {
  readonly label: string;
  readonly unit: Unit;
  readonly better: 'higher' | 'lower';
  readonly ours: Spread;
  /** Empty if only Zoowalk was measured. */
  readonly others: readonly Alternative[];
}

export interface Alternative {
  readonly name: string;
  readonly value: Spread;
  /** Null for a figure that gives context but is not comparable with Zoowalk's. */
  readonly comparison: Comparison | null;
}

export interface Comparison {
  /** Zoowalk's value divided by the alternative's, per round. */
  readonly ratio: Spread;
  /** `unclear` if the range of the ratio includes 1, and `unrepeated` if a single round gives no range. */
  readonly verdict: 'ahead' | 'behind' | 'unclear' | 'unrepeated';
}

type Samples = readonly number[];

const LOCK_RECIPES: Readonly<Record<string, string>> = { curator: 'Curator' };

export function loadMetrics(servers: readonly ServerKind[], { rounds }: MeasurementSeries<LoadResult>): Metric[] {
  return [
    serverMetric('Throughput', 'ops/s', servers, rounds, ({ opsPerSecond }) => opsPerSecond),
    serverMetric('p99 latency', 'ms', servers, rounds, ({ p99Us }) => p99Us / 1000),
  ];
}

/** @param rounds each has one result per server, in the order of `servers`, which must include Zoowalk */
export function serverMetric<Result>(
  label: string,
  unit: Unit,
  servers: readonly ServerKind[],
  rounds: readonly (readonly Result[])[],
  value: (result: Result) => number,
): Metric {
  const samplesOf = (server: ServerKind): Samples => column(rounds, servers.indexOf(server)).map(value);
  return metric(label, unit, samplesOf('ours'), servers.includes('apache') ? [['Apache', samplesOf('apache')]] : []);
}

/** Adds Apache's live heap, because the JVM's resident memory also holds garbage. */
export function footprintMetric(
  label: string,
  servers: readonly ServerKind[],
  footprints: readonly FootprintResult[],
): Metric {
  const resident = serverMetric(label, 'bytes', servers, [footprints], ({ rssBytes, count }) => rssBytes / count);
  const apache = footprints[servers.indexOf('apache')];
  if (apache === undefined || apache.heapBytes === null) return resident;
  const heap = { name: 'Apache, live heap', value: spreadOf([apache.heapBytes / apache.count]), comparison: null };
  return { ...resident, others: [...resident.others, heap] };
}

/** @param rounds each has one result per client, with Zoowalk's first */
export function lockMetrics(rounds: readonly (readonly LockResult[])[]): Metric[] {
  const lockMetric = (label: string, unit: Unit, value: (result: LockResult) => number): Metric => {
    const [ours, ...others] = (rounds[0] ?? []).map(
      ({ client }, index) => [LOCK_RECIPES[client] ?? client, column(rounds, index).map(value)] as const,
    );
    return metric(label, unit, ours?.[1] ?? [], others);
  };
  // The counts include a few requests outside the handovers, which must not decide a comparison.
  const toTenths = (count: number): number => Math.round(count * 10) / 10;
  return [
    lockMetric('Time for all handovers', 's', ({ seconds }) => seconds),
    lockMetric('Requests per handover', '', ({ requestsPerHandover }) => toTenths(requestsPerHandover)),
    lockMetric('Notifications per handover', '', ({ eventsPerHandover }) => toTenths(eventsPerHandover)),
  ];
}

function metric(label: string, unit: Unit, ours: Samples, others: readonly (readonly [string, Samples])[]): Metric {
  const better = unit === 'ops/s' ? 'higher' : 'lower';
  return {
    label,
    unit,
    better,
    ours: spreadOf(ours),
    others: others.map(([name, theirs]) => ({
      name,
      value: spreadOf(theirs),
      comparison: compare(ours, theirs, better),
    })),
  };
}

function compare(ours: Samples, theirs: Samples, better: Metric['better']): Comparison {
  const ratio = ratioSpread(ours, theirs);
  if (ours.length === 1) return { ratio, verdict: 'unrepeated' };
  if (ratio.min <= 1 && ratio.max >= 1) return { ratio, verdict: 'unclear' };
  return { ratio, verdict: ratio.min > 1 === (better === 'higher') ? 'ahead' : 'behind' };
}

const column = <Result>(rounds: readonly (readonly Result[])[], index: number): Result[] =>
  rounds.map((round) => round[index] as Result);
