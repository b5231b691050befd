/** Compares a recipe's step with a plain write, on the simulated clock. */
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';

const REPETITIONS = 100;

/** Returns how many `setData` calls take as long as one `step`, when both run in a loop. */
export async function costInWrites(client: ZooKeeper, step: () => Promise<unknown>): Promise<number> {
  const { clock } = client.world;
  const timeOf = async (action: () => Promise<unknown>): Promise<number> => {
    const startMs = clock.monotonicMs();
    for (let i = 0; i < REPETITIONS; i++) await action();
    return clock.monotonicMs() - startMs;
  };
  return (await timeOf(step)) / (await timeOf(() => client.setData('/', '')));
}
