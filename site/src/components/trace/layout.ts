/**
 * Lays out the map of a trace. Each thread is a row, so that its name is legible however many there are, and each step is
 * a column. All lengths are in pixels.
 */
import type { Handoff } from '../../../../traces/tour';
import type { TraceStep } from '../../../../traces/trace';

export interface ProcessLanes {
  readonly process: string;
  readonly threads: readonly string[];
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Layout {
  readonly lanes: readonly ProcessLanes[];
  readonly width: number;
  readonly height: number;
  readonly columnWidth: number;
  /** One for each step. */
  readonly marks: readonly Mark[];
  /** The names of the messages, each below the step that receives it. Those of the queues are too long. */
  readonly labels: readonly Label[];
}

export interface Label extends Point {
  readonly text: string;
  readonly step: Point;
}

export interface Mark extends Point {
  readonly number: string;
  readonly method: string;
  /** How the work got here. Null if the trace does not say. */
  readonly arrival: Arrival | null;
}

export interface Arrival {
  /** `call` if the thread continued from its previous step. */
  readonly kind: Handoff['kind'] | 'call';
  readonly from: Point;
}

/** The lane of the steps that Apache ZooKeeper does not take. */
export const ZOOWALK_LANE = 'only in Zoowalk';
export const ROW_HEIGHT = 21;
/** Above and below the lanes of each process. */
export const PROCESS_PADDING = 4;
/** The map stretches on a wider page, and scrolls on a narrower one. */
const PREFERRED_WIDTH = 540;
const MIN_COLUMN_WIDTH = 22;
const MAX_COLUMN_WIDTH = 64;
const LABEL_HEIGHT = 14;
const LABEL_CHAR_WIDTH = 6.6;

const threadOf = ({ apache }: TraceStep): string => apache?.thread ?? ZOOWALK_LANE;

/** Processes are in the order of their names, and threads in the order in which the work reaches them. */
export function lanesOf(steps: readonly TraceStep[]): ProcessLanes[] {
  const threads = new Map<string, Set<string>>();
  const add = (process: string, thread: string): void =>
    void threads.set(process, (threads.get(process) ?? new Set<string>()).add(thread));
  for (const step of steps) {
    const via = step.apache?.via;
    if (via) add(via.fromProcess ?? step.on, via.fromThread);
    add(step.on, threadOf(step));
  }
  return Array.from(threads, ([process, names]) => ({ process, threads: [...names] })).sort((a, b) =>
    a.process.localeCompare(b.process, 'en', { numeric: true }),
  );
}

export function heightOf(lanes: readonly ProcessLanes[]): number {
  return lanes.flatMap(({ threads }) => threads).length * ROW_HEIGHT + lanes.length * 2 * PROCESS_PADDING;
}

export function laneY(lanes: readonly ProcessLanes[], process: string, thread: string): number {
  const index = lanes.findIndex((each) => each.process === process);
  const row = lanes[index]?.threads.indexOf(thread) ?? 0;
  return heightOf(lanes.slice(0, index)) + PROCESS_PADDING + (row + 0.5) * ROW_HEIGHT;
}

export function layOut(steps: readonly TraceStep[]): Layout {
  const lanes = lanesOf(steps);
  // The first step's handoff needs room on its left.
  const columns = steps.length + 1;
  const columnWidth = Math.max(MIN_COLUMN_WIDTH, Math.min(Math.floor(PREFERRED_WIDTH / columns), MAX_COLUMN_WIDTH));
  const columnX = (index: number): number => Math.round((index + 1.3) * columnWidth);
  const marks = steps.map((step, index): Mark => {
    const { number, on, apache, ours } = step;
    const method = apache?.stack[0].name ?? ours?.symbol ?? '';
    const to = { number, method, x: columnX(index), y: laneY(lanes, on, threadOf(step)) };
    const via = apache?.via;
    const earlier = steps.slice(0, index);
    const column = via ? columnOfSending(via, earlier) : earlier.findLastIndex((other) => isSameThread(other, step));
    if (!via && column < 0) return { ...to, arrival: null };
    const from = { x: columnX(column), y: via ? laneY(lanes, via.fromProcess ?? on, via.fromThread) : to.y };
    return { ...to, arrival: { kind: via?.kind ?? 'call', from } };
  });
  const labels = labelsOf(steps, marks, heightOf(lanes));
  const width = Math.max(columns * columnWidth, ...labels.map((label) => Math.ceil(label.x + halfWidthOf(label.text))));
  return {
    lanes,
    width,
    height: Math.max(heightOf(lanes), ...labels.map(({ y }) => y + LABEL_HEIGHT / 2)),
    columnWidth,
    marks,
    labels,
  };
}

/** By default it is not that of the sender's last step, which may have been about other work. */
function columnOfSending({ name, sentAt }: Handoff, earlier: readonly TraceStep[]): number {
  if (sentAt === undefined) return earlier.length - 1;
  const column = earlier.findIndex(({ number }) => number === String(sentAt));
  if (column < 0) throw new Error(`${name} cannot be sent at step ${sentAt}, which is not an earlier one`);
  return column;
}

const halfWidthOf = (text: string): number => (text.length * LABEL_CHAR_WIDTH) / 2 + 2;

/** Each label goes into the first row below the lanes where it overlaps no other. */
function labelsOf(steps: readonly TraceStep[], marks: readonly Mark[], top: number): Label[] {
  const rowEnds: number[] = [];
  return marks.flatMap((mark, index) => {
    const via = steps[index]?.apache?.via;
    if (via?.kind !== 'message') return [];
    const half = halfWidthOf(via.name);
    const x = Math.max(mark.x, Math.ceil(half));
    const row = [...rowEnds, 0].findIndex((end) => end <= x - half);
    rowEnds[row] = x + half;
    return { text: via.name, x, y: top + (row + 0.5) * LABEL_HEIGHT, step: { x: mark.x, y: mark.y } };
  });
}

/** Several threads can share a lane, such as the handlers of two followers. */
function isSameThread(other: TraceStep, step: TraceStep): boolean {
  return other.on === step.on && other.apache?.javaThread === step.apache?.javaThread;
}
