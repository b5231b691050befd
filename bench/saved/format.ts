/** Formats current results as text. The site's pages use this too, so it imports only types. */
import type { Machine } from '../results.js';
import type { Run } from './current-results.js';
import type { Comparison, Unit } from './metrics.js';

/** Three significant digits: `479,000 ops/s`, `0.0871 ms`. */
export const formatValue = (value: number, unit: Unit): string =>
  `${value.toLocaleString('en-US', { maximumSignificantDigits: 3 })} ${unit}`.trimEnd();

/** `9.53 (8.82 to 10.6)`, or only the ratio if all rounds gave the same one. */
export function formatComparison({ ratio }: Comparison): string {
  const median = formatRatio(ratio.median);
  return ratio.min === ratio.max ? median : `${median} (${formatRatio(ratio.min)} to ${formatRatio(ratio.max)})`;
}

export const formatDate = (isoTime: string): string =>
  new Date(isoTime).toLocaleDateString('en-US', { dateStyle: 'long', timeZone: 'UTC' });

/** Gives the date, the machine, the versions and the rounds, in complete sentences. */
export function describeRun({ startedAt, machine, rounds, timing }: Run): string {
  const duration = timing ? ` of ${timing.measuredSeconds} s, after a warm-up of ${timing.warmUpSeconds} s` : '';
  return [
    `Measured on ${formatDate(startedAt)}, on ${formatMachine(machine)}.`,
    `The disk completed ${formatValue(machine.fsyncsPerSecond, '')} fsyncs per second.`,
    `Each figure is ${rounds === 1 ? 'from a single round' : `the median of ${rounds} rounds`}${duration}.`,
  ].join(' ');
}

/** `2 cores (AMD EPYC) with Node.js 20.20.2 and Apache ZooKeeper 3.8.0 on Java 17.0.15`. */
export function formatMachine({ cores, cpu, node, java, apacheVersion }: Machine): string {
  const apache = apacheVersion === null ? '' : ` and Apache ZooKeeper ${apacheVersion} on Java ${java}`;
  return `${cores} cores (${cpu}) with Node.js ${node.replace(/^v/, '')}${apache}`;
}

const formatRatio = (ratio: number): string => (ratio < 0.1 ? ratio.toPrecision(2) : ratio.toFixed(ratio < 10 ? 2 : 1));
