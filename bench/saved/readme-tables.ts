/** Formats the result tables of bench/README.md, one per section. */
import { formatRatio, isLevel } from '../report/statistics.js';
import { formatTopology, isStandalone } from '../servers/topology.js';
import { formatShare, formatValue } from './format.js';
import type { Measurement } from './measurements.js';
import { CEILING, type Comparison, type Metric } from './metrics.js';

type Measurements = readonly [Measurement, ...Measurement[]];
/** Cells by the titles of their columns. */
type Row = Record<string, string>;

const LOAD = 'Workload and load';
const BUSY_NOTE =
  '† The fastest server nearly saturated the load generator. If that is the ceiling, the share is too high.';

const SECTIONS: Readonly<Record<Measurement['kind'], string>> = {
  load: 'standalone-throughput',
  fanout: 'watch-fan-out',
  failover: 'failover',
  startup: 'startup',
  restart: 'restart-after-a-crash',
  memory: 'memory-per-session-and-per-watch',
  lock: 'lock-contention',
};

/** The anchor of the section's heading, which is also the name of its generated block. */
export function sectionOf({ kind, setup }: Measurement): string {
  if (setup?.rate) return 'latency-at-a-fixed-rate';
  if (setup?.isTls) return 'tls';
  if (setup?.role) return 'one-sequential-writer';
  return setup && !isStandalone(setup.topology) ? 'ensemble-throughput' : SECTIONS[kind];
}

export function titleOf({ name, setup }: Measurement): string {
  if (setup === null) return name;
  const { topology, role, rate, isTls } = setup;
  const size = isStandalone(topology) ? null : `${formatTopology(topology)} servers`;
  const pace = rate && `${rate.toLocaleString('en-US')} requests/s`;
  return [`\`${name}\``, size, role, isTls && 'TLS', pace].filter(Boolean).join(', ');
}

export function formatSection(measurements: Measurements): string {
  const [{ setup }] = measurements;
  const rows = measurements.flatMap(setup === null ? metricRows : setup.rate === null ? loadRows : rateRows);
  const header = [...new Set(rows.flatMap(Object.keys))];
  return [
    formatMarkdownTable(
      header,
      rows.map((row) => header.map((title) => row[title] ?? 'not measured')),
    ),
    ...(measurements.some(({ setup }) => setup?.isGeneratorBusy) ? [BUSY_NOTE] : []),
    ...formatNotes(measurements),
  ].join('\n\n');
}

/** Each note appears once, after the rows that it applies to. */
function formatNotes(measurements: Measurements): string[] {
  return [...new Set(measurements.flatMap(({ notes }) => notes))].map((note) => {
    const titles = measurements.filter(({ notes }) => notes.includes(note)).map(titleOf);
    return `${titles.length === measurements.length ? 'All rows' : titles.join('; ')}: ${note}`;
  });
}

export const formatMarkdownTable = (header: readonly string[], rows: readonly (readonly string[])[]): string =>
  [
    `| ${header.join(' | ')} |`,
    `|${'---|'.repeat(header.length)}`,
    ...rows.map((cells) => `| ${cells.join(' | ')} |`),
  ].join('\n');

/** `1.80 (1.42 to 2.36)`, or `level (0.85 to 1.46)`, because the value of such a ratio is noise. */
export function formatComparison({ ratio, verdict }: Comparison): string {
  const text = formatRatio(ratio);
  return isLevel(verdict) && ratio.interval !== null ? text.replace(/^\S+/, 'level') : text;
}

const markedTitleOf = (measurement: Measurement): string =>
  `${titleOf(measurement)}${measurement.setup?.isGeneratorBusy ? '†' : ''}`;

/** The units are in the header, and the ceiling appears only as a share, because the table is wide. */
function loadRows(measurement: Measurement): Row[] {
  const row: Row = { [LOAD]: markedTitleOf(measurement) };
  for (const { unit, ours, others, ceilingShare } of measurement.metrics) {
    const [quantity, ratio] = unit === 'ops/s' ? [unit, 'Ratio'] : [`p99 ${unit}`, 'Ratio, p99'];
    row[`Zoowalk, ${quantity}`] = formatValue(ours.mean, '');
    for (const { name, value, comparison } of others) {
      if (name !== CEILING) row[`${name}, ${quantity}`] = formatValue(value.mean, '');
      if (comparison) row[ratio] = formatComparison(comparison);
    }
    if (ceilingShare !== null) row['Share of ceiling'] = formatShare(ceilingShare);
  }
  return [row];
}

/** One row per server, and one column per percentile. */
function rateRows(measurement: Measurement): Row[] {
  const latencies = measurement.metrics.filter(({ unit }) => unit === 'ms');
  const rowOf = (server: string, meanOf: (metric: Metric) => number): Row => ({
    [LOAD]: markedTitleOf(measurement),
    Server: server,
    ...Object.fromEntries(latencies.map((metric) => [metric.label, formatValue(meanOf(metric), metric.unit)])),
  });
  return [
    rowOf('Zoowalk', ({ ours }) => ours.mean),
    ...(latencies[0]?.others ?? []).map(({ name }, i) =>
      rowOf(name, ({ others }) => others[i]?.value.mean ?? Number.NaN),
    ),
  ];
}

function metricRows({ name: scenario, metrics }: Measurement): Row[] {
  return metrics.map(({ label, unit, ours, others, ceilingShare }) => {
    const row: Row = { Scenario: scenario, Measurement: label, Zoowalk: formatValue(ours.mean, unit) };
    for (const { name, value, comparison } of others) {
      row[name] = formatValue(value.mean, unit);
      if (comparison) row[`Ratio to ${name}`] = formatComparison(comparison);
    }
    if (ceilingShare !== null) row['Share of ceiling'] = formatShare(ceilingShare);
    return row;
  });
}
