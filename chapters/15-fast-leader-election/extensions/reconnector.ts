/**
 * Zoowalk only (ED-12). A voter that has not responded in this election gets a new connection. The old one may end at a
 * proxy that forwards nothing, or wait for a TCP retransmission long after a partition has healed.
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Electorate } from '#15-fast-leader-election/peer/electorate.js';
import type { ElectionConnections } from '#15-fast-leader-election/quorum-cnx-manager.js';

/** How often an election retries its connections, regardless of the notification backoff. */
const RECONNECT_INTERVAL_MS = 5000;

/** Runs from its construction until `stop`. */
export class Reconnector {
  private readonly respondedVoters = new Set<ServerId>();
  private timer: Timer;

  constructor(clock: Clock, electorate: Electorate, connections: ElectionConnections) {
    const reconnect = (): void => {
      for (const voter of electorate.otherVoters) if (!this.respondedVoters.has(voter)) connections.disconnect(voter);
      connections.connectAll();
      this.timer = clock.schedule(RECONNECT_INTERVAL_MS, reconnect);
    };
    this.timer = clock.schedule(RECONNECT_INTERVAL_MS, reconnect);
  }

  onResponse(voter: ServerId): void {
    this.respondedVoters.add(voter);
  }

  stop(): void {
    this.timer.cancel();
  }
}
