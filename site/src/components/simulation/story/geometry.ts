/** Boxes, and the paths between them. The picture is `WIDTH` units wide, and its text is 12 units high. */

export const WIDTH = 360;

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** `x` and `y` are its center. */
export interface Box extends Point {
  readonly width: number;
  readonly height: number;
}

/** Points that are close enough together to be drawn as a curve, and to be tested in its place. */
export type Path = readonly Point[];

/** The shortest path that has room for an arrow. */
export const MIN_PATH_LENGTH = 30;
const SAMPLES = 96;
const BENDS = [0, 50, -50, 100, -100, 150, -150, 220, -220, 300, -300];

export const distance = (a: Point, b: Point): number => Math.hypot(a.x - b.x, a.y - b.y);

export const contains = (box: Box, { x, y }: Point, margin = 0): boolean =>
  Math.abs(x - box.x) < box.width / 2 + margin && Math.abs(y - box.y) < box.height / 2 + margin;

export function overlapArea(a: Box, b: Box): number {
  const width = (a.width + b.width) / 2 - Math.abs(a.x - b.x);
  const height = (a.height + b.height) / 2 - Math.abs(a.y - b.y);
  return Math.max(0, Math.min(width, a.width, b.width)) * Math.max(0, Math.min(height, a.height, b.height));
}

export const pointAt = (path: Path, fraction: number): Point =>
  path[Math.round(fraction * (path.length - 1))] ?? { x: 0, y: 0 };

export const lengthOf = (path: Path): number => distance(pointAt(path, 0), pointAt(path, 1));

/** The width of a text in the site's font, on the generous side. The server cannot measure it. */
export function estimateWidth(text: string): number {
  const widthOf = (character: string): number => {
    if (/[ .,:;'!|ijlI]/.test(character)) return 3.2;
    if (/[frt/()-]/.test(character)) return 4.3;
    if (/[mwMW]/.test(character)) return 9.8;
    return /[A-Z]/.test(character) ? 7.4 : 6.4;
  };
  return [...text].reduce((sum, character) => sum + widthOf(character), 0);
}

/**
 * The path from the edge of one box to the edge of another.
 * @param bend how far its control point is from the straight line
 * @param shift moves it to the traveler's right, to make room for the opposite direction
 */
export function pathBetween(from: Box, to: Box, bend = 0, shift = 0): Path {
  const [start, end] = anchorsOf(from, to);
  const length = distance(start, end) || 1;
  const right = { x: (start.y - end.y) / length, y: (end.x - start.x) / length };
  return Array.from({ length: SAMPLES + 1 }, (_, sample): Point => {
    const t = sample / SAMPLES;
    const offset = shift + 2 * t * (1 - t) * bend;
    return {
      x: start.x + (end.x - start.x) * t + right.x * offset,
      y: start.y + (end.y - start.y) * t + right.y * offset,
    };
  }).filter((point) => !contains(from, point, 1) && !contains(to, point, 1));
}

/** The smallest bend that takes a path around the other boxes. */
export function findBend(from: Box, to: Box, boxes: readonly Box[], height: number): number {
  const frame: Box = { x: WIDTH / 2, y: height / 2, width: WIDTH, height };
  const costs = BENDS.map((bend) => {
    const path = pathBetween(from, to, bend);
    const outside = path.filter((point) => !contains(frame, point)).length;
    return countHidden(path, boxes, [from, to]) + outside + (lengthOf(path) < MIN_PATH_LENGTH ? SAMPLES : 0);
  });
  return BENDS[costs.indexOf(Math.min(...costs))] ?? 0;
}

/** How many of a path's points touch a box other than those at its ends. */
export function countHidden(path: Path, boxes: readonly Box[], ends: readonly Box[]): number {
  const others = boxes.filter((box) => !ends.includes(box));
  return path.filter((point) => others.some((box) => contains(box, point, 5))).length;
}

/** The boxes' centers, unless one box is directly above the other: a vertical line is easier to follow. */
function anchorsOf(from: Box, to: Box): [Point, Point] {
  const [narrow, wide] = from.width < to.width ? [from, to] : [to, from];
  if (Math.abs(narrow.x - wide.x) > wide.width / 2 - 12) return [from, to];
  const x = from.width === to.width ? (from.x + to.x) / 2 : narrow.x;
  return [
    { x, y: from.y },
    { x, y: to.y },
  ];
}
