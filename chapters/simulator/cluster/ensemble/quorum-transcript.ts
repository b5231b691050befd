/**
 * What leaders and learners say to each other in a simulated run, as people read it:
 *
 *     zoo1 -> zoo3  REQUEST setData
 *     zoo3 -> zoo1  PROPOSAL 0x100000003 setData /payout
 *
 * It is made from the bytes that passed, as the transcript of clients is.
 */
import { Buffer } from 'node:buffer';
import { ArchiveError, BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { hex } from '#06-network-protocol/ids.js';
import { opCodeName } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type TxnBody } from '#06-network-protocol/txn.js';
import { SIGNATURE } from '#16-leader-follower-sync/snapshot-stream.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { MessagesUnderWay } from '#simulator/cluster/server/in-flight-messages.js';
import type { Simulation } from '#simulator/world/simulation.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

/** A packet, at the moment when its last byte was sent. */
export interface QuorumEntry {
  readonly kind: 'quorum';
  readonly atMs: number;
  /** When its last byte arrived; null as long as it has not, and for ever if it is lost. */
  readonly arrivedMs: number | null;
  /** Names of machines. */
  readonly from: string;
  readonly to: string;
  readonly type: number;
  /** `ACK 0x100000003` */
  readonly text: string;
}

type Traffic = SimulationEvent & { readonly kind: 'send' | 'data' };

export class QuorumTranscript {
  private readonly decoded: QuorumEntry[] = [];
  private readonly undecoded: Traffic[] = [];
  private readonly ways = new Map<string, Way>();

  /** Writes down what is said from now on, on connections that are made from now on. */
  constructor(simulation: Pick<Simulation, 'onEvent'>, quorumPort: number) {
    const connections = new Set<number>();
    simulation.onEvent((event) => {
      if (event.kind === 'connect' && event.port === quorumPort) connections.add(event.connection);
      if ((event.kind === 'send' || event.kind === 'data') && connections.has(event.connection)) {
        this.undecoded.push(event);
      }
    });
  }

  /** The packets so far, oldest first. They are decoded on demand, because most runs pass and are never displayed. */
  get entries(): readonly QuorumEntry[] {
    for (const event of this.undecoded.splice(0)) {
      const key = `${event.connection} ${event.from}`;
      const way = this.ways.get(key) ?? new Way();
      this.ways.set(key, way);
      if (event.kind === 'data') way.arrived(event.bytes.length, event.atMs);
      else this.decoded.push(...way.sent(event));
    }
    return this.decoded;
  }
}

/** One direction of a connection. */
class Way {
  private rest: Buffer = Buffer.alloc(0);
  /** A tree is under way, which is no packet. */
  private isInTree = false;
  private readonly underWay = new MessagesUnderWay<QuorumEntry>();

  sent({ atMs, from, to, bytes }: SimulationEvent & { kind: 'send' }): QuorumEntry[] {
    this.rest = Buffer.concat([this.rest, bytes]);
    const entries: QuorumEntry[] = [];
    for (let packet = this.next(); packet !== null; packet = this.next()) {
      const { type, sizeBytes } = packet;
      const entry = { kind: 'quorum', atMs, arrivedMs: null, from, to, type, text: describePacket(packet) } as const;
      this.underWay.sent(entry, sizeBytes);
      entries.push(entry);
    }
    return entries;
  }

  arrived(sizeBytes: number, atMs: number): void {
    this.underWay.arrived(sizeBytes, atMs);
  }

  private next(): (QuorumPacket & { readonly sizeBytes: number }) | null {
    if (this.isInTree && !this.passTree()) return null;
    const archive = new BinaryInputArchive(this.rest);
    try {
      const packet = QuorumPacket.read(archive);
      const sizeBytes = archive.position;
      this.rest = this.rest.subarray(sizeBytes);
      this.isInTree = packet.type === PacketType.snap;
      return { ...packet, sizeBytes };
    } catch (error) {
      if (error instanceof ArchiveError) return null;
      throw error;
    }
  }

  private passTree(): boolean {
    const end = this.rest.indexOf(SIGNATURE);
    if (end < 0) return false;
    this.underWay.sent(null, end + SIGNATURE.length);
    this.rest = this.rest.subarray(end + SIGNATURE.length);
    this.isInTree = false;
    return true;
  }
}

const NAMES = new Map<number, string>(Object.entries(PacketType).map(([name, type]) => [type, name.toUpperCase()]));
const OF_EPOCHS: readonly number[] = [
  PacketType.followerInfo,
  PacketType.observerInfo,
  PacketType.leaderInfo,
  PacketType.newLeader,
];
const OF_TRANSACTIONS: readonly number[] = [PacketType.proposal, PacketType.inform];
/** Session and cxid, then the opcode. */
const OPCODE_AT = 12;

/** A lab solution may send malformed data, and the transcript of that run must still be readable. */
function describePacket(packet: QuorumPacket): string {
  try {
    return packetText(packet);
  } catch {
    return `${packetText({ ...packet, data: null })} (malformed data)`;
  }
}

/** `PROPOSAL 0x100000003 setData /payout` */
export function packetText({ type, zxid, data }: QuorumPacket): string {
  const name = NAMES.get(type) ?? `type ${type}`;
  if (OF_EPOCHS.includes(type)) return `${name} epoch ${zxid >> 32n}`;
  if (type === PacketType.request && data) return `${name} ${opCodeName(data.readInt32BE(OPCODE_AT))}`;
  if (OF_TRANSACTIONS.includes(type) && data) return `${name} 0x${hex(zxid)} ${txnText(decodeTransaction(data).body)}`;
  return zxid > 0n ? `${name} 0x${hex(zxid)}` : name;
}

/** `setData /payout` */
export function txnText({ type, record }: TxnBody): string {
  const path = record !== null && 'path' in record ? ` ${record.path}` : '';
  return `${opCodeName(type)}${path}`;
}
