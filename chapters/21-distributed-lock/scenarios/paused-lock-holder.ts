/** Scenario: a worker pauses while it holds the lock, loses the lock, and then resumes as if it still held it. */
import { hex } from '#06-network-protocol/ids.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Fence } from '#21-distributed-lock/simulation/fence.js';
import { sleepOnClientClock } from '#21-distributed-lock/simulation/sleep-on-client-clock.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

const PAUSE_MS = 10_000;
const PREPARE_MS = 20;
const NO_CHECK = 'does not check';
const PAUSED_AFTER_CHECK = 'checks, then pauses';

export const pausedLockHolder: EnsembleScenario = {
  title: 'A paused lock holder',
  description:
    'The lock holder pays the next batch. w1 acquires the lock and pauses for ten seconds, but its session timeout is four. Choose whether w1 checks lock.signal before it pays, and whether the bank checks fencing tokens.',
  servers: 1,
  sessionTimeoutMs: 4000,
  clients: { w1: 1, w2: 1, bank: 1 },
  choices: {
    w1: [NO_CHECK, 'checks before paying', PAUSED_AFTER_CHECK],
    'the bank': ['accepts every order', 'rejects stale tokens'],
  },
  async run({ zoo, choice, client, wait, narrate }) {
    const fence = new Fence();
    const paid: string[] = [];
    const pay = (batch: string, name: string, token: bigint): void => {
      const isAccepted = choice('the bank') === 'accepts every order' || fence.accept(token);
      narrate('bank', `${isAccepted ? 'pays' : 'refuses to pay'} batch ${batch} for ${name}, token 0x${hex(token)}`);
      if (isAccepted) paid.push(batch);
    };
    const pauseWorker = (): void => zoo.simulation.machine('w1').freeze(PAUSE_MS);

    const work = async (name: string): Promise<void> => {
      const zk = client(name);
      const lock = await new Mutex(zk, '/payout/lock', name).acquire();
      const { data } = await zk.getData('/payout');
      const batch = String(Number(String(data).replace('batch=', '')) + 1);
      narrate(name, `acquires the lock, token 0x${hex(lock.token)}, and prepares batch ${batch}`);
      if (name === 'w1' && choice('w1') !== PAUSED_AFTER_CHECK) pauseWorker();
      await sleepOnClientClock(zk, PREPARE_MS);
      if (choice('w1') !== NO_CHECK && lock.signal.aborted)
        return narrate(name, 'may have lost the lock, and does not pay');
      if (name === 'w1' && choice('w1') === PAUSED_AFTER_CHECK) pauseWorker();
      await sleepOnClientClock(zk, 1);
      pay(batch, name, lock.token);
      await zk.setData('/payout', `batch=${batch}`);
      await lock.release();
    };

    const workers = ['w1', 'w2'].map(async (name, index) => {
      await wait(index * PREPARE_MS);
      await work(name).catch((error: Error) => narrate(name, error.message));
    });
    await Promise.all(workers);
    return `batch 8 is paid ${paid.length === 1 ? 'once' : `${paid.length} times`}`;
  },
};
