/** A scenario in which the network splits and coalesces packets in every way that TCP allows. */

import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { story } from '#simulator/scenarios/06-network-protocol/fragmented-frames-story.js';
import { DEFAULT_NETWORK } from '#simulator/world/network/network-conditions.js';

const REPETITIONS = 2;

export const fragmentedFrames: ServerStory = {
  title: 'Frames split by the network',
  description:
    'Two workers talk to the server over a network that splits chunks, coalesces them, and sometimes delivers single bytes.',
  clients: ['w1', 'w2'],
  network: DEFAULT_NETWORK,
  shows: { chunks: true },
  async run({ zoo, connect }) {
    await zoo.start();
    const [w1, w2] = await Promise.all([connect('w1'), connect('w2')]);
    await w1.create('/payout');
    await w1.create('/payout/config', 'batch=100');
    await w1.getData('/payout/config', { watch: () => {} });
    await w2.setData('/payout/config', 'batch=200');
    await Promise.all([
      w1.create('/payout/leader', 'w1', { mode: CreateMode.ephemeral }).catch(() => null),
      w2.create('/payout/leader', 'w2', { mode: CreateMode.ephemeral }).catch(() => null),
    ]);
    // Three requests in one write, twice.
    for (let times = 0; times < REPETITIONS; times++) {
      await Promise.all([w1.getData('/payout/config'), w1.exists('/payout/leader'), w1.getChildren('/payout')]);
    }
    await w1.close();
    return 'all replies have arrived';
  },
  story,
};
