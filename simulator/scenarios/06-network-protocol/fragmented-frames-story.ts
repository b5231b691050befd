/** The story of requests that the network splits and merges. */

import { Buffer } from 'node:buffer';
import { countOf } from '#simulator/player/captions/phrases.js';
import type { RecordedChunk } from '#simulator/player/chunk-recorder.js';
import type { ScenarioRun } from '#simulator/player/scenario-run.js';
import { firstFrame, type Moment } from '#simulator/player/story/moment.js';
import { SERVER } from '#simulator/player/story/standalone/requests.js';
import { sceneOf } from '#simulator/player/story/standalone/scene.js';
import type { Row } from '#simulator/player/story/story.js';
import type { StoryPlan } from '#simulator/player/story/tell-story.js';

const LENGTH_BYTES = 4;

interface Arrival extends RecordedChunk {
  readonly frame: number;
  /** What the parser held before this chunk. */
  readonly heldBytes: number;
}

export const story: StoryPlan<ScenarioRun> = {
  question: 'TCP delivers bytes, not messages. How does the server know where a request ends?',
  opening:
    'w1 and w2 are clients. They send each request as one frame: a length, and then that many bytes. The network splits and merges the bytes into chunks as it likes.',
  start: (run) => firstFrame(run, ({ server }) => server !== null) ?? -1,
  scene: sceneOf({ heading: 'frame parser', rows: parserRows, status: () => ({ state: 'normal', status: 'client' }) }),
  moments(run) {
    const chunks = arrivals(run);
    const whole = chunks.find(
      ({ packets, heldBytes, bufferedBytes }) => packets.length === 1 && heldBytes + bufferedBytes === 0,
    );
    const split = chunks.find(
      ({ packets, heldBytes, bytes }) => packets.length === 0 && heldBytes === 0 && bytes.length >= LENGTH_BYTES,
    );
    const rest = chunks.find(
      ({ from, frame, packets }) => from === split?.from && frame > split.frame && packets.length > 0,
    );
    const tiny = chunks.find(({ packets, bufferedBytes }) => packets.length === 0 && bufferedBytes < LENGTH_BYTES);
    const merged = chunks.find(({ packets }) => packets.length > 1);
    return [
      ...tell(
        whole,
        'exactly one frame',
        'A frame begins with 4 bytes that give the length of the rest. Here, all of it has arrived at once.',
      ),
      ...tell(
        split,
        'only the beginning of a frame',
        `The first 4 bytes announce ${frameSizeOf(split) - LENGTH_BYTES} more, which makes ${frameSizeOf(split)}. So the server keeps these in a buffer and waits.`,
      ),
      ...tell(
        rest,
        'the end of the buffered frame',
        'Together with the buffered bytes, that is as many as the length announced. The server decodes the request, and empties the buffer.',
      ),
      ...tell(
        tiny,
        'only a part of the length field',
        'Even the 4 bytes of the length can be split. The parser must be able to stop after any byte.',
      ),
      ...tell(
        merged,
        merged?.heldBytes === 0
          ? `${merged.packets.length} whole frames`
          : `the end of a frame from an earlier chunk (not shown), and ${countOf((merged?.packets.length ?? 1) - 1, 'whole frame')}`,
        'One read from a socket can complete several requests, so the parser loops until no whole frame is left.',
      ),
    ];
  },
  ending(run) {
    const chunks = arrivals(run);
    return {
      what: `The server received ${chunks.length} chunks, and decoded ${chunks.flatMap(({ packets }) => packets).length} requests from them.`,
      why: 'You saw only some of them. The boundaries of chunks mean nothing: the length at the start of each frame tells the server where the request ends.',
    };
  },
};

/** The chunks that reach the server. */
function arrivals(run: ScenarioRun): Arrival[] {
  return run.chunks.flatMap((chunk, index) => {
    const frame = firstFrame(run, ({ chunkCount }) => chunkCount > index);
    const previous = run.chunks
      .slice(0, index)
      .findLast(({ from, connection }) => from === chunk.from && connection === chunk.connection);
    return chunk.to === SERVER && frame !== null ? { ...chunk, frame, heldBytes: previous?.bufferedBytes ?? 0 } : [];
  });
}

/** @param chunk one that begins with a frame's whole length field */
const frameSizeOf = (chunk: Arrival | undefined): number =>
  chunk === undefined ? 0 : LENGTH_BYTES + Buffer.from(chunk.bytes).readInt32BE();

function tell(chunk: Arrival | undefined, content: string, why: string): Moment[] {
  if (chunk === undefined) return [];
  const { from, frame, bytes } = chunk;
  const label = countOf(bytes.length, 'byte');
  const arrows = [{ from, to: SERVER, label, tone: 'request', isLost: false } as const];
  return [
    {
      kind: 'chunk',
      frame,
      focus: [SERVER],
      arrows,
      why,
      what: `A chunk of ${label} arrives from ${from}. It holds ${content}.`,
    },
  ];
}

/** What the latest chunk has done to its connection's parser. */
function parserRows(run: ScenarioRun, index: number): Row[] {
  const chunk = arrivals(run).findLast(({ frame }) => frame <= index);
  if (chunk === undefined || run.frameAt(index).server === null) return [];
  const { from, bytes, bufferedBytes, heldBytes, packets } = chunk;
  const startsFrame = heldBytes === 0 && packets.length === 0 && bytes.length >= LENGTH_BYTES;
  const total = startsFrame ? ` of ${frameSizeOf(chunk)}` : '';
  return [
    { key: 'chunk', text: `last chunk from ${from}`, note: countOf(bytes.length, 'byte'), tone: 'plain' },
    {
      key: 'buffer',
      text: 'buffer',
      note: bufferedBytes === 0 ? 'empty' : `${countOf(bufferedBytes, 'byte')}${total}`,
      tone: bufferedBytes === 0 ? 'plain' : 'pending',
    },
    ...packets.map(
      (text, position): Row => ({
        key: `packet ${position}`,
        text: text.replace(/^(\S+)( \/\S*)?.*/, '$1$2'),
        note: 'decoded',
        tone: 'good',
      }),
    ),
  ];
}
