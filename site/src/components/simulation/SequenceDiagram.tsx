import type { DiagramEntry } from '@simulator/player/diagram-entries.js';
import type { Lane } from '@simulator/player/views/lanes.js';
import clsx from 'clsx';
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { type Arrow, type Diagram, type LayoutOptions, layOutDiagram, type Note } from './layout';
import styles from './styles.module.css';

interface Props extends Pick<LayoutOptions, 'atMs' | 'isEnd' | 'pauseMs' | 'mergeBroadcasts' | 'labelRow'> {
  /** The panel's title, which distinguishes diagrams on the same page. */
  readonly title: string;
  readonly lanes: readonly Lane[];
  /** The events up to the current step. */
  readonly entries: readonly DiagramEntry[];
  /** The index of the first entry that the current step added. */
  readonly firstNewIndex: number;
  readonly selected: number;
  readonly onSelect: (index: number) => void;
  /** Default: the latest entry. */
  readonly scrollsTo?: 'selection';
}

/**
 * A sequence diagram of the run so far. It is laid out for the available width instead of scaled, so text keeps its
 * size.
 */
export default function SequenceDiagram(props: Props): ReactNode {
  const { title, lanes, entries, firstNewIndex, selected, onSelect, scrollsTo, ...options } = props;
  const [widthPx, widthRef] = useWidth(640);
  const scroller = useRef<HTMLDivElement>(null);
  const diagram = layOutDiagram(entries, { ...options, lanes: lanes.map(({ name }) => name), widthPx });
  const { heightPx } = diagram;
  const label = `Sequence diagram, scrollable: ${title}`;
  const hasStatus = lanes.some(({ status }) => status !== undefined);

  const selectedY =
    diagram.arrows.find(({ index }) => index === selected)?.fromY ??
    diagram.notes.find(({ index }) => index === selected)?.y;
  const targetY = scrollsTo === 'selection' ? (selectedY ?? 0) : heightPx;
  useEffect(() => {
    scroller.current?.scrollTo({ top: targetY - scroller.current.clientHeight / 2 });
  }, [targetY]);

  return (
    <div className={styles.diagram} ref={widthRef}>
      <svg className={styles.lanes} width={widthPx} height={hasStatus ? 48 : 34} aria-hidden="true">
        {diagram.lanes.map(({ name, x }, index) => {
          const { label = name, state, status = '' } = lanes[index] ?? {};
          const width = label.length * 7.9 + 18;
          const middle = clampCenter(widthPx, x, width);
          return (
            <g key={name} className={clsx(styles.lane, state !== undefined && laneStyles[state])}>
              <rect x={middle - width / 2} y={3} width={width} height={25} rx={5} />
              <text x={middle} y={20} textAnchor="middle">
                {label}
              </text>
              <text
                className={styles.laneDoing}
                x={clampCenter(widthPx, x, status.length * 6.7)}
                y={42}
                textAnchor="middle"
              >
                {status}
              </text>
            </g>
          );
        })}
      </svg>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable */}
      <section className={styles.scroller} ref={scroller} tabIndex={0} aria-label={label}>
        <Drawing diagram={diagram} firstNewIndex={firstNewIndex} selected={selected} onSelect={onSelect} />
      </section>
    </div>
  );
}

/** Returns the center closest to `x` at which an element of this width fits. */
const clampCenter = (widthPx: number, x: number, width: number): number =>
  Math.min(Math.max(x, width / 2 + 1), widthPx - width / 2 - 1);

const laneStyles = { down: styles.laneDown, leading: styles.laneLeading, following: styles.laneFollowing };

interface DrawingProps extends Pick<Props, 'firstNewIndex' | 'selected' | 'onSelect'> {
  readonly diagram: Diagram;
}

function Drawing({ diagram, firstNewIndex, selected, onSelect }: DrawingProps): ReactNode {
  const { widthPx, heightPx, lanes, arrows, notes, pauses, outages, times } = diagram;
  const state = (index: number) => clsx(index >= firstNewIndex && styles.fresh, index === selected && styles.selected);
  return (
    // Hidden from screen readers, because the transcript and details give the same information.
    <svg className={styles.drawing} width={widthPx} height={heightPx} aria-hidden="true">
      {arrows.map(({ index, fromY, label }) =>
        label.text === '' ? null : (
          // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users have the slider
          <rect
            key={index}
            className={clsx(styles.target, index === selected && styles.selected)}
            x={0}
            y={fromY - 20}
            width="100%"
            height={30}
            onClick={() => onSelect(index)}
            data-entry={index}
          />
        ),
      )}
      {lanes.map(({ name, x }) => (
        <line key={name} className={styles.lifeline} x1={x} y1={0} x2={x} y2={heightPx} />
      ))}
      {outages.map(({ x, fromY, toY }) => (
        <line key={`${x} ${fromY}`} className={styles.outage} x1={x} y1={fromY} x2={x} y2={toY} />
      ))}
      {pauses.map(({ y, text }) => (
        <g key={y} className={styles.pause}>
          <line x1={0} y1={y - 4} x2={widthPx} y2={y - 4} />
          <text x={widthPx / 2} y={y} textAnchor="middle">
            {text}
          </text>
        </g>
      ))}
      {times.map(({ y, text }, index) =>
        // Show a timestamp only when it changes.
        times[index - 1]?.text === text ? null : (
          <text key={y} className={styles.time} x={0} y={y + 3}>
            {text}
          </text>
        ),
      )}
      {arrows.map((arrow) => (
        <ArrowShape key={arrow.index} arrow={arrow} className={state(arrow.index)} />
      ))}
      {/* Labels come after all arrows and hide any that slope through their row. */}
      {arrows.map((arrow) => (
        <ArrowLabel key={arrow.index} arrow={arrow} className={state(arrow.index)} />
      ))}
      {notes.map((note) => (
        <NoteShape key={note.index} note={note} className={state(note.index)} onSelect={onSelect} />
      ))}
    </svg>
  );
}

interface ArrowProps {
  readonly arrow: Arrow;
  readonly className: string;
}

function ArrowShape({ arrow, className }: ArrowProps): ReactNode {
  const { fromX, fromY, toX, toY, state, tone } = arrow;
  const fraction = state === 'arrived' ? 1 : 0.6;
  const tipX = fromX + (toX - fromX) * fraction;
  const tipY = fromY + (toY - fromY) * fraction;
  const back = toX > fromX ? -1 : 1;
  return (
    <g className={clsx(styles.arrow, styles[tone], styles[state], className)}>
      <line x1={fromX} y1={fromY} x2={tipX} y2={tipY} />
      {state === 'lost' ? (
        <path d={`M${tipX - 5},${tipY - 5} l10,10 m0,-10 l-10,10`} />
      ) : (
        <path className={styles.head} d={`M${tipX},${tipY} l${back * 8},-4.5 l0,9 z`} />
      )}
    </g>
  );
}

function ArrowLabel({ arrow: { label, tone }, className }: ArrowProps): ReactNode {
  if (label.text === '') return null;
  return (
    <g className={clsx(styles.arrowLabel, styles[tone], className)}>
      <rect x={label.x - label.widthPx / 2} y={label.y - 12} width={label.widthPx} height={15} rx={3} />
      <text x={label.x} y={label.y} textAnchor="middle">
        {label.text}
      </text>
    </g>
  );
}

interface NoteProps extends Pick<Props, 'onSelect'> {
  readonly note: Note;
  readonly className: string;
}

function NoteShape({ note, className, onSelect }: NoteProps): ReactNode {
  const { index, x, y, tone, label } = note;
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: keyboard users have the slider and the details
    <g className={clsx(styles.note, styles[tone], className)} onClick={() => onSelect(index)} data-entry={index}>
      <rect x={label.x - label.widthPx / 2} y={y - 15} width={label.widthPx} height={21} rx={4} />
      {tone === 'crash' && <path d={`M${x - 6},${y + 8} l12,12 m0,-12 l-12,12`} />}
      <text x={label.x} y={y} textAnchor="middle">
        {label.text}
      </text>
    </g>
  );
}

/** Tracks an element's width. Returns the width and the ref to attach. */
function useWidth(initialWidth: number): [number, (element: HTMLElement | null) => void] {
  const [width, setWidth] = useState(initialWidth);
  const [element, setElement] = useState<HTMLElement | null>(null);
  useEffect(() => {
    if (element === null) return;
    const observer = new ResizeObserver(([entry]) => {
      if (entry) setWidth(Math.floor(entry.contentRect.width));
    });
    observer.observe(element);
    return () => observer.disconnect();
  }, [element]);
  return [width, setElement];
}
