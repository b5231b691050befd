/** Places the machines of a network, and the messages that are in flight between them. */

import type { DiagramEntry, DiagramMessage } from '@simulator/player/diagram-entries.js';
import type { BaseFrame } from '@simulator/player/stepped-run.js';

export interface Point {
  readonly x: number;
  readonly y: number;
}

export const WIDTH = 300;
export const HEIGHT = 270;
const CLIENTS_Y = HEIGHT - 18;

/** The servers form a ring, counterclockwise, with the last at the top. The clients form a row below it. */
export function placeMachines(servers: readonly string[], clients: readonly string[]): Map<string, Point> {
  const angles = servers.map((_, index) => (2 * Math.PI * (index + 1)) / servers.length);
  const [top, bottom] = [24, clients.length === 0 ? HEIGHT - 28 : HEIGHT - 100];
  const depth = Math.max(...angles.map((angle) => 1 - Math.cos(angle)));
  const breadth = Math.max(...angles.map(Math.sin));
  const onRing = (angle: number): Point => ({
    x: WIDTH / 2 - (breadth < 0.1 ? 0 : (Math.sin(angle) / breadth) * (WIDTH / 2 - 42)),
    y: servers.length === 1 ? 60 : top + ((1 - Math.cos(angle)) / depth) * (bottom - top),
  });
  return new Map([
    ...servers.map((name, index) => [name, onRing(angles[index] ?? 0)] as const),
    ...clients.map((name, index) => [name, { x: (WIDTH * (index + 0.5)) / clients.length, y: CLIENTS_Y }] as const),
  ]);
}

export const isBlocked = ({ blockedLinks }: BaseFrame, from: string, to: string): boolean =>
  blockedLinks.some((link) => link[0] === from && link[1] === to);

export interface MessageInFlight {
  readonly index: number;
  readonly message: DiagramMessage;
  /** From 0 at the sender to 1 at the receiver. */
  readonly progress: number;
}

/**
 * A message that never arrives stays visible only in the step that sends it, or while a partition holds it back.
 * @param entries the events up to this frame
 */
export function messagesInFlight(entries: readonly DiagramEntry[], frame: BaseFrame): MessageInFlight[] {
  return entries.flatMap((message, index) => {
    if (message.kind !== 'message') return [];
    const { atMs, arrivedMs, from, to } = message;
    if (arrivedMs !== null && arrivedMs <= frame.atMs) return [];
    if (isBlocked(frame, from, to)) return [{ index, message, progress: 0.34 }];
    if (arrivedMs === null) return atMs === frame.atMs ? [{ index, message, progress: 0.4 }] : [];
    return [{ index, message, progress: 0.4 + (0.32 * (frame.atMs - atMs)) / (arrivedMs - atMs) }];
  });
}

/** @param sideways the distance to the right of the direction of travel, so that opposite messages do not overlap */
export function pointBetween(from: Point, to: Point, progress: number, sideways = 0): Point {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const length = Math.hypot(dx, dy) || 1;
  return { x: from.x + dx * progress - (dy / length) * sideways, y: from.y + dy * progress + (dx / length) * sideways };
}
