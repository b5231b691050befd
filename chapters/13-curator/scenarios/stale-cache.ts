/** A program looks into its cache, and somebody else knows more. */

import { openCache } from '#13-curator/tree-cache.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

export const staleCache: EnsembleScenario = {
  title: 'Exact, and late',
  description:
    'w2 has a cache of /payout. w1 writes batch=8, is told "done", and says so to w2, by telephone. What does w2 see?',
  clients: { w1: 3, w2: 1 },
  choices: {
    w2: ['looks into its cache', 'looks 5 ms later', 'calls sync, and reads'],
    'the connection of w2': ['stands', 'is broken'],
  },
  async run({ zoo, choice, client, wait, narrate }) {
    const [w1, w2] = [client('w1'), client('w2')];
    const cache = await openCache(w2, '/payout');
    narrate('w2', `my cache says ${cache.get('/payout')?.data}`);
    if (choice('the connection of w2') === 'is broken') {
      for (const server of ['zoo1', 'zoo2', 'zoo3']) zoo.simulation.network.partition('w2', server);
    }
    await w1.setData('/payout', 'batch=8');
    narrate('w1', 'it is done: look!');
    if (choice('w2') === 'looks 5 ms later') await wait(5);
    if (choice('w2') !== 'calls sync, and reads') return `w2 sees ${cache.get('/payout')?.data}`;
    const reading = Promise.all([w2.sync('/payout'), w2.getData('/payout')]);
    return reading.then(
      ([, { data }]) => `w2 sees ${data}`,
      () => 'w2 sees that it can not know',
    );
  },
};
