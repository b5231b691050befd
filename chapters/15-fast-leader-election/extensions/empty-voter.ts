/**
 * Zoowalk only (ED-17). Two quorums share a server, and the election relies on that server's memory. If it has lost its
 * disk, it could elect a candidate that lacks a write which it once acknowledged. Another voter has that write, but an
 * empty server cannot know which. So if any candidate has a history, it waits for the votes of all the others, and
 * supports only the best.
 *
 * It needs no such wait to start a new ensemble, or to join a leader that has a quorum without it.
 */
import { NO_ZXID } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import { type Candidate, totalOrderPredicate } from '#15-fast-leader-election/election-round.js';
import type { Electorate } from '#15-fast-leader-election/peer/electorate.js';

/** An epoch counts even without a transaction, because other servers may have logged some in it. */
export const hasHistory = ({ peerEpoch, zxid }: Candidate): boolean => peerEpoch > 0n || zxid > NO_ZXID;

/** Lasts for one election. */
export class EmptyVoter {
  private readonly electorate: Electorate;
  /** The latest vote of each looking voter. In any round, it is at least as good as that voter's own history. */
  private readonly votes = new Map<ServerId, Vote>();

  constructor(electorate: Electorate) {
    this.electorate = electorate;
  }

  record(sender: ServerId, vote: Vote): void {
    if (vote.state === 'looking' && this.electorate.isVoter(sender)) this.votes.set(sender, vote);
  }

  /** @param own this server's vote, which has a history if a synchronization was interrupted */
  isRestricted(own: Candidate): boolean {
    return [own, ...this.votes.values()].some(hasHistory);
  }

  maySupport(candidate: Candidate): boolean {
    if (!this.isRestricted(candidate)) return true;
    const { otherVoters, verifiers } = this.electorate;
    return [...otherVoters].every((id) => {
      const vote = this.votes.get(id);
      return vote !== undefined && !totalOrderPredicate(vote, candidate, verifiers);
    });
  }

  /** The votes for the best candidate, once all voters have been heard. */
  get usableVotes(): [ServerId, Vote][] {
    return [...this.votes].filter(([, vote]) => this.maySupport(vote));
  }
}
