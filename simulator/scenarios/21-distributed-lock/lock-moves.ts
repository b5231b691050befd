/** Scenario: the lock holder is partitioned from the server, its session expires, and the lock moves to a waiter. */
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { lockMovesStory, STEPS } from '#simulator/scenarios/21-distributed-lock/lock-moves-story.js';
import { LOCK_PATH } from '#simulator/scenarios/21-distributed-lock/lock-queue.js';

const SETTLE_MS = 50;
const QUIET_MS = 2000;
/** If the reader repairs the network in time, the lock never moves. */
const PATIENCE_MS = 15_000;

export const lockMoves: EnsembleStory = {
  title: 'A session expires and its lock moves',
  description:
    'w1 holds a lock, and w2 waits for it. Then a network partition separates w1 from the server for longer than its session timeout of four seconds.',
  servers: 1,
  sessionTimeoutMs: 4000,
  clients: { w1: 1, w2: 1 },
  async run({ zoo, client, wait, narrate }) {
    const acquire = async (name: 'w1' | 'w2'): Promise<HeldLock> => {
      const lock = await new Mutex(client(name), LOCK_PATH, name).acquire({ timeoutMs: PATIENCE_MS });
      narrate(name, 'acquires the lock', STEPS.acquired[name]);
      lock.signal.addEventListener('abort', () => {
        narrate(name, 'may have lost the lock, and stops working', STEPS.stopped(name, client(name).status));
        // If the session survives, its znode would otherwise block the queue.
        lock.release().catch(() => {});
      });
      return lock;
    };
    await acquire('w1');
    await wait(SETTLE_MS);
    narrate('w2', 'asks for the lock', { status: 'waits for the lock', state: 'waiting' });
    const outcome = acquire('w2').then(
      () => 'the lock moves to w2',
      (error: Error) => {
        narrate('w2', error.message, { status: 'gave up', state: 'failed' });
        return 'w2 does not get the lock';
      },
    );
    await wait(SETTLE_MS);
    zoo.simulation.network.partition('w1', 'zoo1');
    await wait(QUIET_MS);
    narrate('w1', `its client is ${client('w1').status}`, { kind: 'quiet' });
    return outcome;
  },
  story: lockMovesStory,
};
