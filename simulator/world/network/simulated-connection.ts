/**
 * One end of a simulated connection.
 *
 * It is deliberately strict about buffer ownership, to expose bugs. A deferred write reads the caller's buffer only
 * when it is sent, and a received chunk is overwritten as soon as `data` returns.
 */
import { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import type { Address, Connection, ConnectionHandler } from '#00-introduction/world.js';
import { formatAddress, networkError } from '#runtime/network-error.js';
import type { MachineIncarnation } from '#simulator/world/machine-incarnation.js';
import type { ConnectionEnd, SimulatedNetwork } from '#simulator/world/network/simulated-network.js';
import type { PipeReader, PipeWriter, Segment, SimulatedPipe } from '#simulator/world/network/simulated-pipe.js';

/** How long a deferred write may wait before its buffer is read, if the window has room. */
const DEFERRED_WRITE_MS = [0, 1] as const;

/** The byte that overwrites a chunk after delivery. */
const POISON = 0xdb;

export interface ConnectionOptions {
  /** The connection number, which both ends share. */
  readonly number: number;
  readonly local: Address;
  readonly remote: Address;
  readonly peerMachine: string;
  readonly incoming: SimulatedPipe;
  readonly outgoing: SimulatedPipe;
}

export class SimulatedConnection implements Connection, ConnectionEnd, PipeReader, PipeWriter {
  readonly number: number;
  readonly local: Address;
  readonly remote: Address;
  readonly peerMachine: string;
  readonly incarnation: MachineIncarnation;
  readonly incoming: SimulatedPipe;
  readonly outgoing: SimulatedPipe;
  private readonly network: SimulatedNetwork;
  handler: ConnectionHandler | null = null;
  private state: 'connecting' | 'open' | 'closed';
  private paused = false;
  private ended = false;
  private pendingWrites: Uint8Array[] = [];
  /** The number of bytes of the first pending write that have been sent. */
  private pendingOffset = 0;
  private pendingBytes = 0;
  private isFlushScheduled = false;

  constructor(
    network: SimulatedNetwork,
    incarnation: MachineIncarnation,
    state: 'connecting' | 'open',
    options: ConnectionOptions,
  ) {
    this.network = network;
    this.incarnation = incarnation;
    this.state = incarnation.hasEnded ? 'closed' : state;
    this.number = options.number;
    this.local = options.local;
    this.remote = options.remote;
    this.peerMachine = options.peerMachine;
    this.incoming = options.incoming;
    this.outgoing = options.outgoing;
    this.outgoing.attachWriter(this);
    this.incoming.attachReader(this);
    if (!incarnation.hasEnded) network.register(this);
  }

  // --------------------------------------------------------------------------- called by the program

  get unsentBytes(): number {
    return this.pendingBytes;
  }

  setHandler(handler: ConnectionHandler): void {
    invariant('connection-handler-is-set-once', this.handler === null);
    this.handler = handler;
  }

  write(bytes: Uint8Array): boolean {
    if (this.ended || this.state === 'closed' || bytes.length === 0) return true;
    const { random, conditions } = this.network;
    const isDeferred = random.withProbability(conditions.deferWriteProbability);
    if (this.incoming.hasUnreadReset) this.incarnation.schedule(0, 'write failed', () => this.fail('ECONNRESET'));
    if (
      !isDeferred &&
      this.state === 'open' &&
      this.pendingBytes === 0 &&
      bytes.length <= this.outgoing.availableWindowBytes
    ) {
      this.send(Buffer.from(bytes));
      return true;
    }
    this.pendingWrites.push(bytes);
    this.pendingBytes += bytes.length;
    this.scheduleFlush();
    return false;
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
    this.incoming.resume();
  }

  end(): void {
    if (this.ended || this.state === 'closed') return;
    this.ended = true;
    this.incoming.resume();
    if (this.state === 'open' && this.pendingBytes === 0) this.finish();
  }

  destroy(): void {
    if (this.state === 'closed') return;
    // As in TCP, closing a connection with unread data sends a reset.
    if (this.incoming.hasUnread) this.sendReset();
    else this.outgoing.send('end');
    this.scheduleClose();
  }

  // --------------------------------------------------------------------------- called by the network

  get isConnecting(): boolean {
    return this.state === 'connecting';
  }

  get isClosed(): boolean {
    return this.state === 'closed';
  }

  get hasHandler(): boolean {
    return this.handler !== null;
  }

  /** A closed or ended connection is never paused: it consumes all input, to discard it or to reply with a reset. */
  get isPaused(): boolean {
    return this.paused && !this.ended && this.state === 'open';
  }

  receive(segment: Segment): void {
    if (this.state === 'closed') {
      if (segment.kind === 'data' && !this.ended) this.sendReset();
    } else if (segment.kind === 'data') {
      this.receiveBytes(segment.bytes);
    } else if (segment.kind === 'accepted') {
      this.onOpened();
    } else if (segment.kind === 'reset') {
      this.fail('ECONNRESET');
    } else {
      this.ended = true;
      if (this.pendingBytes === 0) this.finish();
    }
  }

  onWindowUpdate(): void {
    this.flush();
  }

  /** Reports a failed connection attempt or a lost connection. */
  fail(code: string): void {
    if (this.state === 'closed') return;
    const context = this.state === 'connecting' ? 'cannot connect to' : 'lost the connection to';
    this.close();
    this.notifyClosed(code, networkError(code, `${context} ${formatAddress(this.remote)}`));
  }

  break(): void {
    if (this.outgoing.isBroken && this.incoming.isBroken) return;
    const { timeline } = this.network;
    if (timeline.hasListeners) {
      timeline.emit({ kind: 'break', connection: this.number, from: this.incarnation.name, to: this.peerMachine });
    }
    this.outgoing.reset();
    this.incoming.reset();
  }

  abort(): void {
    this.incoming.discard();
    this.outgoing.reset();
    this.close();
  }

  // ------------------------------------------------------------------------------------------ helpers

  private onOpened(): void {
    this.state = 'open';
    if (!this.ended) this.handler?.opened?.();
    if (this.isClosed) return;
    if (this.pendingBytes > 0) this.scheduleFlush();
    else if (this.ended) this.finish();
  }

  private receiveBytes(bytes: Buffer): void {
    const { timeline, random, conditions } = this.network;
    if (random.withProbability(conditions.resetProbability)) {
      this.break();
      this.incoming.dropPendingData();
      return;
    }
    if (this.ended) return;
    if (timeline.hasListeners) {
      timeline.emitBytes('data', this.number, this.peerMachine, this.incarnation.name, Buffer.from(bytes));
      if (this.isClosed) return;
    }
    this.handler?.data(bytes);
    bytes.fill(POISON);
  }

  private sendReset(): void {
    this.outgoing.send('reset');
    this.incoming.discard();
  }

  private send(bytes: Buffer): void {
    const { timeline } = this.network;
    if (timeline.hasListeners)
      timeline.emitBytes('send', this.number, this.incarnation.name, this.peerMachine, Buffer.from(bytes));
    this.outgoing.sendBytes(bytes);
  }

  private scheduleFlush(): void {
    if (this.isFlushScheduled || this.state !== 'open') return;
    this.isFlushScheduled = true;
    this.incarnation.schedule(this.network.random.betweenMs(DEFERRED_WRITE_MS), 'flush deferred writes', () => {
      this.isFlushScheduled = false;
      this.flush();
    });
  }

  /** Sends as much pending data as the window allows. This is the only place that reads a deferred write's buffer. */
  private flush(): void {
    if (this.state !== 'open' || this.pendingBytes === 0) return;
    while (this.pendingBytes > 0) {
      const bytes = this.pendingWrites[0] as Uint8Array;
      const part = bytes.subarray(this.pendingOffset, this.pendingOffset + this.outgoing.availableWindowBytes);
      if (part.length === 0) return;
      this.pendingOffset += part.length;
      this.pendingBytes -= part.length;
      if (this.pendingOffset === bytes.length) {
        this.pendingWrites.shift();
        this.pendingOffset = 0;
      }
      this.send(Buffer.from(part));
    }
    if (this.ended) this.finish();
    else this.handler?.drained?.();
  }

  private finish(): void {
    this.outgoing.send('end');
    this.scheduleClose();
  }

  private scheduleClose(): void {
    this.close();
    this.incarnation.schedule(0, 'connection closed', () => this.notifyClosed(null, null));
  }

  private close(): void {
    this.state = 'closed';
    this.pendingWrites = [];
    this.pendingBytes = 0;
    this.network.unregister(this);
    this.incoming.resume();
  }

  private notifyClosed(code: string | null, error: Error | null): void {
    const { timeline } = this.network;
    if (timeline.hasListeners) {
      timeline.emit({ kind: 'close', connection: this.number, machine: this.incarnation.name, error: code });
    }
    if (!this.incarnation.hasEnded) this.handler?.closed(error);
  }
}
