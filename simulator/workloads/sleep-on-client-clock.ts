import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** Sleeps on the clock of the client's machine, so the sleep cannot end while that machine is paused. */
export const sleepOnClientClock = (client: ZooKeeper, durationMs: number): Promise<void> =>
  new Promise((resolve) => {
    client.world.clock.schedule(durationMs, resolve);
  });
