/** The report's tables for workloads: throughput in a closed loop, and latency percentiles in an open loop. */
import type { Row } from '#runtime/table.js';
import { isCompiling, isSustained, type LoadResult } from '../load/load-plan.js';
import type { BenchResults, MeasurementSeries, Settings } from '../results.js';
import { formatTopology, isStandalone } from '../servers/topology.js';
import { geometricMean } from './statistics.js';
import { column, formatCount, formatRatioTable, formatThreeDigits, ONE_LABEL, ratioCell, ratioTitle } from './table.js';

/** A load generator that uses more than this fraction of a core may be the bottleneck. */
const BUSY_GENERATOR_CORES = 0.85;

/** The latency columns of an open loop, each with its value in µs. */
export const PERCENTILES: readonly (readonly [string, (result: LoadResult) => number])[] = [
  ['p50', ({ p50Us }) => p50Us],
  ['p90', ({ p90Us }) => p90Us],
  ['p99', ({ p99Us }) => p99Us],
  ['p99.9', ({ p999Us }) => p999Us],
  ['max', ({ maxUs }) => maxUs],
];

export function loadLines(results: BenchResults): string[] {
  const { settings, loads } = results;
  const { warmUpSeconds, measuredSeconds, rate } = settings;
  const warming = loads.filter(hasColdJvm).map(({ name }) => `  ${name}`);
  return [
    ...ensembleLines(settings),
    ...(settings.isTls ? ['All clients connect over TLS.'] : []),
    `Geometric means. Rounds: ${loads.at(-1)?.rounds.length}, each of ${measuredSeconds} s with a warm-up of ${warmUpSeconds} s.`,
    ...(rate === undefined ? closedLoopLines(results) : openLoopLines(results, rate)),
    ...(loads.some(hasBusyGenerator)
      ? ['', '! The load generator was nearly saturated; the server may be faster than shown.']
      : []),
    ...(warming.length > 0
      ? ['', 'The JVM was still compiling during these loads; raise --first-warm-up.', ...warming]
      : []),
  ];
}

export function hasColdJvm({ rounds }: MeasurementSeries<LoadResult>): boolean {
  const coldRounds = rounds.flat().filter((each) => isCompiling(each.compilerCores ?? 0, each.serverCores ?? 0));
  return coldRounds.length > rounds.length / 2;
}

export function hasBusyGenerator({ rounds }: MeasurementSeries<LoadResult>): boolean {
  return (rounds[0] ?? []).some(
    (_, i) => geometricMean(column(rounds, i).map(({ generatorCores }) => generatorCores)) > BUSY_GENERATOR_CORES,
  );
}

function closedLoopLines({ servers, loads }: BenchResults): string[] {
  const rows = loads.flatMap(({ name, rounds }) => [
    [name],
    ...servers.slice(0, rounds[0]?.length).map((server, i): Row => {
      const meanOf = (value: (result: LoadResult) => number): number => geometricMean(column(rounds, i).map(value));
      const generatorCores = meanOf((result) => result.generatorCores);
      return [
        `  ${server}`,
        formatCount(meanOf((result) => result.opsPerSecond)),
        formatMicroseconds(meanOf((result) => result.p50Us)),
        formatMicroseconds(meanOf((result) => result.p99Us)),
        formatMicroseconds(meanOf((result) => result.p999Us)),
        meanOf((result) => result.serverCores ?? Number.NaN).toFixed(2),
        `${generatorCores > BUSY_GENERATOR_CORES ? '!' : ''}${generatorCores.toFixed(2)}`,
        ratioCell(rounds, i, (result) => result.opsPerSecond),
      ];
    }),
  ]);
  const header = [
    ['', '', 'p50', 'p99', 'p99.9', 'server', 'load'],
    ['', 'ops/s', 'µs', 'µs', 'µs', 'cores', 'cores', ratioTitle(servers)],
  ];
  return ['', ...formatRatioTable([...header, ...rows], ONE_LABEL)];
}

function openLoopLines({ servers, loads }: BenchResults, rate: number): string[] {
  const rows = loads.flatMap(({ name, rounds }) => [
    [name],
    ...servers.slice(0, rounds[0]?.length).map((server, i): Row => {
      const results = column(rounds, i);
      const mark = results.every((result) => isSustained(result, rate)) ? '' : '*';
      return [
        `  ${server}`,
        `${mark}${formatCount(geometricMean(results.map(({ opsPerSecond }) => opsPerSecond)))}`,
        ...PERCENTILES.map(([, valueUs]) => formatThreeDigits(geometricMean(results.map(valueUs)) / 1000)),
        ratioCell(rounds, i, ({ p99Us }) => p99Us),
      ];
    }),
  ]);
  const header = [
    '',
    'ops/s',
    ...PERCENTILES.map(([title]) => title),
    servers.length > 1 ? `p99 ${ratioTitle(servers)}` : '',
  ];
  const isAllSustained = loads.every(({ rounds }) => rounds.flat().every((result) => isSustained(result, rate)));
  return [
    `Open loop at ${rate} requests/s. Latency is in ms, from when a request was due.`,
    '',
    ...formatRatioTable([header, ...rows], ONE_LABEL),
    ...(isAllSustained
      ? []
      : [
          '',
          '* The rate was not sustained in at least one round. Latency then includes a',
          '  backlog, which grows with the length of the run.',
        ]),
  ];
}

function ensembleLines({ layouts, isPerRole }: Settings): string[] {
  const [only, ...others] = layouts;
  if (only && others.length === 0 && isStandalone(only)) return [];
  return [
    others.length > 0
      ? 'The ensemble size follows the workload; 3+10 means 3 voters and 10 observers.'
      : `Each ensemble has ${only && formatTopology(only)} servers.`,
    isPerRole
      ? 'All sessions connect to one member with the named role.'
      : 'Sessions are spread over all members, unless a load names a role.',
    'Cores are summed over all members.',
  ];
}

const formatMicroseconds = (us: number): string => us.toFixed(us < 99.95 ? 1 : 0);
