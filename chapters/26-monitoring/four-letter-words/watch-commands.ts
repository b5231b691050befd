/**
 * The four-letter words for watches: `wchs` (totals), `wchp` (by path) and `wchc` (by session). They report data
 * watches only, not child watches.
 *
 * @apache server.command.WatchCommand
 */

import { PathMap } from '#01-data-model/path-map.js';
import type { Watcher } from '#02-watch/watch-manager.js';
import { hex, NO_SESSION, type SessionId } from '#06-network-protocol/ids.js';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import { joinLines } from '#26-monitoring/four-letter-words/text-format.js';
import { groupByKey } from '#runtime/group-by-key.js';
import { printable } from '#runtime/printable.js';

/** Zoowalk only: the fraction of the heap that a reply may take. It is copied several times on its way out. */
const MAX_LIST = 1 / 5;

export function formatWatchSummary({ watches: { data } }: MonitoredServer): string {
  return joinLines([
    `${data.watcherCount} connections watching ${data.pathCount} paths`,
    `Total watches:${data.watchCount}`,
  ]);
}

export const formatWatchesByPath = (server: MonitoredServer): string =>
  formatGroups([...groupWatchesByPath(server)].map(([path, sessions]) => [path, ...sessions.map(formatSession)]));

export const formatWatchesBySession = (server: MonitoredServer): string =>
  formatGroups([...groupWatchesBySession(server)].map(([session, paths]) => [formatSession(session), ...paths]));

export function groupWatchesByPath({ watches, cnxns: { connections } }: MonitoredServer): PathMap<SessionId[]> {
  const sessionOf = new Map<Watcher, SessionId>(connections.map((each) => [each, each.session?.id ?? NO_SESSION]));
  const byPath = new PathMap<SessionId[]>();
  for (const [path, watchers] of watches.data.entries()) {
    const sessions = [...watchers.keys()].map((watcher) => sessionOf.get(watcher) ?? NO_SESSION);
    byPath.set(path, sessions);
  }
  return byPath;
}

/** @throws {RangeError} if the list is too long: it repeats each path for each session, whereas the watches share it */
export function groupWatchesBySession(server: MonitoredServer): Map<SessionId, string[]> {
  const byPath = [...groupWatchesByPath(server)];
  const characters = byPath.reduce((sum, [path, sessions]) => sum + path.length * sessions.length, 0);
  if (characters > MAX_LIST * (server.world.heapBytes ?? Number.POSITIVE_INFINITY))
    throw new RangeError(`the watches by session take ${characters} characters, too many for this heap: use wchp`);
  return groupByKey(byPath.flatMap(([path, sessions]) => sessions.map((session) => [session, path] as const)));
}

const formatSession = (id: SessionId): string => `0x${hex(id)}`;

/** A watch's path is not validated, so it can contain line breaks. */
const formatGroups = (groups: readonly string[][]): string =>
  joinLines([...groups.map((lines) => lines.map(printable).join('\n\t')), '']);
