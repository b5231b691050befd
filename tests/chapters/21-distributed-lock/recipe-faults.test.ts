/**
 * Fault injection tests: the guarantees of the queue, counter and double barrier while servers fail and replies are
 * lost.
 */
import { expect, test } from 'vitest';
import { OperationError } from '#10-client-cnxn/client-errors.js';
import { Counter } from '#21-distributed-lock/counter.js';
import { DoubleBarrier } from '#21-distributed-lock/double-barrier.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Queue } from '#21-distributed-lock/queue.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';
import { runUnderFaults } from '#tests/workloads/run-under-faults.js';

const names = ['alice', 'bob', 'carol'];
/** Seed 1 takes longer than the others together, and causes no ambiguous outcome. */
const SEEDS = isExhaustive ? [1, 2, 3] : [2, 3];
const TIMEOUT = { timeoutMs: 2000 };

/** The outcome of an operation as reported to the caller. */
async function outcomeOf(done: Promise<unknown>): Promise<'done' | 'notDone' | 'unknown'> {
  try {
    await done;
    return 'done';
  } catch (error) {
    if (error instanceof OperationError) return error.outcome;
    throw error;
  }
}

test('a queue loses no item and completes none twice', async () => {
  let unknown = 0;
  for (const seed of SEEDS) {
    const put = { done: new Set<string>(), notDone: new Set<string>(), unknown: new Set<string>() };
    const finished = { done: [] as string[], notDone: [] as string[], unknown: [] as string[] };
    const take = async (queue: Queue): Promise<void> => {
      const item = await queue.take(TIMEOUT);
      const name = String(item.data);
      finished[await outcomeOf(item.done())].push(name);
    };
    let count = 0;
    const zoo = await runUnderFaults(seed, {
      names,
      sessionTimeoutMs: 4000,
      work: async (client, name) => {
        const queue = new Queue(client, '/jobs');
        const job = `${name} ${count++}`;
        put[await outcomeOf(queue.put(job, TIMEOUT))].add(job);
        await take(queue);
      },
    });
    const queue = new Queue(await zoo.settle(zoo.connect('dave')), '/jobs');
    while ((await zoo.settle(queue.size())) > 0) await zoo.settle(take(queue));
    const all = new Set([...finished.done, ...finished.unknown]);
    expect({ seed, lost: [...put.done].filter((job) => !all.has(job)) }).toEqual({ seed, lost: [] });
    expect({ seed, finished: finished.done }).toEqual({ seed, finished: [...new Set(finished.done)] });
    expect([...all].filter((job) => put.notDone.has(job))).toEqual([]);
    expect(finished.done.length).toBeGreaterThan(20);
    unknown += put.unknown.size + finished.unknown.length;
  }
  // Confirm that the faults caused some ambiguous outcomes.
  expect(unknown).toBeGreaterThan(0);
});

test('a counter applies each acknowledged addition exactly once', async () => {
  let unknown = 0;
  for (const seed of SEEDS) {
    const confirmed: number[] = [];
    let unconfirmed = 0;
    const zoo = await runUnderFaults(seed, {
      names,
      sessionTimeoutMs: 4000,
      work: async (client) => {
        const added = new Counter(client, '/count').add(1, TIMEOUT);
        const outcome = await outcomeOf(added);
        if (outcome === 'done') confirmed.push(await added);
        if (outcome === 'unknown') unconfirmed++;
      },
    });
    const counter = new Counter(await zoo.settle(zoo.connect('dave')), '/count');
    const value = await zoo.settle(counter.value());
    expect(new Set(confirmed).size).toBe(confirmed.length);
    expect({ seed, tooFew: value < confirmed.length, tooMany: value > confirmed.length + unconfirmed }).toEqual({
      seed,
      tooFew: false,
      tooMany: false,
    });
    expect(confirmed.length).toBeGreaterThan(50);
    unknown += unconfirmed;
  }
  expect(unknown).toBeGreaterThan(0);
});

test('renewing clients apply each put and addition once, and hold a lock one at a time', async () => {
  let renewals = 0;
  for (const seed of SEEDS) {
    const [jobs, sums, tokens]: [string[], number[], bigint[]] = [[], [], []];
    const sessions = new Set<bigint>();
    let count = 0;
    const zoo = await runUnderFaults(seed, {
      names,
      sessionTimeoutMs: 2000,
      renewSession: true,
      work: async (client) => {
        const job = String(count++);
        await new Queue(client, '/jobs', { maxItems: 10_000 }).put(job);
        jobs.push(job);
        sums.push(await new Counter(client, '/count').add(1));
        await using lock = await new Mutex(client, '/lock').acquire();
        if (!lock.signal.aborted) tokens.push(lock.token);
        sessions.add(client.sessionId);
      },
    });
    const dave = await zoo.settle(zoo.connect('dave'));
    const { children } = await zoo.settle(dave.getChildren('/jobs/entries'));
    const entries = await zoo.settle(Promise.all(children.map((name) => dave.getData(`/jobs/entries/${name}`))));
    expect([entries.map(({ data }) => String(data)).sort(), jobs.length]).toEqual([jobs.sort(), count]);
    expect(sums.sort((a, b) => a - b)).toEqual(jobs.map((_, index) => index + 1));
    expect(tokens).toEqual(tokens.toSorted((a, b) => Number(a - b)));
    renewals += sessions.size - names.length;
  }
  expect(renewals).toBeGreaterThan(0);
});

test('no member passes a double barrier before all have entered, or exits before all are leaving', async () => {
  for (const seed of SEEDS) {
    /** The last round for which each member has called `enter` and `leave`. */
    const entered = new Map(names.map((name) => [name, 0]));
    const left = new Map(names.map((name) => [name, 0]));
    const minRound = (rounds: Map<string, number>) => Math.min(...rounds.values());
    const early: string[] = [];
    await runUnderFaults(seed, {
      names,
      // Long enough that no session is lost. A member with a new session would be counted twice until its old one
      // expired.
      sessionTimeoutMs: 60_000,
      work: async (client, name) => {
        const round = (entered.get(name) ?? 0) + 1;
        entered.set(name, round);
        const participation = await new DoubleBarrier(client, '/step', 3).enter();
        if (minRound(entered) < round) early.push(`${name} enters round ${round}`);
        left.set(name, round);
        await participation.leave();
        if (minRound(left) < round) early.push(`${name} leaves round ${round}`);
      },
    });
    expect({ seed, early: early.slice(0, 3) }).toEqual({ seed, early: [] });
    expect(minRound(left)).toBeGreaterThan(10);
  }
});
