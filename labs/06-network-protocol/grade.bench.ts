/** A scalability check for lab 06: the cost of parsing one large frame that arrives in many chunks. */
import { Buffer } from 'node:buffer';
import { FrameParser } from '#06-network-protocol/framing.js';
import { slope } from '../runner/checks/bench-checks.js';

const CHUNK_BYTES = 256;
const SAME_COST = 'The cost per byte does not depend on how the stream is split.';

function pushInChunks(bytes: Buffer, chunkBytes: number): void {
  const parser = new FrameParser(bytes.length);
  for (let offset = 0; offset < bytes.length; offset += chunkBytes) {
    parser.push(bytes.subarray(offset, offset + chunkBytes));
    while (parser.next());
    parser.saveRemainder();
  }
}

function frameOf(contentBytes: number): Buffer {
  const frame = Buffer.alloc(4 + contentBytes);
  frame.writeInt32BE(contentBytes);
  return frame;
}

export default [
  slope({
    gap: '06.2',
    name: 'the cost per byte is the same for large and small frames',
    invariant: SAME_COST,
    points: 2,
    unit: 'bytes',
    sizes: [100_000, 400_000, 1_600_000],
    limit: 1.5,
    prepare: (size) => {
      const frame = frameOf(size);
      return () => pushInChunks(frame, CHUNK_BYTES);
    },
  }),
];
