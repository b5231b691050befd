/** Generates the result tables of README.md, each between `<!-- results: NAME -->` and `<!-- end of results -->`. */
import { formatTopology, isStandalone } from '../servers/topology.js';
import { groupBy, type Measurement } from './current-results.js';
import { describeRun, formatComparison, formatValue } from './format.js';
import type { Alternative, Metric } from './metrics.js';

const BLOCK = /(<!-- results: (\w+) -->)[\s\S]*?(<!-- end of results -->)/g;
const NOT_MEASURED = 'not measured';

export function updateResultTables(markdown: string, current: readonly Measurement[]): string {
  return markdown.replace(BLOCK, (_, start: string, name: string, end: string) => {
    const measurements = current.filter((measurement) => blockOf(measurement) === name);
    const runs = groupBy(measurements, ({ run }) => run.startedAt);
    const tables = runs.flatMap((ofRun) => [
      describeRun(ofRun[0].run),
      (ofRun[0].setup ? loadTable : metricTable)(ofRun),
    ]);
    return [start, ...tables, end].join('\n\n');
  });
}

function blockOf({ kind, setup }: Measurement): string {
  if (setup === null) return kind;
  if (setup.isTls) return 'tls';
  if (setup.role !== null) return 'roles';
  return isStandalone(setup.topology) ? 'standalone' : 'ensemble';
}

function loadTable(measurements: readonly Measurement[]): string {
  const header = ['Workload and load', 'Zoowalk', 'Apache', 'Ratio', 'Zoowalk, p99', 'Apache, p99', 'Ratio, p99'];
  const rows = measurements.map(({ name, setup, metrics }) => {
    const size = setup === null || isStandalone(setup.topology) ? null : `${formatTopology(setup.topology)} servers`;
    const title = [`\`${name}\``, size, setup?.role].filter(Boolean).join(', ');
    return [title, ...metrics.flatMap((metric) => valueCells(metric, metric.others[0]))];
  });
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
