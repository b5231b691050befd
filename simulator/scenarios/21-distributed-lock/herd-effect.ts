/** Scenario: several clients wait for a lock, and each release wakes either one of them or all of them. */

import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { HerdLock } from '#21-distributed-lock/herd-lock.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import type { PacketEntry } from '#simulator/cluster/server/transcript.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { herdStory } from '#simulator/scenarios/21-distributed-lock/herd-effect-story.js';
import { LOCK_PATH } from '#simulator/scenarios/21-distributed-lock/lock-queue.js';

const SETTLE_MS = 20;

export const herdEffect: EnsembleStory = {
  title: 'The herd effect',
  description:
    'w1 holds the lock while other workers wait for it. Each worker releases the lock as soon as it acquires it. Choose which node the waiters watch.',
  servers: 1,
  clients: { w1: 1, w2: 1, w3: 1, w4: 1, w5: 1, w6: 1 },
  choices: { 'waiters watch': ['the lock', 'their predecessor'], waiters: ['3', '5', '1'] },
  async run({ choice, client, wait, narrate, packets }) {
    const acquire = choice('waiters watch') === 'the lock' ? acquireHerdLock : acquireMutex;
    const first = await acquire(client('w1'));
    narrate('w1', 'acquires the lock', { kind: 'acquired' });
    const waiters = Array.from({ length: Number(choice('waiters')) }, async (_, index) => {
      const name = `w${index + 2}`;
      const lock = await acquire(client(name));
      narrate(name, 'acquires the lock', { kind: 'acquired' });
      await lock.release();
    });
    // A waiter can fail before the script awaits it.
    const done = Promise.all(waiters);
    done.catch(() => {});
    await wait(SETTLE_MS);
    const packetsBefore = packets().length;
    narrate('w1', 'releases the lock', { kind: 'releasing' });
    await first.release();
    await done;
    const packetsAfter = packets().slice(packetsBefore);
    return `woken: ${countWakeups(packetsAfter)}; messages: ${packetsAfter.length}`;
  },
  story: herdStory,
};

const acquireMutex = (client: ZooKeeper) => new Mutex(client, LOCK_PATH).acquire();

async function acquireHerdLock(client: ZooKeeper): Promise<HerdLock> {
  const lock = new HerdLock(client, LOCK_PATH);
  await lock.acquire();
  return lock;
}

/** Counts the watch notifications delivered to waiters. A client that has released the lock is not a waiter. */
function countWakeups(packets: readonly PacketEntry[]): number {
  const released = new Set<string>();
  let count = 0;
  for (const { from, to, text } of packets) {
    if (text.startsWith('delete')) released.add(from);
    if (text.startsWith('event') && !released.has(to)) count++;
  }
  return count;
}
