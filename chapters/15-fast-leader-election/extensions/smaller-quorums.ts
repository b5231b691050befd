/** The two cases in which a server joins an established leader that lacks a quorum in one of the configurations. */
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import { sameVote, type Vote } from '#14-leader-election/vote.js';
import type { ElectionRound } from '#15-fast-leader-election/election-round.js';
import type { Electorate } from '#15-fast-leader-election/peer/electorate.js';

/** @returns `vote` if its leader is accepted; null if this server must keep looking */
export function leaderWithSmallerQuorum(electorate: Electorate, round: ElectionRound, vote: Vote): Vote | null {
  return leaderFromOracle(electorate, vote) ?? leaderOfCommittedConfig(electorate, round, vote);
}

/** @apache quorum.FastLeaderElection#receivedLeadingNotification */
function leaderFromOracle(electorate: Electorate, vote: Vote): Vote | null {
  const [committed] = electorate.verifiers;
  const leads = vote.state === 'leading' && electorate.isVoter(vote.leader);
  return leads && committed instanceof QuorumOracleMaj && committed.mustFollow ? vote : null;
}

/**
 * Zoowalk only. This server has a proposed configuration, but a quorum of the committed one follows a leader that does
 * not know the proposal. The proposal was then never committed, so its quorum is not required. If that leader is stale,
 * its epoch is rejected later.
 */
function leaderOfCommittedConfig(electorate: Electorate, round: ElectionRound, vote: Vote): Vote | null {
  const [committed, proposed] = electorate.verifiers;
  if (proposed === undefined) return null;
  const followers = [...round.outOfElection].filter(([, peerVote]) => sameVote(peerVote, vote)).map(([id]) => id);
  // The leader may have been elected with this server's vote, and be waiting for it.
  if (round.vote.leader === vote.leader) followers.push(electorate.id);
  if (!committed.containsQuorum(new Set(followers)) || !round.checkLeader(round.outOfElection, vote)) return null;
  round.electionEpoch = vote.electionEpoch;
  return vote;
}
