/**
 * Where something ends: a message among the bytes of a connection, and a step among the steps of a multi.
 *
 * A message is a *frame*: an int with the length of what follows, and that. The steps of a multi have no length. Before
 * each stands a small header, and a last header says that no more come:
 *
 *     { MultiHeader{type, false, err} · record }*  · MultiHeader{-1, true, -1}
 */
import { Buffer } from 'node:buffer';
import type { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { MultiHeader } from '#05-jute/records/proto.js';

const LENGTH_BYTES = 4;
const MAX_RETAINED_BYTES = 4096;
const EMPTY_BUFFER: Buffer = Buffer.alloc(0);

/** A length that no well-behaved peer sends. The connection can't be read any further. */
export class FrameLengthError extends Error {
  override readonly name = 'FrameLengthError';
  readonly lengthBytes: number;
  constructor(lengthBytes: number, maxFrameBytes: number) {
    super(`Unreasonable length of a frame: ${lengthBytes} bytes; 0 to ${maxFrameBytes} (jute.maxbuffer) are allowed`);
    this.lengthBytes = lengthBytes;
  }
}

/**
 * TCP carries bytes, not messages. This parser finds the frames in chunks that may hold half of one or a hundred:
 *
 *     parser.push(chunk);
 *     while (parser.next()) handle(parser.memory, parser.start, parser.end);
 *     parser.saveRemainder();
 *
 * Invariants: a frame that lies whole in one chunk is not copied; what is held between two chunks is less than one
 * frame, unless the caller stopped early, and then at most a chunk more.
 */
export class FrameParser {
  /** Where the frame is that `next` found: `start` to `end` of `buffer`, without its length. */
  buffer: Buffer = EMPTY_BUFFER;
  start = 0;
  end = 0;

  private readonly maxFrameBytes: number;
  /** The next byte that was not looked at, and the end of the bytes, in `buffer`. */
  private position = 0;
  private limit = 0;
  private pending: Buffer = EMPTY_BUFFER;
  private pendingBytes = 0;

  /** @param maxFrameBytes `jute.maxbuffer`: a longer frame is refused before it is read */
  constructor(maxFrameBytes: number) {
    this.maxFrameBytes = maxFrameBytes;
  }

  /**
   * Hands over bytes that arrived, maybe none. They stay as they are until `saveRemainder`; then their memory is used for
   * something else. With what was held before, they are one row of bytes.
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
   * Finds the next whole frame, and moves past it: `start` to `end` of `buffer` is its content.
   *
   * @returns false when there is none, and nothing has moved
   * @throws {FrameLengthError} when what should be a length is negative or above `maxFrameBytes`, as soon as it is there
   * @lab 06.1
   */
  next(): boolean {
    if (this.limit - this.position < LENGTH_BYTES) return false;
    const lengthBytes = this.buffer.readInt32BE(this.position);
    if (lengthBytes < 0 || lengthBytes > this.maxFrameBytes)
      throw new FrameLengthError(lengthBytes, this.maxFrameBytes);
    const start = this.position + LENGTH_BYTES;
    if (start + lengthBytes > this.limit) return false;
    this.start = start;
    this.end = start + lengthBytes;
    this.position = this.end;
    return true;
  }

  /** Bytes that were held for the next `push`: half a frame, or whole ones after an early stop. */
  get bufferedBytes(): number {
    return this.pendingBytes;
  }

  /**
   * Keeps the bytes that were not read yet, for the next `push`: a copy, since the chunk is not ours. A large frame that
   * comes in many small chunks costs no more for each byte than one that comes in two.
   *
   * @lab 06.2
   */
  saveRemainder(): void {
    const remainingBytes = this.limit - this.position;
    if (this.buffer === this.pending) {
      if (this.position > 0) this.pending.copyWithin(0, this.position, this.limit);
      this.pendingBytes = remainingBytes;
    } else if (remainingBytes > 0) {
      this.append(this.buffer, this.position);
    }
    if (this.pendingBytes === 0 && this.pending.length > MAX_RETAINED_BYTES) this.pending = EMPTY_BUFFER;
    this.buffer = EMPTY_BUFFER;
    this.position = 0;
    this.limit = 0;
  }

  /**
   * Puts a copy of a chunk, from an offset on, behind what is held.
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
 * Writes steps, each behind its header, and the last header. No steps are a last header alone.
 *
 * @param errOf what the header of a step says: -1 in a request; in a reply how the step went
 * @param writeStep writes the record of a step; it may write nothing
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
 * Reads what `writeSteps` wrote, up to and with the last header. What stands behind it is not touched.
 *
 * @param readStep reads the record of a step of that type; `previousSteps` are the steps before it
 * @throws {ArchiveError} the bytes end before the last header; what `readStep` throws
 * @lab 06.4
 */
export function readSteps<S>(
  archive: BinaryInputArchive,
  readStep: (type: number, previousSteps: readonly S[]) => S,
): S[] {
  const steps: S[] = [];
  for (;;) {
    const header = MultiHeader.read(archive);
    if (header.done) return steps;
    steps.push(readStep(header.type, steps));
  }
}
