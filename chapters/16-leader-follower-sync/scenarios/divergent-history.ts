/** Scenario: a former leader rejoins with a history that has diverged from the ensemble's. */
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

/** Long enough for the others to elect a new leader. */
const DOWNTIME_MS = 15_000;

export const divergentHistory: EnsembleScenario = {
  title: 'A former leader rejoins',
  description:
    'zoo3, the leader, loses power, and the others elect zoo2. After 15 seconds, zoo3 restarts. Choose what happens before the crash and during the downtime.',
  clients: { w1: 1, w3: 3 },
  choices: {
    'before, zoo3': ['logged two writes that no other server has', 'did nothing'],
    'meanwhile, the others': ['write nothing', 'write batch=10'],
  },
  async run({ zoo, choice, client, wait, untilAgreed }) {
    const { network } = zoo.simulation;
    if (choice('before, zoo3') !== 'did nothing') {
      network.isolate('zoo3');
      network.heal('zoo3', 'w3');
      for (const batch of [8, 9])
        client('w3')
          .setData('/payout', `batch=${batch}`)
          .catch(() => {});
      await wait(50);
    }
    zoo.member(3).crash();
    await wait(DOWNTIME_MS);
    network.heal();
    if (choice('meanwhile, the others') !== 'write nothing') await client('w1').setData('/payout', 'batch=10');
    await zoo.member(3).start();
    await untilAgreed();
    const values = zoo.members.map(({ peer }) => String(peer?.database.tree.get('/payout')?.data));
    return new Set(values).size === 1 ? `all three hold ${values[0]}` : `they hold ${values.join(', ')}`;
  },
};
