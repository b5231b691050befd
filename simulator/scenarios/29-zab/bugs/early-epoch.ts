/** Scenario: a follower persists `currentEpoch` before the history, and then wins an election with an outdated log. */

import { PacketType } from '#29-zab/quorum-packets.js';
import { untilLooking, untilPacketSent } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { bugChoice, DOWNTIME_MS, NEXT_FRAME_MS } from '#simulator/scenarios/29-zab/bugs/bug-choice.js';
import { earlyEpochStory } from '#simulator/scenarios/29-zab/bugs/early-epoch-story.js';

export const earlyEpoch: EnsembleStory = {
  title: 'The epoch before the history',
  description:
    'zoo1 misses batch=8, and loses power again while it is catching up. Then it holds an election with zoo2, which has the write.',
  clients: { w1: 3 },
  ...bugChoice('ZOOKEEPER-4643'),
  story: earlyEpochStory,
  async run({ zoo, client, wait, untilAgreed, narrate }) {
    const [zoo1, zoo2, zoo3] = [zoo.member(1), zoo.member(2), zoo.member(3)];
    zoo1.crash();
    await client('w1').setData('/payout', 'batch=8');
    await wait(NEXT_FRAME_MS);
    zoo2.crash();
    await untilLooking(zoo, 3);

    await zoo1.start();
    await untilPacketSent(zoo, { to: 'zoo1', type: PacketType.diff });
    if (zoo1.peer)
      narrate('zoo1', `The currentEpoch of zoo1 is ${zoo1.peer.epochs.current}, and the DIFF has not arrived.`);
    await wait(NEXT_FRAME_MS);
    zoo1.crash();
    zoo3.crash();
    await wait(DOWNTIME_MS);

    await Promise.all([zoo1.start(), zoo2.start()]);
    narrate('zoo2', 'zoo1 and zoo2 restart. Their election compares currentEpoch first and the last zxid second.');
    await untilAgreed();
    const replicas = describeReplicas(zoo);
    narrate('zoo1', `In the trees, ${replicas}.`);
    return `batch=8 was acknowledged; ${replicas}`;
  },
};
