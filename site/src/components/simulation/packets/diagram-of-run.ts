/** What a sequence diagram needs from each kind of run. */
import {
  type DiagramEntry,
  fromElectionEntry,
  fromEnsembleEntry,
  fromProtocolEntry,
  fromServerEntry,
} from '@simulator/player/diagram-entries.js';
import { electionLane, type Lane, memberLane } from '@simulator/player/views/lanes.js';
import type { Run } from '../use-run';

export interface RunDiagram {
  /** The clients, and then the servers. */
  readonly lanes: readonly Lane[];
  readonly servers: readonly Lane[];
  /** The events up to the frame. */
  readonly entries: readonly DiagramEntry[];
  readonly atMs: number;
  readonly isEnd: boolean;
  readonly pauseMs: number;
  readonly mergeBroadcasts: boolean;
}

/** Low enough to label the election's 200 ms wait. */
const PAUSE_MS = 100;
const STANDALONE_PAUSE_MS = 500;

export function diagramOf(run: Run, frame: number): RunDiagram {
  const { atMs = 0, entryCount = 0 } = run.frames[frame] ?? {};
  const { clients = [], servers, entries } = partsOf(run, frame, entryCount);
  return {
    servers,
    entries,
    atMs,
    lanes: [...clients.map((name) => ({ name, label: name })), ...servers],
    isEnd: frame === run.frames.length - 1,
    pauseMs: run.world === 'server' ? STANDALONE_PAUSE_MS : PAUSE_MS,
    mergeBroadcasts: clients.length === 0,
  };
}

type Parts = Pick<RunDiagram, 'servers' | 'entries'> & { readonly clients?: readonly string[] };

function partsOf(run: Run, frame: number, entryCount: number): Parts {
  const laneOf = (name: string, label: string, isUp: boolean): Lane => ({
    name,
    label,
    state: isUp ? undefined : 'down',
  });
  switch (run.world) {
    case 'server':
      return {
        clients: run.clients,
        servers: [laneOf('server', run.serverLabel, run.frames[frame]?.server !== null)],
        entries: run.entries.slice(0, entryCount).map(fromServerEntry),
      };
    case 'ensemble':
      return {
        clients: Object.keys(run.clients),
        servers: run.frames[frame]?.servers.map(memberLane) ?? [],
        entries: run.entries.slice(0, entryCount).map(fromEnsembleEntry),
      };
    case 'election':
      return {
        servers: run.frames[frame]?.servers.map(electionLane) ?? [],
        entries: run.entries.slice(0, entryCount).map(fromElectionEntry),
      };
    case 'parties':
      return {
        servers: run.frames[frame]?.nodes.map(({ name, isRunning }) => laneOf(name, name, isRunning)) ?? [],
        entries: run.entries.slice(0, entryCount).map(fromProtocolEntry),
      };
  }
}
