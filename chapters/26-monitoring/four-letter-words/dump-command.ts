/**
 * `dump`: which sessions there are and when they expire, what nodes go with them, and who speaks for them.
 *
 * @apache server.command.DumpCommand
 */

import { hex, NO_SESSION } from '#06-network-protocol/ids.js';
import type { MonitoredConnection, MonitoredServer } from '#07-standalone-startup/four-letter-words.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { dateText, lines } from '#26-monitoring/text-format.js';
import { addressText } from '#runtime/network-error.js';

export function dump(server: MonitoredServer): string {
  const sessions = server.sessions.buckets();
  const { clock } = server.world;
  const wallMs = (monotonicMs: number): number => clock.wallMs() + monotonicMs - clock.monotonicMs();
  return (
    'SessionTracker dump:\n' +
    setsText('Session', byDate(sessions, wallMs), ({ id }) => `0x${hex(id)}`) +
    `ephemeral nodes dump:\n${ephemerals(server)}` +
    'Connections dump:\n' +
    setsText(
      'Connections',
      connectionSets(server, wallMs),
      ({ remote, session }) => `ip: /${addressText(remote)} sessionId: 0x${hex(session?.id ?? NO_SESSION)}`,
    )
  );
}

/** What expires together, by the text of the time when it does. */
type Sets<T> = readonly (readonly [date: string, elements: readonly T[]])[];

function setsText<T>(what: string, sets: Sets<T>, text: (element: T) => string): string {
  const count = sets.reduce((sum, [, set]) => sum + set.length, 0);
  const texts = sets.flatMap(([date, set]) => [
    `${set.length} expire at ${date}:`,
    ...set.map((element) => `\t${text(element)}`),
  ]);
  return lines(`${what} Sets (${sets.length})/(${count}):`, ...texts);
}

const byDate = (buckets: [number, ReadonlySet<Session>][], wallMs: (monotonicMs: number) => number): Sets<Session> =>
  buckets.map(([dueMs, sessions]) => [dateText(wallMs(dueMs)), [...sessions]]);

/** A connection goes with its session. One without a session goes when it has had none for too long. */
function connectionSets(server: MonitoredServer, wallMs: (monotonicMs: number) => number): Sets<MonitoredConnection> {
  const dueOf = new Map(server.sessions.buckets().flatMap(([ms, all]) => [...all].map((session) => [session, ms])));
  const sets = new Map<string, MonitoredConnection[]>();
  for (const connection of server.connections) {
    const due = connection.session === null ? undefined : dueOf.get(connection.session);
    const withoutSession = connection.establishedMs + server.config.sessionlessConnectionTimeoutMs;
    const date = dateText(due === undefined ? withoutSession : wallMs(due));
    const set = sets.get(date);
    if (set) set.push(connection);
    else sets.set(date, [connection]);
  }
  return [...sets];
}

function ephemerals({ tree }: MonitoredServer): string {
  const owners = [...tree.ephemeralOwners()];
  const texts = owners.flatMap((owner) => [
    `0x${hex(owner)}:`,
    ...[...tree.ephemerals(owner)].map((path) => `\t${path}`),
  ]);
  return lines(`Sessions with Ephemerals (${owners.length}):`, ...texts);
}
