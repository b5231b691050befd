/** Two cases in which a leader has only a snapshot, and the usual plan would leave a learner with other data. */
import type { Zxid } from '#06-network-protocol/ids.js';
import { sendSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import { encodePacket } from '#29-zab/channel/packet-codec.js';
import type { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { epochZxid, PacketType, type SnapPacket } from '#29-zab/quorum-packets.js';
import { COPIED_BACKUP_ZXID } from '#32-storage/restore/copied-backup.js';

type Dependencies = Pick<EnsembleMember, 'database' | 'epochs'>;

/** @returns the same as `syncFollower`; null, with nothing sent, if neither case applies */
export function forceSnapshot(
  channel: QuorumChannel,
  member: Dependencies,
  learnerZxid: Zxid,
): { readonly description: string; readonly sent: Promise<void> } | null {
  const packet = forcedSnapPacket(member, learnerZxid);
  if (packet === null) return null;
  const { database } = member;
  channel.send(encodePacket(packet));
  return { description: `a snapshot of ${database.tree.nodeCount} znodes`, sent: sendSnapshot(channel, database) };
}

function forcedSnapPacket({ database, epochs }: Dependencies, learnerZxid: Zxid): SnapPacket | null {
  const packet: SnapPacket = { type: PacketType.snap, zxid: database.tree.lastProcessedZxid };
  // Apache's learner keeps its log after a SNAP, and at its next start replays whatever follows the packet's zxid.
  // TRUNC is no alternative: without a log, the leader cannot tell whether the learner shares its history.
  const epochStartZxid = epochZxid(epochs.current);
  const hasStaleTail = packet.zxid < learnerZxid && learnerZxid < epochStartZxid;
  if (hasStaleTail && database.historyFrom(learnerZxid) === null) return { ...packet, epochStartZxid };
  // Each member may have been restored from a backup of its own, so this zxid does not identify the data.
  return learnerZxid === COPIED_BACKUP_ZXID ? packet : null;
}
