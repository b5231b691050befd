/** Lets a scenario's script wait for a znode's deletion. */
import type { SimulatedServer, ZooKeeper } from '#simulator/cluster/server/simulated-server.js';

/** @returns the time at which the client is notified; it never settles if the watch could not be set */
export function watchDeletion(zoo: SimulatedServer, client: ZooKeeper, path: string): Promise<number> {
  return new Promise((resolve) => {
    // A watcher is also called when its session ends.
    const watch = ({ type }: { readonly type: string }): void => {
      if (type === 'NodeDeleted') resolve(zoo.simulation.nowMs);
    };
    client.exists(path, { watch }).catch(() => {});
  });
}
