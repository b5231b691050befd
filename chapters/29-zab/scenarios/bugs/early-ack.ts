/** Scenario: a follower acknowledges NEWLEADER before its fsync, and a write that a client has read disappears. */
import { PacketType } from '#29-zab/quorum-packets.js';
import { bugChoice, DOWNTIME_MS } from '#29-zab/scenarios/bugs/bug-choice.js';
import { untilLogFsync, untilLooking, untilPacketSent } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';
import { HEALTHY_DISK } from '#simulator/world/disk/simulated-disk.js';

/** Longer than a client takes to reconnect, and shorter than `initLimit`. */
const SLOW_FSYNC_MS = 5000;

export const earlyAck: EnsembleScenario = {
  title: 'An ACK before the fsync',
  description:
    'zoo3 sends batch=8 to zoo1, whose disk is slow. As soon as w1 has read that value, both servers lose power.',
  clients: { w1: 3 },
  ...bugChoice('ZOOKEEPER-3911'),
  async run({ zoo, client, wait, untilAgreed, narrate }) {
    const [zoo1, zoo2, zoo3] = [zoo.member(1), zoo.member(2), zoo.member(3)];
    const w1 = client('w1');
    zoo1.crash();
    zoo2.crash();
    narrate('w1', 'Both followers have lost power. w1 sends batch=8 to zoo3, which has not noticed yet.');
    const write = w1.setData('/payout', 'batch=8').catch(() => {});
    await untilLogFsync(zoo, 'zoo3');
    narrate('zoo3', 'Only zoo3 has logged batch=8, so the write is not committed.');
    await Promise.all([write, untilLooking(zoo, 3)]);

    await zoo1.start();
    await untilPacketSent(zoo, { to: 'zoo1', type: PacketType.newLeader });
    zoo1.machine.disk.faults.syncMs = [SLOW_FSYNC_MS, SLOW_FSYNC_MS];
    narrate('zoo3', 'zoo3 is elected again and sends batch=8 to zoo1, where an fsync takes five seconds.');
    let isDurable = false;
    void untilLogFsync(zoo, 'zoo1').then(() => {
      isDurable = true;
    });
    await untilAgreed();
    narrate(
      'zoo1',
      `zoo1 has acknowledged NEWLEADER ${isDurable ? 'after' : 'before'} its fsync, and zoo3 treats batch=8 as committed.`,
    );
    await w1.until('connected');
    const { data } = await w1.getData('/payout');
    narrate('w1', `w1 reads ${data}. Then zoo1 and zoo3 lose power.`);
    zoo1.machine.crash('lost');
    zoo3.crash();
    await wait(DOWNTIME_MS);

    zoo1.machine.disk.faults.syncMs = HEALTHY_DISK.syncMs;
    await Promise.all([zoo1.start(), zoo2.start()]);
    await untilAgreed();
    const replicas = describeReplicas(zoo);
    narrate('zoo1', `The followers have restarted and formed a quorum. ${replicas}.`);
    return `w1 read ${data}; ${replicas}`;
  },
};
