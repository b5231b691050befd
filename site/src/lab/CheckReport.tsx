import { Fragment, type ReactNode } from 'react';
import { formatPrint } from '../../../labs/runner/checks/step-log';
import { type CheckResult, publicSeedOf, suspectedGap, type Trace } from '../../../labs/runner/grading/result';
import { topicName } from '../../../labs/runner/manifest';
import {
  elideMiddle,
  failureRows,
  minimalCase,
  type Row,
  resultRows,
  TRACE_LABELS,
} from '../../../labs/runner/report/outline';
import type { CheckSelection } from '../../../labs/runner/sandbox/protocol';
import buttons from '../components/simulation/styles.module.css';
import styles from './lab.module.css';
import TimelineChart from './TimelineChart';
import type { Grading } from './use-grading';

interface Props {
  /** A check that has failed, or one that was replayed. */
  readonly check: CheckResult;
  readonly grading: Grading;
  readonly onShowLine: (line: number) => void;
  readonly onRun: (selection: Partial<CheckSelection>) => void;
  readonly onWatch: (check: CheckResult) => void;
}

/** What a check did and what it expected, as `npm run lab` reports it. */
export default function CheckReport({ check, grading, onShowLine, onRun, onWatch }: Props): ReactNode {
  const { id, name, invariant, layer, failure } = check;
  const trace = failure ?? check.trace;
  if (failure?.unwritten) {
    const { id: gap, symbol } = failure.unwritten;
    return (
      <p className={styles.report} data-report>
        Next, write <code>{symbol}</code>
        {layer !== 'step' && ` in gap ${gap}`}. The goal: {name} ({id}).{' '}
        {failure.place && <LineLink line={failure.place.line} onShowLine={onShowLine} />}
      </p>
    );
  }
  if (trace === undefined) return null;
  const suspect = suspectedGap(grading);
  const topic = suspect === null ? '' : `, ${suspect.isGuess ? 'possibly ' : ''}${topicName(suspect.gap)}`;
  const minimal = minimalCase(grading, check);
  const seed = publicSeedOf(check);
  const seeds = seed === null ? null : [seed];
  return (
    <div className={styles.report} data-report>
      <h3>{`${id}${topic}: ${name}`}</h3>
      {layer !== 'step' && <p>{invariant}</p>}
      {trace.isPlayable && (
        <p className={styles.actions}>
          <button type="button" className={buttons.play} onClick={() => onWatch(check)}>
            Watch this run
          </button>
        </p>
      )}
      <Rows
        rows={[
          [TRACE_LABELS[layer], trace.diagram.length === 0 ? trace.sent.join('\n') : null],
          ...(failure ? failureRows(check, failure) : []),
          ['Output', printsOf(trace)],
          ['Hint', (failure && check.cornerCase) ?? null],
        ]}
      />
      {check.timeline && <TimelineChart timeline={check.timeline} />}
      {minimal && <Rows rows={[['Minimal case', minimal.sent.join('\n')], ...resultRows(minimal)]} />}
      <p className={styles.actions}>
        <button type="button" className={buttons.button} onClick={() => onRun({ only: [id], seeds, isReplay: true })}>
          Run only {id}
          {seeds && ` with seed ${seeds}`}
        </button>
        {failure?.place && <LineLink line={failure.place.line} onShowLine={onShowLine} />}
      </p>
    </div>
  );
}

export function LineLink({ line, onShowLine }: { readonly line: number } & Pick<Props, 'onShowLine'>): ReactNode {
  return (
    <button type="button" className="link-button" onClick={() => onShowLine(line)}>
      Go to line {line}
    </button>
  );
}

function Rows({ rows }: { readonly rows: readonly Row[] }): ReactNode {
  return (
    <dl>
      {rows.map(
        ([label, text]) =>
          text && (
            <Fragment key={label}>
              <dt>{label}</dt>
              <dd data-row={label}>{text}</dd>
            </Fragment>
          ),
      )}
    </dl>
  );
}

/** The prints of a simulated run. The player shows them among its messages. */
function printsOf({ diagram }: Trace): string {
  const lines = diagram
    .filter(({ kind }) => kind === 'print')
    .map(({ atMs, from, text }) => `${atMs.toFixed(1)} ms ${formatPrint(from, text)}`);
  return elideMiddle(lines, 2, 8).join('\n');
}
