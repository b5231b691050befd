/**
 * The connection between a leader and a learner. Packets go over it without a length before them, and in the middle of
 * them a whole tree: what has arrived is read piece by piece, and a piece that is not all there is tried again when there
 * is more.
 *
 * Getting to know each other is a conversation, so `next` waits for one packet. Afterwards `listen` hands over each packet
 * as it comes, without a promise for each.
 *
 * What is sent in one turn leaves with one write.
 */
import { Buffer } from 'node:buffer';
import type { Address, Clock, Connection, ConnectionHandler, Network, Timer } from '#00-introduction/world.js';
import { ArchiveError, BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { CHUNK_BYTES, PacketQueue } from '#29-zab/packet-queue.js';
import { addressText } from '#runtime/network-error.js';

/** The connection has ended, or nothing more may come over it. The message says why, of the other side: "has hung up". */
export class ChannelError extends Error {
  override readonly name = 'ChannelError';
}

/** Takes one thing after the other out of what arrives. */
interface Reader<T = unknown> {
  readonly read: (archive: BinaryInputArchive) => T;
  /** @returns true when it has enough */
  readonly take: (value: T) => boolean;
  readonly ended: (error: Error | null) => void;
  /** Everything that has arrived so far was taken. */
  readonly caughtUp?: (() => void) | undefined;
}

const FIRST_HELD_BYTES = 0x1_0000;
/** So much is kept of what nobody reads at the moment. */
const MAX_UNREAD_BYTES = 0x40_0000;
/** The default of `limitGrowth`. */
const MAX_UNSENT_BYTES = 0x2000_0000;
/** No string or buffer is longer in the first packets. */
const FIRST_ELEMENT_BYTES = 0x1000;

/** Thrown again and again: packets arrive in pieces all the time, and capturing a stack trace costs more than reading one. */
const INCOMPLETE = new ArchiveError('end-of-data', 'the rest has not arrived yet');

/** Reads the bytes that have arrived so far. */
class ArrivedInput extends BinaryInputArchive {
  protected override take(bytes: number): number {
    if (bytes > this.end - this.position) throw INCOMPLETE;
    return super.take(bytes);
  }
}

export class QuorumChannel implements ConnectionHandler {
  /** In monotonic milliseconds. */
  lastHeardMs: number;
  /** When the peer last accepted part of a stream or of what `markTransfer` covers, or reported progress, in monotonic milliseconds. */
  lastTransferMs = Number.NEGATIVE_INFINITY;
  packetsSent = 0;
  private readonly clock: Clock;
  private connection: Connection | null = null;
  private reader: Reader | null = null;
  private isReading = false;
  private failure: ChannelError | null = null;
  private silence: Timer | null = null;
  private isPaused = false;
  /** What has arrived and was not read: `memory` from `start` to `end`. */
  private memory = Buffer.alloc(0);
  private start = 0;
  private end = 0;
  private input = new ArrivedInput(this.memory, 0, 0, FIRST_ELEMENT_BYTES);
  private readonly output = new PacketQueue();
  private behindStream: PacketQueue | null = null;
  private transferBytesLeft = 0;
  private isFlushScheduled = false;
  /** From `limitGrowth`: how much may be added to what waited when least did. */
  private maxGrowthBytes = (): number => MAX_UNSENT_BYTES;
  private leastUnsentBytes = 0;
  private whenDrained: (() => void)[] = [];
  private isOpen: () => void = () => {};
  private wasOpen = false;
  private whenOver: (error: Error) => void = () => {};

  constructor(clock: Clock) {
    this.clock = clock;
    this.lastHeardMs = clock.monotonicMs();
  }

  /** Takes over a connection that was accepted. */
  attach(connection: Connection): void {
    this.connection = connection;
    this.wasOpen = true;
    connection.setHandler(this);
  }

  /** @throws {ChannelError} (as a rejection) */
  connect(network: Network, address: Address): Promise<void> {
    return new Promise((resolve, reject) => {
      this.isOpen = resolve;
      if (this.failure) reject(this.failure);
      else this.connection = network.connect(address, this);
      this.whenOver = reject;
    });
  }

  opened(): void {
    this.wasOpen = true;
    this.isOpen();
  }

  /** The other side is known now: from here on it may send larger things, up to this size. */
  believe(maxElementBytes: number): void {
    this.input = new ArrivedInput(this.memory, 0, 0, maxElementBytes);
  }

  get remoteText(): string {
    return this.connection === null ? 'nowhere' : addressText(this.connection.remote);
  }

  get unsentBytes(): number {
    return this.output.sizeBytes + (this.connection?.unsentBytes ?? 0);
  }

  get isClosed(): boolean {
    return this.failure !== null;
  }

  // ------------------------------------------------------------------------------------------- sending

  /** @param packet as `encodePacket` gives it; copied at once */
  send(packet: Uint8Array): void {
    if (this.failure) return;
    this.packetsSent++;
    if (this.behindStream) {
      this.behindStream.push(packet);
      this.limitUnsent();
      return;
    }
    this.output.push(packet);
    if (this.output.sizeBytes > CHUNK_BYTES) this.flush();
    else this.flushAtEndOfTurn();
  }

  /** A stream is on its way. */
  get isStreaming(): boolean {
    return this.behindStream !== null;
  }

  /**
   * Sends something long, piece by piece. What `send` is given meanwhile waits behind it.
   * @param write is handed what sends a piece, and settles when the other side has taken it
   * @throws {ChannelError} (as a rejection)
   */
  async sendStream(write: (send: (piece: Uint8Array) => Promise<void>) => Promise<void>): Promise<void> {
    const behind = new PacketQueue();
    this.flush();
    this.behindStream = behind;
    await write(async (piece) => {
      this.output.push(piece);
      await this.untilSent();
      // A fast receiver never makes the socket wait, and the stream would occupy the event loop until its end.
      await new Promise<void>((resolve) => this.clock.atEndOfTurn(resolve));
    });
    this.behindStream = null;
    this.output.takeAll(behind);
    this.flushAtEndOfTurn();
  }

  /**
   * Declares that the peer will not answer before it has read everything sent so far. Until then, as during a stream,
   * each chunk that it accepts resets the timeout of `limitSilence`.
   */
  markTransfer(): void {
    this.transferBytesLeft = this.output.sizeBytes;
  }

  /** Settles when all has left that was sent. @throws {ChannelError} (as a rejection) */
  async untilSent(): Promise<void> {
    this.flush();
    if (this.failure) throw this.failure;
    if (this.connection === null || this.unsentBytes === 0) return;
    await new Promise<void>((resolve) => this.whenDrained.push(resolve));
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
    if (writtenBytes > 0 && (this.isStreaming || this.transferBytesLeft > 0)) {
      this.transferBytesLeft -= writtenBytes;
      this.lastTransferMs = this.clock.monotonicMs();
    }
    this.limitUnsent();
  }

  /**
   * Closes the connection when the backlog grows by more than the limit, measured from its lowest point since this call.
   * A backlog that is already long is tolerated as long as it does not keep growing.
   */
  limitGrowth(maxGrowthBytes: () => number): void {
    this.maxGrowthBytes = maxGrowthBytes;
    this.leastUnsentBytes = this.unsentBytes;
  }

  private limitUnsent(): void {
    const unsentBytes = this.unsentBytes + (this.behindStream?.sizeBytes ?? 0);
    this.leastUnsentBytes = Math.min(this.leastUnsentBytes, unsentBytes);
    if (unsentBytes > this.leastUnsentBytes + this.maxGrowthBytes()) this.close(`has left ${unsentBytes} bytes unread`);
  }

  // ------------------------------------------------------------------------------------------- reading

  /** The next packet. @throws {ChannelError} (as a rejection) */
  async next(): Promise<QuorumPacket> {
    let packet: QuorumPacket | null = null;
    await this.readUntil(QuorumPacket.read, (value) => {
      packet = value;
      return true;
    });
    return packet as unknown as QuorumPacket;
  }

  /**
   * Reads one thing after the other, without a pause between them.
   * @param take is handed each, and says whether it was the last one; what it throws ends the connection
   * @throws {ChannelError} (as a rejection) the connection ended before; and what `take` throws
   */
  readUntil<T>(
    read: (archive: BinaryInputArchive) => T,
    take: (value: T) => boolean,
    caughtUp?: () => void,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const ended = (error: Error | null): void => {
        if (error) reject(error);
        else resolve();
      };
      this.startReading({ read, take: take as (value: unknown) => boolean, ended, caughtUp });
    });
  }

  /**
   * Hands over each packet from now on.
   * @param caughtUp is called when all that has come in this turn was handed over
   * @returns settles never; rejects when the connection has ended, or one of both throws
   */
  listen(take: (packet: QuorumPacket) => void, caughtUp: () => void): Promise<void> {
    const takeAll = (packet: QuorumPacket): boolean => {
      take(packet);
      return false;
    };
    return this.readUntil(QuorumPacket.read, takeAll, caughtUp);
  }

  /** From now on the other side is given up when nothing comes for this long. */
  limitSilence(limitMs: number): void {
    if (this.failure) return;
    this.silence?.cancel();
    const leftMs = (): number => Math.max(this.lastHeardMs, this.lastTransferMs) + limitMs - this.clock.monotonicMs();
    const wait = (): void => {
      const timer = this.clock.schedule(leftMs(), () => {
        // Nothing can be heard where nobody listens.
        if (this.isPaused) this.lastHeardMs = this.clock.monotonicMs();
        if (leftMs() > 0) wait();
        // If it was this server that stalled, the peer's packets are waiting in the socket: read them first.
        else this.clock.atEndOfTurn(() => timeOut(timer));
      });
      this.silence = timer;
    };
    const timeOut = (timer: Timer): void => {
      if (this.failure || this.silence !== timer) return;
      if (leftMs() > 0) wait();
      else this.close(`has not been heard for ${limitMs} ms`);
    };
    this.lastHeardMs = this.clock.monotonicMs();
    wait();
  }

  private startReading(reader: Reader): void {
    if (this.failure) {
      reader.ended(this.failure);
      return;
    }
    this.reader = reader;
    this.readOn();
    if (this.isPaused && this.end - this.start < MAX_UNREAD_BYTES) {
      this.isPaused = false;
      this.connection?.resume();
    }
  }

  data(chunk: Buffer): void {
    if (this.failure) return;
    this.lastHeardMs = this.clock.monotonicMs();
    // During a stream the peer sends nothing but progress reports, which are read afterward.
    if (this.isStreaming) this.lastTransferMs = this.lastHeardMs;
    if (this.start === this.end) {
      // What is read at once need not be copied.
      const left = this.readFrom(chunk, 0, chunk.length);
      if (left < chunk.length) this.hold(chunk.subarray(left));
    } else {
      this.hold(chunk);
      this.readOn();
    }
    if (this.reader !== null || this.isPaused || this.end - this.start < MAX_UNREAD_BYTES) return;
    this.isPaused = true;
    this.connection?.pause();
  }

  private readOn(): void {
    if (this.isReading || this.start === this.end) return;
    this.start = this.readFrom(this.memory, this.start, this.end);
    if (this.start < this.end) return;
    this.start = 0;
    this.end = 0;
  }

  /** @returns up to where it was read */
  private readFrom(memory: Buffer, start: number, end: number): number {
    let position = start;
    this.isReading = true;
    try {
      this.input.reset(memory, start, end);
      while (this.reader !== null && position < end) {
        const { reader } = this;
        this.input.position = position;
        const value = this.tryToRead(reader);
        if (value === CUT) break;
        position = this.input.position;
        if (reader.take(value)) this.endReader(null);
      }
      this.reader?.caughtUp?.();
    } catch (error) {
      this.fail(error);
    } finally {
      this.isReading = false;
    }
    return position;
  }

  private tryToRead(reader: Reader): unknown {
    try {
      return reader.read(this.input);
    } catch (error) {
      if (error instanceof ArchiveError && error.reason === 'end-of-data') return CUT;
      throw error;
    }
  }

  private endReader(error: Error | null): void {
    const { reader } = this;
    this.reader = null;
    reader?.ended(error);
  }

  private hold(bytes: Buffer): void {
    const heldBytes = this.end - this.start;
    if (this.end + bytes.length > this.memory.length) {
      const neededBytes = heldBytes + bytes.length;
      const memory =
        neededBytes * 2 > this.memory.length
          ? Buffer.allocUnsafe(Math.max(FIRST_HELD_BYTES, neededBytes * 2))
          : this.memory;
      this.memory.copy(memory, 0, this.start, this.end);
      this.memory = memory;
      this.start = 0;
      this.end = heldBytes;
    }
    bytes.copy(this.memory, this.end);
    this.end += bytes.length;
  }

  // -------------------------------------------------------------------------------------------- the end

  /** @param why what has become of the other side; told to whoever reads */
  close(why = 'is not needed any more'): void {
    this.endWith(new ChannelError(why), new ChannelError(why));
    this.connection?.destroy();
  }

  closed(error: Error | null): void {
    const why = this.wasOpen ? `is gone (${error?.message})` : error?.message;
    const failure = new ChannelError(error === null ? 'has hung up' : why);
    this.endWith(failure, failure);
  }

  /** This side can't go on. Whoever reads is told why. */
  fail(error: unknown): void {
    const cause = error instanceof Error ? error : new Error(String(error));
    const failure =
      error instanceof ArchiveError ? new ChannelError(`has sent what is no packet: ${error.message}`) : cause;
    this.endWith(new ChannelError(cause.message), failure);
    this.connection?.destroy();
  }

  private endWith(failure: ChannelError, told: Error): void {
    if (this.failure) return;
    this.failure = failure;
    this.silence?.cancel();
    this.endReader(told);
    this.whenOver(told);
    for (const resolve of this.whenDrained.splice(0)) resolve();
  }

  drained(): void {
    this.flush();
    if (this.unsentBytes > 0) return;
    for (const resolve of this.whenDrained.splice(0)) resolve();
  }
}

/** There is more of it to come. */
const CUT = Symbol('cut');
