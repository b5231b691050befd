/**
 * The connection between a leader and a learner. It carries `QuorumPacket` records, which `packet-codec.ts` interprets,
 * and during synchronization possibly a snapshot.
 *
 * The handshake alternates between the two sides, so `readPacket` waits for a single packet. In the broadcast phase,
 * `readPackets` delivers each packet to a callback, without a promise per packet.
 *
 * Everything that is sent in one turn of the event loop goes out in one write.
 */
import type { Buffer } from 'node:buffer';
import type { Address, Clock, Connection, ConnectionHandler, Network } from '#00-introduction/world.js';
import { ArchiveError, type BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { BacklogLimit } from '#29-zab/channel/backlog-limit.js';
import { CHUNK_BYTES, PacketQueue } from '#29-zab/channel/packet-queue.js';
import { ReadTimeout } from '#29-zab/channel/read-timeout.js';
import { type Reader, RecordParser } from '#29-zab/channel/record-parser.js';
import { formatAddress } from '#runtime/network-error.js';
import { threshold } from '#runtime/threshold.js';

/** The connection has ended or must end. The message completes a sentence about the peer: "closed the connection". */
export class ChannelError extends Error {
  override readonly name = 'ChannelError';
}

/** Watches what a channel receives, whichever code is reading from it. */
export interface ChannelTap {
  /** Called once with each packet, before the reader that consumes it. An exception ends the connection. */
  onPacket(packet: QuorumPacket): void;
  /** Called after each chunk from the socket has been read or buffered. */
  onBytes(lengthBytes: number): void;
}

/** The socket is paused when this much has arrived and there is no reader. */
const MAX_UNREAD_BYTES = 0x40_0000;

export class QuorumChannel implements ConnectionHandler {
  /** In monotonic milliseconds. */
  lastReceivedMs: number;
  /** When the peer last accepted part of a stream or of what `markTransfer` covers, or reported progress, in monotonic milliseconds. */
  lastTransferMs = Number.NEGATIVE_INFINITY;
  /** How long the peer may be silent. */
  readTimeoutMs = Number.POSITIVE_INFINITY;
  packetsSent = 0;
  tap: ChannelTap | null = null;
  private readonly clock: Clock;
  private connection: Connection | null = null;
  private wasOpen = false;
  private pendingConnect: { resolve(): void; reject(error: Error): void } | null = null;
  private failure: ChannelError | null = null;

  private readonly output = new PacketQueue();
  private queuedBehindStream: PacketQueue | null = null;
  private remainingTransferBytes = 0;
  private isFlushScheduled = false;
  private drainWaiters: (() => void)[] = [];
  /** Decides when the peer is reading too slowly. */
  private backlogLimit = new BacklogLimit();

  /** Buffers the incoming bytes, and passes each complete record to the current reader. */
  private readonly input = new RecordParser((error) => this.fail(error));
  private readTimeout: ReadTimeout | null = null;
  private isPaused = false;
  private isThrottled = false;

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
      this.pendingConnect = { resolve, reject };
      if (this.failure) reject(this.failure);
      else this.connection = network.connect(address, this);
    });
  }

  opened(): void {
    this.wasOpen = true;
    this.pendingConnect?.resolve();
  }

  /** Raises the size limit for incoming packets, once the peer has identified itself. */
  setMaxPacketBytes(maxPacketBytes: number): void {
    this.input.setMaxPacketBytes(maxPacketBytes);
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
    if (this.output.sizeBytes > threshold(CHUNK_BYTES)) this.flush();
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

  drained(): void {
    this.flush();
    if (this.unsentBytes > 0) return;
    for (const resolve of this.drainWaiters.splice(0)) resolve();
  }

  private flushAtEndOfTurn(): void {
    if (this.isFlushScheduled) return;
    this.isFlushScheduled = true;
    this.clock.atEndOfTurn(() => {
      this.isFlushScheduled = false;
      this.flush();
    });
  }

  flush(): void {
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

  /** Closes the connection when the backlog grows by more than the limit, measured from its lowest point since this call. */
  setMaxBacklogBytes(maxBacklogBytes: () => number): void {
    this.backlogLimit = new BacklogLimit(maxBacklogBytes, this.unsentBytes);
  }

  private enforceBacklogLimit(): void {
    // A stream waits for the socket by itself, and one of its znodes may exceed the limit.
    const unsentBytes = this.queuedBehindStream?.sizeBytes ?? this.unsentBytes;
    if (this.backlogLimit.isExceededBy(unsentBytes))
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
    return this.readUntil(
      QuorumPacket.read,
      (packet) => {
        this.tap?.onPacket(packet);
        return onPacket(packet);
      },
      onBatchEnd,
    );
  }

  /**
   * Reads ahead. The packets stay in the buffer for the next readers, as bytes, because decoded they could fill the heap.
   * @returns the last of them
   * @throws {ChannelError} (as a rejection)
   */
  async peekPacketsUntil(isLast: (packet: QuorumPacket) => boolean): Promise<QuorumPacket> {
    let last!: QuorumPacket;
    const onValue = (packet: QuorumPacket): boolean => {
      last = packet;
      return isLast(packet);
    };
    await this.startReader({ read: QuorumPacket.read, onValue, isPeeking: true });
    return last;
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
    return this.startReader({ read, onValue, onBatchEnd });
  }

  private startReader<T>(reader: Reader<T>): Promise<void> {
    if (this.failure) return Promise.reject(this.failure);
    const done = this.input.startReader(reader);
    this.pauseOrResume();
    return done;
  }

  /**
   * Delivers every packet from here on.
   * @param onBatchEnd called after the last packet that has arrived in this turn of the event loop
   * @returns never resolves; rejects when the connection ends or a callback throws
   */
  readPackets(onPacket: (packet: QuorumPacket) => void, onBatchEnd: () => void): Promise<void> {
    return this.readPacketsUntil((packet) => {
      onPacket(packet);
      return false;
    }, onBatchEnd);
  }

  /** Closes the connection whenever the peer is silent for this long. */
  setReadTimeoutMs(timeoutMs: number): void {
    if (this.failure) return;
    this.readTimeout?.cancel();
    this.readTimeoutMs = timeoutMs;
    this.lastReceivedMs = this.clock.monotonicMs();
    const lastActivityMs = (): number => {
      // A paused socket receives nothing, which is not the peer's fault.
      if (this.isPaused) this.lastReceivedMs = this.clock.monotonicMs();
      return Math.max(this.lastReceivedMs, this.lastTransferMs);
    };
    const onTimeout = (): void => this.close(`timed out: nothing received for ${timeoutMs} ms`);
    this.readTimeout = new ReadTimeout(this.clock, timeoutMs, lastActivityMs, onTimeout);
  }

  /** Stops or resumes reading from the socket during `readPackets`. What has already arrived is still delivered. */
  setThrottled(isThrottled: boolean): void {
    this.isThrottled = isThrottled;
    this.pauseOrResume();
  }

  /** A paused socket reports neither silence nor a reset, so a reader must get the rest of its record, however long. */
  private pauseOrResume(): void {
    const { hasReader, unreadBytes } = this.input;
    const mustPause = this.isThrottled || (!hasReader && unreadBytes >= threshold(MAX_UNREAD_BYTES));
    if (mustPause === this.isPaused || this.failure) return;
    this.isPaused = mustPause;
    this.lastReceivedMs = this.clock.monotonicMs();
    if (mustPause) this.connection?.pause();
    else this.connection?.resume();
  }

  data(chunk: Buffer): void {
    if (this.failure) return;
    this.lastReceivedMs = this.clock.monotonicMs();
    // During a stream the peer sends nothing but progress reports, which are read afterward.
    if (this.isStreaming) this.lastTransferMs = this.lastReceivedMs;
    this.input.push(chunk);
    this.tap?.onBytes(chunk.length);
    this.pauseOrResume();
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
    this.readTimeout?.cancel();
    this.input.endReader(reportedError);
    this.pendingConnect?.reject(reportedError);
    for (const resolve of this.drainWaiters.splice(0)) resolve();
  }
}
