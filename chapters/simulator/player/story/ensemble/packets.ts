/** Selects the packets between leaders and learners, and draws them. */
import { PacketType } from '#29-zab/quorum-packets.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { arrowOf, entriesOf, type Located } from '#simulator/player/story/moment.js';
import type { Arrow } from '#simulator/player/story/story.js';

const REPLIES: readonly number[] = [PacketType.ack, PacketType.ackEpoch, PacketType.commit, PacketType.upToDate];

export const quorumPackets = (run: EnsembleRun, ...types: number[]): Located<QuorumEntry>[] =>
  entriesOf(run, 'quorum').filter(({ entry }) => types.includes(entry.type));

/** Labels each packet with its type: `PROPOSAL`. */
export const quorumArrows = (run: EnsembleRun, packets: readonly Located<QuorumEntry>[]): Arrow[] =>
  packets.map((packet) => {
    const { type, text } = packet.entry;
    return arrowOf(run, packet, text.split(' ')[0] ?? '', REPLIES.includes(type) ? 'reply' : 'request');
  });
