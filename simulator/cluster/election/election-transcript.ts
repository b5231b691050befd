/**
 * A readable transcript of a simulated election: the decoded messages between the election ports, machine events such
 * as crashes, and the servers' state changes.
 *
 *      1.203 ms  zk3 -> zk1  handshake: server 3 at zk3:3888
 *      1.203 ms  zk3 -> zk1  round 1, votes 3 (epoch 0, zxid 0x0)
 *    204.870 ms  zk3         leads, round 1
 *
 * Messages are decoded from the bytes on the wire, so the code under test cannot misreport them.
 */
import { Buffer } from 'node:buffer';
import { formatAddress } from '#14-leader-election/servers/quorum-server.js';
import type { Vote } from '#14-leader-election/vote.js';
import { decodeInitialMessage, InitialMessageError } from '#15-fast-leader-election/connections/initial-message.js';
import { decodeNotification, NotificationError } from '#15-fast-leader-election/notification.js';
import { formatVote } from '#15-fast-leader-election/reporting/vote-format.js';
import { InFlightMessages, type Transmission } from '#simulator/cluster/server/in-flight-messages.js';
import {
  formatEntries,
  type LocalEntry,
  type MachineEntry,
  toMachineEntry,
} from '#simulator/cluster/server/transcript.js';
import type { Simulation } from '#simulator/world/simulation.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

export type ElectionEntry = ElectionMessageEntry | ServerEntry | MachineEntry;

export interface ElectionMessageEntry extends Transmission {
  readonly kind: 'message';
  readonly connection: number;
  /** Null for the initial message and for a malformed notification. */
  readonly vote: Vote | null;
}

/** A server's state change. */
export type ServerEntry = LocalEntry<'server'>;

export interface ElectionTranscriptOptions {
  /** Connections to this port are decoded. */
  readonly electionPort: number;
  /** Whether to include log lines. */
  readonly withLogs?: boolean;
  readonly onSent?: (entry: ElectionMessageEntry) => void;
  /** Called before the receiver gets the last byte. */
  readonly onArrived?: (entry: ElectionMessageEntry) => void;
}

const LENGTH_BYTES = 4;

export class ElectionTranscript {
  /** Oldest first. */
  readonly entries: readonly ElectionEntry[] = [];
  private readonly simulation: Simulation;
  private readonly options: ElectionTranscriptOptions;
  private readonly decoders = new Map<number, ConnectionDecoder>();

  constructor(simulation: Simulation, options: ElectionTranscriptOptions) {
    this.simulation = simulation;
    this.options = options;
    simulation.onEvent((event) => this.onEvent(event));
  }

  /** Records a server's state change. */
  addServerEntry(machine: string, text: string): void {
    this.add({ kind: 'server', atMs: this.simulation.nowMs, machine, text });
  }

  /** Formats the given entries, by default all, one per line. */
  text(entries: readonly ElectionEntry[] = this.entries): string {
    return formatEntries(entries);
  }

  private onEvent(event: SimulationEvent): void {
    if (event.kind === 'connect') {
      if (event.port === this.options.electionPort) {
        this.decoders.set(event.connection, new ConnectionDecoder(event.from, event.to));
      }
    } else if (event.kind === 'send') {
      for (const entry of this.decoders.get(event.connection)?.streamOf(event).sent(event) ?? []) {
        this.add(entry);
        this.options.onSent?.(entry);
      }
    } else if (event.kind === 'data') {
      for (const entry of this.decoders.get(event.connection)?.streamOf(event).arrived(event) ?? []) {
        this.options.onArrived?.(entry);
      }
    } else if (event.kind !== 'log' || this.options.withLogs) {
      const entry = toMachineEntry(event);
      if (entry !== null) this.add(entry);
    }
  }

  private add(entry: ElectionEntry): void {
    (this.entries as ElectionEntry[]).push(entry);
  }
}

type TransferEvent = Extract<SimulationEvent, { kind: 'send' | 'data' }>;

/** Decodes one connection: the initiator's initial message, then frames in both directions. */
class ConnectionDecoder {
  private readonly initiator: string;
  private readonly fromInitiator: StreamDecoder;
  private readonly toInitiator: StreamDecoder;

  constructor(from: string, to: string) {
    this.initiator = from;
    this.fromInitiator = new StreamDecoder(from, to, true);
    this.toInitiator = new StreamDecoder(to, from, false);
  }

  streamOf({ from }: TransferEvent): StreamDecoder {
    return from === this.initiator ? this.fromInitiator : this.toInitiator;
  }
}

/** One direction of a connection. */
class StreamDecoder {
  private readonly from: string;
  private readonly to: string;
  private isHandshakeDone: boolean;
  /** Bytes that were sent but do not form a complete message yet. */
  private buffered: Buffer = Buffer.alloc(0);
  private readonly inFlight = new InFlightMessages<ElectionMessageEntry>();

  constructor(from: string, to: string, sendsInitialMessage: boolean) {
    this.from = from;
    this.to = to;
    this.isHandshakeDone = !sendsInitialMessage;
  }

  sent({ atMs, connection, bytes }: TransferEvent): ElectionMessageEntry[] {
    this.buffered = Buffer.concat([this.buffered, bytes]);
    const entries: ElectionMessageEntry[] = [];
    for (let next = this.next(); next !== null; next = this.next()) {
      const { from, to } = this;
      const { vote, text } = next;
      const entry = { kind: 'message', atMs, arrivedMs: null, from, to, connection, vote, text } as const;
      this.buffered = this.buffered.subarray(next.sizeBytes);
      this.inFlight.onSent(entry, next.sizeBytes);
      entries.push(entry);
    }
    return entries;
  }

  arrived({ atMs, bytes }: TransferEvent): ElectionMessageEntry[] {
    return this.inFlight.onReceived(bytes.length, atMs);
  }

  private next(): DecodedMessage | null {
    if (!this.isHandshakeDone) {
      const initialMessage = readInitialMessage(this.buffered);
      if (initialMessage !== null) this.isHandshakeDone = true;
      return initialMessage;
    }
    if (this.buffered.length < LENGTH_BYTES) return null;
    const sizeBytes = LENGTH_BYTES + this.buffered.readInt32BE(0);
    if (sizeBytes < LENGTH_BYTES || this.buffered.length < sizeBytes) return null;
    return { ...readVote(this.buffered.subarray(LENGTH_BYTES, sizeBytes)), sizeBytes };
  }
}

interface DecodedMessage {
  readonly vote: Vote | null;
  readonly text: string;
  readonly sizeBytes: number;
}

function readInitialMessage(bytes: Buffer): DecodedMessage | null {
  try {
    const decoded = decodeInitialMessage(bytes);
    if (decoded === null) return null;
    const { sender, addresses } = decoded.message;
    const text = `handshake: server ${sender} at ${addresses.map(formatAddress).join(', ') || 'no address'}`;
    return { vote: null, text, sizeBytes: decoded.sizeBytes };
  } catch (error) {
    if (!(error instanceof InitialMessageError)) throw error;
    return { vote: null, text: `malformed handshake: ${error.message}`, sizeBytes: bytes.length };
  }
}

function readVote(message: Buffer): { readonly vote: Vote | null; readonly text: string } {
  try {
    const { vote } = decodeNotification(message);
    return { vote, text: formatVote(vote) };
  } catch (error) {
    if (!(error instanceof NotificationError)) throw error;
    return { vote: null, text: `malformed notification: ${error.message}` };
  }
}
