/** Draws one step of a story. It needs no effects and no simulator, so the server can render it. */
import type { Card, Link, StoryStep } from '@simulator/player/story/story.js';
import clsx from 'clsx';
import { type CSSProperties, type KeyboardEvent, type ReactNode, useMemo } from 'react';
import { type Box, distance, type Path, type Point, pointAt, WIDTH } from './geometry';
import MachineCard from './MachineCard';
import styles from './picture.module.css';
import { nearestPointOf, type PlacedArrow, placeArrows, routeBetween } from './place-arrows';
import { placeCards } from './place-cards';

interface Props {
  readonly steps: readonly StoryStep[];
  readonly index: number;
  /** Without it, the links cannot be clicked. */
  readonly onLinkClick?: (link: Link) => void;
}

export default function Picture({ steps, index, onLinkClick }: Props): ReactNode {
  const placement = useMemo(() => placeCards(steps), [steps]);
  const step = steps[index];
  const { links, arrows } = useMemo(() => {
    const links = (step?.scene.links ?? []).map((link) => ({ link, path: routeBetween(placement, link) }));
    const cuts = links.filter(({ link }) => link.state === 'cut').map(({ path }) => pointAt(path, 0.5));
    return { links, arrows: placeArrows(placement, step?.arrows ?? [], cuts) };
  }, [placement, step]);
  if (step === undefined || step.scene.cards.length === 0) return null;

  const { cards } = step.scene;
  const labelOf = (name: string): string => cards.find((card) => card.name === name)?.label ?? name;
  const isNumbered = arrows.some(({ turn }) => turn > 0);
  return (
    <div className={styles.picture} style={{ '--aspect': WIDTH / placement.height } as CSSProperties} data-picture>
      <div className={styles.canvas}>
        {/* biome-ignore lint/a11y/noSvgWithoutTitle: the cards describe the picture, and each link that is a button has a name */}
        <svg viewBox={`0 0 ${WIDTH} ${placement.height}`} aria-hidden={onLinkClick === undefined}>
          {links.map(({ link, path }) => (
            <Wire
              key={`${link.from} ${link.to}`}
              link={link}
              path={path}
              onLinkClick={onLinkClick}
              ends={`${labelOf(link.from)} and ${labelOf(link.to)}`}
            />
          ))}
          {/* The key restarts the animation at each step. */}
          {arrows.map((arrow) => (
            <ArrowShape key={`${index} ${arrow.from} ${arrow.to} ${arrow.turn}`} arrow={arrow} />
          ))}
        </svg>
        <div role="img" aria-label={describe(step, labelOf)}>
          {cards.map((card, position) => {
            const box = placement.boxes.get(card.name);
            return (
              box && (
                <MachineCard
                  key={card.name}
                  card={card}
                  previous={steps[index - 1]?.scene.cards[position]}
                  isInFocus={step.focus.includes(card.name)}
                  statusLines={box.statusLines}
                  style={positionOf(box)}
                />
              )
            );
          })}
          {arrows.map(
            ({ from, to, label, tone, turn, labelBox }) =>
              labelBox && (
                <div
                  key={`${from} ${to} ${turn}`}
                  className={clsx(styles.label, styles[tone])}
                  style={positionOf(labelBox)}
                  data-label
                >
                  {isNumbered && <b>{turn + 1}</b>}
                  <span title={label}>{label}</span>
                </div>
              ),
          )}
        </div>
      </div>
    </div>
  );
}

/** An em is 12 units. The rounding keeps the server's markup equal to the browser's. */
function positionOf({ x, y, width, height }: Box): CSSProperties {
  const em = (units: number): string => `${(units / 12).toFixed(2)}em`;
  return { left: em(x - width / 2), top: em(y - height / 2), width: em(width), height: em(height) };
}

const format = ({ x, y }: Point): string => `${x.toFixed(1)} ${y.toFixed(1)}`;

/** Every fourth point is enough for a smooth curve. */
const outlineOf = (path: Path): string =>
  `M${[...path.filter((_, index) => index % 4 === 0), pointAt(path, 1)].map(format).join('L')}`;

function Cross({ at }: { readonly at: Point }): ReactNode {
  return (
    <g className={styles.cross} transform={`translate(${format(at)})`}>
      <circle r={9} />
      <path d="M-5 -5L5 5M5 -5L-5 5" />
    </g>
  );
}

interface WireProps extends Pick<Props, 'onLinkClick'> {
  readonly link: Link;
  readonly path: Path;
  /** `zoo1 and zoo3` */
  readonly ends: string;
}

function Wire({ link, path, ends, onLinkClick }: WireProps): ReactNode {
  const wire = (
    <>
      <path className={clsx(styles.wire, styles[link.state])} d={outlineOf(path)} />
      {link.state === 'cut' && <Cross at={pointAt(path, 0.5)} />}
    </>
  );
  if (onLinkClick === undefined) return wire;
  const name = `${link.state === 'cut' ? 'Heal' : 'Cut'} the link between ${ends}`;
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    onLinkClick(link);
  };
  return (
    // biome-ignore lint/a11y/useSemanticElements: SVG has no button element
    <g
      className={styles.link}
      role="button"
      tabIndex={0}
      aria-label={name}
      onClick={() => onLinkClick(link)}
      onKeyDown={onKeyDown}
    >
      <title>{name}</title>
      <path className={styles.target} d={outlineOf(path)} />
      {wire}
    </g>
  );
}

function ArrowShape({ arrow: { path, tone, isLost, turn, labelBox } }: { readonly arrow: PlacedArrow }): ReactNode {
  const tip = pointAt(path, 1);
  // The line ends inside the head, so that the tip stays sharp.
  const shaft = path.filter((point) => distance(point, tip) > 6);
  const base = pointAt(shaft, 1);
  const degrees = (Math.atan2(tip.y - base.y, tip.x - base.x) * 180) / Math.PI;
  return (
    <g className={clsx(styles.arrow, styles[tone], isLost && styles.lost)} style={{ '--turn': turn } as CSSProperties}>
      {labelBox && <Pointer from={labelBox} to={path} />}
      <path className={styles.shaft} d={outlineOf(shaft)} />
      <path className={styles.dot} d={outlineOf(path)} pathLength={1} />
      {isLost ? (
        <Cross at={tip} />
      ) : (
        <path
          className={styles.head}
          d="M0 0L-10 -5V5Z"
          transform={`translate(${format(tip)}) rotate(${degrees.toFixed(0)})`}
        />
      )}
    </g>
  );
}

/** Ties a label to its arrow, which it may not touch in a crowded picture. */
function Pointer({ from, to }: { readonly from: Box; readonly to: Path }): ReactNode {
  const gapTo = (point: Point): number => distance(point, nearestPointOf(from, point)) + distance(point, from) / 100;
  const end = to.reduce((best, point) => (gapTo(point) < gapTo(best) ? point : best));
  return <path className={styles.pointer} d={`M${format(nearestPointOf(from, end))}L${format(end)}`} />;
}

/** The picture in words. */
function describe({ scene, arrows }: StoryStep, labelOf: (name: string) => string): string {
  const describeCard = ({ label, state, status, heading, rows }: Card): string => {
    const list = rows
      .map(({ text, note, tone }) => `${text} ${note || (tone === 'removed' ? tone : '')}`.trim())
      .join(', ');
    return `${label}: ${status || state}${list && `; ${heading}: ${list}`}.`;
  };
  return [
    ...scene.cards.map(describeCard),
    ...scene.links
      .filter(({ state }) => state === 'cut')
      .map(({ from, to }) => `The link between ${labelOf(from)} and ${labelOf(to)} is cut.`),
    ...arrows.map(
      ({ from, to, label, isLost, isUnderWay }) =>
        `${labelOf(from)} to ${labelOf(to)}: ${label}${isLost ? ', lost' : isUnderWay ? ', under way' : ''}.`,
    ),
  ].join(' ');
}
