/**
 * Notes what arrives at the server as the network cut it: each chunk, how much of a frame is held after it, and the
 * packets that it completed.
 */

import { FrameParser } from '#06-network-protocol/framing.js';
import type { TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

export interface RecordedChunk {
  readonly atMs: number;
  readonly from: string;
  readonly to: string;
  readonly bytes: Uint8Array;
  /** What a parser holds after it: the beginning of a frame. */
  readonly bufferedBytes: number;
  /** Packets that are whole with it, one line each. */
  readonly packets: readonly string[];
}

const MAX_FRAME_BYTES = 0xfffff;

export class ChunkRecorder {
  private readonly clientPort: number;
  private readonly streams = new Map<string, { readonly parser: FrameParser; reportedPackets: number }>();

  constructor(clientPort: number) {
    this.clientPort = clientPort;
  }

  /** @returns null when nothing arrived with it */
  record(event: SimulationEvent, entries: readonly TranscriptEntry[]): RecordedChunk | null {
    if (event.kind === 'connect' && event.port === this.clientPort) {
      for (const from of [event.from, event.to]) {
        this.streams.set(streamKey(event.connection, from), {
          parser: new FrameParser(MAX_FRAME_BYTES),
          reportedPackets: 0,
        });
      }
    }
    if (event.kind !== 'data') return null;
    const { atMs, from, to, connection, bytes } = event;
    const stream = this.streams.get(streamKey(connection, from));
    if (stream === undefined) return null;
    stream.parser.push(bytes);
    let frames = 0;
    while (stream.parser.next()) frames++;
    stream.parser.saveRemainder();
    const sent = entries.filter(
      (entry) => entry.kind === 'packet' && entry.connection === connection && entry.from === from,
    );
    const packets = sent.slice(stream.reportedPackets, stream.reportedPackets + frames).map(({ text }) => text);
    stream.reportedPackets += frames;
    return { atMs, from, to, bytes: Uint8Array.from(bytes), bufferedBytes: stream.parser.bufferedBytes, packets };
  }
}

const streamKey = (connection: number, from: string): string => `${connection} ${from}`;
