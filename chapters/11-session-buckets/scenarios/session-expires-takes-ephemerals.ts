/**
 * A scenario in which the leading worker is partitioned from the server. Its session expires and its ephemeral node is
 * deleted.
 */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Scenario } from '#simulator/player/scenario.js';

const PARTITION_START_MS = 10_000;
const PARTITION_DURATION_MS = 12_000;

export const sessionExpiresTakesEphemerals: Scenario = {
  title: 'Session expiry deletes ephemeral nodes',
  description:
    'The session timeout is 6 s and a tick is 2 s. w1 is the leader, and w2 watches it. At 10 s, w1 is partitioned from the server for 12 s.',
  clients: ['w1', 'w2', 'w3'],
  config: () => ({ tickTimeMs: 2000 }),
  sessionTimeoutMs: 6000,
  shows: { pings: true },
  async run({ zoo, connect, wait, narrate }) {
    await zoo.start();
    const [w1, w2] = await Promise.all(['w1', 'w2', 'w3'].map(connect));
    if (w1 === undefined || w2 === undefined) throw new Error('expected three workers');
    w1.setDefaultWatcher(({ type, state }) => {
      if (type === 'None') narrate('w1', `state: ${state}`);
    });
    await w1.create('/payout');
    await w1.create('/payout/leader', 'w1', { mode: CreateMode.ephemeral });
    const leaderDeleted = new Promise<number>((resolve) => {
      void w2.exists('/payout/leader', { watch: () => resolve(zoo.simulation.nowMs) });
    });
    await wait(PARTITION_START_MS - zoo.simulation.nowMs);
    zoo.simulation.network.partition('w1', 'server');
    const deletedMs = await leaderDeleted;
    narrate('w2', 'is notified that /payout/leader was deleted');
    await wait(PARTITION_START_MS + PARTITION_DURATION_MS - zoo.simulation.nowMs);
    zoo.simulation.network.heal('w1', 'server');
    return `w2 was notified ${((deletedMs - PARTITION_START_MS) / 1000).toFixed(1)} s after the partition`;
  },
};
