/**
 * The moments that a story is made of. Each is found in a finished run, so it is told only if it happened, whatever the
 * seed, the faults and the code under test.
 *
 * A caption's `what` states only what the run shows at that frame. Its `why` is either derived from the run too, or a
 * rule that holds in every run.
 */

import type { Transmission } from '#simulator/cluster/server/in-flight-messages.js';
import type { BaseFrame } from '#simulator/player/stepped-run.js';
import type { Arrow, Caption, Link } from '#simulator/player/story/story.js';

export interface Moment extends Caption {
  /** Lets a story select moments: `commit`, `crash`. */
  readonly kind: string;
  /** The first frame at which all of `what` has happened. */
  readonly frame: number;
  readonly focus: readonly string[];
  readonly arrows?: readonly Arrow[];
  /** The entry whose code explains it. */
  readonly entryIndex?: number;
}

/** The part of a run that every finder of moments needs. */
export interface Recorded<Entry, Frame extends BaseFrame = BaseFrame> {
  readonly entries: readonly Entry[];
  readonly frames: readonly Frame[];
  /** @param index -1 for the state before the script's first action */
  frameAt(index: number): Frame;
}

/** An entry, with its place in the run. */
export interface Located<Entry> {
  readonly entry: Entry;
  readonly entryIndex: number;
  /** The first frame that includes it. */
  readonly frame: number;
}

/** A server in two successive frames. */
export interface Change<Server> {
  readonly frame: number;
  readonly before: Server;
  readonly after: Server;
}

export const only = (moments: readonly Moment[], ...kinds: string[]): Moment[] =>
  moments.filter(({ kind }) => kinds.includes(kind));

export const except = (moments: readonly Moment[], ...kinds: string[]): Moment[] =>
  moments.filter(({ kind }) => !kinds.includes(kind));

/**
 * Replaces the explanation of the moments, or of those to which it applies.
 * @param why a rule that holds in every run that has such a moment
 */
export const because = (
  moments: readonly Moment[],
  why: string,
  applies: (moment: Moment, index: number) => boolean = () => true,
): Moment[] => moments.map((moment, index) => (applies(moment, index) ? { ...moment, why } : moment));

/** The items with equal keys, in the order in which the keys first occur. */
export function groupsOf<Item>(items: readonly Item[], keyOf: (item: Item) => string): [Item, ...Item[]][] {
  return [...Map.groupBy(items, keyOf).values()] as [Item, ...Item[]][];
}

/** Tells consecutive moments in one step, which has the `why` of the last. */
export function condense(moments: readonly Moment[]): Moment[] {
  const last = moments.at(-1);
  const what = moments.map((moment) => moment.what).join(' ');
  return last ? [{ ...last, what, arrows: moments.flatMap(({ arrows = [] }) => arrows) }] : [];
}

/** The entries of these kinds, in order. */
export function entriesOf<Entry extends { readonly kind: string }, Kind extends Entry['kind']>(
  { entries, frames }: Recorded<Entry>,
  ...kinds: Kind[]
): Located<Entry & { readonly kind: Kind }>[] {
  let frame = 0;
  return entries.flatMap((entry, entryIndex) => {
    while ((frames[frame]?.entryCount ?? Number.POSITIVE_INFINITY) <= entryIndex) frame++;
    const isIncluded = frame < frames.length && kinds.includes(entry.kind as Kind);
    return isIncluded ? [{ entry: entry as Entry & { readonly kind: Kind }, entryIndex, frame }] : [];
  });
}

/** The changes that match, in order. */
export const findChanges = <Frame extends BaseFrame, Server>(
  run: Recorded<unknown, Frame>,
  serversOf: (frame: Frame) => readonly Server[],
  matches: (before: Server, after: Server) => boolean,
): Change<Server>[] =>
  run.frames.flatMap((current, frame) =>
    serversOf(current)
      .map((after, index) => ({ frame, before: serversOf(run.frameAt(frame - 1))[index] ?? after, after }))
      .filter(({ before, after }) => matches(before, after)),
  );

export const elapsedMs = (run: Recorded<unknown>, from: number, to: number): number =>
  run.frameAt(to).atMs - run.frameAt(from).atMs;

/** @returns the first frame from `start` on at which the condition holds; null if there is none */
export function firstFrame<Frame extends BaseFrame>(
  { frames }: Recorded<unknown, Frame>,
  condition: (frame: Frame, index: number) => boolean,
  start = 0,
): number | null {
  const index = frames.findIndex((frame, index) => index >= start && condition(frame, index));
  return index === -1 ? null : index;
}

type Network = Pick<BaseFrame, 'blockedLinks'>;

/** What an arrow needs to know of a run. */
export interface NetworkHistory {
  frameAt(index: number): Network;
}

/** Whether a partition blocks the link in either direction. */
export const isCut = ({ blockedLinks }: Network, a: string, b: string): boolean =>
  blockedLinks.some(([from, to]) => (from === a && to === b) || (from === b && to === a));

export const linkAt = (frame: Network, from: string, to: string, isConnected: boolean): Link => ({
  from,
  to,
  state: isCut(frame, from, to) ? 'cut' : isConnected ? 'connected' : 'idle',
});

/** A link for each pair of servers. */
export const linksAmong = (frame: Network, servers: readonly { name: string; state?: string | undefined }[]): Link[] =>
  servers.flatMap((a, index) =>
    servers.slice(index + 1).map((b) => linkAt(frame, a.name, b.name, a.state !== 'down' && b.state !== 'down')),
  );

/** A message counts as lost if it never arrives, or if a partition holds it back. */
export function arrowOf(
  run: NetworkHistory,
  { entry: { from, to, atMs, arrivedMs }, frame }: Located<Transmission>,
  label: string,
  tone: Arrow['tone'],
): Arrow {
  const isBlocked = run.frameAt(frame).blockedLinks.some((link) => link[0] === from && link[1] === to);
  const times = { sentMs: atMs, ...(arrivedMs !== null && { arrivedMs }) };
  return { from, to, label, tone, isLost: arrivedMs === null || isBlocked, ...times };
}
