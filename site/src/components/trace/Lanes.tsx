/** Draws the threads of each process, and the path of the work through them. Each step is a link. */
import clsx from 'clsx';
import type { ReactNode } from 'react';
import { stepAnchor, type TraceData } from './format';
import styles from './lanes.module.css';
import { heightOf, type Layout, laneY, type Mark, type Point, PROCESS_PADDING, ROW_HEIGHT } from './layout';

interface Props extends Pick<TraceData, 'name' | 'layout'> {
  /** The numbers of the steps to highlight. */
  readonly current: readonly string[];
  /** The copy that stays in view is flatter, and has no legend and no names of messages. */
  readonly isPinned?: boolean;
}

const MAX_STRETCH = 1.5;

/** The styles decide how tall one of the layout's pixels is. */
const scaled = (length: number): string => `calc(${length} * var(--unit))`;
const percent = (part: number, whole: number): string => `${((100 * part) / whole).toFixed(2)}%`;

export default function Lanes(props: Props): ReactNode {
  return (
    <div className={clsx(styles.picture, props.isPinned && styles.flat)}>
      <div className={styles.lanes}>
        <Names {...props} />
        <div className={styles.scroller}>
          <Graph {...props} />
        </div>
      </div>
      {!props.isPinned && (
        <p className={styles.legend} aria-hidden="true">
          Rows are threads. A small dot is a sender.
          <span className={styles.call}>same thread</span>
          <span className={styles.queue}>queue</span>
          <span className={styles.message}>network</span>
        </p>
      )}
    </div>
  );
}

/** Each step's text tells a screen reader the same. */
function Names({ layout: { lanes, marks }, current }: Props): ReactNode {
  const currentYs = marks.filter(({ number }) => current.includes(number)).map(({ y }) => y);
  return (
    <div className={styles.names} style={{ lineHeight: scaled(ROW_HEIGHT) }} aria-hidden="true">
      {lanes.map(({ process, threads }) => (
        <div key={process} className={styles.process} style={{ paddingBlock: scaled(PROCESS_PADDING) }}>
          <b>{process}</b>
          <div>
            {threads.map((thread) => (
              <div key={thread} className={clsx(currentYs.includes(laneY(lanes, process, thread)) && styles.current)}>
                {thread}
              </div>
            ))}
          </div>
        </div>
      ))}
    </div>
  );
}

/** The lines stretch with the picture. Circles and text only move, so they keep their shape. */
function Graph({ name, layout, current, isPinned }: Props): ReactNode {
  const { lanes, width, columnWidth, marks } = layout;
  const { height, labels } = isPinned ? { height: heightOf(lanes), labels: [] } : layout;
  const tracks = lanes.flatMap(({ process, threads }) => threads.map((thread) => laneY(lanes, process, thread)));
  return (
    // biome-ignore lint/a11y/noSvgWithoutTitle: it is a group of links, which have titles
    <svg style={{ height: scaled(height), minWidth: isPinned ? 0 : width, maxWidth: MAX_STRETCH * width }}>
      <svg viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" aria-hidden="true">
        <path className={styles.track} d={tracks.map((y) => `M0 ${y}H${width}`).join('')} />
        <path className={styles.leader} d={labels.map(({ y, step }) => `M${step.x} ${step.y}V${y}`).join('')} />
        {marks.map((mark) => (
          <Arrival key={mark.number} {...mark} columnWidth={columnWidth} />
        ))}
      </svg>
      {labels.map(({ text, x, y, step }) => (
        <text key={step.x} className={styles.label} x={percent(x, width)} y={y}>
          {text}
        </text>
      ))}
      {marks.map(({ number, method, x, y }) => (
        <a
          key={number}
          className={styles.step}
          href={`#${stepAnchor(name, number)}`}
          tabIndex={isPinned ? -1 : undefined}
          aria-current={current.includes(number) ? 'step' : undefined}
        >
          <title>{`Step ${number}: ${method}`}</title>
          <circle cx={percent(x, width)} cy={percent(y, height)} r={isPinned ? 8 : 9.5} />
          <text x={percent(x, width)} y={percent(y, height)}>
            {number}
          </text>
        </a>
      ))}
    </svg>
  );
}

function Arrival({ arrival, columnWidth, ...to }: Mark & Pick<Layout, 'columnWidth'>): ReactNode {
  if (arrival === null) return null;
  return (
    <g className={clsx(styles.arrival, styles[arrival.kind])}>
      <path d={pathOf(arrival, to, columnWidth)} />
      <path className={styles.sender} d={`M${arrival.from.x} ${arrival.from.y}h0.1`} />
    </g>
  );
}

/** A handoff that passes other columns runs between two rows, so that it touches none of their steps. */
function pathOf({ kind, from }: NonNullable<Mark['arrival']>, to: Point, columnWidth: number): string {
  const start = `M${from.x} ${from.y}`;
  if (kind === 'call' || to.x - from.x < 1.5 * columnWidth) return start + curve(from, to);
  const y = to.y + (from.y > to.y ? ROW_HEIGHT : -ROW_HEIGHT) / 2;
  const [entry, exit] = [
    { x: from.x + columnWidth / 2, y },
    { x: to.x - columnWidth / 2, y },
  ];
  return `${start}${curve(from, entry)}H${exit.x}${curve(exit, to)}`;
}

function curve(from: Point, to: Point): string {
  const reach = Math.round((to.x - from.x) * 0.8);
  return `C${from.x + reach} ${from.y} ${to.x - reach} ${to.y} ${to.x} ${to.y}`;
}
