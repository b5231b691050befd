/**
 * Zoowalk only (ED-12). A voter that has not responded in this election gets a new connection. The old one may end at a
 * proxy that forwards nothing, or wait for a TCP retransmission long after a partition has healed.
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Notification } from '#15-fast-leader-election/notification.js';
import type { ElectionDiagnosis } from '#15-fast-leader-election/peer/electing-peer.js';
import type { Electorate } from '#15-fast-leader-election/peer/electorate.js';
import type { ElectionConnections } from '#15-fast-leader-election/quorum-cnx-manager.js';

/** How often an election retries its connections, regardless of the notification backoff. */
const RECONNECT_INTERVAL_MS = 5000;

/** Runs from its construction until `stop`. */
export class Reconnector {
  /** The last notification of each voter that has responded. */
  readonly responses = new Map<ServerId, Notification>();
  private timer: Timer;

  constructor(clock: Clock, electorate: Electorate, connections: ElectionConnections, diagnosis?: ElectionDiagnosis) {
    const reconnect = (): void => {
      for (const voter of electorate.otherVoters) if (!this.responses.has(voter)) connections.disconnect(voter);
      diagnosis?.onStalled(new Map([...this.responses].filter(([voter]) => connections.isConnectedTo(voter))));
      connections.connectAll();
      this.timer = clock.schedule(RECONNECT_INTERVAL_MS, reconnect);
    };
    this.timer = clock.schedule(RECONNECT_INTERVAL_MS, reconnect);
  }

  stop(): void {
    this.timer.cancel();
  }
}
