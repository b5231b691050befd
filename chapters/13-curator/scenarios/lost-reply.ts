/** A node is created, and its creator never hears of it. */

import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { retry } from '#13-curator/retry.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

const ORDER = '/payout/order-17-';
const OPTIONS = { mode: CreateMode.persistentSequential };
export const answerIsLost: EnsembleScenario = {
  title: 'The answer is lost',
  about:
    'w1 adds order 17 to the payout, as a node with a number behind its name. Nothing that the server says reaches w1, until it gives the connection up.',
  clients: { w1: 1 },
  servers: 1,
  choices: { w1: ['uses protectedCreate', 'asks again'] },
  sessionTimeoutMs: 6000,
  async play({ zoo, choice, client, say }) {
    const { network } = zoo.simulation;
    const w1 = client('w1');
    network.partitionOneWay('zoo1', 'w1');
    const adding =
      choice('w1') === 'asks again'
        ? retry(w1, () => w1.create(ORDER, '', OPTIONS), { isRepeatable: true })
        : protectedCreate(w1, ORDER, '', OPTIONS).then(({ path }) => path);
    await w1.until('suspended');
    say('w1', 'has heard nothing for 4 s, and looks for another connection');
    network.heal();
    say('w1', `is told: ${await adding}`);
    const { children } = await w1.getChildren('/payout');
    const times = children.filter((name) => name.includes('order-17')).length;
    return `order 17 is paid ${times === 1 ? 'once' : `${times} times`}`;
  },
};
