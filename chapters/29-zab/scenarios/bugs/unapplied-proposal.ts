/** Scenario: a follower leaves its role with a proposal that it has logged, and never applies it to its tree. */
import { bugChoice } from '#29-zab/scenarios/bugs/bug-choice.js';
import { disconnectFollower, untilLogFsync } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

/** Long enough that zoo1 always logs the proposal before it can be committed. */
const SLOW_FSYNC_MS = 20;

export const unappliedProposal: EnsembleScenario = {
  title: 'Logged, but never applied',
  description:
    'zoo1 logs batch=8, but its connection to the leader is reset before the COMMIT. It reconnects without restarting.',
  clients: { w1: 3 },
  ...bugChoice('ZOOKEEPER-2845'),
  async run({ zoo, client, untilAgreed, narrate }) {
    zoo.member(2).machine.disk.faults.syncMs = [SLOW_FSYNC_MS, SLOW_FSYNC_MS];
    const write = client('w1').setData('/payout', 'batch=8');
    await untilLogFsync(zoo, 'zoo1');
    narrate('zoo1', 'zoo1 has logged batch=8. Its connection to the leader is reset before the COMMIT.');
    await disconnectFollower(zoo, 1);
    await write;
    narrate('w1', "w1's write succeeds. zoo1 reconnects with a complete log, so the leader has nothing to send.");
    zoo.simulation.network.heal();
    await untilAgreed();
    const replicas = describeReplicas(zoo);
    narrate('zoo1', `All three logs are the same. In the trees, ${replicas}.`);
    return `batch=8 was acknowledged; ${replicas}`;
  },
};
