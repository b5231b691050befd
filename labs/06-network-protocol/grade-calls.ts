/** The differential check for lab 06: randomly split streams and random lists of steps. */
import type { Buffer } from 'node:buffer';
import { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { FrameParser } from '#06-network-protocol/framing.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fromHex, int, toHex } from '../runner/checks/bytes.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import {
  ALL_FRAMES,
  type FramingModule,
  STREAM_SITUATIONS,
  type Stream,
  StreamReceiver,
  streamOf,
} from './grade-stream.js';

const GAPS = { 'one chunk': '06.1', 'next chunk': '06.2', writeSteps: '06.3', readSteps: '06.4' } as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

const SITUATIONS = {
  largeRemainder: 'more than 4 KiB left unread after a frame',
  failedStep: 'a failed step whose type and error code are both -1',
  noSteps: 'a multi without steps',
  noTerminator: 'input that ends exactly after a step',
  readStepThrows: 'an error from readStep',
} as const;
export const FRAMING_SITUATIONS = [...Object.values(STREAM_SITUATIONS), ...Object.values(SITUATIONS)];

export const MAX_FRAME_BYTES = 100;
export const LAST_HEADER = 'ffffffff 01 ffffffff';

/** Possible endings of a chunk: nothing, a partial frame, or a length on either side of the limits. */
const ENDS = ['', '00', '00000003 61', '00000064', '00000065', '7fffffff 61', 'ffffffff', '80000000 61'];
const STREAMS: readonly Stream[] = [
  streamOf(5, [1, 0, 3, 5], 6),
  streamOf(5, [5, 5, 0, 2, 1, 4, 0, 0, 5, 3], -1),
  streamOf(MAX_FRAME_BYTES, [1, 0, 3, 0, 0, 40, 2, 100, 7, 100, 100, 0, 60, 1], -0x8000_0000),
  // Large enough to outgrow any initial buffer, with lengths that need more than their lowest byte.
  streamOf(10_000, [3, 300, 5000, 0, 10_000, 1, 9000, 256, 10_000, 4092], 10_001),
  streamOf(70_000, [66_000, 2, 70_000, 33_000, 0], 0x100_0000),
];
const TRAILING_HEX = '61'.repeat(8);
const LARGE_REMAINDER_BYTES = 4096;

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
  /** The index of the step for which `readStep` throws, if any. */
  readonly unreadableStep: number | null;
}

interface Fixture {
  readonly module: FramingModule;
  readonly attempt: Attempt;
  readonly stream: Stream;
  receiver: StreamReceiver | null;
}

export const FRAMING_COMPARISON: ComparisonSpec<FramingModule, Fixture, Step, Stream> = {
  configurations: STREAMS,
  setup: (module, attempt, stream) => ({ module, attempt, stream, receiver: null }),
  generate: (random, _index, { maxFrameBytes }) => ({
    // Only chunks build up state, so they are half of the steps.
    call: oneOf(random, [...CALLS, 'next chunk', 'next chunk']),
    frames: Array.from({ length: random.integer(3) }, () => random.integer(3)),
    end: oneOf(random, ENDS),
    chunkBytes: oneOf(random, [0, 1, 2, 3, 5, 9, random.integer(maxFrameBytes), random.integer(4 * maxFrameBytes)]),
    maxFrames: oneOf(random, [ALL_FRAMES, ALL_FRAMES, 0, 1]),
    steps: Array.from({ length: random.integer(5) }, () => ({
      type: oneOf(random, TYPES),
      err: oneOf(random, ERRORS),
      value: random.integer(3) === 0 ? null : random.integer(10),
    })),
    truncatedBytes: oneOf(random, [0, 0, 0, 1, 4, 9, 10]),
    unreadableStep: random.integer(6) === 0 ? random.integer(3) : null,
  }),
  gapOf: ({ call }) => GAPS[call],
  apply,
  simplify: simplifyToward<Step>({
    frames: [],
    end: '',
    maxFrames: ALL_FRAMES,
    steps: [],
    truncatedBytes: 0,
    unreadableStep: null,
  }),
  maxSteps: 32,
};

function apply(fixture: Fixture, step: Step): unknown {
  const { module, attempt } = fixture;
  switch (step.call) {
    case 'one chunk': {
      const parser = attempt.construct('parser', module.FrameParser, MAX_FRAME_BYTES);
      const frames = step.frames.map((bytes) => int(bytes) + '61'.repeat(bytes));
      // The chunk is a view, with unrelated bytes after its end.
      const memory = fromHex(...frames, step.end, TRAILING_HEX);
      const chunk = memory.subarray(0, memory.length - TRAILING_HEX.length / 2);
      parser.push(chunk);
      return framesOf(module, parser, chunk);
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
      return runReadSteps(fixture, step);
  }
}

/** Calls `next` until it returns false or throws, and notes a frame that was copied or a last call that moved it. */
function framesOf({ FrameLengthError }: FramingModule, parser: FrameParser, chunk: Buffer): string[] {
  const found: string[] = [];
  try {
    let { start, end } = parser;
    while (parser.next()) {
      ({ start, end } = parser);
      const payload = parser.buffer.subarray(start, end);
      const offset = payload.byteOffset - chunk.byteOffset;
      const isInPlace =
        payload.length === 0 || (payload.buffer === chunk.buffer && offset >= 0 && offset < chunk.length);
      found.push(isInPlace ? toHex(payload) : `a copy of ${toHex(payload)}`);
    }
    if (parser.start !== start || parser.end !== end) found.push('no frame, but start or end has moved');
  } catch (error) {
    if (!(error instanceof FrameLengthError)) throw error;
    found.push(`FrameLengthError of ${error.lengthBytes}`);
  }
  return found;
}

function pushNextChunk(fixture: Fixture, { chunkBytes, maxFrames }: Step): void {
  fixture.receiver ??= new StreamReceiver(fixture.module, fixture.attempt, fixture.stream);
  const { receiver } = fixture;
  const { parsedBytes } = receiver;
  receiver.receive(chunkBytes, maxFrames);
  if (receiver.parsedBytes > parsedBytes && receiver.arrivedBytes - receiver.parsedBytes > LARGE_REMAINDER_BYTES)
    reach(SITUATIONS.largeRemainder);
}

function runReadSteps({ module, attempt }: Fixture, { steps, truncatedBytes, unreadableStep }: Step): unknown {
  const written = steps.map(
    ({ type, err, value }) => `${int(type)} 00 ${int(err)} ${value === null ? '' : int(value)}`,
  );
  const bytes = fromHex(...written, LAST_HEADER, truncatedBytes === 0 ? '0000002a' : '');
  const archive = new BinaryInputArchive(bytes, 0, Math.max(0, bytes.length - truncatedBytes));
  const missing = truncatedBytes === 0 ? '; an int follows them' : `; the last ${truncatedBytes} bytes are missing`;
  attempt.record(`readSteps: ${formatSteps(steps)}${missing}`);
  if (steps.length === 0) reach(SITUATIONS.noSteps);
  let index = 0;
  const results: string[] = [];
  const read = module.readSteps<string>(archive, (type, previousSteps) => {
    if (index === unreadableStep) {
      reach(SITUATIONS.readStepThrows);
      attempt.record('readStep throws a RangeError');
      throw new RangeError('the type of this step is unknown');
    }
    const step = steps[index++];
    if (step?.type === -1 && step.err === -1) reach(SITUATIONS.failedStep);
    const result = `type ${type}${step?.value === null ? '' : `, ${archive.readInt()}`}, after ${previousSteps.length} others`;
    if (previousSteps.length === results.length) attempt.equal([...previousSteps], results, 'previousSteps');
    if (archive.remainingBytes === 0) reach(SITUATIONS.noTerminator);
    results.push(result);
    return result;
  });
  return { steps: read, trailingBytes: archive.remainingBytes };
}

const formatSteps = (steps: readonly MultiStep[]): string =>
  steps
    .map(({ type, err, value }) => `type ${type}, err ${err}, ${value === null ? 'no record' : `record ${value}`}`)
    .join('; ') || 'none';
