/**
 * Draws a run as a text diagram. Time runs downward, each server has a column, and a zxid is written as
 * `epoch.counter`.
 *
 *        ms  zoo1                        zoo2                        zoo3
 *      2100  leads in epoch 1, at 0.0    follows in epoch 1, at 0.0  follows in epoch 1, at 0.0
 *      4500  logged 1.35, applied 1.35   logged 1.35, applied 1.34   logged 1.33, applied 1.32
 *      4500  loses power
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { epochOf } from '#29-zab/epochs.js';
import type { ZabEvent } from '#simulator/checkers/zab-event.js';
import type { EnsembleFaultRun } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import type { MachineEntry } from '#simulator/cluster/server/transcript.js';

const COLUMN_WIDTH = 30;
const TIME_WIDTH = 8;

/** A server's last logged and last applied zxids. */
interface Position {
  readonly logged: Zxid;
  readonly applied: Zxid;
}

/** Shorter than the transcript's wording, to fit a column. */
const EVENT_LABELS: Partial<Record<MachineEntry['kind'], string>> = {
  crash: 'loses power',
  kill: 'is killed',
  restart: 'restarts',
  'disk-fault': 'disk error',
  partition: 'link down',
  heal: 'link up',
  break: 'disconnected',
};

export function formatEnsembleDiagram({ zoo, events, transcript }: EnsembleFaultRun): string {
  const diagram = new Diagram(zoo.members.map(({ machine }) => machine.name));
  const machineEvents = transcript.entries.filter(
    (entry): entry is MachineEntry => entry.kind !== 'packet' && entry.kind !== 'log' && entry.kind !== 'refused',
  );
  const all = [...events, ...machineEvents].sort((one, other) => one.atMs - other.atMs);
  for (const event of all) {
    if ('server' in event) diagram.addEvent(event.atMs, `zoo${event.server}`, event);
    else if (event.to === null) diagram.write(event.atMs, event.machine, EVENT_LABELS[event.kind] ?? event.text);
    else diagram.write(event.atMs, event.machine, `${EVENT_LABELS[event.kind] ?? event.kind}: ${event.to}`);
  }
  return diagram.text();
}

class Diagram {
  private readonly columns: readonly string[];
  private readonly lines: string[];
  private readonly positions = new Map<string, Position>();
  /** The columns whose position has changed since it was last printed. */
  private readonly advanced = new Set<string>();
  private row: { readonly atMs: number; readonly cells: Map<string, string> } | null = null;

  constructor(columns: readonly string[]) {
    this.columns = columns;
    this.lines = [this.formatRow('ms', (column) => column)];
  }

  text(): string {
    this.endRow();
    this.flushPositions(null);
    return this.lines.join('');
  }

  addEvent(atMs: number, column: string, event: ZabEvent): void {
    const { logged, applied } = this.positions.get(column) ?? { logged: 0n as Zxid, applied: 0n as Zxid };
    if (event.kind === 'proposes' || event.kind === 'logs')
      this.updatePosition(atMs, column, { logged: event.txn.zxid, applied });
    else if (event.kind === 'delivers') this.updatePosition(atMs, column, { logged, applied: event.zxid });
    else if (event.kind === 'leads' || event.kind === 'follows') {
      this.write(atMs, column, `${event.kind} in epoch ${event.epoch}, at ${formatEpochCounter(event.last)}`);
      this.positions.set(column, { logged: event.last, applied: event.last });
    } else
      this.write(
        atMs,
        column,
        `${event.kind}: ${formatEpochCounter(event.kind === 'truncates' ? event.to : event.last)}`,
      );
  }

  /** @param text entries of the form `label: target` with the same time and label are merged into one cell */
  write(atMs: number, column: string, text: string): void {
    if (!this.columns.includes(column)) return;
    const [label, target] = text.split(': ');
    const before = this.row?.atMs === atMs ? this.row.cells.get(column) : undefined;
    const isContinuation = target !== undefined && before?.startsWith(`${label}: `) === true;
    if (this.row?.atMs !== atMs || (before !== undefined && !isContinuation)) this.endRow();
    this.row ??= { atMs, cells: new Map() };
    if (!isContinuation) this.row.cells.set(column, text);
    else if (!before.includes(target)) this.row.cells.set(column, `${before}, ${target}`);
  }

  private updatePosition(atMs: number, column: string, position: Position): void {
    // Positions are printed above the pending row, so that row must not be from an earlier time.
    if (this.row?.atMs !== atMs) this.endRow();
    this.positions.set(column, position);
    this.advanced.add(column);
  }

  private endRow(): void {
    const { row } = this;
    if (row === null) return;
    this.flushPositions(row.atMs);
    this.lines.push(this.formatRow(row.atMs.toFixed(0), (column) => row.cells.get(column) ?? ''));
    this.row = null;
  }

  private flushPositions(atMs: number | null): void {
    if (this.advanced.size === 0) return;
    this.lines.push(
      this.formatRow(atMs?.toFixed(0) ?? 'end', (column) => {
        const position = this.advanced.has(column) && this.positions.get(column);
        return position
          ? `logged ${formatEpochCounter(position.logged)}, applied ${formatEpochCounter(position.applied)}`
          : '';
      }),
    );
    this.advanced.clear();
  }

  private formatRow(time: string, cell: (column: string) => string): string {
    const cells = this.columns.map((column) => `${cell(column)} `.padEnd(COLUMN_WIDTH));
    return `${`${time.padStart(TIME_WIDTH)}  ${cells.join('')}`.trimEnd()}\n`;
  }
}

const formatEpochCounter = (zxid: Zxid): string => `${epochOf(zxid)}.${zxid & 0xffff_ffffn}`;
