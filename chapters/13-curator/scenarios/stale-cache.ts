/** Scenario: a client reads its cache after learning of a write through a side channel. */

import { openCache } from '#13-curator/tree-cache.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

export const staleCache: EnsembleScenario = {
  title: 'A stale cache',
  description:
    'w2 caches /payout. w1 writes batch=8, receives the reply, and tells w2 through a side channel. What does w2 see?',
  clients: { w1: 3, w2: 1 },
  choices: {
    w2: ['reads its cache', 'reads its cache 5 ms later', 'calls sync, then getData'],
    "w2's connection": ['healthy', 'partitioned'],
  },
  async run({ zoo, choice, client, wait, narrate }) {
    const [w1, w2] = [client('w1'), client('w2')];
    const cache = await openCache(w2, '/payout');
    narrate('w2', `the cache has ${cache.get('/payout')?.data}`);
    if (choice("w2's connection") === 'partitioned') {
      for (const server of ['zoo1', 'zoo2', 'zoo3']) zoo.simulation.network.partition('w2', server);
    }
    await w1.setData('/payout', 'batch=8');
    narrate('w1', 'the write succeeded; tells w2 to check');
    if (choice('w2') === 'reads its cache 5 ms later') await wait(5);
    if (choice('w2') !== 'calls sync, then getData') return `w2 sees ${cache.get('/payout')?.data}`;
    const reading = Promise.all([w2.sync('/payout'), w2.getData('/payout')]);
    return reading.then(
      ([, { data }]) => `w2 sees ${data}`,
      () => 'w2 gets an error instead of stale data',
    );
  },
};
