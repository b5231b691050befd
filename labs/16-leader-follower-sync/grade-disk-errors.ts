/** Fails each fsync of a synchronization in turn. This includes the blocking ones, which the search cannot interrupt. */

import { DiskError } from '#00-introduction/world.js';
import { syncWithLeader } from '#16-leader-follower-sync/synchronization.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { reach } from '../runner/checks/situations.js';
import { sendPacket } from './grade-packets.js';
import { at, EPOCH, SyncPair } from './grade-servers.js';

export const DISK_ERROR_SITUATIONS = {
  truncation: 'an fsync fails during the truncation',
  log: 'an fsync of new transactions fails',
  epoch: 'an fsync of an epoch file fails',
} as const;

/** An upper bound on the fsyncs of the reference answer, and so the number of seeds that fails each of them. */
export const MAX_FSYNCS = 24;

export async function checkDiskError(attempt: SimulatedAttempt): Promise<void> {
  const pair = attempt.observe(await SyncPair.create());
  const learner = await pair.openLearner('1.1 1.2 1.3');
  attempt.record('the learner has 1.1 1.2 1.3');
  const { faults } = pair.simulation.machine('learner').disk;
  let fsyncsBeforeFailure = attempt.seed % MAX_FSYNCS;
  let acksBeforeFailure: number | null = null;
  let previousPath = '';
  if (fsyncsBeforeFailure === 0) faults.failSyncs = 1;
  pair.simulation.onEvent((event) => {
    if (event.kind !== 'sync') return;
    if (--fsyncsBeforeFailure === 0) faults.failSyncs = 1;
    // The database does without its copy of the discarded transactions if the fsync of that file or its directory fails.
    const isForCopy = [event.path, previousPath].some((path) => path.includes('/discarded.'));
    previousPath = event.path;
    if (event.error === null || isForCopy) return;
    acksBeforeFailure = pair.learner.packetsSent;
    attempt.record(`the fsync of ${event.path} fails`);
    if (event.path.includes('currentEpoch')) reach(DISK_ERROR_SITUATIONS.epoch);
    else if (learner.database.lastAppendedZxid === at('1.3')) reach(DISK_ERROR_SITUATIONS.truncation);
    else reach(DISK_ERROR_SITUATIONS.log);
  });
  for (const packet of [
    'TRUNC 1.2',
    'PROPOSAL 2.1',
    'COMMIT 2.1',
    'PROPOSAL 2.2',
    'NEWLEADER',
    'COMMIT 2.2',
    'UPTODATE',
  ])
    await sendPacket(pair.leader, packet);
  const outcome = await pair.simulation.settle(syncWithLeader(pair.learner, learner, EPOCH)).then(
    (pendingTxns) => (pendingTxns === null ? 'it returns null' : 'it succeeds'),
    (error: unknown) => {
      if (error instanceof DiskError) return 'it rejects with a DiskError';
      throw error;
    },
  );
  attempt.equal(outcome, acksBeforeFailure === null ? 'it succeeds' : 'it rejects with a DiskError', 'syncWithLeader');
  attempt.equal(pair.learner.packetsSent, acksBeforeFailure ?? 2, 'the number of its ACKs');
}
