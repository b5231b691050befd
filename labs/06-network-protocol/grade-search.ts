/** The exhaustive search of lab 06: every way to split a short stream, and to stop reading after each chunk. */
import * as framing from '#06-network-protocol/framing.js';
import type { SearchSpec } from '../runner/checks/search.js';
import { ALL_FRAMES, type Stream, StreamReceiver, streamOf } from './grade-stream.js';

interface Chunk {
  readonly bytes: number;
  readonly maxFrames: number;
}

const STREAMS: readonly Stream[] = [streamOf(2, [2, 0, 1], 3), streamOf(3, [0, 1, 3], -1)];

export const SPLIT_SEARCH: SearchSpec<StreamReceiver, Chunk, Stream> = {
  configurations: STREAMS,
  setup: (attempt, stream) => new StreamReceiver(framing, attempt, stream),
  enabledSteps: ({ isClosed, bytesInFlight }) =>
    isClosed
      ? []
      : [ALL_FRAMES, 0, 1, 2].flatMap((maxFrames) =>
          Array.from({ length: bytesInFlight + 1 }, (_, bytes) => ({ bytes, maxFrames })),
        ),
  apply: (receiver, { bytes, maxFrames }) => receiver.receive(bytes, maxFrames),
  fingerprint: ({ arrivedBytes, parsedBytes, isClosed, parser }) =>
    [arrivedBytes, parsedBytes, isClosed, ...Object.values(parser).map(withoutContents)].join(),
  // Enough for one byte at a time, and then an empty chunk.
  maxSteps: Math.max(...STREAMS.map(({ bytes }) => bytes.length)) + 1,
  maxStates: 1500,
};

/** A buffer may contain uninitialized memory, which would make the search nondeterministic. */
const withoutContents = (field: unknown): unknown => (field instanceof Uint8Array ? field.length : field);
