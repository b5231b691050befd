/**
 * The statistics of one connection, which `cons` reports. Packets also count toward the server's totals.
 *
 * @apache server.Stats
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import type { Request } from '#12-request-processors/request.js';
import { Latencies } from '#12-request-processors/stats/latencies.js';
import type { ServerStats } from '#12-request-processors/stats/server-stats.js';

export class CnxnStats {
  /** When the connection was accepted, in Unix time. */
  readonly establishedMs: number;
  packetsReceived = 0;
  packetsSent = 0;
  /** The opcode and xid of the last request answered, and the server's last zxid at that time. */
  lastOpcode: number | null = null;
  lastXid: number | null = null;
  lastZxid: Zxid | null = null;
  latencies = new Latencies();
  private readonly totals: ServerStats;

  constructor(totals: ServerStats, establishedMs: number) {
    this.totals = totals;
    this.establishedMs = establishedMs;
  }

  countReceived(bytes: number): void {
    this.packetsReceived++;
    this.totals.packetsReceived++;
    this.totals.bytesReceived += bytes;
  }

  countSent(): void {
    this.packetsSent++;
    this.totals.packetsSent++;
  }

  onReplied({ operation, xid, receivedMs }: Request, lastZxid: Zxid): void {
    this.lastOpcode = operation.opcode;
    // Pings and other special requests use reserved negative xids, which are not part of the client's sequence.
    if (xid >= 0) this.lastXid = xid;
    this.lastZxid = lastZxid;
    this.latencies.onReplyWritten(receivedMs);
  }

  reset(): void {
    this.packetsReceived = 0;
    this.packetsSent = 0;
    this.lastOpcode = null;
    this.lastXid = null;
    this.lastZxid = null;
    this.latencies = new Latencies();
  }
}
