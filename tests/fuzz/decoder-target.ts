/** Fuzzes the packet decoder with untrusted bytes in both directions. The decoder must never throw. */
import { PacketDecoder } from '#06-network-protocol/packet-decoder.js';
import { ClientTarget } from '#tests/fuzz/client-target.js';
import type { FuzzInput, FuzzTarget } from '#tests/fuzz/fuzz-target.js';
import { chunksOf } from '#tests/fuzz/input-bytes.js';
import { ServerTarget } from '#tests/fuzz/server-target.js';

export class DecoderTarget implements FuzzTarget {
  readonly name = 'decoder';
  readonly isFramed = true;
  readonly seeds = decoderSeeds();

  /** Even frames come from the client and odd frames from the server. */
  async run({ frames, chunkSeed }: FuzzInput): Promise<string> {
    const decoder = new PacketDecoder();
    const clientChunks = chunksOf({ frames: frames.filter((_frame, i) => i % 2 === 0), chunkSeed });
    const serverChunks = chunksOf({ frames: frames.filter((_frame, i) => i % 2 === 1), chunkSeed });
    const packets = [
      ...clientChunks.flatMap((chunk) => decoder.feedClientBytes(chunk)),
      ...serverChunks.flatMap((chunk) => decoder.feedServerBytes(chunk)),
    ];
    for (const { summary, sizeBytes } of packets) {
      if (summary.length === 0 || sizeBytes < 0) throw new Error('a packet has an empty summary or a negative size');
    }
    return packets.at(-1)?.kind ?? 'nothing';
  }
}

function decoderSeeds(): FuzzInput[] {
  const server = new ClientTarget().seeds;
  return new ServerTarget().seeds.map(({ frames, chunkSeed }, i) => {
    const answers = server[i % server.length]?.frames ?? [];
    return { frames: frames.flatMap((frame, at) => (answers[at] ? [frame, answers[at]] : [frame])), chunkSeed };
  });
}
