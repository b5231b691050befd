/** Formats votes for log lines and transcripts. */
import { hex } from '#06-network-protocol/ids.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';

type Candidate = Pick<Vote, 'leader' | 'zxid' | 'peerEpoch'>;

/** The leader ID in the placeholder vote of a server that has no candidate yet. */
export const NO_CANDIDATE_ID = -(2n ** 63n);

const VERBS: Readonly<Record<PeerState, string>> = {
  looking: 'votes',
  following: 'follows',
  leading: 'leads as',
  observing: 'observes',
};

/** `server 3 (epoch 1, zxid 0x100000005)` */
export function formatCandidate(candidate: Candidate): string {
  return candidate.leader === NO_CANDIDATE_ID
    ? 'no candidate'
    : `server ${candidate.leader} (${formatLogPosition(candidate)})`;
}

/** `round 2, votes 3 (epoch 1, zxid 0x100000005)` */
export function formatVote(vote: Vote): string {
  return vote.leader === NO_CANDIDATE_ID
    ? formatShortVote(vote)
    : `${formatShortVote(vote)} (${formatLogPosition(vote)})`;
}

/** `round 2, votes 3` */
export function formatShortVote({ electionEpoch, state, leader }: Vote): string {
  return `round ${electionEpoch}, ${formatChoice({ state, leader })}`;
}

/** `votes 3`, `follows 3`, `observes 3`, `leads` */
export function formatVoteState({ state, leader }: Pick<Vote, 'state' | 'leader'>): string {
  return state === 'leading' ? 'leads' : formatChoice({ state, leader });
}

const formatChoice = ({ state, leader }: Pick<Vote, 'state' | 'leader'>): string =>
  leader === NO_CANDIDATE_ID ? `${state}, no candidate` : `${VERBS[state]} ${leader}`;

const formatLogPosition = ({ peerEpoch, zxid }: Candidate): string => `epoch ${peerEpoch}, zxid 0x${hex(zxid)}`;
