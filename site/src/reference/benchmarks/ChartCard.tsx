/** One chart: a row of paired bars for each measurement, followed by the commands. */
import useBrokenLinks from '@docusaurus/useBrokenLinks';
import type { ReactNode } from 'react';
import type { Chart, ChartRow } from '../../../plugins/benchmarks';
import styles from './benchmarks.module.css';
import MetricBars from './MetricBars';

export default function ChartCard({ chart }: { readonly chart: Chart }): ReactNode {
  const { title, about, rows, commands } = chart;
  return (
    <div className={styles.card} data-chart>
      {title !== null && (
        <header>
          <h3>{title}</h3>
          {about !== null && <p>{about}</p>}
        </header>
      )}
      {rows.map((row) => (
        <Row key={row.id} row={row} Title={title === null ? 'h3' : 'h4'} />
      ))}
      <details>
        <summary>Commands</summary>
        <ul>
          {commands.map((command) => (
            <li key={command}>
              <code>{command}</code>
            </li>
          ))}
        </ul>
      </details>
    </div>
  );
}

function Row({ row, Title }: { readonly row: ChartRow; readonly Title: 'h3' | 'h4' }): ReactNode {
  const { id, label, metrics, notes, isGeneratorBusy } = row;
  useBrokenLinks().collectAnchor(id);
  return (
    <div id={id} className={styles.row} data-row>
      <div className={styles.load}>
        <Title>{label}</Title>
        {isGeneratorBusy && <p>The load generator was nearly saturated, so a server may be faster than shown.</p>}
        {notes.map((note) => (
          <p key={note}>{note}</p>
        ))}
      </div>
      <div className={styles.metrics}>
        {metrics.map((metric) => (
          <MetricBars key={metric.label} metric={metric} />
        ))}
      </div>
    </div>
  );
}
