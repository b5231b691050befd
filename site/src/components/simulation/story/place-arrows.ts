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
import { turnsOf } from './slow-motion';

export interface PlacedArrow extends Arrow {
  /** The step's own arrow. */
  readonly message: Arrow;
  /** It ends short of the receiver if the message is lost or under way. */
  readonly path: Path;
  /** Its position in the sequence, from 0. */
  readonly turn: number;
  /** Null if there is no room, and another arrow of the same turn has the label. */
  readonly labelBox: Box | null;
}

const LABEL_HEIGHT = 16;
const MAX_LABEL_WIDTH = 140;
const LABEL_PADDING = 10;
const NUMBER_WIDTH = 13;
/** How far apart the two directions of a link are from its center line. */
export const LANE_SHIFT = 7;
/** How far an arrow reaches whose message has yet to arrive. */
export const UNDER_WAY_SHARE = 0.6;
/** The least distance between a label and an arrow. */
const CLEARANCE = 3;
/** Where a label may be, relative to the middle of its arrow. The nearest come first. */
const OFFSETS: readonly Point[] = Array.from({ length: 61 * 61 }, (_, index) => ({
  x: 5 * ((index % 61) - 30),
  y: 4 * (Math.floor(index / 61) - 30),
})).sort((a, b) => Math.hypot(a.x, a.y) - Math.hypot(b.x, b.y));
/** A place that costs this much is too far from its arrow for a label that only repeats another. */
const FAR_COST = 100;
/** A label's place costs this much or more if it covers something. */
const COLLISION_COST = 1000;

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
      const share = arrow.isLost ? 0.5 : arrow.isUnderWay ? UNDER_WAY_SHARE : 1;
      return { ...arrow, message: arrow, turn: turns[index] ?? 0, path: path.slice(0, path.length * share + 1) };
    })
    .filter(({ path }) => path.length > 1);
  const tips = [...marks, ...routed.map(({ path }) => pointAt(path, 1))];
  const taken: Box[] = [...placement.boxes.values(), ...tips.map((tip) => ({ ...tip, width: 15, height: 15 }))];
  const lines = routed.flatMap(({ path }) => path);
  const numberWidth = turns.some((turn) => turn > 0) ? NUMBER_WIDTH : 0;
  const labeledTurns = new Set<number>();
  return routed.map((arrow) => {
    if (arrow.label === '') return { ...arrow, labelBox: null };
    const width = Math.min(MAX_LABEL_WIDTH, estimateWidth(arrow.label) + LABEL_PADDING + numberWidth);
    const { box, cost } = placeLabel(arrow.path, width, { taken, lines, height: placement.height });
    if (cost >= FAR_COST && labeledTurns.has(arrow.turn)) return { ...arrow, labelBox: null };
    taken.push({ ...box, width: width + 3, height: LABEL_HEIGHT + 3 });
    labeledTurns.add(arrow.turn);
    return { ...arrow, labelBox: box };
  });
}

interface Surroundings {
  readonly taken: readonly Box[];
  /** The points of all arrows. */
  readonly lines: readonly Point[];
  readonly height: number;
}

/** The best place covers nothing, and is beside the middle of its own arrow. */
function placeLabel(path: Path, width: number, { taken, lines, height }: Surroundings): { box: Box; cost: number } {
  const middle = pointAt(path, 0.45);
  let best = { box: { ...middle, width, height: LABEL_HEIGHT }, cost: Number.POSITIVE_INFINITY };
  for (const offset of OFFSETS) {
    let cost = Math.hypot(offset.x, offset.y) / 2;
    if (cost >= best.cost) break;
    const x = clamp(middle.x + offset.x, width / 2, WIDTH);
    const box = { x, y: clamp(middle.y + offset.y, LABEL_HEIGHT / 2, height), width, height: LABEL_HEIGHT };
    if (best.cost < COLLISION_COST && taken.some((other) => overlapArea(box, other) > 0)) continue;
    const covered =
      taken.reduce((area, other) => area + overlapArea(box, other), 0) +
      LABEL_HEIGHT * lines.filter((point) => contains(box, point, CLEARANCE)).length;
    cost += covered > 0 ? COLLISION_COST + covered : 0;
    if (cost >= best.cost) continue;
    cost += 5 * Math.min(...path.map((point) => distance(point, nearestPointOf(box, point))));
    if (cost < best.cost) best = { box, cost };
  }
  return best;
}

const clamp = (value: number, margin: number, size: number): number => Math.min(Math.max(value, margin), size - margin);

export const nearestPointOf = ({ x, y, width, height }: Box, point: Point): Point => ({
  x: Math.min(Math.max(point.x, x - width / 2), x + width / 2),
  y: Math.min(Math.max(point.y, y - height / 2), y + height / 2),
});
