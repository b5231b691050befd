import type { DiagramEntry } from '@simulator/player/diagram-entries.js';
import type { Lane } from '@simulator/player/views/lanes.js';
import { type ReactNode, useMemo, useState } from 'react';
import type { RecordedStep, Recording, RunState } from '../../../../labs/runner/player/recording';
import SequenceDiagram from '../../components/simulation/SequenceDiagram';
import panel from '../../components/simulation/styles.module.css';
import Tabs, { type Tab } from '../../components/simulation/Tabs';
import Logs from '../../components/simulation/views/Logs';
import Network from '../../components/simulation/views/Network';
import { sessionTabs } from '../../components/simulation/views/session-tabs';
import Tree from '../../components/simulation/views/Tree';
import Votes from '../../components/simulation/views/Votes';
import { machinesOf } from './visible-steps';

interface Props {
  readonly recording: Recording;
  readonly visible: readonly number[];
  readonly cursor: number;
  readonly onSeek: (step: number) => void;
}

/** A run can have thousands of steps and dozens of clients, so only the latest are drawn. */
const MAX_DRAWN_STEPS = 150;
const MAX_DRAWN_CLIENTS = 4;
const PAUSE_MS = 100;

/** The network, the servers' state and the sequence diagram at one step. */
export default function RunViews({ recording, visible, cursor, onSeek }: Props): ReactNode {
  const { steps, hasClock } = recording;
  const [view, setView] = useState<string>();
  const at = (step: number): RecordedStep => steps[step - 1] as RecordedStep;
  const shown = visible.filter((step) => step <= cursor).slice(-MAX_DRAWN_STEPS);
  const { state, entry } = at(cursor);
  const drawn = shown.map((step) => at(step).entry);
  const others = latestMachines(drawn).filter((name) => !state.servers.some((server) => server.name === name));
  const clientNames = others.slice(0, MAX_DRAWN_CLIENTS).sort();
  const lanes = [...clientNames.map((name): Lane => ({ name, label: name })), ...state.servers];
  const hasLane = (name: string): boolean => lanes.some((lane) => lane.name === name);
  const numbers = shown.filter((step) => machinesOf(at(step).entry).every(hasLane));
  const entries = numbers.map((step) => at(step).entry);
  const frame = { atMs: entry.atMs, entryCount: entries.length, blockedLinks: state.blockedLinks };
  const tabs = useTabs(recording, state, at(shown.at(-2) ?? cursor).state, frame.atMs);
  const activeIndex = entries.length - 1;
  const hasServers = state.servers.length > 0;
  const clients = hasServers ? clientNames.map((name) => linkOf(name, entries, state)) : [];
  return (
    <>
      <div className={panel.stateViews}>
        <div className={panel.pane}>
          <p className={panel.paneTitle}>Network</p>
          <Network
            servers={hasServers ? state.servers : lanes}
            clients={clients}
            frame={frame}
            entries={entries}
            activeIndex={activeIndex}
          />
        </div>
        {tabs.length > 0 && <Tabs label="State of the check's run" tabs={tabs} selected={view} onSelect={setView} />}
      </div>
      <div className={panel.messages}>
        <SequenceDiagram
          title="the check's run"
          lanes={lanes}
          entries={entries}
          firstNewIndex={activeIndex}
          atMs={frame.atMs}
          isEnd={cursor === steps.length}
          pauseMs={hasClock ? PAUSE_MS : Number.POSITIVE_INFINITY}
          labelRow={hasClock ? undefined : (index) => `step ${index + 1}`}
          mergeBroadcasts={state.votes !== undefined}
          selected={activeIndex}
          onSelect={(index) => onSeek(numbers[index] ?? cursor)}
        />
      </div>
    </>
  );
}

const latestMachines = (entries: readonly DiagramEntry[]): string[] => [
  ...new Set(entries.flatMap(machinesOf).reverse()),
];

/** A client that is not connected is drawn next to the server that it tried last. */
function linkOf(name: string, entries: readonly DiagramEntry[], { servers, replicas = [] }: RunState) {
  const connected = replicas.find(([, { clients }]) => clients.includes(name))?.[0];
  const tried = entries.flatMap((entry) => (entry.kind === 'message' && entry.from === name ? [entry.to] : [])).at(-1);
  return { name, server: connected ?? tried ?? servers[0]?.name ?? '', isConnected: connected !== undefined };
}

function useTabs({ steps, transactions }: Recording, state: RunState, previous: RunState, atMs: number): Tab[] {
  const allViews = useMemo(() => [...new Set(steps.flatMap((step) => viewsOf(step.state)))], [steps]);
  const summaries = useMemo(() => new Map(transactions), [transactions]);
  const { servers, votes, logs, replicas } = state;
  const tab = (label: string, content: ReactNode): Tab => ({ id: label, label, content });
  return [
    ...(votes ? [tab('Votes', <Votes servers={votes} />)] : []),
    ...(logs ? [tab('Logs', <Logs servers={servers} logs={logs} transactions={summaries} />)] : []),
    ...(replicas ? [tab('Tree', <Tree replicas={new Map(replicas)} previous={new Map(previous.replicas)} />)] : []),
    ...(replicas ? sessionTabs(viewsOf(state), allViews, atMs) : []),
  ];
}

const viewsOf = ({ replicas = [] }: RunState) => replicas.map(([, view]) => view);
