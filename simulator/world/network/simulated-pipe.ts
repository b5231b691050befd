/**
 * One direction of a simulated connection: the queue of segments that have been sent but not yet read.
 *
 * Only the first segment has a scheduled delivery event, and the next is scheduled when it arrives. While the reader is
 * paused, segments stay queued and use up the window, which applies back-pressure to the writer.
 */
import { Buffer } from 'node:buffer';
import type { MachineIncarnation } from '#simulator/world/machine-incarnation.js';
import type { SimulatedNetwork } from '#simulator/world/network/simulated-network.js';

/**
 * Either data or a control signal: the connection was accepted, closed in an orderly way, or reset. A segment arrives
 * at `atMs`, unless an earlier segment delays it.
 */
export type Segment =
  | { readonly kind: 'data'; readonly atMs: number; readonly bytes: Buffer }
  | { readonly kind: 'accepted' | 'end' | 'reset'; readonly atMs: number };

export interface PipeReader {
  readonly incarnation: MachineIncarnation;
  readonly isPaused: boolean;
  readonly unsentBytes: number;
  receive(segment: Segment): void;
}

export interface PipeWriter {
  readonly incarnation: MachineIncarnation;
  readonly unsentBytes: number;
  /** Called when a window update arrives, after the reader has consumed data. */
  onWindowUpdate(): void;
}

/** The maximum number of leading bytes of a write that are delivered one at a time. */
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
  /** Whether the first segment has a scheduled delivery event. */
  private isDeliveryScheduled = false;
  /** Whether the first segment has arrived and is waiting for the paused reader. */
  private stalled = false;
  /** When the reader last resumed after a segment had waited for it. */
  private resumedMs = 0;
  private isWindowUpdatePending = false;
  private broken = false;
  /** The number of faults that hold back every segment, and whether one has arrived meanwhile. */
  private holdCount = 0;
  private hasHeldArrival = false;

  constructor(network: SimulatedNetwork, from: string, to: string) {
    this.network = network;
    this.from = from;
    this.to = to;
    this.description = `segment from ${from}`;
  }

  /** The server's side has no reader until the connection is accepted. */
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

  /** Whether data has arrived that the paused reader has not consumed. */
  get hasUnread(): boolean {
    return this.stalled && this.bufferedBytes > 0;
  }

  get isBroken(): boolean {
    return this.broken;
  }

  /** Whether a reset waits for the paused reader, so that a write in the other direction would fail. */
  get hasUnreadReset(): boolean {
    return this.stalled && this.segments.some(({ kind }) => kind === 'reset');
  }

  send(kind: 'accepted' | 'end' | 'reset'): void {
    if (this.broken) return;
    this.segments.push({ kind, atMs: this.arrivalMs() });
    this.scheduleDelivery();
  }

  /** @param bytes the pipe takes ownership of this buffer */
  sendBytes(bytes: Buffer): void {
    if (this.broken) return;
    this.bufferedBytes += bytes.length;
    for (const piece of this.pieces(bytes)) this.segments.push({ kind: 'data', atMs: this.arrivalMs(), bytes: piece });
    this.scheduleDelivery();
  }

  /** Resumes delivery to a reader that was paused. */
  resume(): void {
    if (!this.stalled) return;
    this.stalled = false;
    this.resumedMs = this.network.timeline.nowMs;
    this.scheduleDelivery();
  }

  /** Delivers nothing until the returned function has been called once, as when a segment is lost again and again. */
  hold(): () => void {
    this.holdCount++;
    return () => {
      if (--this.holdCount > 0 || !this.hasHeldArrival) return;
      this.hasHeldArrival = false;
      this.isDeliveryScheduled = false;
      this.scheduleDelivery();
    };
  }

  /** Resets the pipe. A random prefix of the in-flight segments is still delivered, followed by the reset. */
  reset(): void {
    if (this.broken) return;
    this.dropAfter(this.network.random.integer(this.segments.length + 1));
    this.send('reset');
    this.broken = true;
    this.resume();
  }

  /** Drops everything except the reset. Once a chunk has been lost, no later data may be delivered. */
  dropPendingData(): void {
    this.segments = this.segments.filter(({ kind }) => kind === 'reset');
    this.bufferedBytes = 0;
  }

  /** Drops all segments and accepts no more, because the reader is gone. */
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
    this.hasHeldArrival = this.holdCount > 0;
    if (this.hasHeldArrival) return;
    this.isDeliveryScheduled = false;
    const { reader } = this;
    if (reader === null) return;
    if (reader.isPaused) {
      const resetIndex = this.segments.findIndex(({ kind }) => kind === 'reset');
      if (resetIndex === -1 || reader.unsentBytes === 0) {
        this.stalled = true;
        return;
      }
      // A paused socket learns of a reset only from a write that fails. Its unread data is then lost.
      this.segments.splice(0, resetIndex);
    }
    const segment = this.dequeue(Math.max(this.resumedMs, reader.incarnation.frozenUntilMs));
    this.scheduleDelivery();
    if (segment === undefined) return;
    reader.receive(segment);
    if (!this.broken) this.sendWindowUpdate();
  };

  /** @param backlogMs what arrived before this time has waited in the socket, and is read at once */
  private dequeue(backlogMs: number): Segment | undefined {
    const first = this.segments.shift();
    if (first?.kind !== 'data') return first;
    const { random, conditions } = this.network;
    const joined = [first.bytes];
    for (
      let next = this.segments[0];
      next?.kind === 'data' && (next.atMs < backlogMs || random.withProbability(conditions.coalesceProbability));
    ) {
      joined.push(next.bytes);
      this.segments.shift();
      next = this.segments[0];
    }
    const bytes = joined.length === 1 ? first.bytes : Buffer.concat(joined);
    this.bufferedBytes -= bytes.length;
    return { kind: 'data', atMs: first.atMs, bytes };
  }

  /** Sends a window update only if the writer has unsent data. */
  private sendWindowUpdate(): void {
    const { writer, network } = this;
    if (writer === null || writer.unsentBytes === 0 || this.isWindowUpdatePending) return;
    this.isWindowUpdatePending = true;
    const atMs = network.timeline.nowMs + network.sampleLatencyMs(this.to, this.from);
    network.deliver(this.to, this.from, atMs, `window update from ${this.to}`, writer.incarnation, () => {
      this.isWindowUpdatePending = false;
      writer.onWindowUpdate();
    });
  }
}

function sizeOf(segment: Segment): number {
  return segment.kind === 'data' ? segment.bytes.length : 0;
}
