/** The model's servers and their histories, for the player. */

import type { Lane } from '#simulator/player/views/lanes.js';
import type { LogCell } from '#simulator/player/views/log-view.js';
import type { RunState } from '../runner/player/recording.js';
import type { Server } from './grade-state.js';

/** Under load, a history has hundreds of transactions. The view stays with the slowest server. */
const MAX_ROWS = 40;

export const nameOf = (id: number): string => `server ${id}`;

export function viewServers(servers: readonly Server[]): RunState {
  const delivered = servers.flatMap(({ isServing, deliveredCount }) => (isServing ? [deliveredCount] : []));
  const start = delivered.length === 0 ? 0 : Math.max(0, Math.min(...delivered) - MAX_ROWS / 2);
  const shown = servers.flatMap(({ history }) => history.slice(start, start + MAX_ROWS));
  const zxids = [...new Set(shown)].sort((a, b) => Number(a - b));
  return {
    blockedLinks: [],
    servers: servers.map(laneOf),
    logs: {
      servers: servers.map(({ acceptedEpoch, currentEpoch }) => ({
        acceptedEpoch: Number(acceptedEpoch),
        currentEpoch: Number(currentEpoch),
      })),
      rows: zxids.map((zxid) => ({
        zxid,
        cells: servers.map((server) => cellAt(server, server.history.indexOf(zxid, start))),
      })),
    },
  };
}

function laneOf({ id, role, isServing }: Server): Lane {
  const name = nameOf(id);
  if (role === null) return { name, label: name, status: 'looking' };
  if (role.kind === 'leader') return { name, label: name, status: 'leads', state: isServing ? 'leading' : undefined };
  const status = `follows ${role.connection.term.server.id}`;
  return { name, label: name, status, state: isServing ? 'following' : undefined };
}

function cellAt({ snapshotCount, durableCount, deliveredCount, isServing }: Server, index: number): LogCell | null {
  if (index === -1) return null;
  const storage = index < snapshotCount ? 'snapshot' : index < durableCount ? 'durable' : 'pending';
  return { storage, isCommitted: isServing && index < deliveredCount };
}
