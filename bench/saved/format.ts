/** Formats published results as text. The site's pages use this too, so it imports only types. */
import type { PageRun, PageStep } from '../results.js';
import type { Unit } from './metrics.js';

export const TRIAL_NOTE = 'This run was a trial with other settings than the full plan, so do not rely on its figures.';

/** Three significant digits: `479,000 ops/s`, `0.0871 ms`. */
export const formatValue = (value: number, unit: Unit): string =>
  `${value.toLocaleString('en-US', { maximumSignificantDigits: 3 })} ${unit}`.trimEnd();

export const formatShare = (share: number): string => `${Math.round(100 * share)}%`;

export const formatDate = (iso: string): string =>
  new Date(iso).toLocaleDateString('en-US', { dateStyle: 'long', timeZone: 'UTC' });

/** Gives the date, the commit, the machine and the versions, in complete sentences. */
export function describeRun(run: PageRun): string {
  const { startedAt, commit } = (run.steps[0] as PageStep).results;
  const fsyncs = run.steps.map(({ results }) => results.machine.fsyncsPerSecond);
  const [min, max] = [Math.min(...fsyncs), Math.max(...fsyncs)].map((rate) => formatValue(rate, ''));
  return [
    `Measured on ${formatDate(startedAt)}, ${commit === null ? '' : `at commit ${commit.slice(0, 7)}, `}on ${formatMachine(run)}.`,
    `The disk completed ${min} to ${max} fsyncs per second.`,
    ...(run.isTrial ? [TRIAL_NOTE] : []),
  ].join(' ');
}

/** `2 cores (AMD EPYC) with Node.js 20.20.2 and Apache ZooKeeper 3.8.0 on Java 17.0.15`. */
export function formatMachine({ steps }: PageRun): string {
  const { cores, cpu, node, java, apacheVersion } = (steps[0] as PageStep).results.machine;
  const apache = apacheVersion === null ? '' : ` and Apache ZooKeeper ${apacheVersion} on Java ${java}`;
  return `${cores} cores (${cpu}) with Node.js ${node.replace(/^v/, '')}${apache}`;
}
