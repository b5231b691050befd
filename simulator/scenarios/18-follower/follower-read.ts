/** Scenario: a client reads what another has just written, from a follower that may not have applied it yet. */

import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { followerReadStory } from '#simulator/scenarios/18-follower/follower-read-story.js';

export const followerRead: EnsembleStory = {
  title: 'A read from a follower',
  description: 'w1 writes batch=8 through zoo3, the leader. Once the write is acknowledged, w2 reads from zoo1.',
  clients: { w1: 3, w2: 1 },
  choices: {
    w2: ['reads at once', 'reads 1 ms later', 'calls sync, and reads'],
    zoo1: ['is connected to the leader', 'is partitioned from the leader'],
  },
  story: followerReadStory,
  async run({ zoo, choice, client, wait, narrate }) {
    if (choice('zoo1') === 'is partitioned from the leader') zoo.simulation.network.partitionOneWay('zoo3', 'zoo1');
    await client('w1').setData('/payout', 'batch=8');
    narrate('w1', 'the write is acknowledged');
    if (choice('w2') === 'reads 1 ms later') await wait(1);
    // There is no need to await the sync: the read behind it is answered after it.
    if (choice('w2') === 'calls sync, and reads')
      client('w2')
        .sync('/payout')
        .catch(() => {});
    return client('w2')
      .getData('/payout')
      .then(
        ({ data }) => `w2 reads ${data}`,
        (error: Error) => error.message,
      );
  },
};
