/** A scenario in which the leader crashes and the server detects it through session expiration. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { Scenario } from '#simulator/player/scenario.js';

export const leaderCrashes: Scenario = {
  title: 'The leader crashes',
  description:
    'w1 is the leader and w2 watches its znode. w1 is partitioned from the network and then loses power. The server gets no signal, so it waits for the session of w1 to expire.',
  clients: ['w1', 'w2'],
  tailMs: 50,
  async run({ zoo, connect, wait, narrate }) {
    await zoo.start();
    const [w1, w2] = await Promise.all([connect('w1'), connect('w2')]);
    await w1.create('/payout');
    await w1.create('/payout/leader', 'w1', { mode: CreateMode.ephemeral });
    const leaderDeleted = new Promise<number>((resolve) => {
      void w2.exists('/payout/leader', { watch: () => resolve(zoo.simulation.nowMs) });
    });
    await wait(20);
    // Partition first, so that no connection reset reveals the crash to the server.
    zoo.simulation.network.partition('w1', 'server');
    zoo.simulation.machine('w1').crash();
    const crashedMs = zoo.simulation.nowMs;
    const notifiedMs = await leaderDeleted;
    narrate('w2', 'is notified that the leader znode was deleted, and takes over');
    await w2.create('/payout/leader', 'w2', { mode: CreateMode.ephemeral });
    return `w2 was notified ${((notifiedMs - crashedMs) / 1000).toFixed(1)} s after the crash`;
  },
};
