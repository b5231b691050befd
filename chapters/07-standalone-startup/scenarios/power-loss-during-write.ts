/** A scenario in which power is lost after a write reaches the log file but before its fsync completes. */

import type { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { Scenario } from '#simulator/player/scenario.js';

export const powerLossDuringWrite: Scenario = {
  title: 'Power loss during a write',
  description:
    'w1 changes /payout/config from batch=100 to batch=200. Power is lost during the fsync of the log. After the restart, w3 reads the node.',
  clients: ['w1', 'w3'],
  shows: { disk: true },
  async run({ zoo, connect, narrate }) {
    await zoo.start();
    const w1 = await connect('w1');
    await w1.create('/payout');
    await w1.create('/payout/config', 'batch=100');
    // After a recent read the server fsyncs asynchronously, so the crash can be scheduled during the fsync.
    await w1.getData('/payout/config');
    const crashed = crashDuringNextSync(zoo);
    const writeResult = w1.setData('/payout/config', 'batch=200').then(
      () => 'ok',
      () => 'ConnectionLoss',
    );
    await crashed;
    await zoo.restart();
    const w3 = await connect('w3');
    const { data } = await w3.getData('/payout/config');
    narrate('w3', `reads ${data?.toString()}`);
    return `w1: ${await writeResult}; w3 reads ${data?.toString()}`;
  },
};

/** Falls before the end of the fsync, which takes at least twice this long. */
const CRASH_AFTER_WRITE_MS = 0.05;

function crashDuringNextSync(zoo: SimulatedServer): Promise<void> {
  return new Promise((resolve) => {
    const stopListening = zoo.simulation.onEvent((event) => {
      if (event.kind !== 'write') return;
      stopListening();
      zoo.simulation.schedule(CRASH_AFTER_WRITE_MS, () => {
        zoo.crash();
        resolve();
      });
    });
  });
}
