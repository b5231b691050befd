/** Several wait for one lock, and each release wakes one of them, or all. */

import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { HerdLock } from '#21-distributed-lock/simulation/herd-lock.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

const PATH = '/payout/lock';
const SETTLE_MS = 20;

export const herdEffect: EnsembleScenario = {
  title: 'Who wakes up?',
  description:
    'w1 has the lock, and others wait for it. Whoever gets it gives it back at once. Choose what those who wait are watching.',
  servers: 1,
  clients: { w1: 1, w2: 1, w3: 1, w4: 1, w5: 1, w6: 1 },
  choices: { 'they watch': ['the lock', 'the one before them'], 'so many wait': ['3', '5', '1'] },
  async run({ choice, client, wait, narrate, packets }) {
    const acquire = choice('they watch') === 'the lock' ? acquireHerdLock : acquireMutex;
    const first = await acquire(client('w1'));
    narrate('w1', 'has the lock');
    const waiters = Array.from({ length: Number(choice('so many wait')) }, async (_, index) => {
      const name = `w${index + 2}`;
      const lock = await acquire(client(name));
      narrate(name, 'has the lock');
      await lock.release();
    });
    await wait(SETTLE_MS);
    const packetsBefore = packets().length;
    narrate('w1', 'gives it back');
    await first.release();
    await Promise.all(waiters);
    const packetsAfter = packets().slice(packetsBefore);
    return `woken: ${countWakeups(packetsAfter)}; messages: ${packetsAfter.length}`;
  },
};

const acquireMutex = (client: ZooKeeper) => new Mutex(client, PATH).acquire();

async function acquireHerdLock(client: ZooKeeper): Promise<HerdLock> {
  const lock = new HerdLock(client, PATH);
  await lock.acquire();
  return lock;
}

/** How often one of those who waited was told that a node is gone. Who has released the lock waits no more. */
function countWakeups(packets: readonly PacketEntry[]): number {
  const released = new Set<string>();
  let count = 0;
  for (const { from, to, text } of packets) {
    if (text.startsWith('delete')) released.add(from);
    if (text.startsWith('event') && !released.has(to)) count++;
  }
  return count;
}
