/** Draws the threads of each process, and the path of the work through them up to the current step. */
import clsx from 'clsx';
import { type KeyboardEvent, type ReactNode, type RefObject, useLayoutEffect, useRef, useState } from 'react';
import type { Handoff } from '../../../../traces/scenario';
import type { TraceStep } from '../../../../traces/trace';
import styles from './lanes.module.css';
import {
  LABEL_HEIGHT,
  type Layout,
  labelCenter,
  lanesOf,
  laneY,
  layOut,
  type Mark,
  PROCESS_PADDING,
  type ProcessLanes,
  pictureHeight,
  rowHeightIn,
  threadOf,
} from './layout';

interface Props {
  readonly steps: readonly TraceStep[];
  /** With the hidden steps. They determine the height, so that showing them does not move the controls. */
  readonly allSteps: readonly TraceStep[];
  readonly position: number;
  readonly onSeek: (position: number) => void;
}

/** The room that the current step needs on each side. */
const MARGIN = 10;

export default function Lanes({ steps, allSteps, position, onSeek }: Props): ReactNode {
  const scroller = useRef<HTMLDivElement>(null);
  const width = useWidth(scroller);
  const lanes = lanesOf(steps);
  const height = pictureHeight(lanesOf(allSteps));
  const rowHeight = rowHeightIn(height, lanes);
  const layout = layOut(steps, { width, rowHeight });
  const step = steps[position] as TraceStep;
  const mark = layout.marks[position] as Mark;
  const onKeyDown = (event: KeyboardEvent): void => {
    const target = { ArrowLeft: position - 1, ArrowRight: position + 1, Home: 0, End: steps.length - 1 }[event.key];
    if (target === undefined || event.altKey || event.metaKey || event.ctrlKey) return;
    event.preventDefault();
    onSeek(target);
  };
  return (
    <div className={styles.picture} data-lanes>
      <div className={styles.lanes} style={{ height }}>
        <div className={styles.currentLane} style={{ top: mark.y - rowHeight / 2, height: rowHeight }} />
        <Names lanes={lanes} rowHeight={rowHeight} step={step} />
        <div
          ref={scroller}
          className={styles.scroller}
          role="slider"
          tabIndex={0}
          aria-label="Path through the threads"
          aria-valuemin={1}
          aria-valuemax={steps.length}
          aria-valuenow={position + 1}
          onKeyDown={onKeyDown}
        >
          <svg width={layout.width} height={height} aria-hidden="true">
            <path className={styles.track} d={tracks(lanes, rowHeight, layout.width)} />
            <Steps steps={steps} layout={layout} position={position} onSeek={onSeek} />
          </svg>
          <Label via={step.apache?.via ?? null} mark={mark} width={layout.width} />
        </div>
      </div>
      <Legend />
    </div>
  );
}

interface NamesProps {
  readonly lanes: readonly ProcessLanes[];
  readonly rowHeight: number;
  readonly step: TraceStep;
}

/** The caption tells a screen reader the same. */
function Names({ lanes, rowHeight, step }: NamesProps): ReactNode {
  const via = step.apache?.via;
  const classOf = (process: string, thread: string): string =>
    clsx(
      process === step.on && thread === threadOf(step) && styles.currentName,
      process === (via?.fromProcess ?? step.on) && thread === via?.fromThread && styles.senderName,
    );
  return (
    <div className={styles.names} style={{ lineHeight: `${rowHeight}px` }} aria-hidden="true">
      {lanes.map(({ process, threads }) => (
        <div key={process} className={styles.process} style={{ paddingBlock: PROCESS_PADDING }}>
          {threads.map((thread, row) => (
            <div key={thread} style={{ height: rowHeight }}>
              <b>{row === 0 && process}</b>
              <span className={classOf(process, thread)}>{thread}</span>
            </div>
          ))}
        </div>
      ))}
    </div>
  );
}

function Steps({ steps, layout, position, onSeek }: Omit<Props, 'allSteps'> & { readonly layout: Layout }): ReactNode {
  const { marks, columnWidth } = layout;
  const { x, y, arrival } = marks[position] as Mark;
  return (
    <>
      {marks.map(
        ({ x, arrival }, index) =>
          arrival && (
            <g
              key={x}
              className={clsx(
                styles.arrival,
                styles[arrival.kind],
                index < position && styles.earlier,
                index > position && styles.ahead,
              )}
            >
              <path d={arrival.path} />
              <circle cx={arrival.from.x} cy={arrival.from.y} r={2} />
            </g>
          ),
      )}
      {marks.map(({ x, y }, index) => (
        // biome-ignore lint/a11y/noStaticElementInteractions: the arrow keys do the same on the enclosing slider
        <g
          key={x}
          className={clsx(styles.step, index > position && styles.later)}
          onClick={() => onSeek(index)}
          data-step={index + 1}
        >
          <title>{`${index + 1}. ${steps[index]?.apache?.stack[0].name ?? steps[index]?.ours?.symbol}`}</title>
          <rect x={x - columnWidth / 2} width={columnWidth} height="100%" />
          <circle cx={x} cy={y} r={3.5} />
        </g>
      ))}
      {/* The key restarts the animation. */}
      <g key={position} className={styles.current}>
        <circle className={styles.ring} cx={x} cy={y} r={8} />
        <circle
          className={styles.token}
          r={5}
          style={{ offsetPath: `path("${arrival?.path ?? `M${x} ${y}h0.01`}")` }}
        />
      </g>
    </>
  );
}

/** Names the current queue or message, and scrolls the picture to it and its step. */
function Label({
  via,
  mark,
  width,
}: {
  readonly via: Handoff | null;
  readonly mark: Mark;
  readonly width: number;
}): ReactNode {
  const label = useRef<HTMLSpanElement>(null);
  useLayoutEffect(() => {
    const element = label.current as HTMLElement;
    const scroller = element.parentElement as HTMLElement;
    const { offsetWidth } = element;
    const { x, y } = via && mark.arrival ? labelCenter(mark.arrival.from, mark, offsetWidth, width) : mark;
    Object.assign(element.style, { left: `${x - offsetWidth / 2}px`, top: `${y - LABEL_HEIGHT / 2}px` });
    const left = Math.min(x - offsetWidth / 2, (via && mark.arrival?.from.x) ?? mark.x - MARGIN);
    const right = Math.max(x + offsetWidth / 2, mark.x + MARGIN);
    const centered = (left + right - scroller.clientWidth) / 2;
    // If there is no room for both, the step matters more than the label.
    scroller.scrollTo({ left: Math.max(mark.x + MARGIN - scroller.clientWidth, Math.min(centered, mark.x - MARGIN)) });
  }, [via, mark, width]);
  return (
    <span ref={label} className={clsx(styles.label, via && styles[via.kind])} hidden={via === null} data-handoff>
      {via?.name}
    </span>
  );
}

function Legend(): ReactNode {
  return (
    <p className={styles.legend} aria-hidden="true">
      <span className={styles.call}>same thread</span>
      <span className={styles.queue}>queue</span>
      <span className={styles.message}>network</span>
    </p>
  );
}

/** A path with a crisp line along each lane. */
function tracks(lanes: readonly ProcessLanes[], rowHeight: number, width: number): string {
  return lanes
    .flatMap(({ process, threads }) => threads.map((thread) => laneY(lanes, process, thread, rowHeight)))
    .map((y) => `M0 ${Math.floor(y) + 0.5}H${width}`)
    .join('');
}

function useWidth(target: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const element = target.current as HTMLElement;
    const observer = new ResizeObserver(() => setWidth(Math.floor(element.getBoundingClientRect().width)));
    observer.observe(element);
    return () => observer.disconnect();
  }, [target]);
  return width;
}
