import clsx from 'clsx';
import { type ReactNode, useEffect, useRef } from 'react';
import type { RecordedCall, RecordedStep, Recording } from '../../../../labs/runner/player/recording';
import panel from '../../components/simulation/styles.module.css';
import styles from './player.module.css';

interface Props {
  readonly recording: Recording;
  readonly step: RecordedStep;
  /** Empty for calls that the check has made directly. */
  readonly machine: string;
  readonly source: string;
  /** The line that caused the step, or that threw. */
  readonly line: number | null;
  readonly onShowLine: ((line: number) => void) | undefined;
}

const MAX_CALLS = 40;
const MAX_SUMMARY_CHARS = 24;
const LINES_BEFORE = 4;
const LINES_AFTER = 2;

/** What the learner's code did on one machine up to a step: the line that caused it, and the latest calls. */
export default function YourCode({ recording: { calls }, step, machine, source, line, onShowLine }: Props): ReactNode {
  const list = useRef<HTMLElement>(null);
  const latest = [...calls.entries()]
    .filter(([, call]) => call.machine === machine && call.tick <= step.tick)
    .slice(-MAX_CALLS);
  const position = `${latest.at(-1)?.[0]} ${line}`;
  useEffect(() => {
    if (position !== '') list.current?.scrollTo({ top: list.current.scrollHeight });
  }, [position]);
  const title = `Your code${machine === '' ? '' : ` on ${machine}`}`;
  return (
    <div className={styles.code} data-your-code>
      <p className={panel.paneTitle}>{title}</p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable */}
      <section className={styles.calls} ref={list} tabIndex={0} aria-label={title}>
        {latest.map(([index, call]) => (
          <Call key={index} call={call} tick={step.tick} isLatest={call.atMs === step.entry.atMs} />
        ))}
        {line !== null && <Excerpt source={source} line={line} onShowLine={onShowLine} />}
        {latest.length === 0 && line === null && (
          <p className={panel.nothing}>
            <span>{calls.length > 0 && 'None of your methods has run here yet. '}</span>
            Each <code>console.log</code> in your file becomes a step of the run, and its line appears here.
          </p>
        )}
      </section>
    </div>
  );
}

function Call({
  call,
  tick,
  isLatest,
}: {
  readonly call: RecordedCall;
  readonly tick: number;
  readonly isLatest: boolean;
}): ReactNode {
  const { atMs, depth, method, args, endTick } = call;
  const result = endTick !== null && endTick <= tick ? call.result : '(still waiting)';
  const shorten = (text: string): string =>
    text.length <= MAX_SUMMARY_CHARS ? text : `${text.slice(0, MAX_SUMMARY_CHARS - 1)}…`;
  return (
    <details
      className={clsx(styles.call, isLatest && panel.changed)}
      translate="no"
      onToggle={({ currentTarget }) => currentTarget.scrollIntoView({ block: 'nearest' })}
    >
      <summary>
        <span className={styles.time}>{depth === 0 && `${atMs.toFixed(1)} ms`}</span>
        <span style={{ paddingLeft: `${depth}em` }}>
          <b>{method}</b>({args.map(shorten).join(', ')})
          {result !== '' && <span className={styles.result}> → {shorten(result)}</span>}
        </span>
      </summary>
      <pre>{[`${method}(`, ...args.map((text) => `  ${text},`), `)${result && ` → ${result}`}`].join('\n')}</pre>
    </details>
  );
}

function Excerpt({
  source,
  line,
  onShowLine,
}: Pick<Props, 'source' | 'onShowLine'> & { readonly line: number }): ReactNode {
  const first = Math.max(1, line - LINES_BEFORE);
  const lines = source
    .split('\n')
    .slice(first - 1, line + LINES_AFTER)
    .map((text, index) => ({ text, number: first + index }));
  return (
    <div className={styles.excerpt}>
      <pre translate="no">
        {lines.map(({ text, number }) => (
          <span key={number} className={clsx(number === line && panel.changed)} data-line={number}>
            <span className={styles.time}>{number}</span>
            {text}
          </span>
        ))}
      </pre>
      {onShowLine && (
        <button type="button" className={panel.button} onClick={() => onShowLine(line)}>
          {`Go to line ${line}`}
        </button>
      )}
    </div>
  );
}
