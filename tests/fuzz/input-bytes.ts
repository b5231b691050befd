/** Converts a fuzz input to wire bytes, and to and from a line of text for replay. */
import { Buffer } from 'node:buffer';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Frame, FuzzInput } from '#tests/fuzz/fuzz-target.js';

/** Serializes the input and splits it into chunks. */
export function chunksOf({ frames, chunkSeed }: FuzzInput): Buffer[] {
  const bytes = Buffer.concat(frames.map(frameBytes));
  if (chunkSeed === 0) return [bytes];
  const random = new SeededRandom(chunkSeed);
  const chunks: Buffer[] = [];
  for (let offset = 0; offset < bytes.length;) {
    const end = offset + 1 + random.integer(random.withProbability(0.5) ? 6 : 200);
    chunks.push(bytes.subarray(offset, end));
    offset = end;
  }
  return chunks;
}

function frameBytes({ body, length }: Frame): Buffer {
  if (length === 'none') return body;
  const prefix = Buffer.alloc(4);
  prefix.writeInt32BE((length ?? body.length) | 0);
  return Buffer.concat([prefix, body]);
}

/** Formats an input as one line that `parseInput` accepts. */
export function formatInput({ frames, chunkSeed }: FuzzInput): string {
  return [String(chunkSeed), ...frames.map(({ body, length }) => `${length ?? ''}:${body.toString('hex')}`)].join(' ');
}

/** @throws {Error} if the line is malformed */
export function parseInput(line: string): FuzzInput {
  const [chunkSeedText, ...frames] = line.trim().split(' ');
  if (chunkSeedText === undefined || !/^\d+$/.test(chunkSeedText))
    throw new Error('an input must start with its chunk seed, a non-negative integer');
  return {
    chunkSeed: Number(chunkSeedText),
    frames: frames.map((text) => {
      const match = /^(none|-?\d+|):([\da-f]*)$/.exec(text);
      if (!match) throw new Error(`"${text}" is not a valid frame: expected length:hex`);
      const [, length = '', hex = ''] = match;
      return {
        body: Buffer.from(hex, 'hex'),
        length: length === '' ? null : length === 'none' ? length : Number(length),
      };
    }),
  };
}
