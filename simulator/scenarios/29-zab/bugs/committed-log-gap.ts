/** Scenario: a leader's committed log lacks a transaction that it received in a DIFF, so its own DIFF omits it. */

import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { disconnectFollower, untilLooking } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { Narrate } from '#simulator/player/scenario.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { bugChoice, NEXT_FRAME_MS } from '#simulator/scenarios/29-zab/bugs/bug-choice.js';
import { committedLogGapStory } from '#simulator/scenarios/29-zab/bugs/committed-log-gap-story.js';

/** The committed log is only in memory, so the run's frames do not show it. */
function reportCache(zoo: SimulatedEnsemble, narrate: Narrate): void {
  const database = zoo.member(4).peer?.database;
  const znode = database?.tree.get('/payout');
  if (database === undefined || String(znode?.data) !== 'batch=8') return;
  const isCached = database.committedLog.toArray().some(({ zxid }) => zxid === znode?.mzxid);
  narrate('zoo4', `zoo4 applies batch=8, ${isCached ? 'and adds it to' : 'but leaves it out of'} its cache.`, {
    kind: isCached ? 'cached' : 'uncached',
    why: 'Its log on disk is complete. But as a leader, it would build DIFFs from its cache alone.',
    arrows: [],
  });
}

export const committedLogGap: EnsembleStory = {
  title: "A gap in the leader's cache",
  description:
    'zoo1 and zoo4 miss batch=8. zoo4 catches up and becomes the leader, and then zoo1 catches up from zoo4.',
  // An acknowledged write can bypass two servers only if there are five.
  servers: 5,
  clients: { w1: 3 },
  ...bugChoice('ZOOKEEPER-4925'),
  story: committedLogGapStory,
  async run({ zoo, client, wait, untilAgreed, narrate }) {
    const w1 = client('w1');
    zoo.member(1).crash();
    // zoo4 must keep running, because a restart would empty its committed log.
    await disconnectFollower(zoo, 4);
    await w1.setData('/payout', 'batch=8');
    await wait(NEXT_FRAME_MS);

    zoo.simulation.network.heal();
    await untilAgreed();
    reportCache(zoo, narrate);
    await wait(NEXT_FRAME_MS);
    zoo.member(5).crash();
    await untilLooking(zoo, 3);
    await untilAgreed();
    // A follower rejects a gap within an epoch, so the transaction after the gap has to be in the next one.
    await w1.until('connected');
    await w1.create('/receipt');
    await wait(NEXT_FRAME_MS);

    await zoo.member(1).start();
    await untilAgreed();
    const replicas = describeReplicas(zoo);
    narrate('zoo1', `In the trees, ${replicas}.`);
    return `batch=8 was acknowledged; ${replicas}`;
  },
};
