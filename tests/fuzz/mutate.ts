/** Mutates fuzz inputs. Most of an input stays intact, so that the parser gets far before it hits the corruption. */
import { Buffer } from 'node:buffer';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Frame, FuzzInput } from '#tests/fuzz/fuzz-target.js';

const MAX_FRAMES = 24;
const MAX_BODY_BYTES = 4096;

/** Boundary values for lengths, counts, versions and sizes. */
const BOUNDARY_INTS = [
  ...[0, 1, -1, 2, -2, 4, 16, 100, 127, 128, 255, 256, 1023, 1024, 65_535, 65_536, 0xf_fffe, 0xf_ffff, 0x10_0000],
  ...[0x1f_fffe, 0x1f_ffff, 2 ** 31 - 1, -(2 ** 31), 0x7275_6f6b, -0xb0003],
];

export interface MutateOptions {
  readonly random: SeededRandom;
  /** The source of spliced frames and bytes. */
  readonly corpus: readonly FuzzInput[];
  readonly isFramed: boolean;
}

export function mutate(input: FuzzInput, options: MutateOptions): FuzzInput {
  const { random, isFramed } = options;
  let mutated = input;
  for (let i = 1 + random.integer(random.withProbability(0.2) ? 8 : 3); i > 0; i--) {
    mutated = isFramed && random.withProbability(0.25) ? mutateFrames(mutated, options) : mutateBody(mutated, options);
  }
  return random.withProbability(0.3) ? { ...mutated, chunkSeed: random.integer(1_000_000) } : mutated;
}

function mutateFrames({ frames, chunkSeed }: FuzzInput, { random, corpus }: MutateOptions): FuzzInput {
  const at = random.integer(frames.length + 1);
  const frame = frames[at % Math.max(1, frames.length)];
  const mutatedFrames = ((): readonly Frame[] => {
    switch (random.integer(6)) {
      case 0:
        return frames.toSpliced(at, 1);
      case 1:
        return frame ? frames.toSpliced(at, 0, frame) : frames;
      case 2: {
        const donor = pick(random, pick(random, corpus)?.frames ?? []);
        return donor ? frames.toSpliced(at, 0, donor) : frames;
      }
      case 3: {
        const length = random.withProbability(0.5)
          ? (pick(random, BOUNDARY_INTS) ?? 0)
          : (frame?.body.length ?? 0) + random.integer(9) - 4;
        return frame ? frames.with(at % frames.length, { ...frame, length }) : frames;
      }
      case 4:
        return frame ? frames.with(at % frames.length, { ...frame, length: 'none' }) : frames;
      default:
        return frame
          ? frames.toSpliced(at % frames.length, 1).toSpliced(random.integer(frames.length), 0, frame)
          : frames;
    }
  })();
  return { frames: mutatedFrames.slice(0, MAX_FRAMES), chunkSeed };
}

function mutateBody({ frames, chunkSeed }: FuzzInput, options: MutateOptions): FuzzInput {
  if (frames.length === 0) return { frames, chunkSeed };
  const { random } = options;
  // The first frame opens the session, so it is rarely mutated.
  const first = options.isFramed && frames.length > 1 && random.withProbability(0.85) ? 1 : 0;
  const at = first + random.integer(frames.length - first);
  const frame = frames[at] as Frame;
  const body = mutateBytes(frame.body, options).subarray(0, Math.max(MAX_BODY_BYTES, frame.body.length));
  return { frames: frames.with(at, { ...frame, body }), chunkSeed };
}

function mutateBytes(bytes: Buffer, { random, corpus }: MutateOptions): Buffer {
  const at = random.integer(bytes.length + 1);
  const length = random.integer(Math.min(64, bytes.length - at) + 1);
  switch (random.integer(10)) {
    case 0:
      return modifiedCopy(bytes, (copy) => {
        if (at < copy.length) copy[at] = (copy[at] ?? 0) ^ (1 << random.integer(8));
      });
    case 1:
      return modifiedCopy(bytes, (copy) => {
        for (let i = at; i < at + length; i++) copy[i] = random.integer(256);
      });
    case 2:
      return withInt(bytes, at, pick(random, BOUNDARY_INTS) ?? 0);
    case 3:
    case 4:
      return mutateLength(bytes, random);
    case 5:
      return bytes.subarray(0, at);
    case 6:
      return Buffer.concat([bytes.subarray(0, at), bytes.subarray(at + length)]);
    case 7:
      return Buffer.concat([bytes.subarray(0, at + length), bytes.subarray(at)]);
    case 8: {
      const donor = pick(random, pick(random, corpus)?.frames ?? [])?.body ?? bytes;
      const from = random.integer(donor.length + 1);
      const part = donor.subarray(from, from + random.integer(64));
      return Buffer.concat([
        bytes.subarray(0, at),
        part,
        bytes.subarray(at + (random.withProbability(0.5) ? part.length : 0)),
      ]);
    }
    default: {
      const added = Buffer.from(Array.from({ length: 1 + random.integer(8) }, () => random.integer(256)));
      return Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at)]);
    }
  }
}

/** Finds an int that looks like a length and changes it. */
function mutateLength(bytes: Buffer, random: SeededRandom): Buffer {
  const lengths: number[] = [];
  for (let at = 0; at + 4 <= bytes.length; at++) {
    const value = bytes.readInt32BE(at);
    if (value >= -1 && value <= bytes.length - at - 4) lengths.push(at);
  }
  const at = pick(random, lengths);
  if (at === undefined) return bytes;
  const value = bytes.readInt32BE(at);
  const rest = bytes.length - at - 4;
  const values = [value + 1, value - 1, -1, -2, 0, rest, rest + 1, rest - 1, pick(random, BOUNDARY_INTS) ?? 0];
  return withInt(bytes, at, pick(random, values) ?? 0);
}

const withInt = (bytes: Buffer, at: number, value: number): Buffer =>
  modifiedCopy(bytes, (copy) => {
    if (at + 4 <= copy.length) copy.writeInt32BE(value | 0, at);
  });

function modifiedCopy(bytes: Buffer, change: (copy: Buffer) => void): Buffer {
  const copy = Buffer.from(bytes);
  change(copy);
  return copy;
}

function pick<T>(random: SeededRandom, values: readonly T[]): T | undefined {
  return values.length === 0 ? undefined : values[random.integer(values.length)];
}
