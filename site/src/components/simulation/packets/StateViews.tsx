/** The state of a run at one frame: one view that is always visible, and tabs beside it. */
import type { EnsembleFrame } from '@simulator/player/ensemble-run.js';
import type { ProtocolFrame } from '@simulator/player/protocol-run.js';
import type { Frame } from '@simulator/player/scenario-run.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import styles from '../styles.module.css';
import Tabs, { type Tab } from '../Tabs';
import type { Action, Run } from '../use-run';
import Logs from '../views/Logs';
import Network from '../views/Network';
import { Chunks, Files } from '../views/StandaloneViews';
import { sessionTabs } from '../views/session-tabs';
import Tree, { type Replicas } from '../views/Tree';
import Votes from '../views/Votes';
import type { RunDiagram } from './diagram-of-run';

interface Props {
  readonly run: Run;
  readonly cursor: number;
  readonly diagram: RunDiagram;
  /** The entry whose message gets a label. */
  readonly activeIndex: number;
  readonly view: string | undefined;
  readonly onView: (id: string) => void;
  readonly onAct: (action: Action) => void;
}

export default function StateViews(props: Props): ReactNode {
  const { run, cursor, diagram, activeIndex, view, onView, onAct } = props;
  const frame = run.frames[cursor];
  if (frame === undefined) return null;
  return (
    <div className={styles.stateViews}>
      <div className={styles.pane}>
        <p className={styles.paneTitle}>{run.world === 'server' ? 'Data tree' : 'Network'}</p>
        {run.world === 'server' ? (
          // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable
          <section className={styles.view} tabIndex={0} aria-label={`Data tree: ${run.title}`}>
            <Tree replicas={replicaOf(run.frames[cursor])} previous={replicaOf(run.frames[cursor - 1])} />
          </section>
        ) : (
          <Network
            servers={diagram.servers}
            entries={diagram.entries}
            clients={run.world === 'ensemble' ? clientsOf(run, cursor) : []}
            frame={frame}
            activeIndex={activeIndex}
            onAct={onAct}
          />
        )}
      </div>
      <Tabs label={`State: ${run.title}`} tabs={tabsOf(props)} selected={view} onSelect={onView} />
    </div>
  );
}

function tabsOf({ run, cursor, diagram: { servers, atMs } }: Props): Tab[] {
  switch (run.world) {
    case 'server':
      return [
        ...(run.showsChunks ? [{ id: 'chunks', label: 'Chunks', content: <Chunks run={run} cursor={cursor} /> }] : []),
        { id: 'disk', label: 'On disk', content: <Files run={run} cursor={cursor} /> },
        ...sessionTabs(
          [...replicaOf(run.frames[cursor]).values()],
          run.frames.flatMap(({ server }) => server ?? []),
          atMs,
        ),
      ];
    case 'ensemble': {
      const frame = run.frames[cursor];
      const replicas = replicasOf(frame);
      return [
        {
          id: 'logs',
          label: 'Logs',
          content: frame && <Logs servers={servers} logs={frame.logs} transactions={run.transactions} />,
        },
        {
          id: 'tree',
          label: 'Tree',
          content: <Tree replicas={replicas} previous={replicasOf(run.frames[cursor - 1])} />,
        },
        ...sessionTabs(
          [...replicas.values()],
          run.frames.flatMap((each) => [...replicasOf(each).values()]),
          atMs,
        ),
      ];
    }
    case 'election':
      return [{ id: 'votes', label: 'Votes', content: <Votes servers={run.frames[cursor]?.servers ?? []} /> }];
    case 'parties':
      return [
        {
          id: 'nodes',
          label: 'Node state',
          content: <NodeList frame={run.frames[cursor]} previous={run.frames[cursor - 1]} />,
        },
      ];
  }
}

const replicaOf = (frame: Frame | undefined): Replicas => new Map(frame?.server ? [['server', frame.server]] : []);

const replicasOf = (frame: EnsembleFrame | undefined): Replicas =>
  new Map(frame?.servers.flatMap(({ id, view }) => (view === null ? [] : [[`zoo${id}`, view] as const])));

function clientsOf(run: Run<'ensemble'>, cursor: number): { name: string; server: string; isConnected: boolean }[] {
  const replicas = replicasOf(run.frames[cursor]);
  return Object.entries(run.clients).map(([name, id]) => {
    const server = `zoo${id}`;
    return { name, server, isConnected: replicas.get(server)?.clients.includes(name) ?? false };
  });
}

function NodeList({
  frame,
  previous,
}: {
  readonly frame?: ProtocolFrame;
  readonly previous?: ProtocolFrame;
}): ReactNode {
  return (
    <ul className={clsx(styles.servers, styles.parties)}>
      {frame?.nodes.map(({ name, status, isRunning, isPartitioned }, index) => (
        <li key={name} className={clsx(previous && previous.nodes[index]?.status !== status && styles.changed)}>
          <b>{name}</b>
          <span className={clsx(styles.doing, !isRunning && styles.isDown)}>
            <span>{status}</span>
            {isPartitioned && <em className={styles.isDown}> partitioned</em>}
          </span>
        </li>
      ))}
    </ul>
  );
}
