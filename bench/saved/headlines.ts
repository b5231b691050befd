/** The figures in the project's README.md: a few headline results, and every result in which Zoowalk is slower. */
import type { PageRun } from '../results.js';
import { formatMachine, formatRatioRange, formatValue, TRIAL_NOTE } from './format.js';
import { type Measurement, measurementsOf } from './measurements.js';
import { APACHE, type Metric } from './metrics.js';
import { formatMarkdownTable, sectionOf, titleOf } from './readme-tables.js';

/** The ID of a measurement, and a title for its first metric. */
const HEADLINES: readonly (readonly [RegExp, (name: string) => string])[] = [
  [/^get-10-16$/, () => 'Pipelined reads on one server'],
  [/^set-10-16$/, () => 'Pipelined writes on one server'],
  [/^set-10-16-on-3$/, () => 'Pipelined writes on three servers'],
  [/^failover-on-3$/, () => 'Time without writes after the leader is killed'],
  [/^restart-/, (name) => `Restart after a crash, with ${name}`],
];

export function formatHeadlines(run: PageRun): string {
  const measurements = measurementsOf(run);
  const rows = HEADLINES.map(([pattern, title]) => {
    const measurement = measurements.find(({ id }) => pattern.test(id));
    const metric = measurement?.metrics[0];
    const apache = metric?.others.find(({ name }) => name === APACHE);
    if (!measurement || !metric || !apache) throw new Error(`the run has no comparison for ${pattern}`);
    const values = [metric.ours, apache.value].map(({ median }) => formatValue(median, metric.unit));
    return [linkTo(measurement, title(measurement.name)), ...values];
  });
  const table = formatMarkdownTable(['Measurement', 'Zoowalk', APACHE], rows);
  return `Measured on ${formatMachine(run)}.${run.isTrial ? ` ${TRIAL_NOTE}` : ''}\n\n${table}`;
}

/** The median decides, so that one lucky round does not take a result off the list. */
export function formatSlowerOperations(measurements: readonly Measurement[]): string {
  const items = measurements.flatMap((measurement) =>
    measurement.metrics.filter(isSpeed).flatMap(({ label, better, others }) =>
      others.flatMap(({ name, comparison }) => {
        if (comparison === null) return [];
        const { ratio } = comparison;
        if (better === 'higher' ? ratio.median >= 1 : ratio.median <= 1) return [];
        const link = linkTo(measurement, titleOf(measurement));
        return `- ${link}: ${label.toLowerCase()} is ${formatRatioRange(ratio)} times ${name}'s.`;
      }),
    ),
  );
  if (items.length === 0) return 'Zoowalk is not behind in any median throughput, time or p99 latency of that run.';
  return `Zoowalk is behind in these throughputs, times and p99 latencies:\n\n${items.join('\n')}`;
}

/** Throughput, a time or p99 latency, as opposed to memory, a count or another percentile. */
const isSpeed = ({ label, unit }: Metric): boolean =>
  label.endsWith(' latency') ? label === 'p99 latency' : ['ops/s', 's', 'ms'].includes(unit);

const linkTo = (measurement: Measurement, text: string): string =>
  `[${text}](bench/README.md#${sectionOf(measurement)})`;
