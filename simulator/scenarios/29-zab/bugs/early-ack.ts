/** Scenario: a follower acknowledges NEWLEADER before its fsync, and a write that a client has read disappears. */

import { PacketType } from '#29-zab/quorum-packets.js';
import { untilLogFsync, untilLooking, untilPacketSent } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { bugChoice, DOWNTIME_MS, NEXT_FRAME_MS } from '#simulator/scenarios/29-zab/bugs/bug-choice.js';
import { earlyAckStory } from '#simulator/scenarios/29-zab/bugs/early-ack-story.js';
import { HEALTHY_DISK } from '#simulator/world/disk/simulated-disk.js';

/** Longer than a client takes to reconnect, and shorter than `initLimit`. */
const SLOW_FSYNC_MS = 5000;

export const earlyAck: EnsembleStory = {
  title: 'An ACK before the write is on disk',
  description:
    'zoo3 sends batch=8 to zoo1, whose disk is slow. As soon as w1 has read that value, both servers lose power.',
  clients: { w1: 3 },
  ...bugChoice('ZOOKEEPER-3911'),
  story: earlyAckStory,
  async run({ zoo, client, wait, untilAgreed, narrate }) {
    const [zoo1, zoo2, zoo3] = [zoo.member(1), zoo.member(2), zoo.member(3)];
    const w1 = client('w1');
    zoo1.crash();
    zoo2.crash();
    narrate('w1', 'Both followers have lost power. w1 writes batch=8.');
    const write = w1.setData('/payout', 'batch=8').catch(() => {});
    await untilLogFsync(zoo, 'zoo3');
    await Promise.all([write, untilLooking(zoo, 3)]);

    await zoo1.start();
    await untilPacketSent(zoo, { to: 'zoo1', type: PacketType.newLeader });
    zoo1.machine.disk.faults.syncMs = [SLOW_FSYNC_MS, SLOW_FSYNC_MS];
    narrate('zoo1', 'NEWLEADER is on its way to zoo1, where an fsync now takes five seconds.');
    await untilAgreed();
    await w1.until('connected');
    const { data } = await w1.getData('/payout');
    await wait(NEXT_FRAME_MS);
    zoo1.machine.crash('lost');
    zoo3.crash();
    await wait(DOWNTIME_MS);

    zoo1.machine.disk.faults.syncMs = HEALTHY_DISK.syncMs;
    await Promise.all([zoo1.start(), zoo2.start()]);
    await untilAgreed();
    const replicas = describeReplicas(zoo);
    narrate('zoo1', `In the trees, ${replicas}.`);
    return `w1 read ${data}; ${replicas}`;
  },
};
