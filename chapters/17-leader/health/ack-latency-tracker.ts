/**
 * How long it takes from a proposal until a server has it on disk, for each server; and until a quorum has. Of each, one
 * proposal at a time is watched: the work is the same however many are under way.
 *
 * @apache server.ServerMetrics#ACK_LATENCY, server.ServerMetrics#QUORUM_ACK_LATENCY
 */

import type { Clock } from '#00-introduction/world.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { Summary } from '#runtime/summary.js';

/** One whose word is waited for, or a quorum. */
class LatencyProbe {
  readonly latencies = Summary.spread();
  zxid = NO_ZXID;
  proposedAtMs = 0;
}

export class AckLatencyTracker {
  private readonly clock: Clock;
  private readonly quorumProbe = new LatencyProbe();
  private readonly serverProbes = new Map<ServerId, LatencyProbe>();
  /** Those for whom no proposal is watched. */
  private idleProbes: LatencyProbe[] = [this.quorumProbe];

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

  /** A server has all on disk up to a transaction. */
  onAck(id: ServerId, lastZxid: Zxid): void {
    const serverProbe = this.serverProbes.get(id);
    if (serverProbe) this.recordLatency(serverProbe, lastZxid);
    else {
      const newProbe = new LatencyProbe();
      this.serverProbes.set(id, newProbe);
      this.idleProbes.push(newProbe);
    }
  }

  onCommit(lastZxid: Zxid): void {
    this.recordLatency(this.quorumProbe, lastZxid);
  }

  /** It is gone, and is another one when it is back. */
  removeServer(id: ServerId): void {
    const serverProbe = this.serverProbes.get(id);
    this.serverProbes.delete(id);
    this.idleProbes = this.idleProbes.filter((probe) => probe !== serverProbe);
  }

  get quorumLatency(): Summary {
    return this.quorumProbe.latencies;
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
