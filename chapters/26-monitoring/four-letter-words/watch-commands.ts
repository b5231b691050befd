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

export function formatWatchesByPath(server: MonitoredServer): string {
  return formatGroups([...watches(server)].map(([path, session]) => [path, `0x${hex(session)}`]));
}

export function formatWatchesBySession(server: MonitoredServer): string {
  return formatGroups([...watches(server)].map(([path, session]) => [`0x${hex(session)}`, path]));
}

/** Yields a pair for every data watch. */
export function* watches({
  watches: { data },
  cnxns: { connections },
}: MonitoredServer): Iterable<[path: string, session: SessionId]> {
  const sessionOf = new Map<Watcher, SessionId>(connections.map((each) => [each, each.session?.id ?? NO_SESSION]));
  for (const [path, watchers] of data.entries()) {
    for (const watcher of watchers.keys()) yield [path, sessionOf.get(watcher) ?? NO_SESSION];
  }
}

/** A watch's path is not validated, so it can contain line breaks. */
function formatGroups(pairs: readonly (readonly [group: string, member: string])[]): string {
  const groups = [...groupByKey(pairs)].map(([group, members]) => [group, ...members].map(printable).join('\n\t'));
  return joinLines([...groups, '']);
}
