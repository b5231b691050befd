/** The differential check for lab 06: randomly split streams and random lists of steps. */
import { Buffer } from 'node:buffer';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { FrameParser } from '#06-network-protocol/framing.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fromHex, int, toHex } from '../runner/checks/bytes.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';

type FramingModule = typeof import('#06-network-protocol/framing.js');

const GAPS = { 'one chunk': '06.1', 'next chunk': '06.2', writeSteps: '06.3', readSteps: '06.4' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

export const MAX_FRAME_BYTES = 100;
export const LAST_HEADER = 'ffffffff 01 ffffffff';

/** Possible endings of a chunk: nothing, a partial frame, or a length on either side of the limits. */
const ENDS = ['', '00', '00000003 61', '00000064', '00000065', '7fffffff 61', 'ffffffff', '80000000 61'];
/** The payload sizes of the stream's frames, repeated cyclically. */
const CONTENT_BYTES = [1, 0, 3, 0, 0, 40, 2, 100];
const STREAM = Buffer.concat(
  Array.from({ length: 5 * CONTENT_BYTES.length }, (_, index) => {
    const bytes = CONTENT_BYTES[index % CONTENT_BYTES.length] as number;
    return Buffer.concat([fromHex(int(bytes)), Buffer.alloc(bytes, index + 1)]);
  }),
);
const TRAILING_HEX = '61'.repeat(8);
const ALL = 1000;

interface MultiStep {
  readonly type: number;
  readonly err: number;
  /** The step's record, a single int, or null if it has none. */
  readonly value: number | null;
}
/** The types of a create, a delete and a failed step. */
const TYPES = [1, 2, -1];
const ERRORS = [-1, 0, -101];

interface Step {
  readonly call: keyof typeof GAPS;
  /** The payload lengths of the frames in a chunk. */
  readonly frames: readonly number[];
  readonly end: string;
  /** The size of the stream's next chunk. */
  readonly chunkBytes: number;
  /** The maximum number of frames to read before the parser must buffer the rest. */
  readonly maxFrames: number;
  readonly steps: readonly MultiStep[];
  /** The number of bytes to truncate from the end of the encoded steps. */
  readonly truncatedBytes: number;
}

interface Fixture {
  readonly module: FramingModule;
  readonly attempt: Attempt;
  parser: FrameParser | null;
  /** The number of stream bytes delivered so far. */
  arrivedBytes: number;
}

export const FRAMING_COMPARISON: ComparisonSpec<FramingModule, Fixture, Step> = {
  setup: (module, attempt) => ({ module, attempt, parser: null, arrivedBytes: 0 }),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    frames: Array.from({ length: random.integer(3) }, () => random.integer(3)),
    end: oneOf(random, ENDS),
    chunkBytes: oneOf(random, [0, 1, 2, 3, 5, 9, 30, 120]),
    maxFrames: oneOf(random, [ALL, ALL, 0, 1]),
    steps: Array.from({ length: random.integer(4) }, () => ({
      type: oneOf(random, TYPES),
      err: oneOf(random, ERRORS),
      value: random.integer(3) === 0 ? null : random.integer(10),
    })),
    truncatedBytes: oneOf(random, [0, 0, 1, 9]),
  }),
  gapOf: ({ call }) => GAPS[call],
  apply,
  simplify: simplifyToward<Step>({ frames: [], end: '', maxFrames: ALL, steps: [], truncatedBytes: 0 }),
};

function apply(fixture: Fixture, step: Step): unknown {
  const { module, attempt } = fixture;
  switch (step.call) {
    case 'one chunk': {
      const parser = attempt.construct('parser', module.FrameParser, MAX_FRAME_BYTES);
      const frames = step.frames.map((bytes) => int(bytes) + '61'.repeat(bytes));
      // The chunk is a view, with unrelated bytes after its end.
      const memory = fromHex(...frames, step.end, TRAILING_HEX);
      parser.push(memory.subarray(0, memory.length - TRAILING_HEX.length / 2));
      return framesOf(module, parser, ALL);
    }
    case 'next chunk':
      return pushNextChunk(fixture, step);
    case 'writeSteps': {
      const archive = new BinaryOutputArchive();
      attempt.record(`writeSteps: ${formatSteps(step.steps)}`);
      module.writeSteps(
        archive,
        step.steps,
        ({ err }) => err,
        ({ value }) => {
          if (value !== null) archive.writeInt(value);
        },
      );
      return toHex(archive.bytes());
    }
    case 'readSteps':
      return readBack(fixture, step);
  }
}

/**
 * Calls `next` until it returns false, and checks that this last call changed nothing. After a length error, it calls
 * `next` once more, which must throw again.
 */
function framesOf({ FrameLengthError }: FramingModule, parser: FrameParser, maxFrames: number): string[] {
  const found: string[] = [];
  let lengthErrors = 0;
  while (found.length < maxFrames && lengthErrors < 2) {
    const { start, end } = parser;
    try {
      if (parser.next()) {
        found.push(toHex(parser.buffer.subarray(parser.start, parser.end)));
        continue;
      }
      if (parser.start !== start || parser.end !== end) found.push('no frame, but start or end has moved');
      break;
    } catch (error) {
      if (!(error instanceof FrameLengthError)) throw error;
      lengthErrors++;
      found.push(`FrameLengthError of ${error.lengthBytes}`);
    }
  }
  return found;
}

function pushNextChunk(fixture: Fixture, { chunkBytes, maxFrames }: Step): unknown {
  const { module, attempt, arrivedBytes } = fixture;
  fixture.parser ??= attempt.construct('parser', module.FrameParser, MAX_FRAME_BYTES);
  const { parser } = fixture;
  const chunk = Buffer.from(STREAM.subarray(arrivedBytes, arrivedBytes + chunkBytes));
  fixture.arrivedBytes += chunk.length;
  parser.push(chunk);
  const frames = framesOf(module, parser, maxFrames);
  parser.saveRemainder();
  // Simulate the network reusing the buffer.
  chunk.fill(0xdb);
  return { frames, bufferedBytes: parser.bufferedBytes };
}

function readBack({ module, attempt }: Fixture, { steps, truncatedBytes }: Step): unknown {
  const written = steps.map(
    ({ type, err, value }) => `${int(type)} 00 ${int(err)} ${value === null ? '' : int(value)}`,
  );
  const bytes = fromHex(...written, LAST_HEADER, truncatedBytes === 0 ? '0000002a' : '');
  const archive = new BinaryInputArchive(bytes, 0, bytes.length - truncatedBytes);
  const missing = truncatedBytes === 0 ? '; an int follows them' : `; the last ${truncatedBytes} bytes are missing`;
  attempt.record(`readSteps: ${formatSteps(steps)}${missing}`);
  let index = 0;
  const read = module.readSteps<string>(archive, (type, before) => {
    const hasRecord = steps[index++]?.value !== null;
    return `type ${type}${hasRecord ? `, ${archive.readInt()}` : ''}, after ${before.length} others`;
  });
  return { steps: read, trailingBytes: archive.remainingBytes };
}

const formatSteps = (steps: readonly MultiStep[]): string =>
  steps
    .map(({ type, err, value }) => `type ${type}, err ${err}, ${value === null ? 'no record' : `record ${value}`}`)
    .join('; ') || 'none';
