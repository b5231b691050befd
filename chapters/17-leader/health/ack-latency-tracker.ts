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
class Awaited {
  readonly times = Summary.spread();
  zxid = NO_ZXID;
  sinceMs = 0;
}

export class AckTimes {
  private readonly clock: Clock;
  private readonly quorum = new Awaited();
  private readonly servers = new Map<ServerId, Awaited>();
  /** Those for whom no proposal is watched. */
  private idle: Awaited[] = [this.quorum];

  constructor(clock: Clock) {
    this.clock = clock;
  }

  proposed(zxid: Zxid): void {
    if (this.idle.length === 0) return;
    const sinceMs = this.clock.monotonicMs();
    for (const one of this.idle) {
      one.zxid = zxid;
      one.sinceMs = sinceMs;
    }
    this.idle = [];
  }

  /** A server has all on disk up to a transaction. */
  acknowledged(id: ServerId, last: Zxid): void {
    const server = this.servers.get(id);
    if (server) this.heard(server, last);
    else {
      const newcomer = new Awaited();
      this.servers.set(id, newcomer);
      this.idle.push(newcomer);
    }
  }

  committed(last: Zxid): void {
    this.heard(this.quorum, last);
  }

  /** It is gone, and is another one when it is back. */
  forget(id: ServerId): void {
    const server = this.servers.get(id);
    this.servers.delete(id);
    this.idle = this.idle.filter((one) => one !== server);
  }

  get ofQuorum(): Summary {
    return this.quorum.times;
  }

  get ofServers(): readonly (readonly [id: ServerId, times: Summary])[] {
    return [...this.servers].map(([id, { times }]) => [id, times]);
  }

  private heard(one: Awaited, last: Zxid): void {
    if (one.zxid === NO_ZXID || last < one.zxid) return;
    const nowMs = this.clock.monotonicMs();
    one.times.add(nowMs - one.sinceMs, nowMs);
    one.zxid = NO_ZXID;
    this.idle.push(one);
  }
}
