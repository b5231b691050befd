/**
 * A scenario in which a client is partitioned from the server. Its session survives only if it reconnects before the
 * timeout.
 */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Scenario } from '#simulator/player/scenario.js';

const PARTITION_START_MS = 10_000;
const AFTER_HEAL_MS = 4000;

export const sessionOutlivesConnection: Scenario = {
  title: 'A session outlives its connection',
  description:
    'The session timeout is 6 s and a tick is 2 s. w1 is the leader. At 10 s its connection breaks, and it is partitioned from the server for a while.',
  clients: ['w1', 'w2'],
  choices: { 'partition for': ['2 s', '5 s', '9 s'] },
  config: () => ({ tickTimeMs: 2000 }),
  sessionTimeoutMs: 6000,
  async run({ zoo, choice, connect, wait, narrate }) {
    await zoo.start();
    const [w1] = await Promise.all(['w1', 'w2'].map(connect));
    if (w1 === undefined) throw new Error('expected two workers');
    w1.setDefaultWatcher(({ type, state }) => {
      if (type === 'None') narrate('w1', `state: ${state}`);
    });
    await w1.create('/payout');
    await w1.create('/payout/leader', 'w1', { mode: CreateMode.ephemeral });
    await wait(PARTITION_START_MS - zoo.simulation.nowMs);
    const { network } = zoo.simulation;
    network.breakConnections('w1', 'server');
    network.partition('w1', 'server');
    await wait(Number.parseInt(choice('partition for'), 10) * 1000);
    network.heal('w1', 'server');
    await wait(AFTER_HEAL_MS);
    const hasLeader = zoo.server?.tree.get('/payout/leader') !== undefined;
    return `w1: ${w1.state}; /payout/leader is ${hasLeader ? 'there' : 'gone'}`;
  },
};
