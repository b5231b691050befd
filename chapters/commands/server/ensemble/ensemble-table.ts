/** Formats the status table of a local ensemble, with one row per server. */
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { MemberStatus } from '#08-cluster-startup/status/member-status.js';
import type { MemberState } from '#commands/server/status.js';
import { formatTable } from '#runtime/table.js';

export interface MemberRow {
  readonly id: number;
  readonly clientPort: number;
  /** Null if the process is not running. */
  readonly pid: number | null;
  /** Null until the first status report. */
  readonly status: MemberStatus | null;
}

const HEADERS = ['  server', 'state', 'epoch', 'last zxid', 'lag', 'clients', 'port', 'pid'];
const ROLES = { looking: 'looking', leading: 'leader', following: 'follower', observing: 'observer' } as const;

export function memberState({ pid, status }: Pick<MemberRow, 'pid' | 'status'>): MemberState {
  if (pid === null) return 'down';
  if (status === null) return 'starting';
  return status.state === 'looking' || status.isServing ? ROLES[status.state] : 'syncing';
}

export const formatMemberState = (row: MemberRow): string =>
  row.status?.isPartitioned ? `${memberState(row)}, partitioned` : memberState(row);

/** @param selectedId the server that key commands apply to */
export function formatEnsembleTable(rows: readonly MemberRow[], selectedId: number): string {
  const latestZxid = rows.reduce(
    (zxid, { status }) => (status !== null && status.zxid > zxid ? status.zxid : zxid),
    0n,
  );
  return formatTable([HEADERS, ...rows.map((row) => cellsOf(row, latestZxid as Zxid, selectedId))]).join('\n');
}

function cellsOf(row: MemberRow, latestZxid: Zxid, selectedId: number): string[] {
  const { id, clientPort, pid, status } = row;
  const statusCells = status && [
    String(status.epoch),
    `0x${hex(status.zxid)}`,
    formatLag(status.zxid, latestZxid),
    String(status.connections),
  ];
  return [
    `${id === selectedId ? '>' : ' '} ${id}`,
    formatMemberState(row),
    ...(statusCells ?? ['', '', '', '']),
    String(clientPort),
    String(pid ?? ''),
  ];
}

/** The number of transactions that a server is behind. It cannot be computed across epochs. */
function formatLag(zxid: Zxid, latestZxid: Zxid): string {
  if (zxid === latestZxid) return '';
  return zxid >> 32n === latestZxid >> 32n ? String(latestZxid - zxid) : 'old epoch';
}
