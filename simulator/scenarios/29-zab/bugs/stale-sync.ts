/** Scenario: a deposed leader answers `sync` without consulting a quorum, and the read that follows is stale. */

import { errorCodeName, type KeeperException } from '#06-network-protocol/error-codes.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { bugChoice, DOWNTIME_MS, NEXT_FRAME_MS } from '#simulator/scenarios/29-zab/bugs/bug-choice.js';
import { staleSyncStory } from '#simulator/scenarios/29-zab/bugs/stale-sync-story.js';

export const staleSync: EnsembleStory = {
  title: 'A stale read after sync',
  description:
    'zoo3 is partitioned from its followers, which elect a new leader and commit batch=8. Then w2 calls sync on zoo3, and reads.',
  clients: { w1: 1, w2: 3 },
  ...bugChoice('Jepsen'),
  story: staleSyncStory,
  async run({ zoo, client, wait, untilAgreed, narrate }) {
    const [w1, w2] = [client('w1'), client('w2')];
    const followers = [zoo.member(1), zoo.member(2)];
    for (const { machine } of followers) zoo.simulation.network.partition('zoo3', machine.name);
    await wait(NEXT_FRAME_MS);
    for (const follower of followers) follower.kill();
    await wait(DOWNTIME_MS);
    await Promise.all(followers.map((follower) => follower.start()));
    narrate('zoo2', 'zoo1 and zoo2 are restarted, so they hold an election without waiting for a timeout.');
    await untilAgreed();
    await w1.until('connected');
    await w1.setData('/payout', 'batch=8');
    narrate('w1', 'w1 is told that batch=8 is committed. Only then does w2 send sync.');
    const result = await w2
      .sync('/payout')
      .then(() => w2.getData('/payout'))
      .then(
        ({ data }) => `w2 reads ${data} after sync`,
        ({ code }: KeeperException) => `w2's sync fails with ${errorCodeName(code)}`,
      );
    narrate('w2', `${result}.`);
    return `batch=8 was acknowledged; ${result}`;
  },
};
