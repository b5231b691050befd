/** Zoowalk only. Resends a vote that arrived too early to be counted, without waiting for the notification timeout. */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { ElectionRound } from '#15-fast-leader-election/election-round.js';
import type { ElectingPeer } from '#15-fast-leader-election/peer/electing-peer.js';

/**
 * Whether the sender was still following or leading when it received this server's vote, so that it replied without
 * counting it. A sender that has just lost this very server as its leader is excluded, because this server may be
 * unable to lead, unless it stepped down in order to be reelected.
 */
export function missedOurVote(
  sender: ServerId,
  round: ElectionRound,
  self: Pick<ElectingPeer, 'id' | 'seeksReelection'>,
): boolean {
  if (self.seeksReelection) return true;
  const lastVote = round.outOfElection.get(sender);
  return lastVote !== undefined && lastVote.leader !== self.id;
}
