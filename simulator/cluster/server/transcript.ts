/**
 * A readable transcript of a simulated run: the decoded packets between clients and servers, interleaved with machine
 * events and log lines.
 *
 *      2.000 ms  alice -> server   connect timeout 30000 session 0x0
 *      6.113 ms  server -> alice   connected timeout 30000 session 0x100009ba44ffe84
 *      9.400 ms  server            crash: unsynced data is lost
 *
 * It is built from the simulation's events, so it shows the actual traffic and needs no instrumentation in the server
 * or the client. The same seed gives a byte-identical text.
 */

import { type Packet, PacketDecoder } from '#06-network-protocol/packet-decoder.js';
import { InFlightMessages, type Transmission } from '#simulator/cluster/server/in-flight-messages.js';
import type { Simulation } from '#simulator/world/simulation.js';
import type { NetworkEvent, SimulationEvent } from '#simulator/world/simulation-event.js';

export type TranscriptEntry = PacketEntry | MachineEntry;

export interface PacketEntry extends Transmission {
  readonly kind: 'packet';
  /** Numbered from 1. A client gets a new number when it reconnects. */
  readonly connection: number;
  readonly packet: Packet;
}

/** Something that happened on one machine. */
export interface LocalEntry<Kind extends string> {
  readonly kind: Kind;
  readonly atMs: number;
  readonly machine: string;
  /** One line. */
  readonly text: string;
}

/** An event on a machine, or on the link between two. */
export interface MachineEntry extends LocalEntry<MachineEntryKind> {
  /** The other machine, for an event on a link. */
  readonly to: string | null;
}

export type MachineEntryKind =
  | 'crash'
  | 'kill'
  | 'restart'
  | 'freeze'
  | 'wall-clock'
  | 'disk-fault'
  | 'log'
  | 'refused'
  | 'break'
  | 'partition'
  | 'heal';

export class Transcript {
  /** Oldest first. */
  readonly entries: readonly TranscriptEntry[] = [];
  private readonly onPacket: (entry: PacketEntry) => void;
  private readonly traces = new Map<number, ConnectionTrace>();

  /**
   * Starts recording.
   * @param clientPort only connections to this port are decoded
   * @param onPacket called when a packet is sent
   */
  constructor(simulation: Pick<Simulation, 'onEvent'>, clientPort: number, onPacket = (_: PacketEntry): void => {}) {
    this.onPacket = onPacket;
    simulation.onEvent((event) => {
      if (event.kind === 'connect') {
        if (event.port === clientPort) this.traces.set(event.connection, new ConnectionTrace(event.from));
      } else if (event.kind === 'send') {
        this.recordSend(event);
      } else if (event.kind === 'data') {
        this.traces.get(event.connection)?.onReceived(event.from, event.bytes.length, event.atMs);
      } else {
        const entry = toMachineEntry(event);
        if (entry !== null) this.add(entry);
      }
    });
  }

  /** Formats the given entries, by default all, one per line. */
  text(entries: readonly TranscriptEntry[] = this.entries): string {
    return formatEntries(entries);
  }

  private recordSend(event: NetworkEvent & { kind: 'send' } & { readonly atMs: number }): void {
    const trace = this.traces.get(event.connection);
    if (trace === undefined) return;
    const { atMs, from, to, connection } = event;
    for (const packet of trace.decode(from, event.bytes)) {
      const entry = {
        kind: 'packet',
        atMs,
        arrivedMs: null,
        from,
        to,
        connection,
        packet,
        text: packet.summary,
      } as const;
      this.add(entry);
      trace.trackInFlight(entry);
      this.onPacket(entry);
    }
  }

  private add(entry: TranscriptEntry): void {
    (this.entries as TranscriptEntry[]).push(entry);
  }
}

/** Whether the entry is a heartbeat, which most views omit. */
export function isPing(entry: TranscriptEntry): boolean {
  return entry.kind === 'packet' && (entry.text === 'ping' || entry.text === 'pong');
}

/** Decodes one connection, and tracks which of its packets have arrived. */
class ConnectionTrace {
  private readonly client: string;
  private readonly decoder = new PacketDecoder();
  private readonly toServer = new InFlightMessages<PacketEntry>();
  private readonly toClient = new InFlightMessages<PacketEntry>();

  constructor(client: string) {
    this.client = client;
  }

  decode(from: string, bytes: SendEvent['bytes']): Packet[] {
    return from === this.client ? this.decoder.feedClientBytes(bytes) : this.decoder.feedServerBytes(bytes);
  }

  trackInFlight(entry: PacketEntry): void {
    this.streamFrom(entry.from).onSent(entry, entry.packet.sizeBytes);
  }

  onReceived(from: string, sizeBytes: number, atMs: number): void {
    this.streamFrom(from).onReceived(sizeBytes, atMs);
  }

  private streamFrom(machine: string): InFlightMessages<PacketEntry> {
    return machine === this.client ? this.toServer : this.toClient;
  }
}

type SendEvent = Extract<NetworkEvent, { kind: 'send' }>;

/** Returns null for events that transcripts do not show. */
export function toMachineEntry(event: SimulationEvent): MachineEntry | null {
  const { atMs } = event;
  const createEntry = (kind: MachineEntryKind, machine: string, text: string): MachineEntry => {
    return { kind, atMs, machine, to: null, text };
  };
  switch (event.kind) {
    case 'crash':
      return createEntry('crash', event.machine, 'crash: unsynced data is lost');
    case 'kill':
      return createEntry('kill', event.machine, 'killed: written data survives');
    case 'restart':
      return createEntry('restart', event.machine, 'restart');
    case 'freeze':
      return createEntry('freeze', event.machine, `pauses for ${event.forMs} ms`);
    case 'wall-clock':
      return createEntry('wall-clock', event.machine, `wall clock jumps by ${event.byMs} ms`);
    case 'log': {
      const cause = event.cause === null ? '' : ` (${event.cause})`;
      return createEntry('log', event.machine, `log ${event.level}: ${event.message}${cause}`);
    }
    case 'fault':
      return createEntry(
        'disk-fault',
        event.machine,
        `disk fault: ${event.action} ${event.path} fails with ${event.error}`,
      );
    case 'sync':
      if (event.error === null) return null;
      return createEntry('disk-fault', event.machine, `disk fault: fsync ${event.path} fails with ${event.error}`);
    case 'refused':
      return { kind: 'refused', atMs, machine: event.from, to: event.to, text: 'connection refused' };
    case 'break':
      return { kind: 'break', atMs, machine: event.from, to: event.to, text: 'the connection breaks' };
    case 'partition':
      return { kind: 'partition', atMs, machine: event.from, to: event.to, text: 'network partition' };
    case 'heal':
      return { kind: 'heal', atMs, machine: event.from, to: event.to, text: 'partition healed' };
    default:
      return null;
  }
}

type AnyEntry = Transmission | (LocalEntry<string> & { readonly to?: string | null });

/** `alice -> server` for a message, otherwise the machine. */
export const sourceOf = (entry: AnyEntry): string =>
  'arrivedMs' in entry ? `${entry.from} -> ${entry.to}` : entry.machine;

/** One line per entry, in aligned columns. */
export function formatEntries(entries: readonly AnyEntry[]): string {
  const rows = entries.map((entry) => {
    const source = 'machine' in entry && entry.to ? `${entry.machine} -> ${entry.to}` : sourceOf(entry);
    const isLost = 'arrivedMs' in entry && entry.arrivedMs === null;
    return [`${entry.atMs.toFixed(3)} ms`, source, isLost ? `${entry.text}  (not delivered)` : entry.text] as const;
  });
  const timeWidth = Math.max(0, ...rows.map(([time]) => time.length));
  const sourceWidth = Math.max(0, ...rows.map(([, source]) => source.length));
  return rows
    .map(([time, source, line]) => `${time.padStart(timeWidth)}  ${source.padEnd(sourceWidth)}  ${line}\n`)
    .join('');
}
