/** Zoowalk only (ED-16). Skips the finalize wait after a leader crash, when it would only prolong the outage. */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { sameVote } from '#14-leader-election/vote.js';
import type { ElectionRound } from '#15-fast-leader-election/election-round.js';
import type { Electorate } from '#15-fast-leader-election/peer/electorate.js';
import type { ElectionConnections } from '#15-fast-leader-election/quorum-cnx-manager.js';

/**
 * Whether the former leader's connection has closed, as it does when its process dies, and every other voter has cast
 * this server's vote. No better vote can then be in flight.
 */
export function haveSurvivorsAgreed(
  { vote, votes }: ElectionRound,
  formerLeader: ServerId,
  { otherVoters }: Electorate,
  connections: ElectionConnections,
): boolean {
  if (!otherVoters.has(formerLeader) || vote.leader === formerLeader) return false;
  if (connections.isConnectedTo(formerLeader)) return false;
  return [...otherVoters].every((id) => {
    const otherVote = votes.get(id);
    return id === formerLeader || (otherVote !== undefined && sameVote(otherVote, vote));
  });
}
