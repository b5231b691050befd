/**
 * Measures the time from a proposal to its ACK, for each server. Each measurement samples one
 * proposal at a time, so the cost does not depend on how many are in flight.
 *
 * @apache server.ServerMetrics#ACK_LATENCY
 */

import type { Clock } from '#00-introduction/world.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { Summary } from '#runtime/summary.js';

/** The measurement for one server. */
class LatencyProbe {
  readonly latencies = Summary.spread();
  zxid = NO_ZXID;
  proposedAtMs = 0;
}

export class AckLatencyTracker {
  private readonly clock: Clock;
  private readonly serverProbes = new Map<ServerId, LatencyProbe>();
  /** The probes that will sample the next proposal. */
  private idleProbes: LatencyProbe[] = [];

  constructor(clock: Clock) {
    this.clock = clock;
  }

  onProposal(zxid: Zxid): void {
    if (this.idleProbes.length === 0) return;
    const proposedAtMs = this.clock.monotonicMs();
    for (const probe of this.idleProbes) {
      probe.zxid = zxid;
      probe.proposedAtMs = proposedAtMs;
    }
    this.idleProbes = [];
  }

  /** A server has acknowledged everything up to a zxid. */
  onAck(id: ServerId, lastZxid: Zxid): void {
    const serverProbe = this.serverProbes.get(id);
    if (serverProbe) this.recordLatency(serverProbe, lastZxid);
    else {
      const newProbe = new LatencyProbe();
      this.serverProbes.set(id, newProbe);
      this.idleProbes.push(newProbe);
    }
  }

  /** Discards a disconnected server's measurements. They start over when it reconnects. */
  removeServer(id: ServerId): void {
    const serverProbe = this.serverProbes.get(id);
    this.serverProbes.delete(id);
    this.idleProbes = this.idleProbes.filter((probe) => probe !== serverProbe);
  }

  get serverLatencies(): readonly (readonly [id: ServerId, latencies: Summary])[] {
    return [...this.serverProbes].map(([id, { latencies }]) => [id, latencies]);
  }

  private recordLatency(probe: LatencyProbe, lastZxid: Zxid): void {
    if (probe.zxid === NO_ZXID || lastZxid < probe.zxid) return;
    const nowMs = this.clock.monotonicMs();
    probe.latencies.add(nowMs - probe.proposedAtMs, nowMs);
    probe.zxid = NO_ZXID;
    this.idleProbes.push(probe);
  }
}
