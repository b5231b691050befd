/** An election among five voters, in which two servers that lose their replies or keep restarting never go quiet. */
import type { Vote } from '#14-leader-election/vote.js';
import { ElectionRound, FINALIZE_WAIT_MS, shouldReply } from '#15-fast-leader-election/election-round.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { oneOf } from '../runner/checks/comparison.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { candidate, ensemble, expectVote, roundOf, sid, voteFor } from './grade-elections.js';

const NOTIFICATIONS = 1200;
const BEST = candidate(5, 2, 0);
const OBSERVER = 6;

/** Server 1 gets a long stream of notifications that decide nothing. Then it elects server 5, or joins it. */
export async function electUnderLoad(attempt: SimulatedAttempt): Promise<void> {
  const random = new SeededRandom(attempt.seed);
  const round = roundOf(attempt, ElectionRound, 1, ensemble(5, 1));
  let number = 2;
  let nowMs = 0;
  let count = 0;
  const subject = (value: string): string => `${value}, after ${count} notifications`;
  /** Calls the round as `FastLeaderElection` does. @returns the leader's vote, or the remaining wait */
  const notify = (sender: number, vote: Vote): Vote | number | null => {
    count++;
    if (vote.state === 'looking') round.onLookingNotification(sid(sender), vote);
    const elected = vote.state === 'looking' ? null : round.onEstablishedNotification(sid(sender), vote);
    return elected ?? round.remainingWaitMs(nowMs);
  };
  const notifyWithNoise = (senders: readonly number[]): Vote | number | null => {
    nowMs += 0.25;
    const sender = oneOf(random, senders);
    const own = candidate(sender, 1, 0);
    const following = voteFor(candidate(4, 1, 0), 1, 'following');
    return notify(sender, oneOf(random, [voteFor(own, number), voteFor(own, number), voteFor(own, 1), following]));
  };
  const isRestarting = attempt.seed % 4 < 2;
  while (count < NOTIFICATIONS) {
    if (isRestarting && random.integer(10) === 0) number++;
    attempt.equal(notifyWithNoise([2, 2, 3, 3, OBSERVER]), null, subject('the result without a quorum'));
  }
  if (attempt.seed % 2 === 0) {
    for (const id of [3, 4]) notify(id, voteFor(BEST, number + 1, 'following'));
    const leading = voteFor(BEST, number + 1, 'leading');
    attempt.equal(notify(5, leading), leading, subject('the result for a leader that a quorum follows'));
    expectReplies(attempt, leading);
    return;
  }
  // From here on, there is no newcomer that could restart the wait.
  notify(2, voteFor(candidate(2, 1, 0), number));
  for (const id of [5, 3]) notify(id, voteFor(BEST, number));
  expectVote(attempt, round.vote, voteFor(BEST, number), subject('this server’s vote'));
  for (const endMs = nowMs + FINALIZE_WAIT_MS; nowMs < endMs;)
    attempt.equal(
      notifyWithNoise([2, 2, OBSERVER]),
      endMs - nowMs,
      subject('the remaining wait of an unchanged quorum'),
    );
}

/** A looking server repeats its notification for as long as the replies are lost. */
function expectReplies(attempt: SimulatedAttempt, { electionEpoch }: Vote): void {
  const replies = attempt.function('shouldReply', shouldReply);
  const vote = voteFor(candidate(2, 1, 0), 1);
  for (let count = 1; count <= NOTIFICATIONS; count++)
    attempt.equal(replies({ state: 'following', electionEpoch }, vote, true), true, `the reply to repetition ${count}`);
}
