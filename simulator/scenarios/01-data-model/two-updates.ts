/** A scenario in which two workers increment the same counter. Conditional writes prevent lost updates. */

import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { ANY_VERSION } from '#12-request-processors/operations/versions.js';
import type { ZooKeeper } from '#simulator/cluster/server/simulated-server.js';
import type { ServerStory } from '#simulator/player/story/standalone/narrator.js';
import { story } from '#simulator/scenarios/01-data-model/two-updates-story.js';
import { DEFAULT_NETWORK } from '#simulator/world/network/network-conditions.js';

export const twoUpdates: ServerStory = {
  title: 'Two workers increment the same counter',
  description:
    'w1 has paid 10 orders and w2 has paid 20. Each reads /payout/done, adds its own count, and writes the sum, either conditionally on the version that it read or with -1, which matches any version.',
  clients: ['w1', 'w2'],
  choices: { version: ['as read', 'any'] },
  network: { ...DEFAULT_NETWORK, splitProbability: 0, singleByteProbability: 0 },
  async run({ zoo, choice, connect, narrate }) {
    await zoo.start();
    const [w1, w2] = await Promise.all([connect('w1'), connect('w2')]);
    await w1.create('/payout');
    await w1.create('/payout/done', '0');
    const add = async (name: string, client: ZooKeeper, count: number): Promise<void> => {
      for (;;) {
        const { data, stat } = await client.getData('/payout/done');
        const sum = Number(data) + count;
        narrate(name, `read ${data} at version ${stat.version}, writing ${sum}`);
        try {
          await client.setData('/payout/done', String(sum), choice('version') === 'any' ? ANY_VERSION : stat.version);
          return;
        } catch (error) {
          if (!(error instanceof KeeperException) || error.code !== ErrorCode.BadVersion) throw error;
          narrate(name, 'got BadVersion, retrying');
        }
      }
    };
    await Promise.all([add('w1', w1, 10), add('w2', w2, 20)]);
    const { data } = await w1.getData('/payout/done');
    return `/payout/done is ${data}`;
  },
  story,
};
