/**
 * The simulated checks of lab 21: clients use a `Mutex` built on the learner's code while the network and machines
 * fail.
 */

import { Mutex } from '#21-distributed-lock/mutex.js';
import { isPing } from '#simulator/cluster/server/transcript.js';
import { LockWorkload } from '#simulator/workloads/lock-workload.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';
import { reach } from '../runner/checks/situations.js';

export const SIMULATED_SITUATIONS = {
  lostCreateReply: 'a client finds its node after the reply to its create was lost',
  pausedHolder: 'the contender at the front of the queue is paused',
} as const;

const PATH = '/payout/lock';
const WORKERS = ['w1', 'w2', 'w3'];
const SESSION_TIMEOUT_MS = 4000;
/** Long enough for every client to renew its session and to acquire the lock more than once. */
const RECOVERY_MS = 20_000;
const SETTLE_MS = 100;

/** Checks that waiters send no requests while idle, even after a reconnect, and that each release wakes exactly one. */
export async function checkNoHerdEffect(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const names = Array.from({ length: 3 + attempt.random.integer(6) }, (_, index) => `w${index + 1}`);
  const locks = [];
  for (const name of names) {
    const client = await zoo.settle(zoo.connect(name, { retryDelayMs: 20 }));
    locks.push(new Mutex(client, PATH, name).acquire());
    await zoo.simulation.runFor(SETTLE_MS);
  }
  attempt.record(`the waiter ${names.at(-1)} loses its connection and soon reconnects`);
  zoo.simulation.network.breakConnections(names.at(-1) as string, 'server');
  await zoo.simulation.runFor(SETTLE_MS);
  for (const [index, name] of names.entries()) {
    const lock = await zoo.settle(locks[index] ?? Promise.reject());
    await zoo.simulation.runFor(SETTLE_MS);
    attempt.equal(await activeClients(zoo, SETTLE_MS), [], 'the workers that send requests while idle');
    attempt.record(`${name} releases the lock; waiters: ${names.length - index - 1}`);
    void lock.release();
    const woken = (await activeClients(zoo, SETTLE_MS)).filter((other) => other !== name);
    attempt.equal(woken, names.slice(index + 1, index + 2), `the waiters that wake up when ${name} releases the lock`);
  }
}

/** The clients that send or receive any packet but a ping in the next `durationMs`. */
async function activeClients(zoo: SimulatedAttempt['zoo'], durationMs: number): Promise<string[]> {
  const { entries } = zoo.transcript;
  const earlier = entries.length;
  await zoo.simulation.runFor(durationMs);
  const endpoints = entries
    .slice(earlier)
    .flatMap((entry) => (entry.kind === 'packet' && !isPing(entry) ? [entry.from, entry.to] : []));
  return [...new Set(endpoints)].filter((name) => name !== 'server').sort();
}

/**
 * Breaks a connection while a client joins the queue: before the server receives the create, after that, or after the
 * reply.
 */
export async function checkNoDuplicateNodes(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const [w1, w2] = [await zoo.settle(zoo.connect('w1')), await zoo.settle(zoo.connect('w2', { retryDelayMs: 20 }))];
  for (let round = 0; round < 8; round++) {
    const first = await zoo.settle(new Mutex(w1, PATH, 'w1').acquire());
    attempt.record('w2 joins the queue, and its connection breaks');
    const second = new Mutex(w2, PATH, 'w2').acquire();
    await zoo.simulation.runFor(attempt.random.integer(8));
    zoo.simulation.network.breakConnections('w2', 'server');
    const start = zoo.transcript.entries.length;
    await zoo.simulation.runFor(10 * SETTLE_MS);
    // `protectedCreate` sends a sync only if it has no reply, and another create only if it then finds no node.
    const sends = (operation: string): boolean =>
      zoo.transcript.entries.slice(start).some(({ text }) => text.startsWith(operation));
    if (sends('sync') && !sends('create')) reach(SIMULATED_SITUATIONS.lostCreateReply);
    attempt.equal(
      zoo.nodes().filter(({ data }) => String(data) === 'w2').length,
      1,
      'the number of nodes that w2 has in the queue',
    );
    await zoo.settle(first.release());
    await zoo.settle(second.then((lock) => lock.release()));
  }
}

/** Breaks connections at random times, and partitions some clients for longer than their session timeout. */
export async function checkMutualExclusion(attempt: SimulatedAttempt): Promise<void> {
  const run = await startWorkload(attempt);
  const { simulation } = run.zoo;
  for (let fault = 0; fault < 40; fault++) {
    await simulation.runFor(attempt.random.integer(400));
    const name = randomWorker(attempt);
    if (attempt.random.withProbability(0.1)) {
      simulation.network.partition(name, 'server');
      simulation.schedule(2 * SESSION_TIMEOUT_MS, () => simulation.network.heal(name));
    } else simulation.network.breakConnections(name, 'server');
  }
  simulation.network.heal();
  const { workload } = run;
  // A safety violation takes precedence over a stall.
  await checkLiveness(attempt, run).finally(() => {
    attempt
      .safety('mutual-exclusion')
      .equal(workload.overlaps, 0, 'how often two clients held the lock with neither signal aborted');
    attempt
      .safety('fencing-tokens-increase')
      .equal(workload.rejectedWrites, 0, 'the number of writes with a stale fencing token');
  });
}

/** Pauses machines for longer than their session timeout, after which they resume where they left off. */
export async function checkPausedHolder(attempt: SimulatedAttempt): Promise<void> {
  const run = await startWorkload(attempt);
  const { zoo, workload } = run;
  for (let pause = 0; pause < 10; pause++) {
    await zoo.simulation.runFor(attempt.random.integer(3000));
    const name = randomWorker(attempt);
    const queue = zoo.nodes().filter(({ path }) => path.startsWith(`${PATH}/`));
    const [first] = queue.sort((a, b) => Number(a.stat.czxid - b.stat.czxid));
    if (String(first?.data) === name) reach(SIMULATED_SITUATIONS.pausedHolder);
    zoo.simulation.machine(name).freeze(2 * SESSION_TIMEOUT_MS);
  }
  await checkLiveness(attempt, run).finally(() => expectNoStaleHolder(attempt, workload));
}

/** A pause leaves the client `suspended`, but it can also be `lost` before any listener has run. */
export async function checkSignalWhenLost(attempt: SimulatedAttempt): Promise<void> {
  const zoo = attempt.server();
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('w1'));
  const lock = await zoo.settle(new Mutex(client, PATH, 'w1').acquire());
  attempt.record('w1 holds the lock, and reads lock.signal as soon as the server has rejected its credentials');
  client.addAuthInfo('unknown-scheme', 'w1');
  await zoo.simulation.runUntil(() => client.status === 'lost');
  attempt.equal(lock.signal.aborted, true, 'whether the signal of w1 is aborted');
}

function expectNoStaleHolder(attempt: SimulatedAttempt, workload: LockWorkload): void {
  attempt
    .safety('mutual-exclusion')
    .equal(
      workload.staleHolderCount,
      0,
      'how often lock.signal was not aborted although another client had since acquired the lock',
    );
  const { writerSequence, acceptedWrites } = workload;
  attempt
    .safety('fencing-tokens-increase')
    .equal(
      writerSequence.length - new Set(acceptedWrites).size,
      0,
      'how often a write was accepted after a write by a later holder',
    );
}

// ---------------------------------------------------------------------------------------------------- helpers

interface Run {
  readonly zoo: SimulatedAttempt['zoo'];
  readonly workload: LockWorkload;
  readonly work: Promise<unknown>;
  /** Unexpected errors from the learner's code. */
  readonly errors: readonly unknown[];
}

async function startWorkload(attempt: SimulatedAttempt): Promise<Run> {
  const zoo = attempt.server({ config: { tickTimeMs: 500 } });
  await zoo.settle(zoo.start());
  const connect = (name: string) => zoo.connect(name, { sessionTimeoutMs: SESSION_TIMEOUT_MS, retryDelayMs: 100 });
  const workload = new LockWorkload({ path: PATH, connect, onProgress: (message) => attempt.record(message) });
  const work = Promise.all(WORKERS.map((name) => workload.runClient(name)));
  const errors: unknown[] = [];
  work.catch((error: unknown) => errors.push(error));
  return { zoo, workload, work, errors };
}

/** Checks liveness: once the faults stop, every worker acquires the lock. */
async function checkLiveness(attempt: SimulatedAttempt, { zoo, workload, work, errors }: Run): Promise<void> {
  await zoo.simulation.runFor(RECOVERY_MS / 2);
  if (errors.length > 0) throw errors[0];
  const earlier = workload.holders.length;
  attempt.record('the faults have stopped');
  await zoo.simulation.runFor(RECOVERY_MS / 2);
  const holders = new Set(workload.holders.slice(earlier));
  attempt.equal(
    [...holders].sort(),
    WORKERS,
    `the workers that acquire the lock within ${RECOVERY_MS / 2000} s without faults`,
  );
  workload.stop();
  await zoo.settle(work);
}

const randomWorker = ({ random }: SimulatedAttempt): string => WORKERS[random.integer(WORKERS.length)] as string;
