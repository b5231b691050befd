/** A follower's connection to its leader, through a proxy that recognizes packets by their type and zxid. */
import { Buffer } from 'node:buffer';
import { hex } from '#06-network-protocol/ids.js';
import { packetName } from '#29-zab/quorum-packets.js';
import { type Direction, type Tap, TcpProxy } from '#tests/processes/tcp-proxy.node.js';
import type { Link, PacketHeader, Stage } from './stage.js';

/** A follower may connect before its new leader listens. */
const CONNECT_RETRIES = 100;

export class ProxiedLink implements Link, AsyncDisposable {
  private readonly stage: Pick<Stage, 'until'>;
  private proxy!: TcpProxy;
  /** What both ends have sent since the last `disconnect`. */
  private sent: Record<Direction, Buffer[]> = { toTarget: [], fromTarget: [] };
  private firstHeld: PacketHeader | null = null;

  private constructor(stage: Pick<Stage, 'until'>) {
    this.stage = stage;
  }

  static async open(quorumPort: number, stage: Pick<Stage, 'until'>): Promise<ProxiedLink> {
    const link = new ProxiedLink(stage);
    const tap: Tap = {
      onData: (direction, bytes) => link.onData(direction, bytes),
      split: (bytes) => link.split(bytes),
    };
    link.proxy = await TcpProxy.open(quorumPort, { createTap: () => tap, connectRetries: CONNECT_RETRIES });
    return link;
  }

  get port(): number {
    return this.proxy.port;
  }

  stallAt(packet: PacketHeader): void {
    this.firstHeld = packet;
  }

  hasSent(packet: PacketHeader): boolean {
    return this.hasPassed('toTarget', packet) || this.hasPassed('fromTarget', packet);
  }

  untilSent(packet: PacketHeader): Promise<void> {
    return this.stage.until(`${packetName(packet.type)} 0x${hex(packet.zxid)} is sent`, () => this.hasSent(packet));
  }

  disconnect(): void {
    this.proxy.closeConnections();
    this.reset();
  }

  disconnectUnnoticed(): void {
    this.proxy.abandonConnections();
    this.reset();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.proxy[Symbol.asyncDispose]();
  }

  private reset(): void {
    this.sent = { toTarget: [], fromTarget: [] };
    this.firstHeld = null;
    this.proxy.heal();
  }

  /** The packets before the first held one may be in the same chunk. */
  private split(bytes: Buffer): Buffer[] {
    const start = this.firstHeld ? bytes.indexOf(headerOf(this.firstHeld)) : -1;
    return start > 0 ? [bytes.subarray(0, start), bytes.subarray(start)] : [bytes];
  }

  private onData(direction: Direction, bytes: Buffer): void {
    this.sent[direction].push(bytes);
    if (this.firstHeld && this.hasPassed('fromTarget', this.firstHeld)) this.proxy.block('fromTarget');
  }

  private hasPassed(direction: Direction, packet: PacketHeader): boolean {
    return Buffer.concat(this.sent[direction]).includes(headerOf(packet));
  }
}

/** Every packet begins with its type and zxid. Searching for those bytes also works after a snapshot, which is no packet. */
function headerOf({ type, zxid }: PacketHeader): Buffer {
  const header = Buffer.alloc(12);
  header.writeBigInt64BE(zxid, header.writeInt32BE(type));
  return header;
}
