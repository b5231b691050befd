/** Routes the links and arrows of one step, and finds a free place for each arrow's label. */
import type { Arrow, Link } from '@simulator/player/story/story.js';
import {
  type Box,
  contains,
  distance,
  estimateWidth,
  findBend,
  overlapArea,
  type Path,
  type Point,
  pathBetween,
  pointAt,
  WIDTH,
} from './geometry';
import type { Placement } from './place-cards';

export interface PlacedArrow extends Arrow {
  /** It ends short of the receiver if the message is lost or under way. */
  readonly path: Path;
  /** Its position in the sequence, from 0. The copies of a broadcast share one, and so do the replies to it. */
  readonly turn: number;
  /** Null if there is no room, and another arrow of the same turn has the label. */
  readonly labelBox: Box | null;
}

const LABEL_HEIGHT = 16;
const MAX_LABEL_WIDTH = 140;
const LABEL_PADDING = 10;
const NUMBER_WIDTH = 13;
/** How far apart the two directions of a link are from its center line. */
const LANE_SHIFT = 7;
/** A label's place costs this much or more if it covers something. */
const COLLISION_COST = 400;

export function routeBetween({ boxes, height }: Placement, ends: Pick<Link, 'from' | 'to'>, shift = 0): Path {
  const [from, to] = [boxes.get(ends.from), boxes.get(ends.to)];
  if (from === undefined || to === undefined || from === to) return [];
  // Both directions follow the same curve.
  const all = [...boxes.values()];
  const bend = ends.from < ends.to ? findBend(from, to, all, height) : -findBend(to, from, all, height);
  return pathBetween(from, to, bend, shift);
}

/** @param marks what else a label must not cover */
export function placeArrows(placement: Placement, arrows: readonly Arrow[], marks: readonly Point[]): PlacedArrow[] {
  const turns = turnsOf(arrows);
  const routed = arrows
    .map((arrow, index) => {
      const isTwoWay = arrows.some(({ from, to }) => from === arrow.to && to === arrow.from);
      const path = routeBetween(placement, arrow, isTwoWay ? LANE_SHIFT : 0);
      const share = arrow.isLost ? 0.5 : arrow.isUnderWay ? 0.6 : 1;
      return { ...arrow, turn: turns[index] ?? 0, path: path.slice(0, path.length * share + 1) };
    })
    .filter(({ path }) => path.length > 1);
  const tips = [...marks, ...routed.map(({ path }) => pointAt(path, 1))];
  const taken: Box[] = [...placement.boxes.values(), ...tips.map((tip) => ({ ...tip, width: 15, height: 15 }))];
  const numberWidth = turns.some((turn) => turn > 0) ? NUMBER_WIDTH : 0;
  const labeledTurns = new Set<number>();
  return routed.map((arrow) => {
    const width = Math.min(MAX_LABEL_WIDTH, estimateWidth(arrow.label) + LABEL_PADDING + numberWidth);
    const others = routed.filter((other) => other !== arrow).flatMap(({ path }) => path);
    const { box, cost } = placeLabel(arrow.path, width, { taken, others, height: placement.height });
    if (arrow.label === '' || (cost >= COLLISION_COST && labeledTurns.has(arrow.turn)))
      return { ...arrow, labelBox: null };
    taken.push({ ...box, width: width + 3, height: LABEL_HEIGHT + 3 });
    labeledTurns.add(arrow.turn);
    return { ...arrow, labelBox: box };
  });
}

function turnsOf(arrows: readonly Arrow[]): number[] {
  // Numbers on the votes of an election would look like the servers' IDs, and their order does not matter.
  if (arrows.every(({ label }) => label.startsWith('vote'))) return arrows.map(() => 0);
  let turn = -1;
  return arrows.map((arrow, index) => {
    const previous = arrows[index - 1];
    // A forwarded message keeps its label, but comes after the original.
    const isCopy = previous?.label === arrow.label && (previous.from === arrow.from || previous.to === arrow.to);
    return isCopy ? turn : ++turn;
  });
}

interface Surroundings {
  readonly taken: readonly Box[];
  /** The points of the other arrows. */
  readonly others: readonly Point[];
  readonly height: number;
}

/** Tries places on and beside the path. The best touches its own arrow, covers nothing, and is near the middle. */
function placeLabel(path: Path, width: number, { taken, others, height }: Surroundings): { box: Box; cost: number } {
  const middle = pointAt(path, 0.45);
  const half = width / 2;
  const clamp = (value: number, margin: number, size: number): number =>
    Math.min(Math.max(value, margin), size - margin);
  let best = { box: { ...middle, width, height: LABEL_HEIGHT }, cost: Number.POSITIVE_INFINITY };
  for (const fraction of [0.45, 0.3, 0.6, 0.15, 0.75]) {
    const { x, y } = pointAt(path, fraction);
    for (const dx of [0, half - 8, 8 - half, half + 3, -half - 3, half + 16, -half - 16]) {
      for (const dy of [0, -11, 11, -22, 22, -40, 40, -60, 60, -80, 80]) {
        const center = { x: clamp(x + dx, half, WIDTH), y: clamp(y + dy, LABEL_HEIGHT / 2, height) };
        const box = { ...center, width, height: LABEL_HEIGHT };
        const covered = taken.reduce((area, other) => area + overlapArea(box, other), 0);
        let cost = (covered > 0 ? COLLISION_COST + covered : 0) + distance(center, middle) / 4;
        // The middle of the picture is the most crowded part.
        cost += (WIDTH / 2 - Math.abs(center.x - WIDTH / 2)) / 16;
        if (cost >= best.cost) continue;
        cost += 5 * Math.min(...path.map((point) => distance(point, nearestPointOf(box, point))));
        cost += 6 * others.filter((point) => contains(box, point, 2)).length;
        cost += (60 * path.filter((point) => contains(box, point)).length) / path.length;
        if (cost < best.cost) best = { box, cost };
      }
    }
  }
  return best;
}

export const nearestPointOf = ({ x, y, width, height }: Box, point: Point): Point => ({
  x: Math.min(Math.max(point.x, x - width / 2), x + width / 2),
  y: Math.min(Math.max(point.y, y - height / 2), y + height / 2),
});
