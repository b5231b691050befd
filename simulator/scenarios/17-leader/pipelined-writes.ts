/** Scenario: several writes are in flight at once, and each is committed when a quorum has logged it, in zxid order. */

import { untilLogFsync } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { EnsembleScenarioContext } from '#simulator/player/ensemble-scenario.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { pipelinedWritesStory } from '#simulator/scenarios/17-leader/pipelined-writes-story.js';

const BATCHES = [8, 9, 10, 11];
/** Shorter than a write takes, so that the writes overlap. */
const WRITE_INTERVAL_MS = 1;
const SLOW_FSYNC_MS = 50;

export const pipelinedWrites: EnsembleStory = {
  title: 'Four writes in flight',
  description: 'w1 sends four writes to zoo3, the leader, one per millisecond, without waiting for the replies.',
  clients: { w1: 3 },
  choices: { followers: ['both are healthy', 'zoo2 has a slow disk', 'both are partitioned from the leader'] },
  story: pipelinedWritesStory,
  async run(context) {
    const { zoo, choice, wait, untilAgreed } = context;
    const { network } = zoo.simulation;
    const isSlow = choice('followers') === 'zoo2 has a slow disk';
    const isPartitioned = choice('followers') === 'both are partitioned from the leader';
    if (isSlow) zoo.member(2).machine.disk.faults.syncMs = [SLOW_FSYNC_MS, SLOW_FSYNC_MS];
    if (isPartitioned) for (const follower of ['zoo1', 'zoo2']) network.partition('zoo3', follower);
    let hasZoo2Fsynced = false;
    const zoo2Fsync = untilLogFsync(zoo, 'zoo2').then(() => {
      hasZoo2Fsynced = true;
    });

    const successCount = await sendWrites(context);
    const timing = successCount > 0 && !hasZoo2Fsynced ? ' before the first fsync of zoo2' : '';
    if (isSlow) {
      await zoo2Fsync;
      await wait(2 * SLOW_FSYNC_MS);
    }
    if (isPartitioned) {
      await untilAgreed();
      network.heal();
      await untilAgreed();
    }
    // The followers' COMMITs may still be in flight.
    await wait(10);
    return `${successCount} of ${BATCHES.length} writes succeed${timing}; ${describeReplicas(zoo)}`;
  },
};

/** @returns the number of writes that succeeded */
async function sendWrites({ client, wait, narrate }: EnsembleScenarioContext): Promise<number> {
  let successCount = 0;
  const replies: Promise<void>[] = [];
  narrate('w1', 'w1 starts four writes, without waiting for the replies.');
  for (const batch of BATCHES) {
    const onSuccess = (): void => {
      successCount++;
      narrate('w1', `w1 gets the reply to batch=${batch}.`);
    };
    replies.push(
      client('w1')
        .setData('/payout', `batch=${batch}`)
        .then(onSuccess, () => {}),
    );
    await wait(WRITE_INTERVAL_MS);
  }
  await Promise.all(replies);
  return successCount;
}
