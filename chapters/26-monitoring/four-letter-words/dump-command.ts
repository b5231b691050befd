/**
 * The `dump` command: sessions by expiry time, their ephemeral nodes, and their connections.
 *
 * @apache server.command.DumpCommand
 */

import { hex, NO_SESSION } from '#06-network-protocol/ids.js';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import { formatJavaAddress, formatJavaDate, joinLines } from '#26-monitoring/four-letter-words/text-format.js';
import { groupByKey } from '#runtime/group-by-key.js';
import { printable } from '#runtime/printable.js';

/** Lines grouped by their expiry time, on the monotonic clock. */
type ExpirySets = readonly (readonly [dueMs: number, lines: readonly string[]])[];

export function formatDump(server: MonitoredServer, timeZone = 'UTC'): string {
  const {
    chain: { sessions, localSessions, mode },
    world: { clock },
  } = server;
  const formatDate = (dueMs: number): string => formatJavaDate(clock.wallMs() + dueMs - clock.monotonicMs(), timeZone);
  // Only the leader knows when a global session expires.
  const isLearner = mode === 'follower' || mode === 'observer';
  return [
    'SessionTracker dump:\n',
    localSessions ? formatExpirySets('Local Session', sessionSets(localSessions), formatDate) : '',
    isLearner
      ? formatSessionTimeouts(server)
      : formatExpirySets(localSessions ? 'Global Session' : 'Session', sessionSets(sessions), formatDate),
    'ephemeral nodes dump:\n',
    formatEphemerals(server),
    'Connections dump:\n',
    formatExpirySets('Connections', connectionSets(server), formatDate),
  ].join('');
}

function formatExpirySets(label: string, sets: ExpirySets, formatDate: (dueMs: number) => string): string {
  const count = sets.reduce((sum, [, lines]) => sum + lines.length, 0);
  const texts = sets.map(([dueMs, lines]) =>
    [`${lines.length} expire at ${formatDate(dueMs)}:`, ...lines].join('\n\t'),
  );
  return joinLines([`${label} Sets (${sets.length})/(${count}):`, ...texts]);
}

const sessionSets = (sessions: MonitoredServer['chain']['sessions']): ExpirySets =>
  sessions.buckets().map(([dueMs, due]) => [dueMs, [...due].map(({ id }) => `0x${hex(id)}`)]);

/** @apache server.quorum.LearnerSessionTracker#dumpSessions */
function formatSessionTimeouts({ database }: MonitoredServer): string {
  const sessions = [...database.sessionTimeoutsMs].sort(([a], [b]) => (a < b ? -1 : 1));
  return joinLines([
    `Global Sessions(${sessions.length}):`,
    ...sessions.map(([id, timeoutMs]) => `0x${hex(id)}\t${timeoutMs}ms`),
  ]);
}

/** A connection expires when it has been idle for its session's timeout, or for the sessionless connection timeout. */
function connectionSets({ cnxns: { connections }, config, world: { clock } }: MonitoredServer): ExpirySets {
  const entries = connections.map(({ remote, session, stats: { establishedMs, latencies } }) => {
    const activeMs = Math.max(latencies.lastReplyMs, establishedMs - clock.wallMs() + clock.monotonicMs());
    const dueMs = activeMs + (session?.timeoutMs ?? config.sessionlessConnectionTimeoutMs);
    const line = `ip: /${formatJavaAddress(remote)} sessionId: 0x${hex(session?.id ?? NO_SESSION)}`;
    return [Math.ceil(dueMs / 1000) * 1000, line] as const;
  });
  return [...groupByKey(entries)].sort(([a], [b]) => a - b);
}

function formatEphemerals({ tree }: MonitoredServer): string {
  const owners = [...tree.ephemeralOwners()];
  const texts = owners.flatMap((owner) => [
    `0x${hex(owner)}:`,
    ...[...tree.ephemerals(owner)].map((path) => `\t${printable(path)}`),
  ]);
  return joinLines([`Sessions with Ephemerals (${owners.length}):`, ...texts]);
}
