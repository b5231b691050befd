import { displayName } from '@simulator/player/captions/phrases.js';
import type { DiagramEntry } from '@simulator/player/diagram-entries.js';
import type { LinkAction } from '@simulator/player/links.js';
import type { BaseFrame } from '@simulator/player/stepped-run.js';
import type { Lane } from '@simulator/player/views/lanes.js';
import clsx from 'clsx';
import type { CSSProperties, ReactNode } from 'react';
import panelStyles from '../styles.module.css';
import styles from './topology.module.css';
import {
  HEIGHT,
  isBlocked,
  type MessageInFlight,
  messagesInFlight,
  type Point,
  placeMachines,
  pointBetween,
  WIDTH,
} from './topology-layout';

interface Props {
  readonly servers: readonly Lane[];
  /** Each client, and the server that it uses. */
  readonly clients?: readonly { readonly name: string; readonly server: string; readonly isConnected: boolean }[];
  readonly frame: BaseFrame;
  /** The events up to the current step. */
  readonly entries: readonly DiagramEntry[];
  /** The entry whose message gets a label. */
  readonly activeIndex: number;
  /** Without it, the links cannot be clicked. */
  readonly onAct?: (action: LinkAction) => void;
}

const CHARACTER_WIDTH = 6.7;
const MAX_LABEL_LENGTH = 14;

/** The machines with their roles, the links between them, and the messages in flight. A click cuts or heals a link. */
export default function Topology({ servers, clients = [], frame, entries, activeIndex, onAct }: Props): ReactNode {
  const names = servers.map(({ name }) => name);
  const places = placeMachines(
    names,
    [...clients].sort(byPosition(names)).map(({ name }) => name),
  );
  const at = (name: string): Point => places.get(name) ?? { x: 0, y: 0 };
  const links = [
    ...names.flatMap((from, index) => names.slice(index + 1).map((to) => ({ from, to, isIdle: false }))),
    ...clients.map(({ name, server, isConnected }) => ({ from: name, to: server, isIdle: !isConnected })),
  ];
  const inFlight = messagesInFlight(entries, frame).filter(
    ({ message }) => places.has(message.from) && places.has(message.to),
  );
  const labeled = inFlight.find(({ index }) => index === activeIndex) ?? inFlight.at(-1);
  return (
    <div className={styles.topology}>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} data-topology>
        <title>The network</title>
        {links.map(({ from, to, isIdle }) => {
          const isCut = isBlocked(frame, from, to) || isBlocked(frame, to, from);
          const label = `${isCut ? 'Heal' : 'Cut'} the link between ${displayName(from)} and ${displayName(to)}`;
          const toggle = onAct && ((): void => onAct({ kind: isCut ? 'heal link' : 'cut link', from, to }));
          return (
            <Link
              key={`${from} ${to}`}
              from={at(from)}
              to={at(to)}
              label={label}
              isCut={isCut}
              isIdle={isIdle}
              toggle={toggle}
            />
          );
        })}
        {servers.map((lane) => (
          <Machine key={lane.name} lane={lane} at={at(lane.name)} />
        ))}
        {clients.map(({ name }) => (
          <Machine key={name} lane={{ name, label: name }} at={at(name)} />
        ))}
        {inFlight.map((item) => (
          <Message
            key={item.index}
            item={item}
            from={at(item.message.from)}
            to={at(item.message.to)}
            hasLabel={item === labeled}
          />
        ))}
      </svg>
      {onAct && <p className={panelStyles.nothing}>Click a link to cut or heal it.</p>}
    </div>
  );
}

/** Orders clients as their servers are placed from left to right, so that fewer links cross. */
function byPosition(servers: readonly string[]): (a: { server: string }, b: { server: string }) => number {
  const places = placeMachines(servers, []);
  return (a, b) => Math.round((places.get(a.server)?.x ?? 0) - (places.get(b.server)?.x ?? 0));
}

interface LinkProps {
  readonly from: Point;
  readonly to: Point;
  readonly label: string;
  readonly isCut: boolean;
  /** Whether a client has no connection at the moment. */
  readonly isIdle: boolean;
  readonly toggle: (() => void) | undefined;
}

function Link({ from, to, label, isCut, isIdle, toggle }: LinkProps): ReactNode {
  const ends = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
  const { x, y } = pointBetween(from, to, 0.5);
  const className = clsx(isCut && styles.cut, isIdle && styles.idle);
  const wire = (
    <>
      <line className={styles.wire} {...ends} />
      <path className={styles.cross} d={`M${x - 6},${y - 6} l12,12 m0,-12 l-12,12`} />
    </>
  );
  if (toggle === undefined) return <g className={className}>{wire}</g>;
  return (
    // biome-ignore lint/a11y/useSemanticElements: SVG has no button element
    <g
      className={clsx(styles.link, className)}
      role="button"
      tabIndex={0}
      aria-label={label}
      onClick={toggle}
      onKeyDown={(event) => {
        if (event.key !== 'Enter' && event.key !== ' ') return;
        event.preventDefault();
        toggle();
      }}
    >
      <title>{label}</title>
      <line className={styles.target} {...ends} />
      {wire}
    </g>
  );
}

function Machine({ lane: { label, status, state }, at }: { readonly lane: Lane; readonly at: Point }): ReactNode {
  const width = Math.max(label.length * 7.4, status === undefined ? 0 : 9 * CHARACTER_WIDTH) + 14;
  const height = status === undefined ? 26 : 38;
  const x = Math.min(Math.max(at.x, width / 2 + 2), WIDTH - width / 2 - 2);
  return (
    <g className={clsx(styles.machine, state && styles[state])} transform={`translate(${x} ${at.y})`}>
      <rect x={-width / 2} y={-height / 2} width={width} height={height} rx={7} />
      <text y={status === undefined ? 4 : -2}>{label}</text>
      <text className={styles.status} y={12}>
        {status}
      </text>
    </g>
  );
}

interface MessageProps {
  readonly item: MessageInFlight;
  readonly from: Point;
  readonly to: Point;
  readonly hasLabel: boolean;
}

function Message({ item: { message, progress }, from, to, hasLabel }: MessageProps): ReactNode {
  const { x, y } = pointBetween(from, to, progress, 5);
  const degrees = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
  const words = message.shortText.replace(/,.*/, '');
  const text = words.length <= MAX_LABEL_LENGTH ? words : (words.split(' ')[0] ?? '');
  const width = text.length * CHARACTER_WIDTH + 8;
  const labelX = Math.min(Math.max(x, width / 2), WIDTH - width / 2) - x;
  const style = { transform: `translate(${x}px, ${y}px)`, '--start': `translate(${from.x}px, ${from.y}px)` };
  return (
    <g className={clsx(styles.message, panelStyles[message.tone])} style={style as CSSProperties} data-in-flight={text}>
      <path d="M8,0 L-6,-6 L-3,0 L-6,6 Z" transform={`rotate(${degrees})`} />
      {hasLabel && (
        <g transform={`translate(${labelX} -17)`}>
          <rect x={-width / 2} y={-8} width={width} height={16} rx={8} />
          <text y={4}>{text}</text>
        </g>
      )}
    </g>
  );
}
