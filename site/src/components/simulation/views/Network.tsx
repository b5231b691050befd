/** One frame of a run in the stories' picture: the machines, their links, and the messages in flight. */
import type { DiagramEntry } from '@simulator/player/diagram-entries.js';
import type { LinkAction } from '@simulator/player/links.js';
import type { BaseFrame } from '@simulator/player/stepped-run.js';
import { isCut, linkAt, linksAmong } from '@simulator/player/story/moment.js';
import type { Arrow, Card, Link, PictureStep } from '@simulator/player/story/story.js';
import type { Lane } from '@simulator/player/views/lanes.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import Picture from '../story/Picture';
import styles from '../styles.module.css';

interface Props {
  readonly servers: readonly Lane[];
  /** Each client, and the server that it uses. */
  readonly clients: readonly { readonly name: string; readonly server: string; readonly isConnected: boolean }[];
  readonly frame: BaseFrame;
  /** The events up to the frame. */
  readonly entries: readonly DiagramEntry[];
  /** The entry whose message gets a label. */
  readonly activeIndex: number;
  /** Without it, the links cannot be clicked. */
  readonly onAct?: (action: LinkAction) => void;
}

const CARD_STATES = { down: 'down', leading: 'leader', following: 'normal' } as const;

export default function Network({ servers, clients, frame, entries, activeIndex, onAct }: Props): ReactNode {
  const cardOf = (kind: Card['kind'], { name, label, state: role, status = '' }: Lane): Card => {
    const state = role ? CARD_STATES[role] : status && kind === 'server' ? 'waiting' : 'normal';
    return { name, label, kind, state, status, heading: '', rows: [] };
  };
  const cards = [
    ...servers.map((lane) => cardOf('server', lane)),
    ...clients.map(({ name }) => cardOf('client', { name, label: name, status: 'client' })),
  ];
  const links = [
    ...linksAmong(frame, servers),
    ...clients.map(({ name, server, isConnected }) => linkAt(frame, name, server, isConnected)),
  ];
  const arrows = arrowsInFlight(entries, frame, activeIndex);
  const step: PictureStep = { frame: 0, focus: [], scene: { cards, links }, arrows };
  const toggle = ({ from, to, state }: Link): void =>
    onAct?.({ kind: state === 'cut' ? 'heal link' : 'cut link', from, to });
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable
    <div className={clsx(styles.view, styles.network)} tabIndex={0}>
      <Picture steps={[step]} layout={[{ ...step, arrows: [] }]} index={0} isStill onLinkClick={onAct && toggle} />
      {onAct && <small>Click a link to cut or heal it.</small>}
    </div>
  );
}

/** One for each direction of a link. A message that never arrives shows when it is sent, or while a partition holds it. */
function arrowsInFlight(entries: readonly DiagramEntry[], frame: BaseFrame, activeIndex: number): Arrow[] {
  const inFlight = entries
    .filter((entry) => entry.kind === 'message')
    .filter(({ atMs, arrivedMs, from, to }) =>
      arrivedMs === null ? atMs === frame.atMs || isCut(frame, from, to) : arrivedMs > frame.atMs,
    );
  const labeled = inFlight.find((message) => message === entries[activeIndex]) ?? inFlight.at(-1);
  const latest = new Map(inFlight.concat(labeled ?? []).map((message) => [`${message.from} ${message.to}`, message]));
  return Array.from(latest.values(), (message) => {
    const { from, to, tone, shortText } = message;
    const label = message === labeled ? shortText : '';
    const isLost = frame.blockedLinks.some((link) => link[0] === from && link[1] === to);
    return { from, to, label, isLost, isUnderWay: true, tone: tone === 'connect' ? 'request' : tone };
  });
}
