/**
 * Framing: finding the boundaries of messages in a connection's byte stream, and of the steps in a multi.
 *
 * A message is sent as a *frame*: an int that holds the payload length, followed by the payload. The steps of a multi
 * have no length prefix. Instead, a small header precedes each step, and a terminating header marks the end:
 *
 *     { MultiHeader{type, false, err} · record }*  · MultiHeader{-1, true, -1}
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
   * Finds the next complete frame and advances past it. Its payload is `start` to `end` of `buffer`.
   *
   * @returns false if no complete frame is available, in which case no state changes
   * @throws {FrameLengthError} if the length prefix is negative or greater than `maxFrameBytes`, as soon as the prefix
   * has arrived
   * @lab 06.1
   */
  next(): boolean {
    throw new Error('lab 06.1 is not written yet: FrameParser.next');
  }

  /** The number of bytes saved for the next `push`: a partial frame, or complete frames if the caller stopped early. */
  get bufferedBytes(): number {
    return this.pendingBytes;
  }

  /**
   * Saves the unread bytes for the next `push`. They must be copied, because the caller owns the chunk. The cost per
   * byte, in time and in memory allocated, must not grow with the size of a frame, however small its chunks are.
   *
   * @lab 06.2
   */
  saveRemainder(): void {
    throw new Error('lab 06.2 is not written yet: FrameParser.saveRemainder');
  }

  /**
   * Appends a copy of `chunk`, starting at offset `from`, to the buffered bytes.
   *
   * @lab 06.2
   */
  private append(chunk: Buffer, from: number): void {
    throw new Error('lab 06.2 is not written yet: FrameParser.append');
  }
}

/**
 * Writes each step preceded by its header, and then the terminating header. An empty list is just the terminating
 * header.
 *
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
  throw new Error('lab 06.3 is not written yet: writeSteps');
}

/**
 * Reads what `writeSteps` wrote, up to and including the terminating header. Any bytes after it are left unread.
 *
 * @param readStep reads the record of a step of the given type; `previousSteps` are all the steps before it
 * @throws {ArchiveError} if the input ends before the terminating header; errors from `readStep` also propagate
 * @lab 06.4
 */
export function readSteps<S>(
  archive: BinaryInputArchive,
  readStep: (type: number, previousSteps: readonly S[]) => S,
): S[] {
  throw new Error('lab 06.4 is not written yet: readSteps');
}
