/** The figures in the project's README.md: a few headline results, and every result in which Zoowalk is slower. */
import { isLevel } from '../report/statistics.js';
import type { PageRun } from '../results.js';
import { formatMachine, formatValue, TRIAL_NOTE } from './format.js';
import { type Measurement, measurementsOf } from './measurements.js';
import { APACHE } from './metrics.js';
import { formatComparison, formatMarkdownTable, sectionOf, titleOf } from './readme-tables.js';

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
    if (!measurement || !metric || !apache?.comparison) throw new Error(`the run has no comparison for ${pattern}`);
    const values = [metric.ours, apache.value].map(({ mean }) => formatValue(mean, metric.unit));
    return [linkTo(measurement, title(measurement.name)), ...values, formatComparison(apache.comparison)];
  });
  const table = formatMarkdownTable(['Measurement', 'Zoowalk', APACHE, 'Ratio (99% confidence interval)'], rows);
  return `Measured on ${formatMachine(run)}.${run.isTrial ? ` ${TRIAL_NOTE}` : ''}\n\n${table}`;
}

export function formatSlowerOperations(measurements: readonly Measurement[]): string {
  const items = measurements.flatMap((measurement) =>
    measurement.metrics.flatMap(({ label, others }) =>
      others.flatMap(({ name, comparison }) => {
        if (comparison?.verdict !== 'slower') return [];
        const link = linkTo(measurement, titleOf(measurement));
        return `- ${link}: ${label.toLowerCase()} is ${formatComparison(comparison)} times ${name}'s.`;
      }),
    ),
  );
  const comparisons = measurements.flatMap(({ metrics }) =>
    metrics.flatMap(({ others }) => others.flatMap(({ comparison }) => comparison ?? [])),
  );
  const repeated = comparisons.filter(({ ratio }) => ratio.interval !== null);
  const level = repeated.filter(({ verdict }) => isLevel(verdict)).length;
  const summary = `Of ${repeated.length} comparisons, ${level} are level: they show no difference, or are too noisy to tell.`;
  return `${summary} Zoowalk is behind in ${items.length === 0 ? 'none.' : `these:\n\n${items.join('\n')}`}`;
}

const linkTo = (measurement: Measurement, text: string): string =>
  `[${text}](bench/README.md#${sectionOf(measurement)})`;
