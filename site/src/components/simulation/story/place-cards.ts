/** Gives each machine one place and size for a whole story, so that nothing jumps from step to step. */
import type { Card, PictureStep } from '@simulator/player/story/story.js';
import { type Box, countHidden, estimateWidth, lengthOf, overlapArea, pathBetween, WIDTH } from './geometry';

export interface CardBox extends Box {
  readonly statusLines: number;
}

export interface Placement {
  readonly height: number;
  readonly boxes: ReadonlyMap<string, CardBox>;
}

/** The heights of a card's parts, as in picture.module.css. */
const NAME_HEIGHT = 19;
const LINE_HEIGHT = 15;
const PADDING = 6;
/** Room for the outline of a card in focus. */
const MARGIN = 5;
const CLIENT_WIDTH = 96;
/** The distance between rows of cards that leaves room for the labels of two arrows. */
const GAP = 58;
/** How many partial placements the search for the clients' places keeps. */
const BEAM_WIDTH = 24;

type Size = Omit<CardBox, 'x' | 'y'>;
/** A place for a client. `side` says whether its card hangs below `y` (1) or stands on it (-1). */
type Slot = readonly [x: number, y: number, side: -1 | 1];

export function placeCards(steps: readonly PictureStep[]): Placement {
  const cards = steps[0]?.scene.cards ?? [];
  const namesOf = (kind: Card['kind']): string[] => cards.filter((card) => card.kind === kind).map(({ name }) => name);
  const [servers, clients] = [namesOf('server'), namesOf('client')];
  const scenes = steps.flatMap(({ scene, replay }) => replay?.snapshots.map((each) => each.scene) ?? scene);
  const versionsOf = (names: readonly string[]): Card[] =>
    scenes.flatMap((scene) => scene.cards.filter(({ name }) => names.includes(name)));

  const size = sizeOf(versionsOf(servers), servers.length === 1 ? 330 : servers.length > 4 ? 114 : 130);
  const centers = arrangeServers(servers.length, clients.length > 0);
  // The top is for the usual leader, which is the last server, or for the coordinator of a commit protocol.
  const order = centers === GRID || centers === DIAMOND ? servers : [...servers.slice(-1), ...servers.slice(0, -1)];
  const boxes = new Map(order.map((name, index) => [name, { ...size, ...centers(index, size) }]));

  const clientWidth = servers.length > 1 ? CLIENT_WIDTH : clients.length <= 2 ? 130 : 108;
  const sizes = new Map(clients.map((name) => [name, sizeOf(versionsOf([name]), clientWidth)]));
  const placed =
    servers.length === 1 ? placeInRows(sizes, boxes, pairsOf(steps)) : placeNearServers(sizes, boxes, pairsOf(steps));
  const [minY, maxY] = extentOf([...placed.values()]);
  return {
    height: maxY - minY + 2 * MARGIN,
    boxes: new Map([...placed].map(([name, box]) => [name, { ...box, y: box.y - minY + MARGIN }])),
  };
}

/** The size that fits every version of a card. */
function sizeOf(versions: readonly Card[], width: number): Size {
  const statusLines = versions.some(({ status }) => estimateWidth(status) > width - 7) ? 2 : 1;
  const rows = Math.max(0, ...versions.map((card) => card.rows.length));
  const listLines = versions.some(({ heading }) => heading !== '') ? Math.max(rows, 1) + 1 : rows;
  return { width, height: NAME_HEIGHT + (statusLines + listLines) * LINE_HEIGHT + PADDING, statusLines };
}

/** Returns the center of a server's card. The first is at the top. */
type Arrangement = (index: number, size: Size) => { x: number; y: number };

/** @param column from -1 at the left edge to 1 at the right edge */
const xOf = (column: number, width: number): number => WIDTH / 2 + column * ((WIDTH - width) / 2 - MARGIN);

/** @param minPitch the least distance between the centers of two rows, which spreads out small cards */
const arrangement =
  (gap: number, places: readonly (readonly [column: number, row: number])[], minPitch = 0): Arrangement =>
  (index, { width, height }) => {
    const [column, row] = places[index] ?? [0, 0];
    return { x: xOf(column, width), y: row * Math.max(height + gap, minPitch) };
  };

// biome-ignore format: one shape per line
const [TRIANGLE, DIAMOND, PENTAGON] = [
  arrangement(GAP + 16, [[0, 0], [-1, 1], [1, 1]], 170),
  arrangement(GAP - 6, [[0, 0], [-1, 1], [0, 2], [1, 1]]),
  arrangement(GAP - 6, [[0, 0], [-1, 0.95], [-0.68, 2], [0.68, 2], [1, 0.95]]),
];
const GRID: Arrangement = (index, { width, height }) => ({
  x: xOf(index % 2 === 0 ? -1 : 1, width),
  y: Math.floor(index / 2) * (height + GAP),
});

function arrangeServers(count: number, hasClients: boolean): Arrangement {
  if (count === 1 || count === 3) return TRIANGLE;
  if (count === 4 && !hasClients) return DIAMOND;
  return count === 5 ? PENTAGON : GRID;
}

const boxAt = ([x, y, side]: Slot, size: Size): CardBox => ({ ...size, x, y: y + (side * size.height) / 2 });

const extentOf = (boxes: readonly Box[]): [number, number] => [
  Math.min(0, ...boxes.map(({ y, height }) => y - height / 2)),
  Math.max(0, ...boxes.map(({ y, height }) => y + height / 2)),
];

type Boxes = ReadonlyMap<string, CardBox>;

/**
 * Puts up to three clients above a single server, and divides more between a row above and a row below. A machine that
 * talks only to clients, like the bank, goes above them.
 */
function placeInRows(all: ReadonlyMap<string, Size>, server: Boxes, pairs: readonly string[][]): Boxes {
  const partnersOf = (name: string): string[] => pairs.filter((pair) => pair.includes(name)).flat();
  const outsider = [...all].find(
    ([name]) => partnersOf(name).length > 0 && !partnersOf(name).some((end) => server.has(end)),
  );
  const clients = new Map([...all].filter(([name]) => name !== outsider?.[0]));
  const [top, bottom] = extentOf([...server.values()]);
  const above = clients.size <= 3 ? clients.size : Math.ceil(clients.size / 2);
  const gap = above === all.size ? GAP + 26 : GAP;
  const boxes = [...clients].map(([name, size], index): [string, CardBox] => {
    const [position, count] = index < above ? [index, above] : [index - above, clients.size - above];
    const width = Math.min(size.width, WIDTH / count - 8);
    const x = xOf(count === 1 ? 0 : (2 * position) / (count - 1) - 1, width);
    return [name, boxAt(index < above ? [x, top - gap, -1] : [x, bottom + gap, 1], { ...size, width })];
  });
  if (outsider !== undefined) {
    const [rowTop] = extentOf(boxes.map(([, box]) => box));
    boxes.push([
      outsider[0],
      boxAt([WIDTH / 2, rowTop - (above === 2 ? GAP - 16 : GAP), -1], { ...outsider[1], width: 130 }),
    ]);
  }
  return new Map([...server, ...boxes]);
}

/** Searches for the places that keep the picture low, and the links short and clear of the cards. */
function placeNearServers(clients: ReadonlyMap<string, Size>, servers: Boxes, pairs: readonly string[][]): Boxes {
  const [top, bottom] = extentOf([...servers.values()]);
  const [left, middle, right] = [xOf(-1, CLIENT_WIDTH), WIDTH / 2, xOf(1, CLIENT_WIDTH)];
  const row = (y: number, side: -1 | 1): Slot[] => [middle, left, right].map((x) => [x, y, side]);
  const slots: Slot[] = [[left, top, 1], [right, top, 1], ...row(top - GAP + 8, -1), ...row(bottom + GAP - 8, 1)];
  for (let extra = 1; slots.length < clients.size + 2; extra++) slots.push(...row(bottom + GAP + extra * 110, 1));
  let best: Boxes[] = [servers];
  for (const [name, size] of clients) {
    best = best
      .flatMap((boxes) =>
        slots
          .map((slot) => boxAt(slot, size))
          .filter((box) => [...boxes.values()].every((other) => overlapArea(box, other) === 0))
          .map((box): Boxes => new Map([...boxes, [name, box]])),
      )
      .map((boxes) => ({
        boxes,
        cost: costOf(
          boxes,
          pairs.filter((pair) => pair.some((end) => clients.has(end))),
        ),
      }))
      .sort((a, b) => a.cost - b.cost)
      .slice(0, BEAM_WIDTH)
      .map(({ boxes }) => boxes);
  }
  return best[0] ?? servers;
}

function costOf(boxes: Boxes, pairs: readonly string[][]): number {
  const all = [...boxes.values()];
  const [top, bottom] = extentOf(all);
  return pairs.reduce((cost, pair) => {
    const [from, to] = pair.map((name) => boxes.get(name));
    if (from === undefined || to === undefined) return cost;
    const path = pathBetween(from, to);
    const length = lengthOf(path);
    return cost + length / 4 + (countHidden(path, all, [from, to]) > 0 ? 400 : 0) + (length < GAP - 18 ? 300 : 0);
  }, bottom - top);
}

/** The pairs of machines that have a link or an arrow at any step. */
function pairsOf(steps: readonly PictureStep[]): string[][] {
  const pairs = steps
    .flatMap(({ scene, arrows }) => [...scene.links, ...arrows])
    .map(({ from, to }) => [from, to].sort());
  return [...new Map(pairs.map((pair) => [pair.join('\n'), pair])).values()];
}
