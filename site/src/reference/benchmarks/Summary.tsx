/** Counts the verdicts, and lists every comparison that Zoowalk does not win, so that none is lost among the charts. */
import Link from '@docusaurus/Link';
import Heading from '@theme/Heading';
import type { ReactNode } from 'react';
import { formatRatio, isLevel } from '../../../../bench/report/statistics';
import type { Comparison } from '../../../../bench/saved/metrics';
import type { Chart } from '../../../plugins/benchmarks';
import styles from './benchmarks.module.css';

interface Finding {
  readonly rowId: string;
  readonly scenario: string;
  readonly metric: string;
  readonly alternative: string;
  readonly comparison: Comparison;
}

export default function Summary({ charts }: { readonly charts: readonly Chart[] }): ReactNode {
  const findings = charts.flatMap(findingsOf).filter(({ comparison }) => comparison.ratio.interval !== null);
  const withVerdict = (verdict: Comparison['verdict']): Finding[] =>
    findings.filter(({ comparison }) => comparison.verdict === verdict);
  const [ahead, behind] = [withVerdict('faster'), withVerdict('slower')];
  const level = findings.filter(({ comparison }) => isLevel(comparison.verdict));
  return (
    <section aria-labelledby="summary">
      <Heading as="h2" id="summary">
        Summary
      </Heading>
      <p>
        Of the {findings.length} comparisons that ran for several rounds, Zoowalk is ahead in {ahead.length} and behind
        in {behind.length}, and {level.length} are level: they show no difference, or are too noisy to tell.
      </p>
      <FindingList title="Where Zoowalk is behind" findings={behind} isOpen />
      <FindingList title="Where Zoowalk is level" findings={level} isOpen={false} />
    </section>
  );
}

interface ListProps {
  readonly title: string;
  readonly findings: readonly Finding[];
  readonly isOpen: boolean;
}

function FindingList({ title, findings, isOpen }: ListProps): ReactNode {
  if (findings.length === 0) return null;
  return (
    <details className={styles.findings} open={isOpen}>
      <summary>{title}</summary>
      <ul>
        {findings.map(({ rowId, scenario, metric, alternative, comparison }) => (
          <li key={`${rowId} ${metric} ${alternative}`}>
            <Link to={`#${rowId}`}>{scenario}</Link>{' '}
            <span>
              {metric}: {formatRatio(comparison.ratio)} times {alternative}'s
            </span>
          </li>
        ))}
      </ul>
    </details>
  );
}

function findingsOf({ title, rows }: Chart): Finding[] {
  return rows.flatMap(({ id, label, metrics }) => {
    const scenario = title === null ? label : `${title}: ${label}`;
    return metrics.flatMap((metric) =>
      metric.others.flatMap(({ name, comparison }) =>
        comparison ? [{ rowId: id, scenario, metric: metric.label, alternative: name, comparison }] : [],
      ),
    );
  });
}
