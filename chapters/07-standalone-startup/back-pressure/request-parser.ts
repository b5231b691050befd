/** A connection's `FrameParser`, which stops at the length prefix of a request that the `RequestBudget` does not admit. */
import { Buffer } from 'node:buffer';
import { FrameParser } from '#06-network-protocol/framing.js';
import type { RequestBudget, RequestSender } from '#07-standalone-startup/back-pressure/request-budget.js';

const LENGTH_BYTES = 4;
/** A larger buffer is not kept for the sake of a short remainder, because no budget counts it. */
const MAX_OVERSIZED_BUFFER_BYTES = 0x4_0000;

export class RequestParser {
  /** Null until the connection has a session: handshakes and four-letter words never wait. */
  budget: RequestBudget | null = null;
  private readonly sender: RequestSender;
  private readonly maxFrameBytes: number;
  private parser: FrameParser;
  /** The unread part of the parser's buffer. */
  private position = 0;
  private limit = 0;
  /** The length of the next frame, if the budget has refused it. */
  private refusedBytes: number | null = null;

  constructor(sender: RequestSender, maxFrameBytes: number) {
    this.sender = sender;
    this.maxFrameBytes = maxFrameBytes;
    this.parser = new FrameParser(maxFrameBytes);
  }

  /** The frame that `next` found. */
  get frame(): Pick<FrameParser, 'buffer' | 'start' | 'end'> {
    return this.parser;
  }

  get bufferedBytes(): number {
    return this.parser.bufferedBytes;
  }

  /** Between `push` and `saveRemainder`: the length of the next frame, or null unless all of it has arrived. */
  get nextFrameBytes(): number | null {
    const arrivedBytes = this.limit - this.position - LENGTH_BYTES;
    if (arrivedBytes < 0) return null;
    const frameBytes = this.parser.buffer.readInt32BE(this.position);
    return frameBytes <= arrivedBytes ? frameBytes : null;
  }

  get isWaitingForRoom(): boolean {
    return this.refusedBytes !== null && !this.budget?.admits(this.sender, this.refusedBytes);
  }

  push(chunk: Buffer): void {
    this.position = 0;
    this.limit = this.parser.bufferedBytes + chunk.length;
    this.parser.push(chunk);
  }

  /** @throws {FrameLengthError} */
  next(): boolean {
    const { parser, budget, sender } = this;
    const hasPrefix = this.limit - this.position >= LENGTH_BYTES;
    const frameBytes = hasPrefix ? parser.buffer.readInt32BE(this.position) : 0;
    this.refusedBytes = hasPrefix && budget !== null && !budget.admits(sender, frameBytes) ? frameBytes : null;
    if (this.refusedBytes !== null) return false;
    if (!parser.next()) {
      budget?.reserve(sender, frameBytes);
      return false;
    }
    budget?.release(sender);
    this.position = parser.end;
    return true;
  }

  /** Copies the current request from `start` to its end, so that it can outlive the parser's buffer. */
  copyFrom(start: number): Buffer {
    return Buffer.from(this.parser.buffer.subarray(start, this.parser.end));
  }

  saveRemainder(): void {
    const { buffer } = this.parser;
    const isMostlyRead = this.position > 0 && 4 * (this.limit - this.position) < buffer.length;
    if (isMostlyRead && buffer.length > MAX_OVERSIZED_BUFFER_BYTES) {
      this.parser = new FrameParser(this.maxFrameBytes);
      this.parser.push(buffer.subarray(this.position, this.limit));
    }
    this.parser.saveRemainder();
    this.position = 0;
    this.limit = 0;
  }
}
