/** Cuts a learner's power after each disk operation of a synchronization, and checks what survives. */

import { syncWithLeader } from '#16-leader-follower-sync/synchronization.js';
import { EpochFileError } from '#20-data-files/epoch-file.js';
import { MachineCrashedError } from '#simulator/world/machine-incarnation.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { EPOCH, Meeting, nodesOf, say } from './grade-servers.js';

/** All cases end with the same history. */
const BEGINNINGS = [
  { has: '1.1 1.2', leaderSays: 'DIFF 2.2' },
  { has: '1.1 1.2 1.3', leaderSays: 'TRUNC 1.2' },
  { has: '1.1 1.2 1.3', leaderSays: 'SNAP 1.2 with 1.1 1.2' },
] as const;
const COMMON = '1.1 1.2';
const LEADERS = '1.1 1.2 2.1 2.2';
/** An upper bound on the disk operations of the reference answer. */
const MOST_STEPS = 24;
/** The number of seeds that covers every case once. */
export const CASES = BEGINNINGS.length * MOST_STEPS;

export async function failSomewhere(attempt: SimulatedAttempt): Promise<void> {
  const { has, leaderSays } = BEGINNINGS[attempt.seed % BEGINNINGS.length] as (typeof BEGINNINGS)[number];
  const steps = 1 + (Math.floor(attempt.seed / BEGINNINGS.length) % MOST_STEPS);
  const meeting = attempt.observe(await Meeting.begin());
  const { simulation, leader } = meeting;
  const learner = await meeting.openLearner(has);
  attempt.record(`the learner has ${has}`);
  const powerFails = meeting.failAfter(steps);
  let isAcknowledged = false;
  const leading = (async (): Promise<void> => {
    const past = ['PROPOSAL 2.1', 'COMMIT 2.1', 'PROPOSAL 2.2', 'COMMIT 2.2', 'NEWLEADER'];
    for (const words of [leaderSays, ...past]) await say(leader, words);
    await leader.readPacket();
    isAcknowledged = true;
    await say(leader, 'UPTODATE');
  })();
  leading.catch(() => {});
  const learning = syncWithLeader(meeting.learner, learner, EPOCH).catch((error: unknown) => {
    // The power failed during a disk operation.
    if (!(error instanceof MachineCrashedError)) throw error;
  });
  await simulation.settle(Promise.race([learning, powerFails]));
  attempt.record('it loses power and restarts');
  const { database, epochs } = await meeting.afterPowerCut().catch((error: unknown) => {
    if (error instanceof EpochFileError) attempt.fail('the server restarts', error.message);
    throw error;
  });
  const left = nodesOf(database);
  const what = `the learner's history, in epoch ${epochs.current}`;
  if (epochs.current === EPOCH || isAcknowledged) attempt.equal(left, LEADERS, what);
  else attempt.assert(left.startsWith(COMMON), `${COMMON}, which may have been acknowledged`, left || 'nothing');
}
