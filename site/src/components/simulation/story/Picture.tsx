/** Plays one step of a story, and stops on its scene. It needs no simulator, so the server can render that scene. */
import { formatDuration } from '@simulator/player/captions/phrases.js';
import type { Arrow, Card, Link, PictureStep, Scene } from '@simulator/player/story/story.js';
import clsx from 'clsx';
import { type CSSProperties, type KeyboardEvent, type ReactNode, type Ref, useImperativeHandle, useMemo } from 'react';
import { type Box, distance, estimateWidth, type Path, type Point, pointAt, WIDTH } from './geometry';
import MachineCard, { actionOf } from './MachineCard';
import styles from './picture.module.css';
import {
  LANE_SHIFT,
  nearestPointOf,
  type PlacedArrow,
  placeArrows,
  routeBetween,
  UNDER_WAY_SHARE,
} from './place-arrows';
import { type Placement, placeCards } from './place-cards';
import { type Instant, type SlowMotion, slowMotion } from './slow-motion';
import { useElapsedMs } from './use-elapsed';

interface Props {
  readonly steps: readonly PictureStep[];
  readonly index: number;
  /** The steps that decide the cards' places and sizes, for a run whose steps are not known in advance. */
  readonly layout?: readonly PictureStep[];
  /** Without it, the links cannot be clicked. */
  readonly onLinkClick?: (link: Link) => void;
  /** Shows only how the step ends. */
  readonly isStill?: boolean;
  /** Receives what is on the screen, for an action that should apply in the middle of a step. */
  readonly shownRef?: Ref<Instant | undefined>;
}

export default function Picture({
  steps,
  index,
  layout = steps,
  onLinkClick,
  isStill = false,
  shownRef,
}: Props): ReactNode {
  const placement = useMemo(() => placeCards(layout), [layout]);
  const [step, previous] = [steps[index], steps[index - 1]];
  const motion = useMemo(() => step && slowMotion(step, previous), [step, previous]);
  const elapsedMs = useElapsedMs(`${index} ${step?.frame}`, isStill ? 0 : (motion?.durationMs ?? 0));
  const routes = useMemo(() => step && routesOf(placement, step), [placement, step]);
  const description = useMemo(() => step && motion && describe(step, motion), [step, motion]);
  const instant = motion?.at(elapsedMs);
  useImperativeHandle(shownRef, () => instant);
  if (!step || !instant || !routes || step.scene.cards.length === 0) return null;

  const { scene, countdowns, progressOf } = instant;
  const { cards } = scene;
  const arrows = routes.arrows.filter(({ message }) => progressOf(message) > 0);
  const labelOf = labelsOf(scene);
  const isNumbered = routes.arrows.some(({ turn }) => turn > 0) && step.arrows.filter(({ label }) => label).length > 1;
  return (
    <div
      ref={measureWidth}
      className={styles.picture}
      style={{ '--aspect': WIDTH / placement.height } as CSSProperties}
      data-picture
    >
      <div className={styles.canvas}>
        {/* biome-ignore lint/a11y/noSvgWithoutTitle: the cards describe the picture, and each link that is a button has a name */}
        <svg viewBox={`0 0 ${WIDTH} ${placement.height}`} aria-hidden={onLinkClick === undefined}>
          {scene.links.map((link) => (
            <Wire
              key={`${link.from} ${link.to}`}
              link={link}
              path={routes.of(link)}
              onLinkClick={onLinkClick}
              ends={`${labelOf(link.from)} and ${labelOf(link.to)}`}
            />
          ))}
          {arrows.map((arrow) => (
            <ArrowShape key={`${arrow.from} ${arrow.to}`} arrow={arrow} progress={progressOf(arrow.message)} />
          ))}
        </svg>
        <div role="img" aria-label={description}>
          {cards.map((card, position) => {
            const box = placement.boxes.get(card.name);
            return (
              box && (
                <MachineCard
                  key={card.name}
                  card={card}
                  previous={previous?.scene.cards[position]}
                  countdowns={countdowns.filter(({ machine }) => machine === card.name)}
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
          {step.replay?.traffic.map((message, position) => (
            <Passing
              // biome-ignore lint/suspicious/noArrayIndexKey: a message has no identity but its position
              key={position}
              message={message}
              path={routes.of(message, LANE_SHIFT)}
              progress={progressOf(message)}
            />
          ))}
        </div>
      </div>
    </div>
  );
}

/** WebKit applies the page's zoom twice to a font size in container units, so those serve only until this has run. */
function measureWidth(picture: HTMLDivElement): () => void {
  const observer = new ResizeObserver(([entry]) =>
    picture.style.setProperty('--measured-width', `${entry?.contentRect.width}px`),
  );
  observer.observe(picture);
  return () => observer.disconnect();
}

/** Routing takes too long to repeat at every frame of the screen. */
function routesOf(placement: Placement, step: PictureStep): { of: Route; arrows: PlacedArrow[] } {
  const paths = new Map<string, Path>();
  const of: Route = (ends, shift = 0) => {
    const key = `${ends.from} ${ends.to} ${shift}`;
    paths.set(key, paths.get(key) ?? routeBetween(placement, ends, shift));
    return paths.get(key) ?? [];
  };
  const cuts = step.scene.links.filter(({ state }) => state === 'cut').map((link) => pointAt(of(link), 0.5));
  return { of, arrows: placeArrows(placement, step.arrows, cuts) };
}

type Route = (ends: Pick<Link, 'from' | 'to'>, shift?: number) => Path;

/** The rounding keeps the server's markup equal to the browser's. */
function positionOf({ x, y, width, height }: Box): CSSProperties {
  const css = (units: number): string => `calc(${units.toFixed(1)} * var(--unit))`;
  return { left: css(x - width / 2), top: css(y - height / 2), width: css(width), height: css(height) };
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

/** It grows as its message travels. */
function ArrowShape({ arrow, progress }: { readonly arrow: PlacedArrow; readonly progress: number }): ReactNode {
  const { tone, isLost, labelBox } = arrow;
  const path = arrow.path.slice(0, Math.ceil(progress * arrow.path.length));
  const tip = pointAt(path, 1);
  // The line ends inside the head, so that the tip stays sharp.
  const shaft = path.filter((point) => distance(point, tip) > 6);
  if (shaft.length === 0) return null;
  const base = pointAt(shaft, 1);
  const degrees = (Math.atan2(tip.y - base.y, tip.x - base.x) * 180) / Math.PI;
  return (
    <g className={clsx(styles.arrow, styles[tone], isLost && styles.lost)}>
      {labelBox && progress > 0.5 && <Pointer from={labelBox} to={arrow.path} />}
      <path className={styles.shaft} d={outlineOf(shaft)} />
      {isLost && progress === 1 ? (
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

/** A message that the step is not about. It is only a label, which moves along the link. */
function Passing(props: { readonly message: Arrow; readonly path: Path; readonly progress: number }): ReactNode {
  const { message, path, progress } = props;
  if (progress <= 0 || progress === 1) return null;
  const start = message.isUnderWay ? UNDER_WAY_SHARE : 0;
  const center = pointAt(path, start + (1 - start) * progress);
  const style = positionOf({ ...center, width: estimateWidth(message.label) + 10, height: 16 });
  return (
    <div className={clsx(styles.label, styles.passing, styles[message.tone])} style={style}>
      <span>{message.label}</span>
    </div>
  );
}

/** Ties a label to its arrow, which it may not touch in a crowded picture. */
function Pointer({ from, to }: { readonly from: Box; readonly to: Path }): ReactNode {
  const gapTo = (point: Point): number => distance(point, nearestPointOf(from, point)) + distance(point, from) / 100;
  const end = to.reduce((best, point) => (gapTo(point) < gapTo(best) ? point : best));
  return <path className={styles.pointer} d={`M${format(nearestPointOf(from, end))}L${format(end)}`} />;
}

const labelsOf =
  ({ cards }: Scene) =>
  (name: string): string =>
    cards.find((card) => card.name === name)?.label ?? name;

/** How the step ends, in words. */
function describe({ scene, arrows }: PictureStep, motion: SlowMotion): string {
  const { countdowns } = motion.at(Number.POSITIVE_INFINITY);
  const labelOf = labelsOf(scene);
  const describeCard = ({ label, state, status, heading, rows }: Card): string => {
    const list = rows
      .map(({ text, note, tone }) => `${text} ${note || (tone === 'removed' ? tone : '')}`.trim())
      .join(', ');
    return `${label}: ${status || state}${list && `; ${heading}: ${list}`}.`;
  };
  return [
    ...scene.cards.map(describeCard),
    ...countdowns.map((each) => `${labelOf(each.machine)} ${actionOf(each)} ${formatDuration(each.leftMs)}.`),
    ...scene.links
      .filter(({ state }) => state === 'cut')
      .map(({ from, to }) => `The link between ${labelOf(from)} and ${labelOf(to)} is cut.`),
    ...arrows.map(
      ({ from, to, label, isLost, isUnderWay }) =>
        `${labelOf(from)} to ${labelOf(to)}: ${label}${isLost ? ', lost' : isUnderWay ? ', under way' : ''}.`,
    ),
  ].join(' ');
}
