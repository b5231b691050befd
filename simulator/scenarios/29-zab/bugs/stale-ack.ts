/** Scenario: a leader counts the ACK of a follower that has since reconnected and truncated the proposal. */

import { errorCodeName, type KeeperException } from '#06-network-protocol/error-codes.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { untilLogFsync, untilLooking, untilPacketSent } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { bugChoice, NEXT_FRAME_MS } from '#simulator/scenarios/29-zab/bugs/bug-choice.js';
import { staleAckStory } from '#simulator/scenarios/29-zab/bugs/stale-ack-story.js';

/** Long enough for an ACK to reach the leader, and for the leader's reply to reach the client. */
const DELIVERY_MS = 10;
/** Longer than zoo1 takes to reconnect and truncate its log. */
const SLOW_FSYNC_MS = 1000;

export const staleAck: EnsembleStory = {
  title: 'An ACK that outlives its connection',
  description:
    'zoo1 acknowledges batch=8, reconnects, and has to discard it. Just after zoo4 has acknowledged it too, zoo4 and zoo5 lose power.',
  servers: 5,
  clients: { w1: 4 },
  ...bugChoice('reproduced with 3.9.5'),
  story: staleAckStory,
  async run({ zoo, client, wait, untilAgreed, narrate }) {
    const { network } = zoo.simulation;
    for (const follower of ['zoo2', 'zoo3']) network.partition('zoo5', follower);
    zoo.member(4).machine.disk.faults.syncMs = [SLOW_FSYNC_MS, SLOW_FSYNC_MS];
    await wait(NEXT_FRAME_MS);
    const result = client('w1')
      .setData('/payout', 'batch=8')
      .then(
        () => 'was acknowledged',
        ({ code }: KeeperException) => `failed with ${errorCodeName(code)}`,
      );
    await untilLogFsync(zoo, 'zoo1');
    await wait(DELIVERY_MS);

    network.breakConnections('zoo1', 'zoo5');
    await untilPacketSent(zoo, { to: 'zoo1', type: PacketType.upToDate });
    // A follower logs the outstanding proposals only after UPTODATE, which this partition holds back.
    network.partition('zoo5', 'zoo1');
    await untilLogFsync(zoo, 'zoo4');
    await wait(DELIVERY_MS);

    zoo.member(4).crash();
    zoo.member(5).crash();
    await untilLooking(zoo, 2);
    await untilAgreed();
    const replicas = describeReplicas(zoo);
    narrate('zoo1', `In the trees, ${replicas}.`);
    return `batch=8 ${await result}; ${replicas}`;
  },
};
