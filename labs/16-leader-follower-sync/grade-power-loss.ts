/** Cuts a learner's power after each disk operation of a synchronization, and checks what survives. */

import { syncWithLeader } from '#16-leader-follower-sync/synchronization.js';
import { EpochFileError } from '#20-data-files/epoch-file.js';
import { MachineCrashedError } from '#simulator/world/machine-incarnation.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { EPOCH, nodesOf, SyncPair, sendPacket } from './grade-servers.js';

/** All cases end with the same history. */
const STARTS = [
  { history: '1.1 1.2', firstPacket: 'DIFF 2.2' },
  { history: '1.1 1.2 1.3', firstPacket: 'TRUNC 1.2' },
  { history: '1.1 1.2 1.3', firstPacket: 'SNAP 1.2 with 1.1 1.2' },
] as const;
const COMMON = '1.1 1.2';
const LEADER_HISTORY = '1.1 1.2 2.1 2.2';
/** An upper bound on the disk operations of the reference answer. */
const MAX_STEPS = 24;
/** The number of seeds that covers every case once. */
export const CASES = STARTS.length * MAX_STEPS;

export async function checkPowerLoss(attempt: SimulatedAttempt): Promise<void> {
  const { history, firstPacket } = STARTS[attempt.seed % STARTS.length] as (typeof STARTS)[number];
  const steps = 1 + (Math.floor(attempt.seed / STARTS.length) % MAX_STEPS);
  const pair = attempt.observe(await SyncPair.create());
  const { simulation, leader } = pair;
  const learner = await pair.openLearner(history);
  attempt.record(`the learner has ${history}`);
  const powerFails = pair.failAfter(steps);
  let isAcknowledged = false;
  const leading = (async (): Promise<void> => {
    const past = ['PROPOSAL 2.1', 'COMMIT 2.1', 'PROPOSAL 2.2', 'COMMIT 2.2', 'NEWLEADER'];
    for (const packet of [firstPacket, ...past]) await sendPacket(leader, packet);
    await leader.readPacket();
    isAcknowledged = true;
    await sendPacket(leader, 'UPTODATE');
  })();
  leading.catch(() => {});
  const learning = syncWithLeader(pair.learner, learner, EPOCH).catch((error: unknown) => {
    // The power failed during a disk operation.
    if (!(error instanceof MachineCrashedError)) throw error;
  });
  await simulation.settle(Promise.race([learning, powerFails]));
  attempt.record('it loses power and restarts');
  const { database, epochs } = await pair.restartAfterPowerLoss().catch((error: unknown) => {
    if (error instanceof EpochFileError) attempt.fail('the server restarts', error.message);
    throw error;
  });
  const left = nodesOf(database);
  const what = `the learner's history, in epoch ${epochs.current}`;
  if (epochs.current === EPOCH || isAcknowledged) attempt.equal(left, LEADER_HISTORY, what);
  else attempt.assert(left.startsWith(COMMON), `${COMMON}, which may have been acknowledged`, left || 'nothing');
}
