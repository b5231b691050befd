/** A server's history in words: how many writes it has from each epoch. */
import { countOf, listNames } from '#simulator/player/captions/phrases.js';
import type { Candidacy, ElectionRun } from '#simulator/player/election-run.js';
import { choiceOf } from '#simulator/player/story/election/servers.js';

/** Oldest epoch first. */
export type History = readonly Omit<Candidacy, 'id'>[];

/**
 * Each server's history at a frame. A zxid tells only the last epoch, so the earlier ones are traced through the run: a
 * follower takes them from its leader when it synchronizes.
 */
export function historiesAt(run: ElectionRun, index: number): History[] {
  const extend = (history: History, last: Candidacy): History => [
    ...history.filter(({ epoch }) => epoch < last.epoch),
    last,
  ];
  const initial = run.frameAt(0).servers.map(({ candidacy }) => candidacy);
  // A server that starts in a later epoch has synchronized with a leader that had the writes of the earlier one.
  const oldest = initial.toSorted((a, b) => a.epoch - b.epoch || b.writes - a.writes).slice(0, 1);
  let histories = initial.map((candidacy) => extend(oldest, candidacy));
  for (let frame = 1; frame <= index; frame++) {
    const previous = histories;
    histories = run.frameAt(frame).servers.map((server, position) => {
      const hasSynchronized = server.isEstablished && !run.frameAt(frame - 1).servers[position]?.isEstablished;
      return extend(previous[hasSynchronized ? choiceOf(server) - 1 : position] ?? [], server.candidacy);
    });
  }
  return histories;
}

export const writesIn = (history: History | undefined, epoch: number): number =>
  history?.find((part) => part.epoch === epoch)?.writes ?? 0;

/** The writes of an epoch after the first `from`, up to `to`: `batch=8 and batch=9`, or `4 writes`. */
export function describeWrites({ scenario }: ElectionRun, epoch: number, from: number, to: number): string {
  return scenario.writes && epoch === 1 ? listNames(scenario.writes.slice(from, to)) : countOf(to - from, 'write');
}

/** The writes that a quorum had at the start, and that this history lacks; null if there are none. */
export function lostWrites(run: ElectionRun, history: History | undefined): string | null {
  const counts = historiesAt(run, 0).map((initial) => writesIn(initial, 1));
  const onQuorum = counts.sort((a, b) => b - a)[Math.floor(counts.length / 2)] ?? 0;
  const kept = writesIn(history, 1);
  return kept < onQuorum ? describeWrites(run, 1, kept, onQuorum) : null;
}
