/** Formats benchmark results as text tables, with the statistic of `statistics.ts`. */

import { median } from '#runtime/median.js';
import type { Row } from '#runtime/table.js';
import type {
  BenchResults,
  ClientResult,
  FailoverResult,
  FanOutResult,
  LockResult,
  Machine,
  MeasurementSeries,
  MemoryResult,
  MicroResult,
  RestartResult,
  Settings,
  StartUpResult,
  StorageResult,
  SuccessorsResult,
  Variant,
} from '../results.js';
import { loadLines } from './load-tables.js';
import { geometricMean, ratioOf } from './statistics.js';
import {
  column,
  formatCount,
  formatRatioCell,
  formatRatioTable,
  formatThreeDigits,
  ONE_LABEL,
  ratioCell,
  ratioTitle,
  TWO_LABELS,
} from './table.js';

type Servers = readonly string[];

const RATIO_NOTE = [
  'A ratio comes with its 99% confidence interval. It shows a difference only if',
  'all of that interval is more than 5% from 1. More --rounds narrow the interval.',
];

export function formatReport(results: BenchResults): string {
  const { loads, startUp, restart, failover, memory, micro, clients, lock, storage, successors, fanOut } = results;
  const servers = results.servers.filter((server) => server !== 'ceiling');
  const sections = [
    [...machineLines(results.machine), ...results.variants.map(variantLine)],
    loads.length > 0 && loadLines(results),
    ...fanOut.map((series) => fanOutLines(results.servers, series)),
    startUp && startUpLines(servers, startUp),
    restart && restartLines(servers, restart),
    failover && failoverLines(servers, failover, results.settings),
    memory.length > 0 && memoryLines(servers, memory),
    clients.length > 0 && clientLines(clients),
    lock && lockLines(lock),
    storage && storageLines(servers, storage),
    successors && ['ZooKeeper and its successors. Medians of all rounds.', '', ...successorLines(successors)],
    micro.length > 0 && formatRatioTable([['', 'calls/s', '±', 'ns'], ...micro.map(microRow)], ONE_LABEL),
    (results.servers.length > 1 || clients.length > 0 || Boolean(lock)) && RATIO_NOTE,
    isCeilingLeftOut(results) && [
      'The ceiling server is left out where it does not apply: it runs only fanout',
      'and standalone workloads with small values and without TLS.',
    ],
  ];
  return `${sections.flatMap((lines) => (lines ? lines.join('\n') : [])).join('\n\n')}\n`;
}

function machineLines(machine: Machine): string[] {
  const java = machine.java === null ? '' : `, Java ${machine.java}, Apache ZooKeeper ${machine.apacheVersion}`;
  const memory = `${(machine.memoryBytes / 2 ** 30).toFixed(1)} GiB`;
  return [
    `${machine.cpu}, ${machine.cores} cores, ${memory}, ${machine.kernel}`,
    `${formatCount(machine.fsyncsPerSecond)} fdatasync/s; Node ${machine.node}${java}`,
  ];
}

function variantLine({ name, commit, node }: Variant): string {
  return `${name} is ${commit === null ? `this checkout on Node ${node}` : `Zoowalk at commit ${commit}`}`;
}

function isCeilingLeftOut(results: BenchResults): boolean {
  const { servers, loads, startUp, restart, failover, memory, clients, lock, storage, successors } = results;
  return (
    servers.includes('ceiling') &&
    (loads.some(({ rounds }) => rounds[0]?.length !== servers.length) ||
      [startUp, restart, failover, lock, storage, successors, ...memory, ...clients].some(Boolean))
  );
}

function fanOutLines(servers: Servers, { name, rounds }: MeasurementSeries<FanOutResult>): string[] {
  return [
    `Time from sending a write until the last of ${name} is notified.`,
    '',
    ...spreadTable(servers, rounds, [['fan-out, ms', ({ lastNotifiedMs }) => lastNotifiedMs]]),
  ];
}

function startUpLines(servers: Servers, { rounds }: MeasurementSeries<StartUpResult>): string[] {
  return [
    'Time from process start to the first session, and resident memory at that point.',
    '',
    ...spreadTable(servers, rounds, [
      ['startup, ms', ({ startUpMs }) => startUpMs],
      ['RSS, MB', ({ rssBytes }) => (rssBytes ?? Number.NaN) / 1e6],
    ]),
  ];
}

function restartLines(servers: Servers, { name, rounds }: MeasurementSeries<RestartResult>): string[] {
  return [
    `A server with ${name} is killed under write load and restarted.`,
    'It had all nodes and the last acknowledged writes afterward.',
    '',
    ...spreadTable(servers, rounds, [
      ['first session, s', ({ restartSeconds }) => restartSeconds],
      ['creates, 1000 ops/s', ({ creates }) => creates.opsPerSecond / 1000],
      ['longest create, ms', ({ creates }) => creates.maxUs / 1000],
      ['updates, 1000 ops/s', ({ updates }) => updates.opsPerSecond / 1000],
      ['longest update, ms', ({ updates }) => updates.maxUs / 1000],
      ['1000s of updates', ({ updates }) => updates.operations / 1000],
    ]),
  ];
}

function failoverLines(
  servers: Servers,
  { rounds }: MeasurementSeries<FailoverResult>,
  { failover }: Settings,
): string[] {
  const timedOut = servers.filter((_, i) => column(rounds, i).some(({ isTimedOut }) => isTimedOut));
  return [
    failover.fault === 'one-way'
      ? 'Time without writes when the leader can send but not receive.'
      : 'Time from killing the leader to the next acknowledged write.',
    ...(failover ? [`tickTime is ${failover.tickTimeMs} ms and syncLimit is ${failover.syncLimit} ticks.`] : []),
    '',
    ...spreadTable(servers, rounds, [['failover, ms', ({ failoverMs }) => failoverMs]]),
    ...timedOut.map((server) => `${server} did not recover in every round, so its times are lower bounds.`),
  ];
}

/** One row per metric and server. */
function spreadTable<Result>(
  servers: Servers,
  rounds: readonly (readonly Result[])[],
  metrics: readonly (readonly [string, (result: Result) => number])[],
): string[] {
  const rows = metrics.flatMap(([name, value]) =>
    servers.map((server, i): Row => {
      const values = column(rounds, i).map(value);
      const range = [Math.min(...values), Math.max(...values)].map(formatThreeDigits).join('..');
      return [
        i === 0 ? name : '',
        server,
        formatThreeDigits(geometricMean(values)),
        range,
        ratioCell(rounds, i, value),
      ];
    }),
  );
  return formatRatioTable([['', '', 'mean', 'min..max', ratioTitle(servers)], ...rows], TWO_LABELS);
}

function memoryLines(servers: Servers, memory: readonly MemoryResult[]): string[] {
  const rows = (['sessions', 'watches'] as const).flatMap((resource) =>
    memory.map((result, i): Row => {
      const { count, seconds, rssBytes, heapBytes } = result[resource];
      const perItem = (bytes: number | null): string => (bytes === null ? '' : (bytes / count).toFixed(0));
      const cells = [String(count), seconds.toFixed(1), perItem(rssBytes), perItem(heapBytes)];
      return [i === 0 ? resource : '', servers[i] as string, ...cells];
    }),
  );
  return [
    'Memory per idle session and per watch: resident set and, for Java, live heap.',
    '',
    ...formatRatioTable([['', '', 'count', 'seconds', 'RSS B', 'heap B'], ...rows], TWO_LABELS),
  ];
}

function clientLines(clients: readonly MeasurementSeries<ClientResult>[]): string[] {
  const rows = clients.flatMap(({ name, rounds }) =>
    (rounds[0] ?? []).map(({ client }, i): Row => {
      const results = column(rounds, i);
      const bytes = results.flatMap(({ bytesPerWatch }) => bytesPerWatch ?? []);
      return [
        i === 0 ? name : '',
        client,
        formatCount(geometricMean(results.map(({ operationsPerSecond }) => operationsPerSecond))),
        bytes.length === 0 ? '' : median(bytes).toFixed(0),
        ratioCell(rounds, i, ({ operationsPerSecond }) => operationsPerSecond),
      ];
    }),
  );
  return [
    'Clients on one server, by operation and requests in flight. Geometric means.',
    '',
    ...formatRatioTable([['', '', 'ops/s', 'RSS B/watch', 'ours / this client'], ...rows], TWO_LABELS),
  ];
}

function lockLines({ name, rounds }: MeasurementSeries<LockResult>): string[] {
  const secondsOf = (index: number): number[] => column(rounds, index).map(({ seconds }) => seconds);
  const rows = (rounds[0] ?? []).map(({ client }, i): Row => {
    const meanOf = (value: (result: LockResult) => number): number => geometricMean(column(rounds, i).map(value));
    return [
      i === 0 ? name : '',
      client,
      meanOf((result) => result.seconds).toFixed(2),
      meanOf((result) => result.requestsPerHandover).toFixed(1),
      meanOf((result) => result.eventsPerHandover).toFixed(1),
      i === 0 ? '' : formatRatioCell(ratioOf(secondsOf(i), secondsOf(0))),
    ];
  });
  const header = [
    ['', '', '', 'requests', 'watches'],
    ['', '', 'seconds', '/handover', '/handover', 'this client / ours'],
  ];
  return [
    'Time from the first release until all waiters have held the lock.',
    '',
    ...formatRatioTable([...header, ...rows], TWO_LABELS),
  ];
}

/** One row per metric and one column per server. */
function storageLines(servers: Servers, { name, rounds }: MeasurementSeries<StorageResult>): string[] {
  const metricRow = (name: string, read: (result: StorageResult) => number | undefined): Row => {
    const value = (result: StorageResult): number => read(result) ?? Number.NaN;
    const values = servers.map((_, i) => column(rounds, i).map(value));
    const cells = values.map((samples) =>
      samples.some(Number.isNaN) ? '' : formatThreeDigits(geometricMean(samples)),
    );
    return [name, ...cells, ...cells.map((cell, i) => (cell === '' ? '' : ratioCell(rounds, i, value)))];
  };
  const tools = Object.keys(rounds[0]?.[0]?.tools ?? {});
  const rows = [
    ['', ...servers, ...servers.map((server, i) => (i === 0 ? '' : `${servers[0]} / ${server}`))],
    metricRow('start on prepared files, s', ({ startSeconds }) => startSeconds),
    metricRow('start on prepared files, CPU s', ({ startCpuSeconds }) => startCpuSeconds),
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
  return [`A server with ${name}. Geometric means of all rounds.`, '', ...formatRatioTable(rows, ONE_LABEL)];
}

/** Formats a Markdown table, as shown in chapter 33. */
export function successorLines({ titles, figures }: SuccessorsResult): string[] {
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

function microRow({ name, callsPerSecond, marginPercent }: MicroResult): Row {
  return [name, formatCount(callsPerSecond), `${marginPercent.toFixed(1)}%`, formatThreeDigits(1e9 / callsPerSecond)];
}
