/**
 * Renders a run as a text sequence diagram. Time runs downward, each machine has a lane, and each packet is an arrow.
 *
 *         ms        alice                    server                     bob
 *                     │                        │                         │
 *       4.574         ├─ connect timeout 4000 ▶│                         │
 *       8.358         ● loses power
 *     5000.000        │                        ● session expired
 *     5000.000  server prints: expiring 1 session
 *     ── bob reads /alice ──
 */

import { truncate, wrap } from '#runtime/fit-text.js';

/** One entry of a sequence diagram. */
export interface DiagramEntry {
  readonly atMs: number;
  readonly kind: 'packet' | 'event' | 'note' | 'print';
  /** The machine; empty for a note from the check, and for a print in a call that the check made directly. */
  readonly from: string;
  /** Empty for an event that is local to one machine. */
  readonly to: string;
  readonly text: string;
  /** Whether a packet never arrived. */
  readonly isLost: boolean;
}

/** The width, symbols and colors to draw with. */
export interface DiagramTheme extends Record<'bold' | 'dim' | 'warn' | 'name', (text: string) => string> {
  readonly terminal: { readonly width: number };
  readonly symbols: Readonly<Record<'lane' | 'line' | 'right' | 'left' | 'lost' | 'event', string>>;
}

const TIME_WIDTH = 10;
const FIRST_LANE_COLUMN = TIME_WIDTH + 5;
const RIGHT_MARGIN = 6;
/** Wider lanes would only make the arrows longer. */
const MAX_LANE_WIDTH = 46;

/**
 * @param indexes the entries to show, in ascending order; the others are replaced by a count
 * @param margin formats the start of each line from its label: the heading `step`, a step's number, or nothing
 */
export function formatSequenceDiagram(
  entries: readonly DiagramEntry[],
  theme: DiagramTheme,
  indexes: readonly number[] = [...entries.keys()],
  margin: (label: string) => string = () => '',
): string[] {
  const lanes = lanesOf(indexes.map((entryIndex) => entries[entryIndex] as DiagramEntry));
  if (lanes.length === 0 && !entries.some(({ kind }) => kind === 'print')) return [];
  const { width } = theme.terminal;
  const availableWidth = width - FIRST_LANE_COLUMN - RIGHT_MARGIN;
  const laneWidth =
    lanes.length <= 1 ? availableWidth : Math.min(MAX_LANE_WIDTH, Math.floor(availableWidth / (lanes.length - 1)));
  const columns = lanes.map((_, index) => FIRST_LANE_COLUMN + index * laneWidth);
  const renderer = new DiagramRenderer(lanes, columns, theme);
  const lines = indexes.flatMap((entryIndex, index) => {
    const hidden = entryIndex - (indexes[index - 1] ?? -1) - 1;
    const ellipsis = hidden === 0 ? [] : [theme.dim(`${' '.repeat(TIME_WIDTH + 2)}… ${hidden} more …`)];
    const rows = renderer.lines(entries[entryIndex] as DiagramEntry);
    return [
      ...ellipsis.map((line) => margin('') + line),
      ...rows.map((line, row) => margin(row === 0 ? String(entryIndex + 1) : '') + line),
    ];
  });
  return [margin('step') + renderer.heading(), ...lines];
}

/** `zk5 prints: …` */
export const formatPrint = (machine: string, text: string): string => `${machine} prints: ${text}`.trimStart();

/** A theme without colors, in which the lanes are this far apart. */
export function plainTheme(laneCount: number, laneWidth: number): DiagramTheme {
  const width = FIRST_LANE_COLUMN + Math.max(1, laneCount - 1) * laneWidth + RIGHT_MARGIN;
  const symbols = { lane: '|', line: '-', right: '>', left: '<', lost: 'x', event: '*' };
  return { terminal: { width }, symbols, bold: String, dim: String, warn: String, name: String };
}

/** Orders the lanes. The machine with the most peers goes between the others, and ensemble members are sorted by ID. */
function lanesOf(entries: readonly DiagramEntry[]): string[] {
  const partners = new Map<string, Set<string>>();
  for (const { from, to } of entries) {
    for (const [name, other] of [
      [from, to],
      [to, from],
    ] as const) {
      if (name === '') continue;
      const neighbors = partners.get(name) ?? new Set();
      if (other !== '') neighbors.add(other);
      partners.set(name, neighbors);
    }
  }
  const names = [...partners.keys()];
  if (names.every((name) => MEMBER_NAME.test(name))) return names.sort((one, other) => numberOf(one) - numberOf(other));
  const hub = names.reduce(
    (best, name) => (partnerCount(partners, name) > partnerCount(partners, best) ? name : best),
    names[0] ?? '',
  );
  if (partnerCount(partners, hub) < 2) return names;
  const others = names.filter((name) => name !== hub);
  return [...others.slice(0, 1), hub, ...others.slice(1)];
}

/** The machine names of simulated ensemble members. */
const MEMBER_NAME = /^(zoo|zk)\d+$/;

const numberOf = (member: string): number => Number(member.replace(/\D+/, ''));

const partnerCount = (partners: ReadonlyMap<string, ReadonlySet<string>>, name: string): number =>
  partners.get(name)?.size ?? 0;

class DiagramRenderer {
  private readonly lanes: readonly string[];
  private readonly columns: readonly number[];
  private readonly theme: DiagramTheme;

  constructor(lanes: readonly string[], columns: readonly number[], theme: DiagramTheme) {
    this.lanes = lanes;
    this.columns = columns;
    this.theme = theme;
  }

  heading(): string {
    const canvas = new LineBuffer('ms'.padStart(TIME_WIDTH));
    for (const [index, name] of this.lanes.entries()) {
      const at = (this.columns[index] as number) - Math.floor(name.length / 2);
      canvas.write(Math.min(Math.max(at, TIME_WIDTH + 2), this.theme.terminal.width - name.length), name);
    }
    return this.theme.bold(canvas.text);
  }

  lines(entry: DiagramEntry): string[] {
    if (entry.kind === 'note') return this.note(entry);
    if (entry.kind === 'print') return this.print(entry);
    return entry.kind === 'packet' ? this.packet(entry) : this.event(entry);
  }

  /** Draws a note between dashes, wrapped as needed. */
  private note({ atMs, text }: DiagramEntry): string[] {
    const { theme } = this;
    const dashes = theme.symbols.line.repeat(2);
    const parts = wrap(text, theme.terminal.width - TIME_WIDTH - 8);
    return parts.map((part, index) => {
      const [isFirst, isLast] = [index === 0, index === parts.length - 1];
      const time = isFirst ? formatTime(atMs) : ' '.repeat(TIME_WIDTH);
      return `${theme.dim(time)}  ${theme.warn(`${isFirst ? dashes : '  '} ${part}${isLast ? ` ${dashes}` : ''}`)}`;
    });
  }

  /** A print names its machine and takes the whole width, so that it is easy to read and to search for. */
  private print({ atMs, from, text }: DiagramEntry): string[] {
    const { theme } = this;
    return wrap(formatPrint(from, text), theme.terminal.width - TIME_WIDTH - 2).map(
      (line, index) => `${theme.dim(index === 0 ? formatTime(atMs) : ' '.repeat(TIME_WIDTH))}  ${theme.name(line)}`,
    );
  }

  /** Draws an arrow with its label on it, or above it if the label does not fit. */
  private packet({ atMs, from, to, text, isLost }: DiagramEntry): string[] {
    const { symbols, terminal } = this.theme;
    const [start, end] = [this.columnOf(from), this.columnOf(to)];
    const [left, right] = [Math.min(start, end), Math.max(start, end)];
    const isOnArrow = text.length <= right - left - 5;
    const arrow = this.canvas(isOnArrow ? atMs : null);
    arrow.write(left + 1, symbols.line.repeat(right - left - 1));
    // The label goes at the sender's end.
    if (isOnArrow) arrow.write(start < end ? left + 2 : right - 3 - text.length, ` ${text} `);
    if (start < end) arrow.write(right - 1, isLost ? symbols.lost : symbols.right);
    else arrow.write(left + 1, isLost ? symbols.lost : symbols.left);
    if (isOnArrow) return [this.finish(arrow)];
    const above = this.canvas(atMs);
    const label = truncate(text, terminal.width - FIRST_LANE_COLUMN - 4);
    const isLeftAligned = left + 2 + label.length < terminal.width;
    above.write(isLeftAligned ? left + 2 : Math.max(FIRST_LANE_COLUMN + 2, right - 1 - label.length), `${label} `);
    return [this.finish(above), this.finish(arrow)];
  }

  /** Draws an event with its wrapped label on the side of the lane that has more room. */
  private event({ atMs, from, to, text }: DiagramEntry): string[] {
    const { symbols, terminal } = this.theme;
    const column = this.columnOf(from);
    const label = to === '' ? text : `${text} (${from} to ${to})`;
    const [spaceLeft, spaceRight] = [column - FIRST_LANE_COLUMN - 2, terminal.width - column - 3];
    const isRight = spaceRight >= spaceLeft || label.length <= spaceRight;
    return wrap(label, isRight ? spaceRight : spaceLeft).map((line, index) => {
      const canvas = this.canvas(index === 0 ? atMs : null);
      if (index === 0) canvas.write(column, symbols.event);
      canvas.write(isRight ? column + 2 : column - 1 - line.length, line);
      return this.finish(canvas);
    });
  }

  /** A line with nothing but the lanes. */
  private canvas(atMs: number | null): LineBuffer {
    const canvas = new LineBuffer(atMs === null ? '' : formatTime(atMs));
    for (const column of this.columns) canvas.write(column, this.theme.symbols.lane);
    return canvas;
  }

  private finish(canvas: LineBuffer): string {
    return this.theme.dim(canvas.text.slice(0, TIME_WIDTH)) + canvas.text.slice(TIME_WIDTH).trimEnd();
  }

  private columnOf(machine: string): number {
    return this.columns[this.lanes.indexOf(machine)] ?? FIRST_LANE_COLUMN;
  }
}

const formatTime = (atMs: number): string => atMs.toFixed(1).padStart(TIME_WIDTH);

/** A line of text that can be overwritten at any column. */
class LineBuffer {
  text: string;

  constructor(text: string) {
    this.text = text;
  }

  write(at: number, text: string): void {
    this.text = this.text.slice(0, at).padEnd(at) + text + this.text.slice(at + text.length);
  }
}
