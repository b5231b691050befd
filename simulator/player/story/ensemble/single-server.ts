/** Stories about clients need only one server. What matters about it is its znodes and sessions, not its log. */
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { interruptedCalls, readerCalls } from '#simulator/player/story/clients.js';
import { ensembleScene } from '#simulator/player/story/ensemble/scene.js';
import { entriesOf, type Moment } from '#simulator/player/story/moment.js';
import type { Row, Scene } from '#simulator/player/story/story.js';
import type { ServerView } from '#simulator/player/views/server-view.js';

export const isSingle = (run: EnsembleRun): boolean => run.frameAt(-1).servers.length === 1;

/** @returns null while the server is not serving */
export const viewAt = (run: EnsembleRun, frame: number): ServerView | null =>
  run.frameAt(frame).servers[0]?.view ?? null;

/** @returns the time until the client's session expires, unless the server hears from it; null if it has no session */
export const expiresInMs = (view: ServerView, client: string): number | null =>
  view.expiry?.buckets.find(({ clients }) => clients.includes(client))?.dueInMs ?? null;

/** The usual picture, with the story's own rows on the server's card. */
export function serverScene(
  run: EnsembleRun,
  frame: number,
  heading: string,
  rowsOf: (view: ServerView) => Row[],
): Scene {
  const { cards, links } = ensembleScene(run, frame);
  const view = viewAt(run, frame);
  const rows = view === null ? [] : rowsOf(view);
  return { links, cards: cards.map((card) => (card.kind === 'server' ? { ...card, heading, rows } : card)) };
}

/** The server serves again after a restart. */
export function recoveries(run: EnsembleRun): Moment[] {
  const what = 'zoo1 has recovered its znodes and sessions, and serves clients again.';
  const why = 'Each session gets a full timeout in which its client can reconnect.';
  return run.frames.flatMap((_, frame) =>
    viewAt(run, frame) && !viewAt(run, frame - 1) ? [{ kind: 'recovered', frame, focus: ['zoo1'], what, why }] : [],
  );
}

/** The server expires a session that owns ephemeral znodes. */
export function expiries(run: EnsembleRun): Moment[] {
  const closes = entriesOf(run, 'packet').filter(({ entry }) => entry.text.startsWith('closeSession'));
  const writes = entriesOf(run, 'disk');
  return run.frames.flatMap((_, frame) => {
    const [before, after] = [viewAt(run, frame - 1), viewAt(run, frame)];
    if (before === null || after === null) return [];
    return Object.keys(run.scenario.clients).flatMap((client): Moment[] => {
      const countIn = ({ znodes }: ServerView): number => znodes.filter(({ owner }) => owner === client).length;
      const hasEnded = countIn(before) > 0 && countIn(after) === 0 && expiresInMs(after, client) === null;
      if (!hasEnded || closes.some(({ entry }) => entry.from === client)) return [];
      return [
        {
          kind: 'expired',
          frame,
          focus: ['zoo1'],
          entryIndex: writes.findLast((write) => write.frame <= frame)?.entryIndex ?? -1,
          what: `zoo1 expires the session of ${client}, and deletes its ephemeral znode${countIn(before) > 1 ? 's' : ''}.`,
          why: 'An ephemeral znode lasts only while its creator keeps sending heartbeats. The server cannot tell a crashed client from a silent one.',
        },
      ];
    });
  });
}

/** Leaves out the clients that a story does not need, unless a fault or the reader brings them into it. */
export function withoutClients(run: EnsembleRun, { cards, links }: Scene, names: readonly string[]): Scene {
  const involved = [...readerCalls(run), ...interruptedCalls(run)].map(({ client }) => client);
  const cut = run.frames.flatMap(({ blockedLinks }) => blockedLinks.flat());
  const isShown = (name: string): boolean => !names.includes(name) || involved.includes(name) || cut.includes(name);
  return { cards: cards.filter(({ name }) => isShown(name)), links: links.filter(({ from }) => isShown(from)) };
}
