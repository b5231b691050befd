/** Tests that the picture of a story keeps its cards, links and labels apart. */
import { describe, expect, test } from 'vitest';
import type { Arrow, Card, Link, StoryStep } from '../../simulator/player/story/story.js';
import {
  type Box,
  countHidden,
  distance,
  overlapArea,
  pointAt,
  WIDTH,
} from '../src/components/simulation/story/geometry';
import { placeArrows, routeBetween } from '../src/components/simulation/story/place-arrows';
import { placeCards } from '../src/components/simulation/story/place-cards';

function cardOf(name: string, kind: Card['kind'], rowCount: number): Card {
  const rows = Array.from(
    { length: rowCount },
    (_, key) => ({ key: `${key}`, text: 'a', note: '', tone: 'plain' }) as const,
  );
  return { name, label: name, kind, state: 'normal', status: 'idle', heading: rowCount > 0 ? 'log' : '', rows };
}

const arrowOf = (from: string, to: string, label: string): Arrow => ({
  from,
  to,
  label,
  tone: 'request',
  isLost: false,
});

/** @param clients the number of each client's server */
function stepOf(serverCount: number, clients: readonly number[], rowCount = 2): StoryStep {
  const servers = Array.from({ length: serverCount }, (_, index) => `zoo${index + 1}`);
  const links = [
    ...servers.flatMap((from, index) => servers.slice(index + 1).map((to) => ({ from, to }))),
    ...clients.map((id, index) => ({ from: `w${index}`, to: `zoo${id}` })),
  ].map((ends): Link => ({ ...ends, state: 'connected' }));
  const cards = [
    ...servers.map((name) => cardOf(name, 'server', rowCount)),
    ...clients.map((_, index) => cardOf(`w${index}`, 'client', 0)),
  ];
  return { kind: '', what: '', why: '', frame: 0, scene: { cards, links }, arrows: [], focus: [], entryIndex: -1 };
}

const overlap = (boxes: readonly Box[]): boolean =>
  boxes.some((box, index) => boxes.slice(index + 1).some((other) => overlapArea(box, other) > 0));

describe.each<[number, number[]]>([
  [1, [1]],
  [1, [1, 1, 1]],
  [1, [1, 1, 1, 1, 1, 1]],
  [3, []],
  [3, [1, 3]],
  [3, [1, 2, 3]],
  [3, [1, 1, 1]],
  [4, []],
  [4, [3, 4]],
  [5, []],
])('%i servers, with clients of %j', (serverCount, clients) => {
  const step = stepOf(serverCount, clients);
  const placement = placeCards([step]);
  const cards = [...placement.boxes.values()];

  test('the cards are apart and inside the picture, and no link crosses one', () => {
    expect(cards).toHaveLength(serverCount + clients.length);
    expect(overlap(cards)).toBe(false);
    for (const { x, width } of cards) expect(Math.abs(x - WIDTH / 2) + width / 2).toBeLessThan(WIDTH / 2);
    for (const link of step.scene.links) {
      const ends = [link.from, link.to].flatMap((name) => placement.boxes.get(name) ?? []);
      expect(countHidden(routeBetween(placement, link), cards, ends), `${link.from} to ${link.to}`).toBe(0);
    }
  });

  test('an arrow follows its link in either direction', () => {
    for (const { from, to } of step.scene.links) {
      const [there, back] = [routeBetween(placement, { from, to }), routeBetween(placement, { from: to, to: from })];
      expect(distance(pointAt(there, 0), pointAt(back, 1)), `${from} to ${to}`).toBeLessThan(3);
    }
  });

  test('the labels of a request and its reply cover neither a card nor each other', () => {
    for (const { from, to } of step.scene.links) {
      const arrows = placeArrows(
        placement,
        [arrowOf(from, to, 'set batch=10'), arrowOf(to, from, 'ConnectionLoss')],
        [],
      );
      const labels = arrows.flatMap(({ labelBox }) => labelBox ?? []);
      expect(labels).toHaveLength(2);
      expect(overlap([...cards, ...labels]), `${from} to ${to}`).toBe(false);
    }
  });
});

test('a card has room for the most rows that any step has', () => {
  const [small, large] = [stepOf(3, [1], 1), stepOf(3, [1], 4)];
  expect(placeCards([small, large, small])).toEqual(placeCards([large]));
  expect(placeCards([small]).height).toBeLessThan(placeCards([large]).height);
});

test('the copies of a broadcast travel together, and a forwarded message after the original', () => {
  const arrows = [
    arrowOf('w0', 'zoo1', 'sync'),
    arrowOf('zoo1', 'zoo3', 'sync'),
    arrowOf('zoo3', 'zoo1', 'COMMIT'),
    arrowOf('zoo3', 'zoo2', 'COMMIT'),
  ];
  expect(placeArrows(placeCards([stepOf(3, [1])]), arrows, []).map(({ turn }) => turn)).toEqual([0, 1, 2, 2]);
});
