/** A scenario in which the server loses power right after it acknowledges a write. */
import type { Scenario } from '#simulator/player/scenario.js';

export const crashLosesUnsyncedWrite: Scenario = {
  title: 'Power loss after an acknowledged write',
  description:
    'w1 creates /payout/config and receives the reply. The server loses power and restarts, and w2 checks whether the znode exists.',
  clients: ['w1', 'w2'],
  serverLabel: 'zk',
  choices: { forceSync: ['no', 'yes'] },
  config: (choice) => ({ forceSync: choice('forceSync') === 'yes' }),
  shows: { disk: true },
  async run({ zoo, connect, narrate }) {
    await zoo.start();
    const w1 = await connect('w1');
    await w1.create('/payout');
    await w1.create('/payout/config', 'batch=100');
    narrate('w1', 'receives the reply: /payout/config was created');
    zoo.crash();
    await zoo.restart();
    const w2 = await connect('w2');
    const nodeExists = (await w2.exists('/payout/config')) !== null;
    narrate('w2', nodeExists ? '/payout/config exists' : '/payout/config was lost');
    return nodeExists ? '/payout/config exists' : '/payout/config was lost';
  },
};
