/** Zoowalk only (ED-16). Skips the finalize wait after a leader crash, when it would only prolong the outage. */
import type { ServerId } from '#14-leader-election/server-id.js';
import { sameVote } from '#14-leader-election/vote.js';
import type { ElectionRound } from '#15-fast-leader-election/election-round.js';
import type { Electorate } from '#15-fast-leader-election/electorate.js';
import type { ElectionConnections } from '#15-fast-leader-election/quorum-cnx-manager.js';

export class EarlyFinish {
  private readonly electorate: Electorate;
  private readonly connections: ElectionConnections;
  private formerLeader: ServerId | null = null;

  constructor(electorate: Electorate, connections: ElectionConnections) {
    this.electorate = electorate;
    this.connections = connections;
  }

  onElected(leader: ServerId): void {
    this.formerLeader = leader;
  }

  /**
   * Whether the former leader's connection has closed, as it does when its process dies, and every other voter has cast
   * this server's vote. No better vote can then be in flight.
   */
  haveSurvivorsAgreed({ vote, votes }: ElectionRound): boolean {
    const { formerLeader } = this;
    const { otherVoters } = this.electorate;
    if (formerLeader === null || !otherVoters.has(formerLeader) || vote.leader === formerLeader) return false;
    if (this.connections.isConnectedTo(formerLeader)) return false;
    return [...otherVoters].every((id) => {
      const otherVote = votes.get(id);
      return id === formerLeader || (otherVote !== undefined && sameVote(otherVote, vote));
    });
  }
}
