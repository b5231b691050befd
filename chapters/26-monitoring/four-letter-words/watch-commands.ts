/**
 * The four-letter words for watches: `wchs` (totals), `wchp` (by path) and `wchc` (by session). They report data
 * watches only, not child watches.
 *
 * @apache server.command.WatchCommand
 */

import type { Watcher } from '#02-watch/watch-manager.js';
import { hex, NO_SESSION, type SessionId } from '#06-network-protocol/ids.js';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import { joinLines } from '#26-monitoring/four-letter-words/text-format.js';
import { groupByKey } from '#runtime/group-by-key.js';
import { printable } from '#runtime/printable.js';

export function formatWatchSummary({ watches: { data } }: MonitoredServer): string {
  return joinLines([
    `${data.watcherCount} connections watching ${data.pathCount} paths`,
    `Total watches:${data.watchCount}`,
  ]);
}

// A watch's path is not validated, so it can contain line breaks.
export const formatWatchesByPath = (server: MonitoredServer): Generator<string> =>
  formatGroups(groupWatchesByPath(server), printable, formatSession);

export const formatWatchesBySession = (server: MonitoredServer): Generator<string> =>
  formatGroups(groupWatchesBySession(server), formatSession, printable);

type WatchesByPath = Generator<[string, SessionId[]]>;

/** The watches as of this call. They are copied to flat arrays, because a slow reader keeps the copy in memory. */
export function groupWatchesByPath({ watches, cnxns: { connections } }: MonitoredServer): WatchesByPath {
  const sessionOf = new Map<Watcher, SessionId>(connections.map((each) => [each, each.session?.id ?? NO_SESSION]));
  const paths: string[] = [];
  const ends: number[] = [];
  const sessions: SessionId[] = [];
  for (const [path, watchers] of watches.data.entries()) {
    for (const watcher of watchers.keys()) sessions.push(sessionOf.get(watcher) ?? NO_SESSION);
    paths.push(path);
    ends.push(sessions.length);
  }
  return (function* (): WatchesByPath {
    for (const [i, path] of paths.entries()) yield [path, sessions.slice(ends[i - 1] ?? 0, ends[i])];
  })();
}

export const groupWatchesBySession = (server: MonitoredServer): Map<SessionId, string[]> =>
  groupByKey(invert(groupWatchesByPath(server)));

function* invert(byPath: WatchesByPath): Generator<[SessionId, string]> {
  for (const [path, sessions] of byPath) for (const session of sessions) yield [session, path];
}

const formatSession = (id: SessionId): string => `0x${hex(id)}`;

/** Lazy, because `wchc` repeats a path for each session, and can be far larger than the watches, which share it. */
function* formatGroups<K, V>(
  groups: Iterable<[K, V[]]>,
  formatKey: (key: K) => string,
  formatValue: (value: V) => string,
): Generator<string> {
  for (const [key, values] of groups) {
    yield `${formatKey(key)}\n`;
    for (const value of values) yield `\t${formatValue(value)}\n`;
  }
  yield '\n';
}
