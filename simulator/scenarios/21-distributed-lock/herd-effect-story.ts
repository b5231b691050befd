/** The story of `herd-effect`. */

import type { PacketEntry } from '#simulator/cluster/server/transcript.js';
import { byCount, countOf, listNames } from '#simulator/player/captions/phrases.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { notesOf, packetArrow } from '#simulator/player/story/clients.js';
import { serverScene, viewAt, withoutClients } from '#simulator/player/story/ensemble/single-server.js';
import { entriesOf, firstFrame, type Located, type Moment } from '#simulator/player/story/moment.js';
import type { Caption, Card, Scene } from '#simulator/player/story/story.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';
import { LOCK_PATH, queueOf, queueRows, watchersOf } from '#simulator/scenarios/21-distributed-lock/lock-queue.js';

const isHerd = (run: EnsembleRun): boolean => run.choice('waiters watch') === 'the lock';
const waitersOf = (run: EnsembleRun): string[] =>
  Object.keys(run.scenario.clients).slice(1, 1 + Number(run.choice('waiters')));
const holderAt = (run: EnsembleRun, frame: number): string | null => queueOf(viewAt(run, frame))[0]?.owner ?? null;

export const herdStory: StoryPlan<EnsembleRun> = {
  question: 'When a lock is released, how many of its waiters have to wake up?',
  opening: 'The workers are clients of the ZooKeeper server zoo1. Each of them needs the same lock for a moment.',
  moments: (run) => [...acquisition(run), ...waiting(run), ...releases(run), ...handover(run)],
  scene,
  ending,
};

function acquisition(run: EnsembleRun): Moment[] {
  const why = isHerd(run)
    ? 'In this simple lock, the holder is the worker that manages to create the znode.'
    : 'In this lock, each worker creates a numbered znode, and the lowest number holds the lock.';
  return notesOf(run, 'acquired')
    .slice(0, 1)
    .map(({ frame }) => ({ kind: 'acquired', frame, focus: ['w1'], what: 'w1 acquires the lock.', why }));
}

/** The last frame before the first release. */
function waiting(run: EnsembleRun): Moment[] {
  const frame = (notesOf(run, 'releasing')[0]?.frame ?? run.frames.length) - 1;
  const view = viewAt(run, frame);
  const names = queueOf(view).flatMap((znode) => watchersOf(view, znode));
  if (names.length === 0) return [];
  const requests = entriesOf(run, 'packet').filter(
    (packet) => packet.frame <= frame && names.includes(packet.entry.from) && packet.entry.text.includes('watch'),
  );
  return [
    {
      kind: 'waiting',
      frame,
      focus: names,
      entryIndex: requests.at(-1)?.entryIndex ?? -1,
      arrows: requests.map((packet) => ({ ...packetArrow(run, packet), label: 'watch' })),
      what: `${listNames(names.toSorted())} ${byCount(names, 'waits', 'wait')} for the lock.`,
      why: isHerd(run)
        ? 'Every waiter watches the same znode, in order to be notified when it is deleted.'
        : 'Every waiter watches only its predecessor: the znode directly ahead of its own.',
    },
  ];
}

/** The notifications of waiters. A worker that has released the lock is not a waiter. */
function wakeups(run: EnsembleRun): Located<PacketEntry>[] {
  const packets = entriesOf(run, 'packet');
  const events = packets.filter(({ entry }) => entry.packet.kind === 'event' && entry.text.includes(LOCK_PATH));
  const deletes = packets.filter(({ entry }) => entry.text.startsWith('delete'));
  return events.filter(
    (event) => !deletes.some(({ entry, entryIndex }) => entry.from === event.entry.to && entryIndex < event.entryIndex),
  );
}

/** Each holder's znode is deleted. A notification can leave later, behind a reply on the same connection. */
function releases(run: EnsembleRun): Moment[] {
  const ends = run.frames.flatMap((_, frame) => {
    const holder = holderAt(run, frame - 1);
    return holder !== null && viewAt(run, frame) !== null && holderAt(run, frame) !== holder ? [{ holder, frame }] : [];
  });
  const all = wakeups(run);
  return ends.flatMap(({ holder, frame }, index) => {
    const next = ends[index + 1]?.frame ?? run.frames.length;
    const events = all.filter(
      (event) => event.frame >= frame && event.frame < next && event.entry.text.includes('NodeDeleted'),
    );
    const last = events.at(-1);
    if (last === undefined) return [];
    const soFar = all.filter((event) => event.frame <= last.frame);
    const names = events.map(({ entry }) => entry.to).sort();
    const rule = 'The server notifies every client that watches the deleted znode. Only one client can get the lock.';
    return [
      {
        kind: 'wakeup',
        frame: last.frame,
        entryIndex: last.entryIndex,
        focus: names,
        arrows: events.map((event) => ({ ...packetArrow(run, event), label: 'wake up' })),
        what: `${holder}'s turn ends, and zoo1 wakes ${listNames(names)}.`,
        why: index === 0 ? rule : `That makes ${countOf(soFar.length, 'wakeup')} for ${index + 1} handovers so far.`,
      },
    ];
  });
}

/** The first waiter gets the lock, and the others that tried during its turn are refused. */
function handover(run: EnsembleRun): Moment[] {
  const [, winner] = notesOf(run, 'acquired');
  if (winner === undefined) return [];
  const name = winner.entry.machine;
  const replies = entriesOf(run, 'packet').filter(
    ({ entry, frame }) => entry.packet.kind === 'reply' && holderAt(run, frame) === name,
  );
  const refusals = replies.filter(({ entry }) => entry.text.includes('NodeExists'));
  const losers = refusals.map(({ entry }) => entry.to).sort();
  const won = replies.filter(({ entry, frame }) => entry.to === name && frame <= winner.frame).slice(-1);
  return [
    {
      kind: 'handover',
      frame: Math.max(winner.frame, ...refusals.map(({ frame }) => frame)),
      focus: [name],
      entryIndex: (refusals[0] ?? won[0])?.entryIndex ?? -1,
      arrows: [...won, ...refusals].map((packet) => packetArrow(run, packet)),
      what: `${name} gets the lock${losers.length > 0 ? `, and zoo1 refuses ${listNames(losers)}` : ''}.`,
      why:
        losers.length > 0
          ? 'A worker that loses the race was woken for nothing, and has to set its watch again.'
          : 'No other worker had to be refused during its turn.',
    },
  ];
}

function scene(run: EnsembleRun, frame: number): Scene {
  const rows = queueRows(run, frame).map((row) => (isHerd(run) ? { ...row, text: LOCK_PATH } : row));
  const { cards, links } = serverScene(run, frame, 'znodes', () => rows);
  const events = wakeups(run);
  const worker = (card: Card): Card => {
    const count = events.filter((event) => event.entry.to === card.name && event.frame <= frame).length;
    const tone = count > 1 ? 'bad' : 'plain';
    const woken = count === 0 ? [] : [{ key: 'woken', text: `woken ${count}×`, note: '', tone } as const];
    return { ...card, ...statusOf(run, card.name, frame), rows: woken };
  };
  const unused = Object.keys(run.scenario.clients).slice(1 + waitersOf(run).length);
  return withoutClients(
    run,
    { links, cards: cards.map((card) => (card.kind === 'client' ? worker(card) : card)) },
    unused,
  );
}

function statusOf(run: EnsembleRun, name: string, frame: number): Pick<Card, 'state' | 'status'> {
  if (holderAt(run, frame) === name) return { state: 'succeeded', status: 'holds the lock' };
  const turn = firstFrame(run, (_, index) => holderAt(run, index) === name);
  if (turn !== null && turn < frame) return { state: 'normal', status: viewAt(run, frame) ? 'done' : 'worker' };
  const hasAsked = run.calls.some(({ client, startFrame }) => client === name && startFrame < frame);
  return hasAsked ? { state: 'waiting', status: 'waits' } : { state: 'normal', status: 'worker' };
}

function ending(run: EnsembleRun): Caption {
  const [count, waiters] = [wakeups(run).length, waitersOf(run).length];
  const herd =
    count > waiters
      ? 'This is the herd effect, and it grows with the square of the number of waiters. The fix is a queue, in which each waiter watches only the one ahead of it.'
      : 'With more waiters, a release would wake workers that cannot get the lock: the herd effect.';
  return {
    what: `It took ${countOf(count, 'wakeup')} to pass the lock to ${countOf(waiters, 'waiter')}.`,
    why: isHerd(run)
      ? herd
      : 'A release wakes only the next in line, however long the queue is. There is no herd effect.',
  };
}
