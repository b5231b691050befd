/**
 * A readable transcript of the packets between leaders and learners in a simulated run:
 *
 *     zoo1 -> zoo3  REQUEST setData
 *     zoo3 -> zoo1  PROPOSAL 0x100000003 setData /payout
 *
 * Like the client transcript, it is decoded from the bytes on the wire.
 */
import { Buffer } from 'node:buffer';
import { ArchiveError, BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { hex } from '#06-network-protocol/ids.js';
import { opCodeName } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type TxnBody } from '#06-network-protocol/transactions/txn.js';
import { SNAPSHOT_SIGNATURE } from '#16-leader-follower-sync/snapshot-stream.js';
import { decodePacket } from '#29-zab/channel/packet-codec.js';
import { PacketType, packetName } from '#29-zab/quorum-packets.js';
import { InFlightMessages, type Transmission } from '#simulator/cluster/server/in-flight-messages.js';
import type { Simulation } from '#simulator/world/simulation.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

export interface QuorumEntry extends Transmission {
  readonly kind: 'quorum';
  readonly type: number;
  readonly zxid: bigint;
  /** Names the transaction that it carries, if any: `batch=8`. */
  readonly label: string | null;
}

type TrafficEvent = SimulationEvent & { readonly kind: 'send' | 'data' };

export class QuorumTranscript {
  private readonly decoded: QuorumEntry[] = [];
  private readonly undecoded: TrafficEvent[] = [];
  private readonly decoders = new Map<string, PacketStreamDecoder>();

  /** Records the traffic of connections that are opened after this call. */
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
      const decoder = this.decoders.get(key) ?? new PacketStreamDecoder();
      this.decoders.set(key, decoder);
      if (event.kind === 'data') decoder.onArrived(event.bytes.length, event.atMs);
      else this.decoded.push(...decoder.onSent(event));
    }
    return this.decoded;
  }
}

/** One direction of a connection. */
class PacketStreamDecoder {
  private buffered: Buffer = Buffer.alloc(0);
  /** Whether the next bytes are a snapshot, which is not framed as a packet. */
  private isInSnapshot = false;
  private readonly inFlight = new InFlightMessages<QuorumEntry>();

  onSent({ atMs, from, to, bytes }: SimulationEvent & { kind: 'send' }): QuorumEntry[] {
    this.buffered = Buffer.concat([this.buffered, bytes]);
    const entries: QuorumEntry[] = [];
    for (let packet = this.readPacket(); packet !== null; packet = this.readPacket()) {
      const { type, zxid, sizeBytes } = packet;
      const entry = {
        kind: 'quorum',
        atMs,
        arrivedMs: null,
        from,
        to,
        type,
        zxid,
        ...describeSafely(packet),
      } as const;
      this.inFlight.onSent(entry, sizeBytes);
      entries.push(entry);
    }
    return entries;
  }

  onArrived(sizeBytes: number, atMs: number): void {
    this.inFlight.onReceived(sizeBytes, atMs);
  }

  private readPacket(): (QuorumPacket & { readonly sizeBytes: number }) | null {
    if (this.isInSnapshot && !this.skipSnapshot()) return null;
    const archive = new BinaryInputArchive(this.buffered);
    try {
      const packet = QuorumPacket.read(archive);
      const sizeBytes = archive.position;
      this.buffered = this.buffered.subarray(sizeBytes);
      this.isInSnapshot = packet.type === PacketType.snap;
      return { ...packet, sizeBytes };
    } catch (error) {
      if (error instanceof ArchiveError) return null;
      throw error;
    }
  }

  private skipSnapshot(): boolean {
    const end = this.buffered.indexOf(SNAPSHOT_SIGNATURE);
    if (end < 0) return false;
    this.inFlight.onSent(null, end + SNAPSHOT_SIGNATURE.length);
    this.buffered = this.buffered.subarray(end + SNAPSHOT_SIGNATURE.length);
    this.isInSnapshot = false;
    return true;
  }
}

const EPOCH_PACKET_TYPES: readonly number[] = [
  PacketType.followerInfo,
  PacketType.observerInfo,
  PacketType.leaderInfo,
  PacketType.newLeader,
];
const TXN_PACKET_TYPES: readonly number[] = [PacketType.proposal, PacketType.inform];

/** A lab solution may send malformed data, and the transcript of that run must still be readable. */
function describeSafely(packet: QuorumPacket): Pick<QuorumEntry, 'text' | 'label'> {
  try {
    const { type, data } = packet;
    const label = TXN_PACKET_TYPES.includes(type) && data ? labelTxn(decodeTransaction(data).body) : null;
    return { text: formatQuorumPacket(packet), label };
  } catch {
    return { text: `${formatQuorumPacket({ ...packet, data: null })} (malformed data)`, label: null };
  }
}

/** `PROPOSAL 0x100000003 setData /payout` */
export function formatQuorumPacket(record: QuorumPacket): string {
  const { type, zxid, data } = record;
  const name = packetName(type);
  if (EPOCH_PACKET_TYPES.includes(type)) return `${name} epoch ${zxid >> 32n}`;
  const request = type === PacketType.request && data ? decodePacket(record, 'learner') : null;
  if (request?.type === PacketType.request) return `${name} ${opCodeName(request.opcode)}`;
  if (TXN_PACKET_TYPES.includes(type) && data)
    return `${name} 0x${hex(zxid)} ${formatTxnSummary(decodeTransaction(data).body)}`;
  return zxid > 0n ? `${name} 0x${hex(zxid)}` : name;
}

/** `setData /payout` */
export function formatTxnSummary({ type, record }: TxnBody): string {
  const path = record !== null && 'path' in record ? ` ${record.path}` : '';
  return `${opCodeName(type)}${path}`;
}

/** A name that fits into a picture: data that describes itself, such as `batch=8`, or else `create leader`. */
export function labelTxn({ type, record }: TxnBody): string {
  const { path = '', data } = (record ?? {}) as { readonly path?: string; readonly data?: unknown };
  return labelWrite(opCodeName(type), path, String(data ?? ''));
}

export function labelWrite(operation: string, path: string, data: string): string {
  if (/^\w+=\w+$/.test(data)) return data;
  return `${operation.replace(/(2|Data)$/, '')} ${path.slice(path.lastIndexOf('/') + 1)}`.trim();
}
