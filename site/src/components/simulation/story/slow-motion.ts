/**
 * Plays a step in slow motion. A message takes less than a millisecond and a timeout takes seconds, so each gets the time
 * that the eye needs. Their order is always that of the run.
 */
import type { Arrow, Card, PictureStep, Scene, Snapshot, Timeout } from '@simulator/player/story/story.js';

/** What the picture shows at one instant. */
export interface Instant {
  readonly frame: number;
  readonly scene: Scene;
  readonly countdowns: readonly Countdown[];
  /** How far a message has come, up to 1. It is negative until the message is sent. */
  readonly progressOf: (message: Arrow) => number;
}

export interface Countdown extends Timeout {
  readonly leftMs: number;
}

export interface SlowMotion {
  readonly durationMs: number;
  at(elapsedMs: number): Instant;
}

const TRAVEL_MS = 600;
/** A card that has changed stays still for this long before anything else happens. */
const HOLD_MS = 180;
/** The time in which a timeout runs down from full. */
const COUNTDOWN_MS = 2200;
/** A longer replay is played faster. */
const MAX_DURATION_MS = 6000;

type Event = { readonly atMs: number } & (
  | { readonly kind: 'arrival' | 'send'; readonly message: Arrow }
  | { readonly kind: 'snapshot'; readonly snapshot: Snapshot }
);
/** At the same time of the run, an arrival changes a card, which then sends. */
const CAUSAL_ORDER: readonly Event['kind'][] = ['arrival', 'snapshot', 'send'];

/** From `showMs` on, the picture shows this snapshot, and the run's clock goes from `atMs` to that of the next cue. */
interface Cue {
  readonly showMs: number;
  readonly atMs: number;
  readonly snapshot: Snapshot;
}

type Flights = Map<Arrow, { readonly startMs: number; readonly endMs: number }>;

export function slowMotion(step: PictureStep, previous: PictureStep | undefined): SlowMotion {
  const { snapshots = [], traffic = [] } = step.replay ?? {};
  const last = snapshots.at(-1) ?? { frame: step.frame, atMs: 0, scene: step.scene, timeouts: [] };
  const { cues, flights } = schedule(eventsOf(snapshots, [...step.arrows, ...traffic]), snapshots[0] ?? last);
  const endOf = (): number => Math.max(cues.at(-1)?.showMs ?? 0, ...[...flights.values()].map(({ endMs }) => endMs));
  const [untimedStartMs, turns] = [endOf(), turnsOf(step.arrows)];
  const untimed = step.arrows.filter(({ sentMs }) => sentMs === undefined);
  for (const arrow of untimed) {
    const startMs = untimedStartMs + (turns[step.arrows.indexOf(arrow)] ?? 0) * (TRAVEL_MS + HOLD_MS);
    flights.set(arrow, { startMs, endMs: startMs + TRAVEL_MS });
  }
  const speed = Math.max(1, endOf() / MAX_DURATION_MS);
  return {
    durationMs: endOf() / speed,
    at(elapsedMs) {
      const showMs = elapsedMs * speed;
      const progressOf = (message: Arrow): number => {
        const { startMs = 0, endMs = 0 } = flights.get(message) ?? {};
        return showMs >= endMs ? 1 : (showMs - startMs) / (endMs - startMs);
      };
      const { snapshot, atMs } = cueAt(cues, showMs) ?? { snapshot: last, atMs: last.atMs };
      const pending = untimed.filter((arrow) => progressOf(arrow) < 1);
      const cards = snapshot.scene.cards.map((card, index) => heldBack(card, previous?.scene.cards[index], pending));
      return {
        frame: snapshot.frame,
        scene: { ...snapshot.scene, cards },
        countdowns: countdownsOf(snapshot, Math.min(atMs, last.atMs)),
        progressOf,
      };
    },
  };
}

/** Each arrow's position in the sequence, from 0. The copies of a broadcast share one, and so do the replies to it. */
export function turnsOf(arrows: readonly Arrow[]): number[] {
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

function eventsOf(snapshots: readonly Snapshot[], messages: readonly Arrow[]): Event[] {
  const events: Event[] = snapshots.map((snapshot) => ({ kind: 'snapshot', atMs: snapshot.atMs, snapshot }));
  const endMs = snapshots.at(-1)?.atMs ?? 0;
  for (const message of messages) {
    const { sentMs, arrivedMs = Number.POSITIVE_INFINITY, isLost } = message;
    if (sentMs !== undefined) events.push({ kind: 'send', atMs: sentMs, message });
    if (!isLost && arrivedMs <= endMs) events.push({ kind: 'arrival', atMs: arrivedMs, message });
  }
  return events.sort((a, b) => a.atMs - b.atMs || CAUSAL_ORDER.indexOf(a.kind) - CAUSAL_ORDER.indexOf(b.kind));
}

function schedule(events: readonly Event[], first: Snapshot): { cues: Cue[]; flights: Flights } {
  const cues: Cue[] = [];
  const flights: Flights = new Map();
  let [showMs, snapshot] = [0, first];
  for (const event of events) {
    const atMs = Math.max(event.atMs, first.atMs);
    const shortestMs = Math.min(...snapshot.timeouts.map(({ startMs, dueMs }) => dueMs - startMs));
    showMs += COUNTDOWN_MS * Math.min(1, (atMs - (cues.at(-1)?.atMs ?? atMs)) / shortestMs);
    if (event.kind === 'send') flights.set(event.message, { startMs: showMs, endMs: showMs + TRAVEL_MS });
    if (event.kind === 'arrival') {
      const { startMs = 0, endMs = 0 } = flights.get(event.message) ?? {};
      showMs = Math.max(showMs, endMs);
      flights.set(event.message, { startMs, endMs: showMs });
    }
    const before = snapshot;
    if (event.kind === 'snapshot') snapshot = event.snapshot;
    cues.push({ showMs, atMs, snapshot });
    if (JSON.stringify(snapshot.scene) !== JSON.stringify(before.scene)) showMs += HOLD_MS;
  }
  return { cues, flights };
}

function cueAt(cues: readonly Cue[], showMs: number): Cue | undefined {
  const index = Math.max(
    0,
    cues.findLastIndex((cue) => cue.showMs <= showMs),
  );
  const [cue, next] = [cues[index], cues[index + 1]];
  if (cue === undefined || next === undefined) return cue;
  const share = Math.max(0, showMs - cue.showMs) / (next.showMs - cue.showMs || 1);
  return { ...cue, atMs: cue.atMs + share * (next.atMs - cue.atMs) };
}

/** No frame says what an arrow without times has changed, so the cards that wait for one stay as they were. */
function heldBack(card: Card, before: Card | undefined, pending: readonly Arrow[]): Card {
  const isWaiting = pending.some(
    ({ from, to, tone }) => to === card.name || (from === card.name && tone === 'request'),
  );
  return isWaiting && before !== undefined && before.state !== 'down' ? before : card;
}

/** The earliest comes first. */
const countdownsOf = ({ timeouts }: Snapshot, atMs: number): Countdown[] =>
  timeouts
    .filter(({ startMs }) => startMs <= atMs)
    .map((timeout) => ({ ...timeout, leftMs: Math.max(0, timeout.dueMs - atMs) }))
    .sort((a, b) => a.dueMs - b.dueMs);
