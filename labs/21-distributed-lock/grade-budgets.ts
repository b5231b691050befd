/** The workload of lab 21's budgets: a long queue in which each holder rejoins, and an occasional waiter aborts. */
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { isPing } from '#simulator/cluster/server/transcript.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

const PATH = '/payout/lock';
const WORKER_COUNT = 12;
const HANDOFFS = 20;
const HANDOFFS_PER_ABORT = 5;
const SETTLE_MS = 200;

export interface HandoffCost {
  readonly requests: number;
  readonly notifications: number;
}

/** @returns the traffic of all clients, without pings, divided by the number of handoffs */
export async function measureHandoffs(attempt: SimulatedAttempt): Promise<HandoffCost> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const connect = async (name: string): Promise<Mutex> => new Mutex(await zoo.settle(zoo.connect(name)), PATH, name);
  const queue: { readonly mutex: Mutex; readonly lock: Promise<HeldLock> }[] = [];
  const join = (mutex: Mutex): Promise<unknown> => {
    queue.push({ mutex, lock: mutex.acquire() });
    return zoo.simulation.runFor(SETTLE_MS);
  };
  const impatient = await connect('impatient');
  for (let worker = 1; worker <= WORKER_COUNT; worker++) await join(await connect(`w${worker}`));

  const start = zoo.transcript.entries.length;
  for (let handoff = 0; handoff < HANDOFFS; handoff++) {
    // This settles only if the lock was passed on in queue order.
    const { mutex, lock } = queue.shift() as (typeof queue)[number];
    await zoo.settle(lock.then((held) => held.release()));
    const controller = new AbortController();
    if (handoff % HANDOFFS_PER_ABORT === 0) impatient.acquire({ signal: controller.signal }).catch(() => {});
    await zoo.simulation.runFor(SETTLE_MS);
    await join(mutex);
    controller.abort();
    await zoo.simulation.runFor(SETTLE_MS);
  }
  await zoo.settle((queue[0] as (typeof queue)[number]).lock);

  const packets = zoo.transcript.entries
    .slice(start)
    .flatMap((entry) => (entry.kind === 'packet' && !isPing(entry) ? [entry] : []));
  const requests = packets.filter(({ to }) => to === 'server').length;
  // The server sends one reply per request, so its other packets are notifications.
  return { requests: requests / HANDOFFS, notifications: (packets.length - 2 * requests) / HANDOFFS };
}
