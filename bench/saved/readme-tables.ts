/** Generates the result tables of README.md, each between `<!-- results: NAME -->` and `<!-- end of results -->`. */
import { formatTopology, isStandalone } from '../servers/topology.js';
import { groupBy, type Measurement } from './current-results.js';
import { describeRun, formatComparison, formatValue } from './format.js';
import { type Alternative, LIVE_HEAP, type Metric } from './metrics.js';

const BLOCK = /(<!-- results: (\w+) -->)[\s\S]*?(<!-- end of results -->)/g;
const NO_RESULTS = 'No result has been saved.';
const NOT_MEASURED = 'not measured';

export function updateResultTables(markdown: string, current: readonly Measurement[]): string {
  return markdown.replace(BLOCK, (_, start: string, name: string, end: string) => {
    const measurements = current.filter((measurement) => blockOf(measurement) === name);
    const runs = groupBy(measurements, ({ run }) => run.startedAt);
    const tables = runs.flatMap((ofRun) => [
      describeRun(ofRun[0].run),
      tableOf(ofRun),
      ...ofRun.flatMap((measurement) => measurement.notes.map((note) => `${titleOf(measurement)}: ${note}`)),
    ]);
    return [start, ...(tables.length > 0 ? tables : [NO_RESULTS]), end].join('\n\n');
  });
}

function blockOf({ kind, variantKind, setup }: Measurement): string {
  if (variantKind !== null) return variantKind;
  if (setup === null) return kind;
  if (setup.rate !== null) return 'rate';
  if (setup.isTls) return 'tls';
  if (setup.role !== null) return 'roles';
  return isStandalone(setup.topology) ? 'standalone' : 'ensemble';
}

function tableOf(measurements: readonly [Measurement, ...Measurement[]]): string {
  const [{ variantKind, setup }] = measurements;
  if (variantKind !== null) return variantTable(measurements);
  if (setup === null) return metricTable(measurements);
  return setup.rate === null ? loadTable(measurements) : rateTable(measurements);
}

function titleOf({ name, setup }: Measurement): string {
  if (setup === null) return name;
  const { topology, role, rate, isTls } = setup;
  const size = isStandalone(topology) ? null : `${formatTopology(topology)} servers`;
  const pace = rate && `${rate.toLocaleString('en-US')} requests/s`;
  return [`\`${name}\``, size, role, isTls && 'TLS', pace].filter(Boolean).join(', ');
}

/** One row per server, and one column per metric. */
function rateTable(measurements: readonly [Measurement, ...Measurement[]]): string {
  const rows = measurements.flatMap((measurement) => {
    const { metrics } = measurement;
    const others = (metrics[0]?.others ?? []).map(({ name }, i) => [
      name,
      ...metrics.map((metric) => valueCells(metric, metric.others[i])[1]),
    ]);
    const ours = ['Zoowalk', ...metrics.map(({ ours, unit }) => formatValue(ours.median, unit))];
    return [ours, ...others].map((cells) => [titleOf(measurement), ...cells]);
  });
  return formatTable(['Workload and load', 'Server', ...measurements[0].metrics.map(({ label }) => label)], rows);
}

/** One row per metric, and two columns per alternative. */
function variantTable(measurements: readonly [Measurement, ...Measurement[]]): string {
  const names = (measurements[0].metrics[0]?.others ?? []).map(({ name }) => name).filter((name) => name !== LIVE_HEAP);
  const rows = measurements.flatMap((measurement) =>
    measurement.metrics.map((metric) => [
      titleOf(measurement),
      metric.label,
      formatValue(metric.ours.median, metric.unit),
      ...names.flatMap((_, i) => valueCells(metric, metric.others[i]).slice(1)),
    ]),
  );
  return formatTable(
    ['Scenario', 'Measurement', 'Zoowalk', ...names.flatMap((name) => [name, `Ratio to ${name}`])],
    rows,
  );
}

function loadTable(measurements: readonly Measurement[]): string {
  const header = ['Workload and load', 'Zoowalk', 'Apache', 'Ratio', 'Zoowalk, p99', 'Apache, p99', 'Ratio, p99'];
  const rows = measurements.map((measurement) => [
    titleOf(measurement),
    ...measurement.metrics.flatMap((metric) => valueCells(metric, metric.others[0])),
  ]);
  return formatTable(header, rows);
}

function metricTable(measurements: readonly Measurement[]): string {
  const rows = measurements.flatMap(({ name, metrics }) =>
    metrics.flatMap((metric) =>
      (metric.others.length > 0 ? metric.others : [undefined]).map((other) => {
        const [ours, theirs, ratio] = valueCells(metric, other);
        return [name, metric.label, ours, other ? `${other.name}: ${theirs}` : theirs, ratio];
      }),
    ),
  );
  return formatTable(['Scenario', 'Measurement', 'Zoowalk', 'Compared with', 'Ratio'], rows);
}

function valueCells({ ours, unit }: Metric, other: Alternative | undefined): [string, string, string] {
  return [
    formatValue(ours.median, unit),
    other ? formatValue(other.value.median, unit) : NOT_MEASURED,
    other?.comparison ? formatComparison(other.comparison) : 'not computed',
  ];
}

const formatTable = (header: readonly string[], rows: readonly (readonly string[])[]): string =>
  [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
