/**
 * A framed connection to one server. It records when it last sent and received data, and knows nothing about sessions.
 *
 * Frames sent in one event loop turn are batched into one write. For back-pressure, `isCongested` is true while too
 * much data is buffered, and `onDrain` is called when the buffer has drained.
 *
 * @apache ClientCnxnSocket
 */
import type { Buffer } from 'node:buffer';
import type { Address, Connection, World } from '#00-introduction/world.js';
import { ArchiveError, BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { FrameLengthError, FrameParser } from '#06-network-protocol/framing.js';
import { MultiTypeError } from '#06-network-protocol/multi.js';
import { ProtocolError } from '#10-client-cnxn/client-errors.js';
import { NO_BYTES } from '#runtime/no-bytes.js';

export interface FrameWriter {
  writeFrame(archive: BinaryOutputArchive): void;
}

export interface SocketHandler {
  onOpen(): void;
  /**
   * Handles a received frame. The archive is valid only during the call.
   * @throws {ArchiveError | ProtocolError | MultiTypeError} if the frame is malformed; the socket then closes
   */
  onFrame(archive: BinaryInputArchive): void;
  /** Called when the send buffer has drained. */
  onDrain(): void;
  /** Called at most once, as the last callback. Not called after `close`. */
  onConnectionLost(reason: Error): void;
}

/** The initial size of the output buffer, and the size at which it is flushed before the end of the turn. */
const BATCH_BYTES = 16 * 1024;
/** The socket is congested when more than this is waiting for the operating system to accept it. */
const MAX_UNSENT_BYTES = 1024 * 1024;

export class ClientCnxnSocket {
  readonly address: Address;
  /** When data was last sent and last received, on the monotonic clock. */
  lastSendMs: number;
  lastHeardMs: number;
  isClosed = false;
  /** The longest time between two sends or two receives. Later traffic does not erase the evidence of a pause. */
  private longestGapMs = 0;
  private readonly world: World;
  private readonly handler: SocketHandler;
  private readonly connection: Connection;
  private readonly parser: FrameParser;
  private readonly input: BinaryInputArchive;
  private readonly output = new BinaryOutputArchive(BATCH_BYTES);
  private isFlushScheduled = false;

  /** @param maxFrameBytes the largest frame to accept from the server (`jute.maxbuffer`) */
  constructor(world: World, address: Address, maxFrameBytes: number, handler: SocketHandler) {
    this.world = world;
    this.address = address;
    this.handler = handler;
    this.lastSendMs = world.clock.monotonicMs();
    this.lastHeardMs = this.lastSendMs;
    this.parser = new FrameParser(maxFrameBytes);
    this.input = new BinaryInputArchive(NO_BYTES, 0, 0, maxFrameBytes);
    this.connection = world.network.connect(address, {
      opened: () => {
        this.lastSendMs = world.clock.monotonicMs();
        this.lastHeardMs = this.lastSendMs;
        if (!this.isClosed) handler.onOpen();
      },
      data: (chunk) => this.receive(chunk),
      drained: () => {
        if (!this.isClosed) handler.onDrain();
      },
      closed: (error) => this.fail(error ?? new Error('the server closed the connection')),
    });
  }

  /** The longest time for which nothing was sent or nothing was received on this connection, up to now. */
  get longestSilenceMs(): number {
    return Math.max(this.longestGapMs, this.world.clock.monotonicMs() - Math.min(this.lastSendMs, this.lastHeardMs));
  }

  get isCongested(): boolean {
    return this.connection.unsentBytes > MAX_UNSENT_BYTES;
  }

  /**
   * Sends a frame, no later than the end of the current event loop turn.
   * @throws whatever `frame.writeFrame` throws, in which case nothing is sent
   */
  send(frame: FrameWriter): void {
    const { output } = this;
    const start = output.position;
    output.writeInt(0);
    try {
      frame.writeFrame(output);
    } catch (error) {
      output.position = start;
      throw error;
    }
    output.patchInt(start, output.position - start - 4);
    // The frames of a batch leave together, so one clock reading serves them all.
    if (start === 0) this.lastSendMs = this.endGap(this.lastSendMs);
    if (output.position >= BATCH_BYTES) this.flush();
    else this.scheduleFlush();
  }

  /** Closes the connection and reports the error to the handler. */
  fail(reason: Error): void {
    if (this.isClosed) return;
    this.close();
    this.handler.onConnectionLost(reason);
  }

  /** Closes the connection. The handler receives no further callbacks. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.connection.destroy();
  }

  private receive(chunk: Buffer): void {
    if (this.isClosed) return;
    const { parser, input } = this;
    this.lastHeardMs = this.endGap(this.lastHeardMs);
    try {
      parser.push(chunk);
      while (!this.isClosed && parser.next()) {
        input.reset(parser.buffer, parser.start, parser.end);
        this.handler.onFrame(input);
      }
      parser.saveRemainder();
    } catch (error) {
      if (!isPeerProtocolError(error)) throw error;
      this.fail(error);
    }
  }

  /** @returns the current time */
  private endGap(startMs: number): number {
    const nowMs = this.world.clock.monotonicMs();
    this.longestGapMs = Math.max(this.longestGapMs, nowMs - startMs);
    return nowMs;
  }

  private scheduleFlush(): void {
    if (this.isFlushScheduled) return;
    this.isFlushScheduled = true;
    this.world.clock.atEndOfTurn(() => {
      this.isFlushScheduled = false;
      this.flush();
    });
  }

  private flush(): void {
    const { output } = this;
    if (this.isClosed || output.position === 0) return;
    const isFlushed = this.connection.write(output.bytes());
    if (isFlushed && output.capacityBytes <= 2 * BATCH_BYTES) output.reset();
    else output.replaceMemory(BATCH_BYTES);
  }
}

function isPeerProtocolError(error: unknown): error is Error {
  return (
    error instanceof ProtocolError ||
    error instanceof ArchiveError ||
    error instanceof FrameLengthError ||
    error instanceof MultiTypeError
  );
}
