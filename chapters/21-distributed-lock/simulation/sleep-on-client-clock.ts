import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

/** Lets time pass by the clock of a program's own machine: it stands still when the machine does. */
export const sleepOnClientClock = (client: ZooKeeper, durationMs: number): Promise<void> =>
  new Promise((resolve) => {
    client.world.clock.schedule(durationMs, resolve);
  });
