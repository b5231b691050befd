/** The situations that the differential test of lab 15 must reach, and the code that recognizes them. */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { sameVote, type Vote } from '#14-leader-election/vote.js';
import type { Candidate } from '#15-fast-leader-election/election-round.js';
import { reach } from '../runner/checks/situations.js';
import { isQuorum, type Verifiers } from './grade-quorums.js';

export const SITUATIONS = {
  epochAgainstZxid: 'a candidate with a later epoch but a lower zxid',
  closeZxids: 'zxids that differ only beyond the precision of a number',
  longerId: 'a tie between IDs of different lengths',
  zeroWeight: 'a challenger with zero weight',
  weightInOne: 'a challenger with weight in only one of two configurations',
  exactlyHalf: 'an even ensemble, with exactly half',
  minorityQuorum: 'a quorum that is not a majority of the servers',
  majorityNoQuorum: 'a majority of the servers that is not a quorum',
  oneOfTwo: 'a quorum in only one of two configurations',
  oldRelease: 'votes of an old and a new release that count together',
  nonVoter: 'a vote from or for a non-voter',
  earlierRound: 'a looking vote from an earlier round',
  laterRound: 'a looking vote from a later round',
  looksAgain: 'a looking vote from a server that had a leader in the same round',
  quorumLost: 'the quorum is lost during the finalize wait',
  voteChanged: 'the vote changes during the finalize wait, and still has a quorum',
  newcomer: 'a voter is first heard from during the finalize wait',
  waitOver: 'the finalize wait ends',
  leaderSilent: 'a quorum follows a leader that has not confirmed it',
  leaderFollows: 'a quorum follows a server that follows another',
  formerLeader: 'a quorum from another round follows this server',
  joinsOwnRound: 'a leader of the current round is accepted',
  joinsOtherRound: 'a leader of another round is accepted',
  observing: 'a notification from or to a server that is observing',
} as const;

export const supportersOf = (votes: ReadonlyMap<ServerId, Vote>, vote: Vote): ServerId[] =>
  [...votes].filter(([, other]) => sameVote(other, vote)).map(([id]) => id);

export function countRanking(verifiers: Verifiers, challenger: Candidate, current: Candidate): void {
  const weighted = verifiers.filter((verifier) => verifier.weightOf(challenger.leader) > 0).length;
  if (weighted < verifiers.length) reach(weighted === 0 ? SITUATIONS.zeroWeight : SITUATIONS.weightInOne);
  if (challenger.peerEpoch > current.peerEpoch && challenger.zxid < current.zxid) reach(SITUATIONS.epochAgainstZxid);
  if (challenger.peerEpoch !== current.peerEpoch) return;
  if (challenger.zxid === current.zxid) {
    if (String(challenger.leader).length > String(current.leader).length) reach(SITUATIONS.longerId);
  } else if (Number(challenger.zxid) === Number(current.zxid)) reach(SITUATIONS.closeZxids);
}

export function countQuorum(verifiers: Verifiers, votes: ReadonlyMap<ServerId, Vote>, vote: Vote): void {
  const supporters = supportersOf(votes, vote);
  if (supporters.some((id) => votes.get(id)?.peerEpoch !== vote.peerEpoch)) reach(SITUATIONS.oldRelease);
  const satisfied = verifiers.filter((verifier) => isQuorum([verifier], supporters));
  if (satisfied.length === 1 && verifiers.length === 2) reach(SITUATIONS.oneOfTwo);
  for (const verifier of verifiers) {
    const { votingMembers } = verifier;
    const margin = 2 * supporters.filter((id) => votingMembers.has(id)).length - votingMembers.size;
    if (margin === 0) reach(SITUATIONS.exactlyHalf);
    if (margin <= 0 && satisfied.includes(verifier)) reach(SITUATIONS.minorityQuorum);
    if (margin > 0 && !satisfied.includes(verifier)) reach(SITUATIONS.majorityNoQuorum);
  }
}
