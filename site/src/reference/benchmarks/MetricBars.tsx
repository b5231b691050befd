/** Draws one metric as horizontal bars from zero. The bars only repeat the text, so a screen reader loses nothing. */
import type { CSSProperties, ReactNode } from 'react';
import { formatRatio, type Spread } from '../../../../bench/report/statistics';
import { formatShare, formatValue } from '../../../../bench/saved/format';
import type { Alternative, Comparison, Metric, Unit } from '../../../../bench/saved/metrics';
import styles from './benchmarks.module.css';

export default function MetricBars({ metric }: { readonly metric: Metric }): ReactNode {
  const { label, unit, better, ours, others, ceilingShare } = metric;
  const scaleMax = Math.max(ours.max, ...others.map(({ value }) => value.max));
  return (
    <figure className={styles.metric}>
      <figcaption>
        <b>{label}</b>, {better} is better
      </figcaption>
      <dl>
        <Bar name="Zoowalk" value={ours} unit={unit} scaleMax={scaleMax} />
        {others.map(({ name, value }) => (
          <Bar key={name} name={name} value={value} unit={unit} scaleMax={scaleMax} />
        ))}
      </dl>
      {others.length === 0 && <p>Only Zoowalk was measured.</p>}
      {others.map((other) => (
        <Verdict key={other.name} other={other} />
      ))}
      {ceilingShare !== null && <p>Zoowalk reaches {formatShare(ceilingShare)} of the ceiling's speed.</p>}
    </figure>
  );
}

interface BarProps {
  readonly name: string;
  readonly value: Spread;
  readonly unit: Unit;
  /** The value at which a bar fills its track. */
  readonly scaleMax: number;
}

function Bar({ name, value: { mean, min, max }, unit, scaleMax }: BarProps): ReactNode {
  const percent = (amount: number): string => `${((100 * amount) / scaleMax).toFixed(1)}%`;
  const lengths = { '--mean': percent(mean), '--min': percent(min), '--max': percent(max) } as CSSProperties;
  const range = min === max ? undefined : `rounds from ${formatValue(min, '')} to ${formatValue(max, unit)}`;
  return (
    <div data-ours={name === 'Zoowalk' || undefined}>
      <dt>{name}</dt>
      <dd title={range}>
        <span className={styles.track} style={lengths}>
          <span className={styles.bar} data-bar />
          {range && <span className={styles.range} />}
        </span>
        <span className={styles.value}>{formatValue(mean, unit)}</span>
        {range && <span className={styles.spoken}>, {range}</span>}
      </dd>
    </div>
  );
}

function Verdict({ other: { name, comparison } }: { readonly other: Alternative }): ReactNode {
  if (comparison === null) return null;
  const { ratio, verdict } = comparison;
  const verdicts: Record<Comparison['verdict'], string> = {
    faster: `Ahead of ${name}`,
    slower: `Behind ${name}`,
    'no difference': `No difference from ${name}`,
    'too noisy to tell': `Too noisy to tell from ${name}`,
  };
  return (
    <p data-verdict={ratio.interval && verdict}>
      <b>{ratio.interval === null ? 'Measured only once' : verdicts[verdict]}</b>:{' '}
      <span className={styles.ratio}>ratio {formatRatio(ratio)}</span>
    </p>
  );
}
