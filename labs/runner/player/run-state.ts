/** Reads the state of each kind of simulation with the views of the book's player. */
import type { Zxid } from '#06-network-protocol/ids.js';
import { SimulatedElection } from '#simulator/cluster/election/simulated-election.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { SimulatedNodes } from '#simulator/cluster/protocols/simulated-nodes.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { serverFrame } from '#simulator/player/election-run.js';
import { memberFrame } from '#simulator/player/ensemble-run.js';
import { EnsembleLogs } from '#simulator/player/views/ensemble-logs.js';
import { electionLane, memberLane } from '#simulator/player/views/lanes.js';
import { type ServerView, ServerViewer } from '#simulator/player/views/server-view.js';
import type { ObservableRun } from '../checks/simulated-attempt.js';
import type { RunState } from './recording.js';

export interface StateReader {
  read(): Omit<RunState, 'blockedLinks'>;
  readonly transactions?: ReadonlyMap<Zxid, string>;
}

/** Every step has its own state, so its size is limited. The latest transactions are kept. */
const MAX_ZNODES = 60;
const MAX_LOG_ROWS = 40;

export function createStateReader(run: ObservableRun): StateReader {
  const zoo = run.zoo ?? run;
  if (zoo instanceof SimulatedElection) return { read: () => readElection(zoo) };
  if (zoo instanceof SimulatedEnsemble) return createEnsembleReader(zoo);
  if (zoo instanceof SimulatedServer) return createServerReader(zoo);
  const { transcript: nodes } = run;
  if (!(nodes instanceof SimulatedNodes)) return { read: () => ({ servers: [] }) };
  return {
    read: () => ({
      servers: nodes.names.map((name) => ({ name, label: name, state: nodes.isRunning(name) ? undefined : 'down' })),
    }),
  };
}

function readElection({ servers, simulation }: SimulatedElection): ReturnType<StateReader['read']> {
  const { blockedLinks } = simulation.network;
  const isIsolated = (name: string): boolean =>
    servers.size > 1 && blockedLinks.filter(([from]) => from === name).length === servers.size - 1;
  const votes = [...servers.values()].map((server) => serverFrame(server, isIsolated(server.name)));
  return { servers: votes.map((frame) => ({ ...electionLane(frame), label: `zk${frame.id}` })), votes };
}

function createEnsembleReader(zoo: SimulatedEnsemble): StateReader {
  const logs = new EnsembleLogs(zoo);
  const viewer = new ServerViewer();
  return {
    transactions: logs.summaries,
    read() {
      logs.update();
      const frames = zoo.members.map((member) => memberFrame(member, false, viewer));
      const replicas = frames.flatMap((frame) =>
        frame.view ? [[memberLane(frame).name, limit(frame.view)] as const] : [],
      );
      return {
        servers: frames.map(memberLane),
        logs: { ...logs.view, rows: logs.view.rows.slice(-MAX_LOG_ROWS) },
        replicas,
      };
    },
  };
}

function createServerReader(zoo: SimulatedServer): StateReader {
  const viewer = new ServerViewer();
  const name = 'server';
  return {
    read: () => ({
      servers: [{ name, label: name, state: zoo.server ? undefined : 'down' }],
      replicas: zoo.server ? [[name, limit(viewer.view(zoo.server))]] : [],
    }),
  };
}

const limit = (view: ServerView): ServerView => ({ ...view, znodes: view.znodes.slice(0, MAX_ZNODES) });
