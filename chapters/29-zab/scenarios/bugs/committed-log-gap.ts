/** Scenario: a leader's committed log lacks a transaction that it received in a DIFF, so its own DIFF omits it. */
import { bugChoice } from '#29-zab/scenarios/bugs/bug-choice.js';
import { disconnectFollower, untilLooking } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

export const committedLogGap: EnsembleScenario = {
  title: 'A gap in the committed log',
  description:
    'zoo1 and zoo4 miss batch=8. zoo4 catches up and becomes the leader, and then zoo1 catches up from zoo4.',
  // An acknowledged write can bypass two servers only if there are five.
  servers: 5,
  clients: { w1: 3 },
  ...bugChoice('ZOOKEEPER-4925'),
  async run({ zoo, client, untilAgreed, narrate }) {
    const w1 = client('w1');
    zoo.member(1).crash();
    // zoo4 must keep running, because a restart would empty its committed log.
    await disconnectFollower(zoo, 4);
    narrate('zoo4', 'zoo1 loses power and zoo4 is partitioned, so both will miss the next write.');
    await w1.setData('/payout', 'batch=8');
    narrate('w1', 'Three of the five servers have batch=8 on disk, and w1 is told that its write succeeded.');

    zoo.simulation.network.heal();
    await untilAgreed();
    narrate('zoo4', 'zoo4 has received batch=8 in a DIFF. Then zoo5, the leader, loses power.');
    zoo.member(5).crash();
    await untilLooking(zoo, 3);
    await untilAgreed();
    // A follower rejects a gap within an epoch, so the transaction after the gap has to be in the next one.
    await w1.until('connected');
    await w1.create('/receipt');
    narrate('zoo4', 'zoo4 leads and has committed /receipt. zoo1 restarts, and needs both writes from it.');

    await zoo.member(1).start();
    await untilAgreed();
    const replicas = describeReplicas(zoo);
    narrate('zoo1', `All logs end in the same zxid. ${replicas}.`);
    return `batch=8 was acknowledged; ${replicas}`;
  },
};
