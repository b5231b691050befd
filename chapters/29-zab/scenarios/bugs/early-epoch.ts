/** Scenario: a follower persists `currentEpoch` before the history, and then wins an election with an outdated log. */
import { PacketType } from '#29-zab/quorum-packets.js';
import { bugChoice, DOWNTIME_MS } from '#29-zab/scenarios/bugs/bug-choice.js';
import { untilLooking, untilPacketSent } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

export const earlyEpoch: EnsembleScenario = {
  title: 'The epoch before the history',
  description:
    'zoo1 misses batch=8, and loses power again while it is catching up. Then it holds an election with zoo2, which has the write.',
  clients: { w1: 3 },
  ...bugChoice('ZOOKEEPER-4643'),
  async run({ zoo, client, wait, untilAgreed, narrate }) {
    const [zoo1, zoo2, zoo3] = [zoo.member(1), zoo.member(2), zoo.member(3)];
    zoo1.crash();
    narrate('zoo1', 'zoo1 loses power, so it will miss the next write.');
    await client('w1').setData('/payout', 'batch=8');
    narrate('w1', "zoo2 and zoo3 have batch=8 on disk, so w1's write succeeds. Then zoo2 loses power.");
    zoo2.crash();
    await untilLooking(zoo, 3);
    narrate('zoo3', 'Without zoo2, zoo3 has no quorum and steps down. zoo1 restarts and will elect it again.');

    await zoo1.start();
    await untilPacketSent(zoo, { to: 'zoo1', type: PacketType.diff });
    narrate(
      'zoo1',
      `The currentEpoch of zoo1 is ${zoo1.peer?.epochs.current}. It loses power before the DIFF arrives, and so does zoo3.`,
    );
    zoo1.crash();
    zoo3.crash();
    await wait(DOWNTIME_MS);

    await Promise.all([zoo1.start(), zoo2.start()]);
    narrate('zoo2', 'zoo1 and zoo2 restart. Their election compares currentEpoch first and the last zxid second.');
    await untilAgreed();
    const replicas = describeReplicas(zoo);
    const leader = `zoo${zoo1.leader}`;
    narrate(leader, `Both servers have adopted the history of ${leader}, the winner. ${replicas}.`);
    return `batch=8 was acknowledged; ${replicas}`;
  },
};
