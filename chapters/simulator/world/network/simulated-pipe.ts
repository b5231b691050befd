/**
 * One direction of a simulated connection: what was sent and has not been read, in order.
 *
 * Only the first parcel has an event; the next one gets its own when the first has arrived. What arrives while the
 * reader has paused stays here and takes up room, and so slows the writer down.
 */
import { Buffer } from 'node:buffer';
import type { MachineIncarnation } from '#simulator/world/machine-incarnation.js';
import type { SimulatedNetwork } from '#simulator/world/network/simulated-network.js';

/**
 * Besides bytes: the connection was accepted, the writer has closed it in good order, or it is broken. `atMs` is when a
 * parcel arrives, unless one before it is later.
 */
export type Segment =
  | { readonly kind: 'data'; readonly atMs: number; readonly bytes: Buffer }
  | { readonly kind: 'accepted' | 'end' | 'reset'; readonly atMs: number };

export interface PipeReader {
  readonly incarnation: MachineIncarnation;
  readonly isPaused: boolean;
  receive(segment: Segment): void;
}

export interface PipeWriter {
  readonly incarnation: MachineIncarnation;
  readonly unsentBytes: number;
  /** The reader has taken something, and the news of it has come back. */
  onWindowUpdate(): void;
}

/** How many bytes may come one by one, when they do. */
const MAX_SINGLE_BYTE_SEGMENTS = 32;

export class SimulatedPipe {
  private readonly network: SimulatedNetwork;
  private readonly from: string;
  private readonly to: string;
  private readonly description: string;
  private reader: PipeReader | null = null;
  private writer: PipeWriter | null = null;
  private segments: Segment[] = [];
  private bufferedBytes = 0;
  /** The first parcel has an event. */
  private isDeliveryScheduled = false;
  /** The first parcel has arrived and waits for the reader. */
  private stalled = false;
  private isWindowUpdatePending = false;
  private broken = false;

  constructor(network: SimulatedNetwork, from: string, to: string) {
    this.network = network;
    this.from = from;
    this.to = to;
    this.description = `something arrives from ${from}`;
  }

  /** There is a reader only when the connection has been accepted. */
  attachReader(reader: PipeReader): void {
    this.reader = reader;
    this.scheduleDelivery();
  }

  attachWriter(writer: PipeWriter): void {
    this.writer = writer;
  }

  get availableWindowBytes(): number {
    return Math.max(0, this.network.conditions.windowBytes - this.bufferedBytes);
  }

  /** Bytes have arrived that the reader did not want yet. */
  get hasUnread(): boolean {
    return this.stalled && this.bufferedBytes > 0;
  }

  get isBroken(): boolean {
    return this.broken;
  }

  send(kind: 'accepted' | 'end' | 'reset'): void {
    if (this.broken) return;
    this.segments.push({ kind, atMs: this.arrivalMs() });
    this.scheduleDelivery();
  }

  /** @param bytes are the pipe's own from now on */
  sendBytes(bytes: Buffer): void {
    if (this.broken) return;
    this.bufferedBytes += bytes.length;
    for (const piece of this.pieces(bytes)) this.segments.push({ kind: 'data', atMs: this.arrivalMs(), bytes: piece });
    this.scheduleDelivery();
  }

  /** The reader reads again. */
  resume(): void {
    if (!this.stalled) return;
    this.stalled = false;
    this.scheduleDelivery();
  }

  /** Breaks it: something of what was on the way still arrives, then the reader finds out. */
  reset(): void {
    if (this.broken) return;
    this.dropAfter(this.network.random.integer(this.segments.length + 1));
    this.send('reset');
    this.broken = true;
    this.resume();
  }

  /** A piece of what arrived on a broken connection is lost: then so is all that comes after it, but for the bad news. */
  dropPendingData(): void {
    this.segments = this.segments.filter(({ kind }) => kind === 'reset');
    this.bufferedBytes = 0;
  }

  /** There is no reader any more. */
  discard(): void {
    this.broken = true;
    this.dropAfter(0);
  }

  private dropAfter(count: number): void {
    this.segments.length = Math.min(count, this.segments.length);
    this.bufferedBytes = this.segments.reduce((sum, segment) => sum + sizeOf(segment), 0);
  }

  private arrivalMs(): number {
    return this.network.timeline.nowMs + this.network.sampleLatencyMs(this.from, this.to);
  }

  private pieces(bytes: Buffer): Buffer[] {
    const { random, conditions } = this.network;
    if (bytes.length < 2) return [bytes];
    if (random.withProbability(conditions.singleByteProbability)) {
      const pieces = Array.from(bytes.subarray(0, MAX_SINGLE_BYTE_SEGMENTS), (_, i) => bytes.subarray(i, i + 1));
      return bytes.length > MAX_SINGLE_BYTE_SEGMENTS ? [...pieces, bytes.subarray(MAX_SINGLE_BYTE_SEGMENTS)] : pieces;
    }
    if (!random.withProbability(conditions.splitProbability)) return [bytes];
    const at = 1 + random.integer(bytes.length - 1);
    return [bytes.subarray(0, at), bytes.subarray(at)];
  }

  private scheduleDelivery(): void {
    const { reader } = this;
    const [first] = this.segments;
    if (first === undefined || reader === null || this.isDeliveryScheduled || this.stalled) return;
    this.isDeliveryScheduled = true;
    this.network.deliver(this.from, this.to, first.atMs, this.description, reader.incarnation, this.onArrival);
  }

  private readonly onArrival = (): void => {
    this.isDeliveryScheduled = false;
    const { reader } = this;
    if (reader === null) return;
    if (reader.isPaused) {
      const resetIndex = this.segments.findIndex(({ kind }) => kind === 'reset');
      if (resetIndex === -1) {
        this.stalled = true;
        return;
      }
      // A broken connection is noticed even by those who don't read; what they have not read is lost.
      this.segments.splice(0, resetIndex);
    }
    const segment = this.dequeue();
    this.scheduleDelivery();
    if (segment === undefined) return;
    reader.receive(segment);
    if (!this.broken) this.sendWindowUpdate();
  };

  private dequeue(): Segment | undefined {
    const first = this.segments.shift();
    if (first?.kind !== 'data') return first;
    const { random, conditions } = this.network;
    const joined = [first.bytes];
    for (
      let next = this.segments[0];
      next?.kind === 'data' && random.withProbability(conditions.coalesceProbability);
    ) {
      joined.push(next.bytes);
      this.segments.shift();
      next = this.segments[0];
    }
    const bytes = joined.length === 1 ? first.bytes : Buffer.concat(joined);
    this.bufferedBytes -= bytes.length;
    return { kind: 'data', atMs: first.atMs, bytes };
  }

  /** Only a writer that waits for room is told. */
  private sendWindowUpdate(): void {
    const { writer, network } = this;
    if (writer === null || writer.unsentBytes === 0 || this.isWindowUpdatePending) return;
    this.isWindowUpdatePending = true;
    const atMs = network.timeline.nowMs + network.sampleLatencyMs(this.to, this.from);
    network.deliver(this.to, this.from, atMs, `${this.to} has read something`, writer.incarnation, () => {
      this.isWindowUpdatePending = false;
      writer.onWindowUpdate();
    });
  }
}

function sizeOf(segment: Segment): number {
  return segment.kind === 'data' ? segment.bytes.length : 0;
}
