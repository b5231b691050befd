import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { FrameLengthError, FrameParser } from '#06-network-protocol/framing.js';
import { proves } from '#tests/harness/proves.js';

const MAX_FRAME_BYTES = 1000;

const frame = (body: Uint8Array): Buffer => {
  const length = Buffer.alloc(4);
  length.writeInt32BE(body.length);
  return Buffer.concat([length, body]);
};

/**
 * Returns copies of all frames in the chunks. Each chunk is overwritten after use, as a reused read buffer would be.
 */
function parse(chunks: readonly Uint8Array[], parser = new FrameParser(MAX_FRAME_BYTES)): Buffer[] {
  const frames: Buffer[] = [];
  for (const chunk of chunks) {
    const memory = Buffer.from(chunk);
    parser.push(memory);
    while (parser.next()) frames.push(Buffer.from(parser.buffer.subarray(parser.start, parser.end)));
    parser.saveRemainder();
    memory.fill(0xee);
  }
  return frames;
}

/** Splits bytes into chunks of the given lengths. */
function split(bytes: Buffer, lengths: readonly number[]): Buffer[] {
  const chunks: Buffer[] = [];
  let offset = 0;
  for (const length of lengths) {
    chunks.push(bytes.subarray(offset, offset + length));
    offset = Math.min(offset + length, bytes.length);
  }
  chunks.push(bytes.subarray(offset));
  return chunks;
}

const bodies = fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 20 });
const chunkLengths = fc.array(fc.oneof(fc.integer({ min: 0, max: 8 }), fc.integer({ min: 0, max: 700 })), {
  maxLength: 60,
});

describe('frames', () => {
  test('are reassembled wherever the stream is split', async () => {
    await fc.assert(
      fc.property(bodies, chunkLengths, (sent, lengths) => {
        const stream = Buffer.concat(sent.map(frame));
        expect(parse(split(stream, lengths))).toEqual(sent.map((body) => Buffer.from(body)));
      }),
    );
    proves('FR-01');
  });

  test('are reassembled from single bytes', () => {
    const sent = [Buffer.from('one'), Buffer.alloc(0), Buffer.from('three')];
    const stream = Buffer.concat(sent.map(frame));
    expect(parse(split(stream, new Array(stream.length).fill(1)))).toEqual(sent);
  });

  test('a frame that is entirely within one chunk is not copied', () => {
    const parser = new FrameParser(MAX_FRAME_BYTES);
    const chunk = frame(Buffer.from('whole'));
    parser.push(chunk);
    expect(parser.next()).toBe(true);
    expect(parser.buffer).toBe(chunk);
    expect([parser.start, parser.end]).toEqual([4, 9]);
  });

  test('a reader may stop early and resume with the next chunk', async () => {
    await fc.assert(
      fc.property(bodies, chunkLengths, fc.array(fc.integer({ min: 0, max: 3 })), (sent, lengths, stops) => {
        const parser = new FrameParser(MAX_FRAME_BYTES);
        const found: Buffer[] = [];
        const collectFrame = () => found.push(Buffer.from(parser.buffer.subarray(parser.start, parser.end)));
        let turn = 0;
        for (const chunk of [...split(Buffer.concat(sent.map(frame)), lengths)]) {
          parser.push(Buffer.from(chunk));
          const maxFrames = stops[turn++] ?? Number.POSITIVE_INFINITY;
          for (let i = 0; i < maxFrames && parser.next(); i++) collectFrame();
          parser.saveRemainder();
        }
        parser.push(Buffer.alloc(0));
        while (parser.next()) collectFrame();
        expect(found).toEqual(sent.map((body) => Buffer.from(body)));
      }),
    );
  });
});

describe('buffered bytes', () => {
  const LARGE = 20_000;

  /** Returns a parser that has buffered the first bytes of a large frame. */
  function parserBuffering(bytes: Buffer): FrameParser {
    const parser = new FrameParser(LARGE);
    parser.push(bytes);
    expect(parser.next()).toBe(false);
    parser.saveRemainder();
    expect(parser.bufferedBytes).toBe(bytes.length);
    return parser;
  }

  test('form a frame once the rest arrives, wherever the split is', () => {
    const sent = [Buffer.from('ab'), Buffer.alloc(0), Buffer.from('cde')];
    const stream = Buffer.concat(sent.map(frame));
    for (let first = 0; first <= stream.length; first++) {
      for (let second = first; second <= stream.length; second++) {
        expect(parse(split(stream, [first, second - first])), `split at ${first} and ${second}`).toEqual(sent);
      }
    }
  });

  test('survive an empty push and a repeated saveRemainder', () => {
    const body = Buffer.alloc(LARGE, 7);
    const stream = frame(body);
    const parser = parserBuffering(stream.subarray(0, 15_000));
    expect(parse([Buffer.alloc(0)], parser)).toEqual([]);
    parser.saveRemainder();
    expect(parser.bufferedBytes).toBe(15_000);
    expect(parse([stream.subarray(15_000)], parser)).toEqual([body]);
    expect(parser.bufferedBytes).toBe(0);
  });

  test('may be complete frames, which an empty push delivers', () => {
    const sent = [Buffer.alloc(LARGE, 1), Buffer.alloc(LARGE, 2), Buffer.alloc(9, 3)];
    const parser = new FrameParser(LARGE);
    parser.push(Buffer.concat(sent.map(frame)));
    expect(parser.next()).toBe(true);
    parser.saveRemainder();
    expect(parser.bufferedBytes).toBe(LARGE + 9 + 8);
    expect(parse([Buffer.alloc(0)], parser)).toEqual(sent.slice(1));
    expect(parse([frame(sent[2] as Buffer)], parser)).toEqual([sent[2]]);
  });

  test('are validated once they complete a length prefix', () => {
    const parser = parserBuffering(Buffer.from([0x7f, 0xff]));
    parser.push(Buffer.from([0xff, 0xff]));
    expect(() => parser.next()).toThrow(FrameLengthError);
  });
});

describe('frame lengths', () => {
  test.each([-1, -2_147_483_648, MAX_FRAME_BYTES + 1, 0x7fff_ffff])('%i is rejected', (lengthBytes) => {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(lengthBytes);
    expect(() => parse([bytes])).toThrow(FrameLengthError);
    proves('FR-02');
  });

  test('the error reports the length and the allowed range', () => {
    const error = new FrameLengthError(-5, MAX_FRAME_BYTES);
    expect(error.lengthBytes).toBe(-5);
    expect(error.message).toContain('-5 bytes; 0 to 1000');
  });
});
