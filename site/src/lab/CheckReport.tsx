import { Fragment, type ReactNode } from 'react';
import { type CheckResult, type Failure, suspectedGap, type Trace } from '../../../labs/runner/grading/result';
import { selectEntries } from '../../../labs/runner/report/diagram-selection';
import { minimalCase, TRACE_LABELS } from '../../../labs/runner/report/outline';
import type { CheckSelection } from '../../../labs/runner/sandbox/protocol';
import type { DiagramEntry } from '../components/simulation/diagram-entries';
import SequenceDiagram from '../components/simulation/SequenceDiagram';
import buttons from '../components/simulation/styles.module.css';
import styles from './lab.module.css';
import type { Grading } from './use-grading';

interface Props {
  /** A check that has failed, or one that was replayed. */
  readonly check: CheckResult;
  readonly grading: Grading;
  readonly onShowLine: (line: number) => void;
  readonly onRun: (selection: Partial<CheckSelection>) => void;
}

type Row = readonly [label: string, text: string | null];

const DIAGRAM_LIMITS = { first: 20, last: 60, relevant: 60 };
const PAUSE_MS = 500;

/** What a check did and what it expected, as `npm run lab` reports it. */
export default function CheckReport({ check, grading, onShowLine, onRun }: Props): ReactNode {
  const { id, name, invariant, layer, failure } = check;
  const trace = failure ?? check.trace;
  if (failure?.unwritten) {
    const { id: gap, symbol } = failure.unwritten;
    return (
      <p className={styles.report} data-report>
        Next, write <code>{symbol}</code> in gap {gap}. The goal: {name} ({id}).{' '}
        {failure.place && <LineLink line={failure.place.line} onShowLine={onShowLine} />}
      </p>
    );
  }
  if (trace === undefined) return null;
  const suspect = suspectedGap(grading);
  const minimal = minimalCase(grading, check);
  const seeds = layer === 'simulation' && trace.seed !== null ? [trace.seed] : null;
  return (
    <div className={styles.report} data-report>
      <h3>
        {id}
        {suspect && `, ${suspect.isGuess ? 'possibly ' : ''}gap ${suspect.gap}`}: {name}
      </h3>
      <p>{invariant}</p>
      <Rows
        rows={[
          [TRACE_LABELS[layer], trace.diagram.length === 0 ? trace.sent.join('\n') : null],
          ...resultRows(failure),
          ['Output', trace.printed],
        ]}
      />
      {minimal && <Rows rows={[['Minimal case', minimal.sent.join('\n')], ...resultRows(minimal)]} />}
      {trace.diagram.length > 0 && <RunDiagram trace={trace} failure={failure} />}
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
    <button type="button" className={styles.link} onClick={() => onShowLine(line)}>
      Go to line {line}
    </button>
  );
}

const resultRows = (failure: Failure | null): Row[] =>
  failure === null
    ? []
    : [
        ['Checked', failure.subject],
        ['Expected', failure.expected],
        ['Got', failure.got],
      ];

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

function RunDiagram({
  trace: { diagram, seed },
  failure,
}: {
  readonly trace: Trace;
  readonly failure: Failure | null;
}): ReactNode {
  const shown = selectEntries(diagram, failure?.summary ?? null, DIAGRAM_LIMITS).flatMap(
    (index) => diagram[index] ?? [],
  );
  const machines = [...new Set(shown.flatMap(({ from, to }) => [from, to]))].filter(Boolean).sort();
  const entries = shown.map(({ atMs, kind, from, to, text, isLost }): DiagramEntry => {
    if (kind === 'packet' && to !== '') {
      return {
        kind: 'message',
        atMs,
        arrivedMs: isLost ? null : atMs + Number.EPSILON * atMs,
        from,
        to,
        tone: 'request',
        text,
        shortText: text,
      };
    }
    return { kind: 'note', atMs, machine: from, tone: kind === 'note' ? 'program' : 'machine', power: null, text };
  });
  return (
    <>
      <p className={styles.note}>
        The run with seed {seed}
        {shown.length < diagram.length && `, ${shown.length} of its ${diagram.length} events`}:
      </p>
      <SequenceDiagram
        title="the check's run"
        lanes={machines.map((name) => ({ name, label: name }))}
        entries={entries}
        firstNewIndex={entries.length}
        atMs={Number.POSITIVE_INFINITY}
        isEnd
        pauseMs={PAUSE_MS}
        mergeBroadcasts
        selected={-1}
        onSelect={() => {}}
      />
    </>
  );
}
