/** Selects the packets between leaders and learners, and draws them. */
import type { Zxid } from '#06-network-protocol/ids.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import type { EnsembleRun } from '#simulator/player/ensemble-run.js';
import { isSessionTxn } from '#simulator/player/story/ensemble/members.js';
import { arrowOf, entriesOf, isCut, type Located, type NetworkHistory } from '#simulator/player/story/moment.js';
import type { Arrow } from '#simulator/player/story/story.js';

const REPLIES: readonly number[] = [PacketType.ack, PacketType.ackEpoch, PacketType.commit, PacketType.upToDate];

/** For the packets whose names no caption explains. */
const PLAIN_LABELS: Readonly<Record<string, string>> = {
  LEADERINFO: 'new epoch',
  SYNC: 'caught up',
  UPTODATE: 'start serving',
  ACKEPOCH: 'my last write',
};

export const quorumPackets = (run: EnsembleRun, ...types: number[]): Located<QuorumEntry>[] =>
  entriesOf(run, 'quorum').filter(({ entry }) => types.includes(entry.type));

/** Labels each packet with its type: `PROPOSAL`. */
export const quorumArrows = (run: NetworkHistory, packets: readonly Located<QuorumEntry>[]): Arrow[] =>
  packets.map((packet) => {
    const { type, text } = packet.entry;
    const [name = ''] = text.split(' ');
    return arrowOf(run, packet, PLAIN_LABELS[name] ?? name, REPLIES.includes(type) ? 'reply' : 'request');
  });

/** The packets that carry a write from one log to another, and back. The cards do not show the sessions' transactions. */
export function broadcastTraffic(run: EnsembleRun): Arrow[] {
  const { request, proposal, ack, commit, inform } = PacketType;
  const isShown = ({ entry: { type, zxid, text } }: Located<QuorumEntry>): boolean =>
    type === request
      ? !text.includes('Session')
      : run.transactions.has(zxid as Zxid) && !isSessionTxn(run, zxid as Zxid);
  return quorumArrows(run, quorumPackets(run, request, proposal, ack, commit, inform).filter(isShown));
}

/** The packets that have been sent by this frame, and have not arrived yet. */
export function arrowsUnderWay(run: EnsembleRun, packets: readonly Located<QuorumEntry>[], index: number): Arrow[] {
  const frame = run.frameAt(index);
  const sent = packets.filter(
    ({ entry, frame: sentAt }) => sentAt <= index && (entry.arrivedMs ?? Number.POSITIVE_INFINITY) > frame.atMs,
  );
  return quorumArrows(run, sent).map((arrow) => ({
    ...arrow,
    isUnderWay: true,
    isLost: isCut(frame, arrow.from, arrow.to),
  }));
}
