/** Feeds a stream of known frames to a parser, chunk by chunk, and asserts what the parser must return. */
import { Buffer } from 'node:buffer';
import type { FrameParser } from '#06-network-protocol/framing.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fromHex, int, toHex } from '../runner/checks/bytes.js';
import { reach } from '../runner/checks/situations.js';

export type FramingModule = typeof import('#06-network-protocol/framing.js');

export const STREAM_SITUATIONS = {
  splitPrefix: 'a chunk that ends inside a length prefix',
  splitPayload: 'a chunk that ends inside a payload',
  emptyFrame: 'an empty frame',
  frameAtLimit: 'a frame of exactly the maximum length',
  stoppedEarly: 'a caller that stops before a complete frame',
  resumed: 'an empty chunk that resumes parsing',
  splitInvalidLength: 'an invalid length that is split across chunks',
  longChunk: 'buffered bytes followed by a chunk longer than two maximum frames',
} as const;

/** For `maxFrames`: the caller reads until `next` returns false. */
export const ALL_FRAMES = Number.POSITIVE_INFINITY;

const PREFIX_BYTES = 4;

/** Valid frames, followed by an invalid length. */
export interface Stream {
  readonly maxFrameBytes: number;
  readonly invalidLength: number;
  readonly payloads: readonly Buffer[];
  readonly bytes: Buffer;
}

export function streamOf(maxFrameBytes: number, payloadSizes: readonly number[], invalidLength: number): Stream {
  // Neighboring bytes differ, so that a byte in the wrong place is noticed.
  const payloads = payloadSizes.map((length, frame) =>
    Buffer.from(Array.from({ length }, (_, index) => 1 + ((0x60 + 16 * frame + index) % 251))),
  );
  const frames = payloads.flatMap((payload) => [fromHex(int(payload.length)), payload]);
  return { maxFrameBytes, invalidLength, payloads, bytes: Buffer.concat([...frames, fromHex(int(invalidLength))]) };
}

export class StreamReceiver {
  readonly parser: FrameParser;
  arrivedBytes = 0;
  /** The total size of the frames that the parser has returned, including their prefixes. */
  parsedBytes = 0;
  /** A connection is closed after an invalid length, so its parser is never called again. */
  isClosed = false;
  private parsedFrames = 0;
  private readonly module: FramingModule;
  private readonly attempt: Attempt;
  private readonly stream: Stream;

  constructor(module: FramingModule, attempt: Attempt, stream: Stream) {
    this.module = module;
    this.attempt = attempt;
    this.stream = stream;
    this.parser = attempt.construct('parser', module.FrameParser, stream.maxFrameBytes);
  }

  get bytesInFlight(): number {
    return this.stream.bytes.length - this.arrivedBytes;
  }

  /** Pushes the next chunk, reads up to `maxFrames` frames, and saves the remainder. */
  receive(chunkBytes: number, maxFrames: number): void {
    if (this.isClosed) return;
    const { parser, attempt, stream } = this;
    const chunk = Buffer.from(stream.bytes.subarray(this.arrivedBytes, this.arrivedBytes + chunkBytes));
    const hasBufferedBytes = this.arrivedBytes > this.parsedBytes;
    if (hasBufferedBytes && chunk.length > 2 * (PREFIX_BYTES + stream.maxFrameBytes))
      reach(STREAM_SITUATIONS.longChunk);
    if (chunk.length === 0 && maxFrames > 0 && this.nextPayload !== null) reach(STREAM_SITUATIONS.resumed);
    this.arrivedBytes += chunk.length;
    parser.push(chunk);
    for (let frames = 0; frames < maxFrames; frames++) {
      if (this.parsedFrames === stream.payloads.length && this.bytesInFlight === 0) {
        if (chunk.length > 0 && chunk.length < PREFIX_BYTES) reach(STREAM_SITUATIONS.splitInvalidLength);
        attempt.throws(() => parser.next(), this.module.FrameLengthError);
        this.isClosed = true;
        return;
      }
      if (!this.readFrame()) break;
    }
    parser.saveRemainder();
    const original = stream.bytes.subarray(this.arrivedBytes - chunk.length, this.arrivedBytes);
    attempt.assert(chunk.equals(original), 'an unchanged chunk, because the caller owns it', 'a modified chunk');
    // The network layer reuses the chunk's memory.
    chunk.fill(0xdb);
    const unreadBytes = this.arrivedBytes - this.parsedBytes;
    attempt.equal(parser.bufferedBytes, unreadBytes, 'parser.bufferedBytes');
    if (this.nextPayload !== null) reach(STREAM_SITUATIONS.stoppedEarly);
    else if (unreadBytes > PREFIX_BYTES) reach(STREAM_SITUATIONS.splitPayload);
    else if (unreadBytes > 0 && unreadBytes < PREFIX_BYTES) reach(STREAM_SITUATIONS.splitPrefix);
  }

  /** The payload of the next frame; null unless all of it has arrived. */
  private get nextPayload(): Buffer | null {
    const payload = this.stream.payloads[this.parsedFrames];
    return payload && this.parsedBytes + PREFIX_BYTES + payload.length <= this.arrivedBytes ? payload : null;
  }

  private readFrame(): boolean {
    const { parser, attempt, nextPayload: expected } = this;
    const { start, end } = parser;
    attempt.equal(parser.next(), expected !== null);
    if (expected === null) {
      attempt.assert(parser.start === start && parser.end === end, 'no change', 'start or end has moved');
      return false;
    }
    const payload = parser.buffer.subarray(parser.start, parser.end);
    if (!payload.equals(expected)) {
      const offset = expected.findIndex((byte, index) => payload[index] !== byte);
      const from = Math.max(0, offset);
      attempt.fail(toHex(expected.subarray(from)), toHex(payload.subarray(from)), `the payload from offset ${from}`);
    }
    if (expected.length === 0) reach(STREAM_SITUATIONS.emptyFrame);
    if (expected.length === this.stream.maxFrameBytes) reach(STREAM_SITUATIONS.frameAtLimit);
    this.parsedFrames++;
    this.parsedBytes += PREFIX_BYTES + expected.length;
    return true;
  }
}
