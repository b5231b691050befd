/** A local ensemble as people watch it: a line for each server. */
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { MemberStatus } from '#08-cluster-startup/member-status.js';

export interface MemberRow {
  readonly id: number;
  readonly clientPort: number;
  /** Null when no process runs. */
  readonly pid: number | null;
  /** Null when it has said nothing yet. */
  readonly status: MemberStatus | null;
}

const HEAD = ['server', 'is', 'epoch', 'last change', 'behind', 'clients', 'port', 'process'];
const ROLES = { looking: 'looking', leading: 'leader', following: 'follower', observing: 'observer' } as const;

/** What it is, in a word or two. */
export function memberIs({ pid, status }: MemberRow): string {
  if (pid === null) return 'down';
  if (status === null) return 'starting';
  const role = status.state === 'looking' || status.isServing ? ROLES[status.state] : 'catching up';
  return status.isCutOff ? `${role}, cut off` : role;
}

/** @param chosen the one that commands are for */
export function ensembleTable(rows: readonly MemberRow[], chosen: number): string {
  const newest = rows.reduce((zxid, { status }) => (status !== null && status.zxid > zxid ? status.zxid : zxid), 0n);
  const lines = rows.map((row) => cellsOf(row, newest as Zxid));
  const widths = HEAD.map((title, column) =>
    Math.max(title.length, ...lines.map((cells) => cells[column]?.length ?? 0)),
  );
  const line = (cells: readonly string[], mark: string): string =>
    `${mark} ${cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ')}`.trimEnd();
  return [line(HEAD, ' '), ...rows.map(({ id }, index) => line(lines[index] ?? [], id === chosen ? '>' : ' '))].join(
    '\n',
  );
}

function cellsOf(row: MemberRow, newest: Zxid): string[] {
  const { id, clientPort, pid, status } = row;
  const known = status && [
    String(status.epoch),
    `0x${hex(status.zxid)}`,
    behind(status.zxid, newest),
    String(status.connections),
  ];
  return [String(id), memberIs(row), ...(known ?? ['', '', '', '']), String(clientPort), String(pid ?? '')];
}

/** How many changes others have that it has not. Between two epochs nobody can say. */
function behind(zxid: Zxid, newest: Zxid): string {
  if (zxid === newest) return '';
  return zxid >> 32n === newest >> 32n ? String(newest - zxid) : 'an epoch';
}
