/**
 * The `dump` command: sessions by expiry time, their ephemeral nodes, and their connections.
 *
 * @apache server.command.DumpCommand
 */

import { hex, NO_SESSION } from '#06-network-protocol/ids.js';
import type { MonitoredConnection, MonitoredServer } from '#07-standalone-startup/four-letter-words.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { formatJavaDate, joinLines } from '#26-monitoring/text-format.js';
import { formatAddress } from '#runtime/network-error.js';

export function formatDump(server: MonitoredServer): string {
  const sessions = server.sessions.buckets();
  const { clock } = server.world;
  const wallMs = (monotonicMs: number): number => clock.wallMs() + monotonicMs - clock.monotonicMs();
  return (
    'SessionTracker dump:\n' +
    formatExpirySets('Session', groupByExpiryDate(sessions, wallMs), ({ id }) => `0x${hex(id)}`) +
    `ephemeral nodes dump:\n${formatEphemerals(server)}` +
    'Connections dump:\n' +
    formatExpirySets(
      'Connections',
      connectionSets(server, wallMs),
      ({ remote, session }) => `ip: /${formatAddress(remote)} sessionId: 0x${hex(session?.id ?? NO_SESSION)}`,
    )
  );
}

/** Elements grouped by their formatted expiry time. */
type ExpirySets<T> = readonly (readonly [date: string, elements: readonly T[]])[];

function formatExpirySets<T>(label: string, sets: ExpirySets<T>, format: (element: T) => string): string {
  const count = sets.reduce((sum, [, set]) => sum + set.length, 0);
  const texts = sets.flatMap(([date, set]) => [
    `${set.length} expire at ${date}:`,
    ...set.map((element) => `\t${format(element)}`),
  ]);
  return joinLines(`${label} Sets (${sets.length})/(${count}):`, ...texts);
}

const groupByExpiryDate = (
  buckets: [number, ReadonlySet<Session>][],
  wallMs: (monotonicMs: number) => number,
): ExpirySets<Session> => buckets.map(([dueMs, sessions]) => [formatJavaDate(wallMs(dueMs)), [...sessions]]);

/** A connection expires with its session or, if it has none, after the sessionless connection timeout. */
function connectionSets(
  server: MonitoredServer,
  wallMs: (monotonicMs: number) => number,
): ExpirySets<MonitoredConnection> {
  const expiryBySession = new Map(
    server.sessions.buckets().flatMap(([ms, all]) => [...all].map((session) => [session, ms])),
  );
  const sets = new Map<string, MonitoredConnection[]>();
  for (const connection of server.connections) {
    const due = connection.session === null ? undefined : expiryBySession.get(connection.session);
    const sessionlessExpiryMs = connection.establishedMs + server.config.sessionlessConnectionTimeoutMs;
    const date = formatJavaDate(due === undefined ? sessionlessExpiryMs : wallMs(due));
    const set = sets.get(date);
    if (set) set.push(connection);
    else sets.set(date, [connection]);
  }
  return [...sets];
}

function formatEphemerals({ tree }: MonitoredServer): string {
  const owners = [...tree.ephemeralOwners()];
  const texts = owners.flatMap((owner) => [
    `0x${hex(owner)}:`,
    ...[...tree.ephemerals(owner)].map((path) => `\t${path}`),
  ]);
  return joinLines(`Sessions with Ephemerals (${owners.length}):`, ...texts);
}
