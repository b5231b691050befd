/**
 * What happened in a simulated run, as people read it: every packet between clients and servers, decoded, and between
 * them what befell the machines and what they logged.
 *
 *      2.000 ms  alice -> server   connect timeout 30000 session 0x0
 *      6.113 ms  server -> alice   connected timeout 30000 session 0x100009ba44ffe84
 *      9.400 ms  server            crash: what was not synced is lost
 *
 * It is made from the simulation's events, so what is observed is what really passed, and nothing has to be put into a
 * server or a client. The same seed gives the same text, byte by byte.
 */

import { type Packet, PacketDecoder } from '#06-network-protocol/packet-decoder.js';
import { InFlightMessages } from '#simulator/cluster/server/in-flight-messages.js';
import type { Simulation } from '#simulator/world/simulation.js';
import type { NetworkEvent, SimulationEvent } from '#simulator/world/simulation-event.js';

export type TranscriptEntry = PacketEntry | MachineEntry;

/** A packet, at the moment when its last byte was sent. */
export interface PacketEntry {
  readonly kind: 'packet';
  /** Simulated milliseconds since the start. */
  readonly atMs: number;
  /** When its last byte arrived; null as long as it has not, and for ever if it is lost. */
  readonly arrivedMs: number | null;
  /** Names of machines. */
  readonly from: string;
  readonly to: string;
  /** Counts from 1; a client that connects again has another one. */
  readonly connection: number;
  readonly packet: Packet;
  /** One line. */
  readonly text: string;
}

/** Something that happened at a machine, or between two. */
export interface MachineEntry {
  readonly kind: MachineEntryKind;
  readonly atMs: number;
  readonly machine: string;
  /** The other one, of what happens between two. */
  readonly to: string | null;
  /** One line. */
  readonly text: string;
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
  private readonly traces = new Map<number, ConnectionTrace>();

  /**
   * Writes down what happens from now on.
   * @param clientPort packets are decoded when they belong to connections to this port
   */
  constructor(simulation: Pick<Simulation, 'onEvent'>, clientPort: number) {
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

  /** The lines of the entries, or of some of them. */
  text(entries: readonly TranscriptEntry[] = this.entries): string {
    const rows = entries.map(
      (entry) => [`${entry.atMs.toFixed(3)} ms`, formatSource(entry), formatEntry(entry)] as const,
    );
    const timeWidth = Math.max(0, ...rows.map(([time]) => time.length));
    const sourceWidth = Math.max(0, ...rows.map(([, source]) => source.length));
    return rows
      .map(([time, source, line]) => `${time.padStart(timeWidth)}  ${source.padEnd(sourceWidth)}  ${line}\n`)
      .join('');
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
    }
  }

  private add(entry: TranscriptEntry): void {
    (this.entries as TranscriptEntry[]).push(entry);
  }
}

/** A sign of life that is sent again and again: what most readers want to leave out. */
export function isPing(entry: TranscriptEntry): boolean {
  return entry.kind === 'packet' && (entry.text === 'ping' || entry.text === 'pong');
}

/** One connection: what both sides have said, and how much of it has arrived. */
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

/** What people want to read of an event; null when it is nothing of that kind. */
export function toMachineEntry(event: SimulationEvent): MachineEntry | null {
  const { atMs } = event;
  const createEntry = (kind: MachineEntryKind, machine: string, text: string): MachineEntry => {
    return { kind, atMs, machine, to: null, text };
  };
  switch (event.kind) {
    case 'crash':
      return createEntry('crash', event.machine, 'crash: what was not synced is lost');
    case 'kill':
      return createEntry('kill', event.machine, 'killed: what was written stays');
    case 'restart':
      return createEntry('restart', event.machine, 'restart');
    case 'freeze':
      return createEntry('freeze', event.machine, `freezes for ${event.forMs} ms`);
    case 'wall-clock':
      return createEntry('wall-clock', event.machine, `the clock on the wall jumps by ${event.byMs} ms`);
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
      return createEntry('disk-fault', event.machine, `disk fault: sync ${event.path} fails with ${event.error}`);
    case 'refused':
      return { kind: 'refused', atMs, machine: event.from, to: event.to, text: 'connection refused' };
    case 'break':
      return { kind: 'break', atMs, machine: event.from, to: event.to, text: 'the connection breaks' };
    case 'partition':
      return { kind: 'partition', atMs, machine: event.from, to: event.to, text: 'nothing gets through' };
    case 'heal':
      return { kind: 'heal', atMs, machine: event.from, to: event.to, text: 'everything gets through again' };
    default:
      return null;
  }
}

function formatSource(entry: TranscriptEntry): string {
  if (entry.kind === 'packet') return `${entry.from} -> ${entry.to}`;
  return entry.to === null ? entry.machine : `${entry.machine} -> ${entry.to}`;
}

function formatEntry(entry: TranscriptEntry): string {
  return entry.kind === 'packet' && entry.arrivedMs === null ? `${entry.text}  (has not arrived)` : entry.text;
}
