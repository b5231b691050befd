/** An interactive scenario with a server and three idle clients. */
import type { Scenario } from '#simulator/player/scenario.js';

export const freePlay: Scenario = {
  title: 'Free play',
  description: 'Three workers are connected, and the node /payout exists. What happens next is up to you.',
  clients: ['w1', 'w2', 'w3'],
  shows: { disk: true },
  async run({ zoo, connect }) {
    await zoo.start();
    const [w1] = await Promise.all(['w1', 'w2', 'w3'].map(connect));
    await w1?.create('/payout');
    return 'three workers are connected';
  },
};
