/**
 * Records client-port traffic as the network chunked it: each chunk, the bytes of an incomplete frame that remain
 * buffered after it, and the packets that it completed.
 */

import { FrameParser } from '#06-network-protocol/framing.js';
import type { TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';

export interface RecordedChunk {
  readonly atMs: number;
  readonly from: string;
  readonly to: string;
  readonly connection: number;
  readonly bytes: Uint8Array;
  /** The size of the incomplete frame that the parser holds after this chunk. */
  readonly bufferedBytes: number;
  /** The packets that this chunk completed, one line each. */
  readonly packets: readonly string[];
}

const MAX_FRAME_BYTES = 0xfffff;

export class ChunkRecorder {
  private readonly clientPort: number;
  private readonly streams = new Map<string, { readonly parser: FrameParser; reportedPackets: number }>();

  constructor(clientPort: number) {
    this.clientPort = clientPort;
  }

  /** @returns null unless the event delivered data on a client connection */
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
    return {
      atMs,
      from,
      to,
      connection,
      bytes: Uint8Array.from(bytes),
      bufferedBytes: stream.parser.bufferedBytes,
      packets,
    };
  }
}

const streamKey = (connection: number, from: string): string => `${connection} ${from}`;
