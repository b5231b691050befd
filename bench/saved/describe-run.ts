/** Says when and where the published results were measured. */
import { groupByKey } from '#runtime/group-by-key.js';
import type { PageRun, PageStep } from '../results.js';
import { formatValue } from './format.js';
import { measurementsOf } from './measurements.js';
import { sectionOf } from './readme-tables.js';

const TRIAL_NOTE = 'This run was a trial with other settings than the full plan, so do not rely on its figures.';

/** Complete sentences. Steps that were repeated at another commit get their own. */
export function describeRun({ steps, isTrial }: PageRun): string {
  const [first = [], ...repeated] = groupByKey(steps.map((step) => [step.results.commit, step])).values();
  return [
    `Measured ${describeSteps(first)}`,
    ...repeated.map((group) => `The results for ${subjectsOf(group)} were measured again ${describeSteps(group)}`),
    ...(isTrial ? [TRIAL_NOTE] : []),
  ].join(' ');
}

function subjectsOf(steps: readonly PageStep[]): string {
  const subjects = measurementsOf({ steps, isTrial: false }).map((each) => sectionOf(each).replaceAll('-', ' '));
  return new Intl.ListFormat('en-US').format(new Set(subjects));
}

function describeSteps(steps: readonly PageStep[]): string {
  const { startedAt, commit, machine } = (steps[0] as PageStep).results;
  const { cores, cpu, node, java, apacheVersion } = machine;
  const date = new Date(startedAt).toLocaleDateString('en-US', { dateStyle: 'long', timeZone: 'UTC' });
  const revision = commit === null ? '' : `at commit ${commit.slice(0, 7)}, `;
  const apache = apacheVersion === null ? '' : ` and Apache ZooKeeper ${apacheVersion} on Java ${java}`;
  const fsyncs = steps.map(({ results }) => results.machine.fsyncsPerSecond);
  const [min, max] = [Math.min(...fsyncs), Math.max(...fsyncs)].map((rate) => formatValue(rate, ''));
  return (
    `on ${date}, ${revision}on ${cores} cores (${cpu}) with Node.js ${node.replace(/^v/, '')}${apache}. ` +
    `The disk completed ${min} to ${max} fsyncs per second.`
  );
}
