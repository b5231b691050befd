/** The sessions that a test server's `status` reports. */
import type { SessionId } from '#06-network-protocol/ids.js';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';

/** The global sessions whose end the server has not applied yet, and its own local sessions. */
export function sessionIdsOf({ chain, database }: MonitoredServer): SessionId[] {
  const buckets = [...(chain.localSessions?.buckets() ?? []), ...chain.sessions.buckets()];
  const tracked = buckets.flatMap(([, sessions]) => [...sessions].map(({ id }) => id));
  return [...new Set([...database.sessionTimeoutsMs.keys(), ...tracked])];
}
