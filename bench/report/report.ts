/** Formats benchmark results as text tables, at most 100 columns wide, with medians and the range of each ratio. */

import { median } from '#runtime/median.js';
import type { LoadResult } from '../load/load-plan.js';
import type {
  BenchResults,
  ClientResult,
  FootprintResult,
  LockResult,
  Machine,
  MeasurementSeries,
  MicroResult,
  ServerKind,
  Settings,
  StorageResult,
  SuccessorsResult,
} from '../results.js';
import { formatTopology, isStandalone } from '../servers/topology.js';
import { ratioSpread, type Spread } from './statistics.js';

/** A load generator that uses more than this fraction of a core may be the bottleneck. */
const BUSY_GENERATOR_CORES = 0.85;

const MIN_NAME_WIDTH = 15;
const startUpColumns = [-15, -7, 8, 16, 10, 30];
const memoryColumns = [-15, -7, 10, 10, 10, 10];
const clientColumns = [-15, -23, 10, 12, 30];
const lockColumns = [-20, -9, 10, 12, 12, 30];
const storageColumns = [-44, 10, 10, 30];
const microColumns = [-36, 10, 8, 10];

export function formatReport(results: BenchResults): string {
  const { machine, settings, servers, loads, startUp, failover, memory, micro, clients, lock, storage, successors } =
    results;
  const lines = [...machineLines(machine)];
  if (loads.length > 0) {
    const { rounds, warmUpSeconds, measuredSeconds } = settings;
    const nameWidth = Math.max(MIN_NAME_WIDTH, ...loads.map(({ name }) => name.length + 1));
    const loadColumns = [-nameWidth, -7, 8, 8, 8, 9, 8, 8, 22];
    lines.push(
      '',
      ...ensembleLines(settings),
      ...(settings.isTls ? ['All clients connect over TLS.'] : []),
      `Medians of ${rounds} rounds of ${measuredSeconds} s, each after a warm-up of ${warmUpSeconds} s.`,
      '',
    );
    lines.push(
      formatRow(['', '', 'ops/s', 'p50 µs', 'p99 µs', 'p99.9 µs', 'server', 'load', ratioTitle(servers)], loadColumns),
    );
    lines.push(formatRow(['', '', '', '', '', '', 'cores', 'cores', ''], loadColumns));
    for (const load of loads) lines.push(...loadRows(servers, load, loadColumns));
    if (loads.some(hasBusyGenerator))
      lines.push('', '! The load generator was close to saturation, so the server may be faster than shown.');
  }
  if (startUp) {
    lines.push('', 'Time from process start to the first session, and resident memory at that point.', '');
    lines.push(formatRow(['', '', 'ms', 'min..max', 'RSS MB', ratioTitle(servers)], startUpColumns));
    const rssBytes = servers.map((_, i) => median(startUp.rounds.map((round) => round[i]?.rssBytes ?? Number.NaN)));
    lines.push(...timeRows(servers, startUp, ({ startUpMs }) => startUpMs, rssBytes));
  }
  if (failover) {
    lines.push('', 'Time from killing the leader to the next acknowledged write.', '');
    lines.push(formatRow(['', '', 'ms', 'min..max', '', ratioTitle(servers)], startUpColumns));
    lines.push(...timeRows(servers, failover, ({ failoverMs }) => failoverMs));
  }
  if (memory.length > 0) {
    lines.push('', 'Memory per idle session and per watch: resident set size and, for Java, live heap.', '');
    lines.push(formatRow(['', '', 'count', 'seconds', 'RSS B', 'heap B'], memoryColumns));
    for (const resource of ['sessions', 'watches'] as const) {
      lines.push(...servers.map((server, i) => memoryRow(i === 0 ? resource : '', server, memory[i]?.[resource])));
    }
  }
  if (clients.length > 0) {
    lines.push('', 'Clients against the same server, by operation and requests in flight. Medians of all rounds.', '');
    lines.push(formatRow(['', '', 'ops/s', 'RSS B/watch', 'ours / this client'], clientColumns));
    for (const load of clients) lines.push(...clientRows(load));
  }
  if (lock) {
    lines.push('', 'Time from the first release until every waiter has held the lock. Medians of all rounds.', '');
    lines.push(formatRow(['', '', '', 'requests', 'watches', ''], lockColumns));
    lines.push(formatRow(['', '', 'seconds', '/handover', '/handover', 'this client / ours'], lockColumns));
    lines.push(...lockRows(lock));
  }
  if (storage) {
    lines.push('', `A server with ${storage.name}. Medians of all rounds.`, '');
    lines.push(formatRow(['', ...servers, ...(servers.length === 1 ? [''] : []), ratioTitle(servers)], storageColumns));
    lines.push(...storageRows(servers, storage));
  }
  if (successors) {
    lines.push('', 'ZooKeeper and its successors. Medians of all rounds.', '', ...successorLines(successors));
  }
  if (micro.length > 0) {
    lines.push('', formatRow(['', 'calls/s', '±', 'ns'], microColumns), ...micro.map(microRow));
  }
  return `${lines.join('\n')}\n`;
}

function ensembleLines({ members, layouts = [{ voters: members, observers: 0 }], isPerRole }: Settings): string[] {
  const [only, ...others] = layouts;
  if (only && others.length === 0 && isStandalone(only)) return [];
  const description =
    others.length > 0
      ? 'The ensemble size follows the workload name; 3+10 means 3 voters and 10 observers.'
      : `Each ensemble has ${only && formatTopology(only)} servers.`;
  if (isPerRole)
    return [description, 'All sessions connect to one member with the named role. Cores are summed over all members.'];
  return [description, 'Sessions are spread over all members. Cores are summed over all members.'];
}

function machineLines(machine: Machine): string[] {
  const java = machine.java === null ? '' : `, Java ${machine.java}, Apache ZooKeeper ${machine.apacheVersion}`;
  const memory = `${(machine.memoryBytes / 2 ** 30).toFixed(1)} GiB`;
  return [
    `${machine.cpu}, ${machine.cores} cores, ${memory}, ${machine.kernel}`,
    `${formatCount(machine.fsyncsPerSecond)} fdatasync/s; Node ${machine.node}${java}`,
  ];
}

function loadRows(
  servers: readonly ServerKind[],
  { name, rounds }: MeasurementSeries<LoadResult>,
  columns: readonly number[],
): string[] {
  const ratio = formatRatioCell(servers, rounds, (result) => result.opsPerSecond);
  return servers.map((server, i) => {
    const results = rounds.map((round) => round[i] as LoadResult);
    const medianOf = (value: (result: LoadResult) => number) => median(results.map(value));
    const generatorCores = medianOf((result) => result.generatorCores);
    return formatRow(
      [
        i === 0 ? name : '',
        server,
        formatCount(medianOf((result) => result.opsPerSecond)),
        formatMicroseconds(medianOf((result) => result.p50Us)),
        formatMicroseconds(medianOf((result) => result.p99Us)),
        formatMicroseconds(medianOf((result) => result.p999Us)),
        medianOf((result) => result.serverCores ?? Number.NaN).toFixed(2),
        `${generatorCores > BUSY_GENERATOR_CORES ? '!' : ''}${generatorCores.toFixed(2)}`,
        i === 0 ? ratio : '',
      ],
      columns,
    );
  });
}

function timeRows<Result>(
  servers: readonly ServerKind[],
  { name, rounds }: MeasurementSeries<Result>,
  timeMs: (result: Result) => number,
  rssBytes: readonly number[] = [],
): string[] {
  const ratio = formatRatioCell(servers, rounds, timeMs);
  return servers.map((server, i) => {
    const times = rounds.map((round) => timeMs(round[i] as Result));
    const spread = `${Math.min(...times).toFixed(0)}..${Math.max(...times).toFixed(0)}`;
    const memory = rssBytes[i] === undefined ? '' : (rssBytes[i] / 1e6).toFixed(0);
    const cells = [i === 0 ? name : '', server, median(times).toFixed(0), spread, memory];
    return formatRow([...cells, i === 0 ? ratio : ''], startUpColumns);
  });
}

function memoryRow(name: string, server: ServerKind, footprint: FootprintResult | undefined): string {
  if (footprint === undefined) return formatRow([name, server], memoryColumns);
  const { count, seconds, rssBytes, heapBytes } = footprint;
  const perItem = (bytes: number | null): string => (bytes === null ? '' : (bytes / count).toFixed(0));
  return formatRow(
    [name, server, String(count), seconds.toFixed(1), perItem(rssBytes), perItem(heapBytes)],
    memoryColumns,
  );
}

function clientRows({ name, rounds }: MeasurementSeries<ClientResult>): string[] {
  return (rounds[0] ?? []).map(({ client }, i) => {
    const results = rounds.map((round) => round[i] as ClientResult);
    const throughputs = results.map(({ operationsPerSecond }) => operationsPerSecond);
    const ours = rounds.map((round) => round[0]?.operationsPerSecond ?? Number.NaN);
    const bytes = results.flatMap(({ bytesPerWatch }) => bytesPerWatch ?? []);
    const memory = bytes.length === 0 ? '' : median(bytes).toFixed(0);
    const ratio = i === 0 ? '' : formatSpread(ratioSpread(ours, throughputs));
    return formatRow([i === 0 ? name : '', client, formatCount(median(throughputs)), memory, ratio], clientColumns);
  });
}

function lockRows({ name, rounds }: MeasurementSeries<LockResult>): string[] {
  return (rounds[0] ?? []).map(({ client }, i) => {
    const results = rounds.map((round) => round[i] as LockResult);
    const medianOf = (value: (result: LockResult) => number) => median(results.map(value));
    const [seconds, ours] = [i, 0].map((at) => rounds.map((round) => round[at]?.seconds ?? Number.NaN));
    return formatRow(
      [
        i === 0 ? name : '',
        client,
        medianOf((result) => result.seconds).toFixed(2),
        medianOf((result) => result.requestsPerHandover).toFixed(1),
        medianOf((result) => result.eventsPerHandover).toFixed(1),
        i === 0 ? '' : formatSpread(ratioSpread(seconds as number[], ours as number[])),
      ],
      lockColumns,
    );
  });
}

/** One row per metric and one column per server. */
function storageRows(servers: readonly ServerKind[], { rounds }: MeasurementSeries<StorageResult>): string[] {
  const metricRow = (name: string, value: (result: StorageResult) => number | undefined): string => {
    const values = servers.map((_, i) => rounds.map((round) => value(round[i] as StorageResult) ?? Number.NaN));
    const cells = values.map((samples) => (samples.some(Number.isNaN) ? '' : formatThreeDigits(median(samples))));
    const ratio = cells.includes('') ? '' : formatRatioCell(servers, rounds, (result) => value(result) ?? Number.NaN);
    return formatRow([name, ...cells, ...(servers.length === 1 ? [''] : []), ratio], storageColumns);
  };
  const tools = Object.keys(rounds[0]?.[0]?.tools ?? {});
  return [
    metricRow('startup, s', ({ startSeconds }) => startSeconds),
    metricRow('startup, CPU s', ({ startCpuSeconds }) => startCpuSeconds),
    metricRow('RSS after startup, MB', ({ startRssBytes }) => startRssBytes / 1e6),
    metricRow('RSS after writes, MB', ({ loadedRssBytes }) => loadedRssBytes / 1e6),
    metricRow('set 10:16, 1000 ops/s', ({ quiet }) => quiet.opsPerSecond / 1000),
    metricRow('set 10:16 during snapshots, 1000 ops/s', ({ duringSnapshots }) => duringSnapshots.opsPerSecond / 1000),
    metricRow('max latency, ms', ({ quiet }) => quiet.maxUs / 1000),
    metricRow('max latency during snapshots, ms', ({ duringSnapshots }) => duringSnapshots.maxUs / 1000),
    ...tools.flatMap((tool) => [
      metricRow(`${tool}, s`, (result) => result.tools[tool]?.seconds),
      metricRow(`${tool}, CPU s`, (result) => result.tools[tool]?.cpuSeconds),
    ]),
  ];
}

/** Formats a Markdown table, as shown in chapter 33. */
function successorLines({ titles, figures }: SuccessorsResult): string[] {
  const tableRow = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  const rows = figures.map(({ name, rounds }) => {
    const values = titles.map((_, i) => median(rounds.map((round) => round[i] ?? Number.NaN)));
    return tableRow([name, ...values.map(formatValue)]);
  });
  return [tableRow(['Measurement', ...titles]), tableRow(['---', ...titles.map(() => '---')]), ...rows];
}

/** Three significant digits: `0.523`, `4,540`. */
function formatValue(value: number): string {
  return value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
}

function microRow({ name, callsPerSecond, marginPercent }: MicroResult): string {
  const nanoseconds = formatThreeDigits(1e9 / callsPerSecond);
  return formatRow([name, formatCount(callsPerSecond), `${marginPercent.toFixed(1)}%`, nanoseconds], microColumns);
}

function ratioTitle(servers: readonly ServerKind[]): string {
  return servers.length === 2 ? `${servers[0]} / ${servers[1]}` : '';
}

function formatRatioCell<Result>(
  servers: readonly ServerKind[],
  rounds: readonly (readonly Result[])[],
  value: (result: Result) => number,
): string {
  if (servers.length !== 2) return '';
  const [first, second] = [0, 1].map((server) => rounds.map((round) => value(round[server] as Result)));
  return formatSpread(ratioSpread(first as number[], second as number[]));
}

function formatSpread({ median, min, max }: Spread): string {
  return `${formatRatio(median)} (${formatRatio(min)}..${formatRatio(max)})`;
}

const formatRatio = (ratio: number): string => (ratio < 10 ? ratio.toFixed(2) : ratio.toFixed(1));

export function hasBusyGenerator({ rounds }: MeasurementSeries<LoadResult>): boolean {
  const perServer = (rounds[0] ?? []).map((_, i) =>
    median(rounds.map((round) => (round[i] as LoadResult).generatorCores)),
  );
  return perServer.some((cores) => cores > BUSY_GENERATOR_CORES);
}

/** Three significant digits: `842`, `8.42k`, `84.2k`, `842k`, `1.35M`. */
export function formatCount(value: number): string {
  if (value < 999.5) return value.toFixed(0);
  if (value < 999_500) return `${formatThreeDigits(value / 1e3)}k`;
  return `${formatThreeDigits(value / 1e6)}M`;
}

function formatThreeDigits(value: number): string {
  return value.toFixed(value < 9.995 ? 2 : value < 99.95 ? 1 : 0);
}

const formatMicroseconds = (us: number): string => us.toFixed(us < 99.95 ? 1 : 0);

/** @param widths a negative width left-aligns the column */
function formatRow(cells: readonly string[], widths: readonly number[]): string {
  const padded = cells.map((cell, i) => {
    const width = widths[i] as number;
    return width < 0 ? cell.padEnd(-width) : cell.padStart(width);
  });
  return padded.join('').trimEnd();
}
