/**
 * A run as a picture: time goes down, each server has a column, and a transaction is called by its epoch and its number in it.
 *
 *        ms  zoo1                        zoo2                        zoo3
 *      2100  leads in epoch 1            follows                     follows
 *      4500  has 1.35, did 1.35          has 1.35, did 1.34          has 1.33, did 1.32
 *      4500  crash
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { epochOf } from '#29-zab/epochs.js';
import type { ZabEvent } from '#29-zab/simulation/zab-event.js';
import type { PlannedEnsemble } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import type { MachineEntry } from '#simulator/cluster/server/transcript.js';

const COLUMN_WIDTH = 30;
const TIME_WIDTH = 8;

/** How far a server is: what it has in its log, and what has taken effect for its clients. */
interface Position {
  readonly has: Zxid;
  readonly did: Zxid;
}

/** A column is narrow. */
const WORDS: Partial<Record<MachineEntry['kind'], string>> = {
  crash: 'loses its power',
  kill: 'is killed',
  restart: 'starts again',
  'disk-fault': 'its disk fails',
  partition: "can't reach",
  heal: 'reaches again',
  break: 'loses connection',
};

export function ensemblePicture({ zoo, events, conversations }: PlannedEnsemble): string {
  const picture = new Picture(zoo.members.map(({ machine }) => machine.name));
  const ofMachines = conversations.entries.filter(
    (entry): entry is MachineEntry => entry.kind !== 'packet' && entry.kind !== 'log' && entry.kind !== 'refused',
  );
  const all = [...events, ...ofMachines].sort((one, other) => one.atMs - other.atMs);
  for (const event of all) {
    if ('server' in event) picture.tell(event.atMs, `zoo${event.server}`, event);
    else if (event.to === null) picture.write(event.atMs, event.machine, WORDS[event.kind] ?? event.text);
    else picture.write(event.atMs, event.machine, `${WORDS[event.kind] ?? event.kind}: ${event.to}`);
  }
  return picture.text();
}

class Picture {
  private readonly columns: readonly string[];
  private readonly lines: string[];
  private readonly positions = new Map<string, Position>();
  /** Of those who have moved on since it was told last. */
  private readonly moved = new Set<string>();
  private row: { readonly atMs: number; readonly cells: Map<string, string> } | null = null;

  constructor(columns: readonly string[]) {
    this.columns = columns;
    this.lines = [this.line('ms', (column) => column)];
  }

  text(): string {
    this.endRow();
    this.tellPositions(null);
    return this.lines.join('');
  }

  tell(atMs: number, column: string, event: ZabEvent): void {
    const { has, did } = this.positions.get(column) ?? { has: 0n as Zxid, did: 0n as Zxid };
    if (event.kind === 'proposes' || event.kind === 'logs') this.move(column, { has: event.txn.zxid, did });
    else if (event.kind === 'delivers') this.move(column, { has, did: event.zxid });
    else if (event.kind === 'leads' || event.kind === 'follows') {
      this.write(atMs, column, `${event.kind} in epoch ${event.epoch}, with ${name(event.last)}`);
      this.positions.set(column, { has: event.last, did: event.last });
    } else this.write(atMs, column, `${event.kind}: ${name(event.kind === 'goes back' ? event.to : event.last)}`);
  }

  /** @param text what is before a colon is written once for several */
  write(atMs: number, column: string, text: string): void {
    if (!this.columns.includes(column)) return;
    const [what, whom] = text.split(': ');
    const before = this.row?.atMs === atMs ? this.row.cells.get(column) : undefined;
    const isMore = whom !== undefined && before?.startsWith(`${what}: `) === true;
    if (this.row?.atMs !== atMs || (before !== undefined && !isMore)) this.endRow();
    this.row ??= { atMs, cells: new Map() };
    if (!isMore) this.row.cells.set(column, text);
    else if (!before.includes(whom)) this.row.cells.set(column, `${before}, ${whom}`);
  }

  private move(column: string, position: Position): void {
    this.positions.set(column, position);
    this.moved.add(column);
  }

  private endRow(): void {
    const { row } = this;
    if (row === null) return;
    this.tellPositions(row.atMs);
    this.lines.push(this.line(row.atMs.toFixed(0), (column) => row.cells.get(column) ?? ''));
    this.row = null;
  }

  private tellPositions(atMs: number | null): void {
    if (this.moved.size === 0) return;
    this.lines.push(
      this.line(atMs?.toFixed(0) ?? 'at last', (column) => {
        const position = this.moved.has(column) && this.positions.get(column);
        return position ? `has ${name(position.has)}, did ${name(position.did)}` : '';
      }),
    );
    this.moved.clear();
  }

  private line(time: string, cell: (column: string) => string): string {
    const cells = this.columns.map((column) => cell(column).padEnd(COLUMN_WIDTH));
    return `${`${time.padStart(TIME_WIDTH)}  ${cells.join('')}`.trimEnd()}\n`;
  }
}

const name = (zxid: Zxid): string => `${epochOf(zxid)}.${zxid & 0xffff_ffffn}`;
