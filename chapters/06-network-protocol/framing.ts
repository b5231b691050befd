/**
 * Framing: finding the boundaries of messages in a connection's byte stream, and of the steps in a multi.
 *
 * A message is sent as a *frame*: an int that holds the payload length, followed by the payload. The steps of a multi
 * have no length prefix. Instead, a small header precedes each step, and a terminating header marks the end:
 *
 *     { MultiHeader{type, false, err} · record }*  · MultiHeader{-1, true, -1}
 */
import { Buffer } from 'node:buffer';
import type { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { MultiHeader } from '#05-jute/records/proto.js';

const LENGTH_BYTES = 4;
const MAX_RETAINED_BYTES = 4096;
const EMPTY_BUFFER: Buffer = Buffer.alloc(0);

/** An invalid frame length. The rest of the stream cannot be parsed. */
export class FrameLengthError extends Error {
  override readonly name = 'FrameLengthError';
  readonly lengthBytes: number;
  constructor(lengthBytes: number, maxFrameBytes: number) {
    super(`Unreasonable length of a frame: ${lengthBytes} bytes; 0 to ${maxFrameBytes} (jute.maxbuffer) are allowed`);
    this.lengthBytes = lengthBytes;
  }
}

/**
 * TCP delivers a byte stream without message boundaries. This parser extracts frames from chunks, each of which may
 * contain part of a frame or many frames:
 *
 *     parser.push(chunk);
 *     while (parser.next()) handle(parser.buffer, parser.start, parser.end);
 *     parser.saveRemainder();
 *
 * Invariants: if no bytes are buffered, a chunk's complete frames are returned in place, without a copy. Less than one
 * frame is buffered between chunks, unless the caller stopped early, in which case at most one more chunk is.
 */
export class FrameParser {
  /** The payload of the frame that `next` found is `start` to `end` of `buffer`. It excludes the length prefix. */
  buffer: Buffer = EMPTY_BUFFER;
  start = 0;
  end = 0;

  private readonly maxFrameBytes: number;
  /** The offsets in `buffer` of the next unread byte and of the end of the valid bytes. */
  private position = 0;
  private limit = 0;
  private pending: Buffer = EMPTY_BUFFER;
  private pendingBytes = 0;

  /** @param maxFrameBytes `jute.maxbuffer`; a longer frame is rejected before its payload is read */
  constructor(maxFrameBytes: number) {
    this.maxFrameBytes = maxFrameBytes;
  }

  /**
   * Supplies the next chunk, which may be empty. It is parsed as a continuation of any buffered bytes. The chunk stays
   * unchanged until `saveRemainder` returns; after that, the caller reuses its memory.
   */
  push(chunk: Buffer): void {
    this.position = 0;
    if (this.pendingBytes === 0) {
      this.buffer = chunk;
      this.limit = chunk.length;
      return;
    }
    this.append(chunk, 0);
    this.buffer = this.pending;
    this.limit = this.pendingBytes;
  }

  /**
   * Advances past the next frame, whose payload is then `start` to `end` of `buffer`.
   * @returns false if the frame has not arrived completely
   * @throws {FrameLengthError} if the length prefix is negative or greater than `maxFrameBytes`
   * @lab 06.1
   */
  next(): boolean {
    if (this.limit - this.position < LENGTH_BYTES) return false;
    const lengthBytes = this.buffer.readInt32BE(this.position);
    // Check before waiting for the payload, or a peer could make the parser buffer up to 2 GiB.
    if (lengthBytes < 0 || lengthBytes > this.maxFrameBytes)
      throw new FrameLengthError(lengthBytes, this.maxFrameBytes);
    const start = this.position + LENGTH_BYTES;
    if (start + lengthBytes > this.limit) return false;
    this.start = start;
    this.end = start + lengthBytes;
    this.position = this.end;
    return true;
  }

  /** The number of bytes saved for the next `push`: a partial frame, or complete frames if the caller stopped early. */
  get bufferedBytes(): number {
    return this.pendingBytes;
  }

  /**
   * Saves the unread bytes for the next `push`. They are copied, because the caller reuses the chunk's memory.
   *
   * @lab 06.2
   */
  saveRemainder(): void {
    const remainingBytes = this.limit - this.position;
    if (this.buffer === this.pending) {
      // Move the bytes only after a frame was consumed. Moving them for every chunk would take quadratic time.
      if (this.position > 0) this.pending.copyWithin(0, this.position, this.limit);
      this.pendingBytes = remainingBytes;
    } else if (remainingBytes > 0) {
      this.append(this.buffer, this.position);
    }
    // One large frame should not leave an idle connection holding a large buffer.
    if (this.pendingBytes === 0 && this.pending.length > MAX_RETAINED_BYTES) this.pending = EMPTY_BUFFER;
    this.buffer = EMPTY_BUFFER;
    this.position = 0;
    this.limit = 0;
  }

  /**
   * Appends `chunk`, from offset `from`, to the buffered bytes. Doubling the buffer keeps the total copying linear.
   *
   * @lab 06.2
   */
  private append(chunk: Buffer, from: number): void {
    const needed = this.pendingBytes + chunk.length - from;
    if (needed > this.pending.length) {
      const grown = Buffer.allocUnsafe(Math.max(needed, 2 * this.pending.length, 256));
      this.pending.copy(grown, 0, 0, this.pendingBytes);
      this.pending = grown;
    }
    chunk.copy(this.pending, this.pendingBytes, from);
    this.pendingBytes = needed;
  }
}

/**
 * Writes the steps of a multi, each preceded by its header, and then the terminating header.
 * @param errOf the `err` field of a step's header: -1 in a request, or the step's result code in a reply
 * @param writeStep writes a step's record, which may be empty
 * @lab 06.3
 */
export function writeSteps<S extends { readonly type: number }>(
  archive: BinaryOutputArchive,
  steps: readonly S[],
  errOf: (step: S) => number,
  writeStep: (step: S) => void,
): void {
  for (const step of steps) {
    MultiHeader.write(archive, { type: step.type, done: false, err: errOf(step) });
    writeStep(step);
  }
  MultiHeader.write(archive, { type: -1, done: true, err: -1 });
}

/**
 * Reads the steps of a multi, up to and including the terminating header.
 * @param readStep reads the record of a step of the given type
 * @throws {ArchiveError} if the input ends before the terminating header
 * @lab 06.4
 */
export function readSteps<S>(
  archive: BinaryInputArchive,
  readStep: (type: number, previousSteps: readonly S[]) => S,
): S[] {
  const steps: S[] = [];
  for (;;) {
    const header = MultiHeader.read(archive);
    // The type -1 does not identify the end, because in a reply it also marks a failed step.
    if (header.done) return steps;
    steps.push(readStep(header.type, steps));
  }
}
