/**
 * The connection between a leader and a learner. It carries `QuorumPacket` records, which `packet-codec.ts` interprets,
 * and during synchronization possibly a snapshot. Neither has a length prefix, so the channel parses what has arrived
 * and retries an incomplete record when more bytes come in.
 *
 * The handshake alternates between the two sides, so `readPacket` waits for a single packet. In the broadcast phase,
 * `readPackets` delivers each packet to a callback, without a promise per packet.
 *
 * Everything that is sent in one turn of the event loop goes out in one write.
 */
import { Buffer } from 'node:buffer';
import type { Address, Clock, Connection, ConnectionHandler, Network, Timer } from '#00-introduction/world.js';
import { ArchiveError, BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { CHUNK_BYTES, PacketQueue } from '#29-zab/packet-queue.js';
import { formatAddress } from '#runtime/network-error.js';

/** The connection has ended or must end. The message completes a sentence about the peer: "closed the connection". */
export class ChannelError extends Error {
  override readonly name = 'ChannelError';
}

/** Watches what a channel receives, whichever code is reading from it. */
export interface ChannelTap {
  /** Called with each packet before its reader gets it. An exception ends the connection. */
  onPacket(packet: QuorumPacket): void;
  /** Called after each chunk from the socket has been read or buffered. */
  onBytes(lengthBytes: number): void;
}

/** Consumes a sequence of values from the incoming bytes. */
interface Reader<T = unknown> {
  readonly read: (archive: BinaryInputArchive) => T;
  /** @returns true after the last value that it wants */
  readonly onValue: (value: T) => boolean;
  readonly onEnd: (error: Error | null) => void;
  /** Called when everything that has arrived so far has been consumed. */
  readonly onBatchEnd?: (() => void) | undefined;
}

const INITIAL_BUFFER_BYTES = 0x1_0000;
/** The socket is paused when this much has arrived and there is no reader. */
const MAX_UNREAD_BYTES = 0x40_0000;
/** The default of `setMaxBacklogBytes`. */
const DEFAULT_MAX_BACKLOG_BYTES = 0x2000_0000;
/** The maximum length of a string or buffer until `setMaxPacketBytes` raises it. */
const HANDSHAKE_MAX_PACKET_BYTES = 0x1000;

/** Shared, because packets often arrive in pieces and capturing a stack trace costs more than reading a packet. */
const INCOMPLETE_ERROR = new ArchiveError('end-of-data', 'the rest has not arrived yet');

/** Reads the bytes that have arrived so far. */
class PartialInputArchive extends BinaryInputArchive {
  protected override consume(bytes: number): number {
    if (bytes > this.end - this.position) throw INCOMPLETE_ERROR;
    return super.consume(bytes);
  }
}

export class QuorumChannel implements ConnectionHandler {
  /** In monotonic milliseconds. */
  lastReceivedMs: number;
  /** When the peer last accepted part of a stream or of what `markTransfer` covers, or reported progress, in monotonic milliseconds. */
  lastTransferMs = Number.NEGATIVE_INFINITY;
  packetsSent = 0;
  tap: ChannelTap | null = null;
  private readonly clock: Clock;
  private connection: Connection | null = null;
  private reader: Reader | null = null;
  private isReading = false;
  private failure: ChannelError | null = null;
  private readTimer: Timer | null = null;
  private isPaused = false;
  private isThrottled = false;
  /** The unread bytes are `buffer` from `start` to `end`. */
  private buffer = Buffer.alloc(0);
  private start = 0;
  private end = 0;
  private input = new PartialInputArchive(this.buffer, 0, 0, HANDSHAKE_MAX_PACKET_BYTES);
  private readonly output = new PacketQueue();
  private queuedBehindStream: PacketQueue | null = null;
  private remainingTransferBytes = 0;
  private isFlushScheduled = false;
  /** How far the backlog may grow above `minUnsentBytes`. */
  private maxBacklogBytes = (): number => DEFAULT_MAX_BACKLOG_BYTES;
  private minUnsentBytes = 0;
  private drainWaiters: (() => void)[] = [];
  private resolveConnect: () => void = () => {};
  private wasOpen = false;
  private rejectConnect: (error: Error) => void = () => {};

  constructor(clock: Clock) {
    this.clock = clock;
    this.lastReceivedMs = clock.monotonicMs();
  }

  /** Takes over an accepted connection. */
  attach(connection: Connection): void {
    this.connection = connection;
    this.wasOpen = true;
    connection.setHandler(this);
  }

  /** @throws {ChannelError} (as a rejection) */
  connect(network: Network, address: Address): Promise<void> {
    return new Promise((resolve, reject) => {
      this.resolveConnect = resolve;
      if (this.failure) reject(this.failure);
      else this.connection = network.connect(address, this);
      this.rejectConnect = reject;
    });
  }

  opened(): void {
    this.wasOpen = true;
    this.resolveConnect();
  }

  /** Raises the size limit for incoming packets, once the peer has identified itself. */
  setMaxPacketBytes(maxPacketBytes: number): void {
    this.input = new PartialInputArchive(this.buffer, 0, 0, maxPacketBytes);
  }

  get remoteText(): string {
    return this.connection === null ? 'nowhere' : formatAddress(this.connection.remote);
  }

  get unsentBytes(): number {
    return this.output.sizeBytes + (this.connection?.unsentBytes ?? 0);
  }

  get queuedPackets(): number {
    return this.output.packetCount;
  }

  get isClosed(): boolean {
    return this.failure !== null;
  }

  // ------------------------------------------------------------------------------------------- sending

  /** @param packet the result of `encodePacket`, which is copied immediately */
  send(packet: Uint8Array): void {
    if (this.failure) return;
    this.packetsSent++;
    if (this.queuedBehindStream) {
      this.queuedBehindStream.push(packet);
      this.enforceBacklogLimit();
      return;
    }
    this.output.push(packet);
    if (this.output.sizeBytes > CHUNK_BYTES) this.flush();
    else this.flushAtEndOfTurn();
  }

  /** Whether `sendStream` is in progress. */
  get isStreaming(): boolean {
    return this.queuedBehindStream !== null;
  }

  /**
   * Sends a long stream in chunks. Packets passed to `send` in the meantime are queued behind it.
   * @param write is given a function that sends one chunk and resolves when the socket has accepted it
   * @throws {ChannelError} (as a rejection)
   */
  async sendStream(write: (send: (chunk: Uint8Array) => Promise<void>) => Promise<void>): Promise<void> {
    const queued = new PacketQueue();
    this.flush();
    this.queuedBehindStream = queued;
    await write(async (chunk) => {
      this.output.push(chunk);
      await this.waitForDrain();
      // A fast receiver never makes the socket wait, and the stream would occupy the event loop until its end.
      await new Promise<void>((resolve) => this.clock.atEndOfTurn(resolve));
    });
    this.queuedBehindStream = null;
    this.output.moveFrom(queued);
    this.flushAtEndOfTurn();
  }

  /**
   * Declares that the peer will not answer before it has read everything sent so far. Until then, as during a stream,
   * each chunk that it accepts resets the timeout of `setReadTimeoutMs`.
   */
  markTransfer(): void {
    this.remainingTransferBytes = this.output.sizeBytes;
  }

  /** Resolves when the socket has accepted everything sent so far. @throws {ChannelError} (as a rejection) */
  async waitForDrain(): Promise<void> {
    this.flush();
    if (this.failure) throw this.failure;
    if (this.connection === null || this.unsentBytes === 0) return;
    await new Promise<void>((resolve) => this.drainWaiters.push(resolve));
    if (this.failure) throw this.failure;
  }

  private flushAtEndOfTurn(): void {
    if (this.isFlushScheduled) return;
    this.isFlushScheduled = true;
    this.clock.atEndOfTurn(() => {
      this.isFlushScheduled = false;
      this.flush();
    });
  }

  private flush(): void {
    const { connection, output } = this;
    const queuedBytes = output.sizeBytes;
    if (connection === null || this.failure || queuedBytes === 0) return;
    output.writeTo(connection);
    const writtenBytes = queuedBytes - output.sizeBytes;
    if (writtenBytes > 0 && (this.isStreaming || this.remainingTransferBytes > 0)) {
      this.remainingTransferBytes -= writtenBytes;
      this.lastTransferMs = this.clock.monotonicMs();
    }
    this.enforceBacklogLimit();
  }

  /**
   * Closes the connection when the backlog grows by more than the limit, measured from its lowest point since this call.
   * A backlog that is already long is tolerated as long as it does not keep growing.
   */
  setMaxBacklogBytes(maxBacklogBytes: () => number): void {
    this.maxBacklogBytes = maxBacklogBytes;
    this.minUnsentBytes = this.unsentBytes;
  }

  private enforceBacklogLimit(): void {
    const unsentBytes = this.unsentBytes + (this.queuedBehindStream?.sizeBytes ?? 0);
    this.minUnsentBytes = Math.min(this.minUnsentBytes, unsentBytes);
    if (unsentBytes > this.minUnsentBytes + this.maxBacklogBytes())
      this.close(`is reading too slowly: ${unsentBytes} bytes are waiting to be sent to it`);
  }

  // ------------------------------------------------------------------------------------------- reading

  /** The next packet. @throws {ChannelError} (as a rejection) */
  async readPacket(): Promise<QuorumPacket> {
    let next!: QuorumPacket;
    await this.readPacketsUntil((packet) => {
      next = packet;
      return true;
    });
    return next;
  }

  /**
   * Delivers packets to `onPacket` until it returns true. An exception from it ends the connection.
   * @throws {ChannelError} (as a rejection) if the connection ends first; also whatever `onPacket` throws
   */
  readPacketsUntil(onPacket: (packet: QuorumPacket) => boolean, onBatchEnd?: () => void): Promise<void> {
    const dispatch = (packet: QuorumPacket): boolean => {
      this.tap?.onPacket(packet);
      return onPacket(packet);
    };
    return this.readUntil(QuorumPacket.read, dispatch, onBatchEnd);
  }

  /**
   * Like `readPacketsUntil`, for values of any kind, such as the records of a snapshot.
   * @throws {ChannelError} (as a rejection) if the connection ends first; also whatever `onValue` throws
   */
  readUntil<T>(
    read: (archive: BinaryInputArchive) => T,
    onValue: (value: T) => boolean,
    onBatchEnd?: () => void,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const onEnd = (error: Error | null): void => {
        if (error) reject(error);
        else resolve();
      };
      this.startReading({ read, onValue: onValue as (value: unknown) => boolean, onEnd, onBatchEnd });
    });
  }

  /**
   * Delivers every packet from here on.
   * @param onBatchEnd called after the last packet that has arrived in this turn of the event loop
   * @returns never resolves; rejects when the connection ends or a callback throws
   */
  readPackets(onPacket: (packet: QuorumPacket) => void, onBatchEnd: () => void): Promise<void> {
    const dispatch = (packet: QuorumPacket): boolean => {
      onPacket(packet);
      return false;
    };
    return this.readPacketsUntil(dispatch, onBatchEnd);
  }

  /** Closes the connection whenever the peer is silent for this long. */
  setReadTimeoutMs(timeoutMs: number): void {
    if (this.failure) return;
    this.readTimer?.cancel();
    const remainingMs = (): number =>
      Math.max(this.lastReceivedMs, this.lastTransferMs) + timeoutMs - this.clock.monotonicMs();
    const scheduleTimeout = (): void => {
      const timer = this.clock.schedule(remainingMs(), () => {
        // A paused socket receives nothing, which is not the peer's fault.
        if (this.isPaused || this.isThrottled) this.lastReceivedMs = this.clock.monotonicMs();
        if (remainingMs() > 0) scheduleTimeout();
        // If it was this server that stalled, the peer's packets are waiting in the socket: read them first.
        else this.clock.atEndOfTurn(() => onTimeout(timer));
      });
      this.readTimer = timer;
    };
    const onTimeout = (timer: Timer): void => {
      if (this.failure || this.readTimer !== timer) return;
      if (remainingMs() > 0) scheduleTimeout();
      else this.close(`timed out: nothing received for ${timeoutMs} ms`);
    };
    this.lastReceivedMs = this.clock.monotonicMs();
    scheduleTimeout();
  }

  /** Stops or resumes reading from the socket during `readPackets`. What has already arrived is still delivered. */
  setThrottled(isThrottled: boolean): void {
    if (isThrottled === this.isThrottled || this.failure) return;
    this.isThrottled = isThrottled;
    this.lastReceivedMs = this.clock.monotonicMs();
    if (isThrottled) this.connection?.pause();
    else this.connection?.resume();
  }

  private startReading(reader: Reader): void {
    if (this.failure) {
      reader.onEnd(this.failure);
      return;
    }
    this.reader = reader;
    this.readBuffered();
    if (this.isPaused && this.end - this.start < MAX_UNREAD_BYTES) {
      this.isPaused = false;
      this.connection?.resume();
    }
  }

  data(chunk: Buffer): void {
    if (this.failure) return;
    this.lastReceivedMs = this.clock.monotonicMs();
    // During a stream the peer sends nothing but progress reports, which are read afterward.
    if (this.isStreaming) this.lastTransferMs = this.lastReceivedMs;
    if (this.start === this.end) {
      // Bytes that can be parsed right away need not be copied.
      const consumedBytes = this.readFrom(chunk, 0, chunk.length);
      if (consumedBytes < chunk.length) this.appendToBuffer(chunk.subarray(consumedBytes));
    } else {
      this.appendToBuffer(chunk);
      this.readBuffered();
    }
    this.tap?.onBytes(chunk.length);
    if (this.reader !== null || this.isPaused || this.end - this.start < MAX_UNREAD_BYTES) return;
    this.isPaused = true;
    this.connection?.pause();
  }

  private readBuffered(): void {
    if (this.isReading || this.start === this.end) return;
    this.start = this.readFrom(this.buffer, this.start, this.end);
    if (this.start < this.end) return;
    this.start = 0;
    this.end = 0;
  }

  /** @returns the position of the first unread byte */
  private readFrom(buffer: Buffer, start: number, end: number): number {
    let position = start;
    this.isReading = true;
    try {
      this.input.reset(buffer, start, end);
      while (this.reader !== null && position < end) {
        const { reader } = this;
        this.input.position = position;
        const value = this.tryRead(reader);
        if (value === NEEDS_MORE_DATA) break;
        position = this.input.position;
        if (reader.onValue(value)) this.endReader(null);
      }
      this.reader?.onBatchEnd?.();
    } catch (error) {
      this.fail(error);
    } finally {
      this.isReading = false;
    }
    return position;
  }

  private tryRead(reader: Reader): unknown {
    try {
      return reader.read(this.input);
    } catch (error) {
      if (error instanceof ArchiveError && error.reason === 'end-of-data') return NEEDS_MORE_DATA;
      throw error;
    }
  }

  private endReader(error: Error | null): void {
    const { reader } = this;
    this.reader = null;
    reader?.onEnd(error);
  }

  private appendToBuffer(bytes: Buffer): void {
    const bufferedBytes = this.end - this.start;
    if (this.end + bytes.length > this.buffer.length) {
      const neededBytes = bufferedBytes + bytes.length;
      const buffer =
        neededBytes * 2 > this.buffer.length
          ? Buffer.allocUnsafe(Math.max(INITIAL_BUFFER_BYTES, neededBytes * 2))
          : this.buffer;
      this.buffer.copy(buffer, 0, this.start, this.end);
      this.buffer = buffer;
      this.start = 0;
      this.end = bufferedBytes;
    }
    bytes.copy(this.buffer, this.end);
    this.end += bytes.length;
  }

  // ------------------------------------------------------------------------------------------- closing

  /** @param reason completes a sentence about the peer, and is reported to the reader */
  close(reason = 'was disconnected by this server'): void {
    this.terminate(new ChannelError(reason), new ChannelError(reason));
    this.connection?.destroy();
  }

  closed(error: Error | null): void {
    const reason = this.wasOpen ? `is unreachable (${error?.message})` : error?.message;
    const failure = new ChannelError(error === null ? 'closed the connection' : reason);
    this.terminate(failure, failure);
  }

  /** Ends the connection because of an error on this side, which is reported to the reader. */
  fail(error: unknown): void {
    const cause = error instanceof Error ? error : new Error(String(error));
    const failure =
      error instanceof ArchiveError ? new ChannelError(`sent a malformed packet: ${error.message}`) : cause;
    this.terminate(new ChannelError(cause.message), failure);
    this.connection?.destroy();
  }

  private terminate(failure: ChannelError, reportedError: Error): void {
    if (this.failure) return;
    this.failure = failure;
    this.readTimer?.cancel();
    this.endReader(reportedError);
    this.rejectConnect(reportedError);
    for (const resolve of this.drainWaiters.splice(0)) resolve();
  }

  drained(): void {
    this.flush();
    if (this.unsentBytes > 0) return;
    for (const resolve of this.drainWaiters.splice(0)) resolve();
  }
}

/** The result of reading a value that has not fully arrived. */
const NEEDS_MORE_DATA = Symbol('needs more data');
