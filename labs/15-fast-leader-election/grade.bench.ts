/** Measures how the cost of processing votes scales, using unrealistically large ensembles. */
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { ElectionRound } from '#15-fast-leader-election/election-round.js';
import { slope } from '../runner/checks/bench-checks.js';
import { candidate, ensemble, voteFor } from './grade-elections.js';

const LINEAR_PER_VOTE = 'Processing a vote takes at most one pass over the votes received so far.';

/** Delivers a vote for the best candidate from every other server. */
function receiveAllVotes(voters: number): void {
  const me: ServerId = serverId(BigInt(voters));
  const best = candidate(voters, 1, 10);
  const round = new ElectionRound({ id: me, initialVote: best, verifiers: [ensembleOf(voters)] }, 1n);
  const vote = voteFor(best, 1);
  for (let id = 1; id < voters; id++) {
    round.onLookingNotification(serverId(BigInt(id)), vote);
    round.remainingWaitMs(id);
  }
}

const ensembles = new Map<number, ReturnType<typeof ensemble>>();

function ensembleOf(voters: number): ReturnType<typeof ensemble> {
  const cached = ensembles.get(voters) ?? ensemble(voters);
  ensembles.set(voters, cached);
  return cached;
}

export default [
  slope({
    gap: '15.2',
    name: 'processing all votes takes at most quadratic time in the number of servers',
    invariant: LINEAR_PER_VOTE,
    unit: 'servers',
    sizes: [50, 150, 450],
    limit: 2.4,
    prepare: (size) => {
      ensembleOf(size);
      return () => receiveAllVotes(size);
    },
  }),
];
