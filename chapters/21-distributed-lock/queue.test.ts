import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { Queue, type QueueItem } from '#21-distributed-lock/queue.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { injectFaultAtEachStep } from '#testing/workloads/fault-at-each-step.js';

async function start() {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const [alice, bob] = await zoo.settle(Promise.all([zoo.connect('alice'), zoo.connect('bob')]));
  const below = (path: string) => zoo.nodes().filter((node) => node.path.startsWith(`${path}/`)).length;
  return { zoo, alice, bob, below };
}

type Run = Awaited<ReturnType<typeof start>>;

const textOf = (item: QueueItem): string => String(item.data);

describe('a queue', () => {
  test('gives each item to one, in the order in which they were put', async () => {
    const { zoo, alice, bob, below } = await start();
    const queues = [new Queue(alice, '/a/jobs'), new Queue(bob, '/a/jobs')] as const;
    const waiting = queues[0].take();
    await zoo.simulation.runFor(1000);
    await zoo.settle(queues[1].put('0'));
    expect(textOf(await zoo.settle(waiting))).toBe('0');
    const jobs = Array.from({ length: 120 }, (_, index) => index + 1);
    await zoo.settle(Promise.all(jobs.map((job) => queues[1].put(String(job)))));
    expect(await zoo.settle(queues[0].size())).toBe(121);
    const taken: number[] = [];
    const work = async (queue: Queue): Promise<void> => {
      while (taken.length < 120) {
        const item = await queue.take({ timeoutMs: 5000 }).catch(() => null);
        if (!item) return;
        taken.push(Number(item.data));
        await item.done();
      }
    };
    await zoo.settle(Promise.all(queues.map(work)));
    expect(taken.toSorted((a, b) => a - b)).toEqual(jobs);
    // Two that work at the same time may be told in the wrong order, but not by much.
    expect(Math.max(...taken.map((job, index) => Math.abs(job - index - 1)))).toBeLessThan(3);
    await zoo.settle((await zoo.settle(waiting)).done());
    await zoo.simulation.runFor(1000);
    expect([below('/a/jobs/entries'), below('/a/jobs/taken')]).toEqual([0, 0]);
  });

  test('has what was not finished for the next one, in its old place', async () => {
    const { zoo, alice, bob } = await start();
    const [ours, theirs] = [new Queue(alice, '/jobs'), new Queue(bob, '/jobs')];
    for (const job of ['1', '2', '3']) await zoo.settle(ours.put(job));
    const first = await zoo.settle(ours.take());
    const second = await zoo.settle(ours.take());
    expect([textOf(first), textOf(second), first.signal.aborted]).toEqual(['1', '2', false]);
    await zoo.settle(first.release());
    expect(first.signal.aborted).toBe(true);
    await expect(first.done()).rejects.toThrow('was given back');
    const again = await zoo.settle(theirs.take());
    expect(textOf(again)).toBe('1');
    expect(again.token).toBeGreaterThan(first.token);
    expect(textOf(await zoo.settle(theirs.take()))).toBe('3');
    const last = theirs.take();
    await zoo.settle(alice.close());
    expect(textOf(await zoo.settle(last))).toBe('2');
    await expect(second.done()).rejects.toMatchObject({ code: ErrorCode.SessionExpired, outcome: 'notDone' });
  });

  test('takes items of a lower priority first, and of Curator all that are one', async () => {
    const { zoo, alice } = await start();
    const queue = new Queue(alice, '/jobs');
    const forCurator = new Queue(alice, '/jobs', { format: 'curator' });
    await zoo.settle(queue.put('later', { priority: 101 }));
    await zoo.settle(forCurator.put('second'));
    await zoo.settle(queue.put('third'));
    await zoo.settle(queue.put('first', { priority: 0 }));
    const two = Buffer.from('000100010100000001610100000002626202', 'hex');
    const put = (data: Buffer) =>
      zoo.settle(alice.create('/jobs/entries/queue-', data, { mode: CreateMode.persistentSequential }));
    await put(two);
    await put(two.subarray(0, 12));
    await zoo.settle(alice.create('/jobs/entries/something-else'));
    const items: QueueItem[] = [];
    for (let index = 0; index < 6; index++) items.push(await zoo.settle(queue.take()));
    expect(items.map(textOf)).toEqual(['first', 'second', 'third', 'a', String(two.subarray(0, 12)), 'later']);
    expect(items[3]?.parts.map(String)).toEqual(['a', 'bb']);
    await expect(zoo.settle(queue.take({ timeoutMs: 1000 }))).rejects.toMatchObject({ operation: 'take' });
  });

  test('lets those wait who put more than it holds', async () => {
    const { zoo, alice, bob } = await start();
    const queue = new Queue(alice, '/jobs', { maxItems: 2 });
    await zoo.settle(queue.put('1'));
    await zoo.settle(queue.put('2'));
    const late = { code: ErrorCode.RequestTimeout, operation: 'put', outcome: 'notDone' };
    await expect(zoo.settle(queue.put('3', { timeoutMs: 1000 }))).rejects.toMatchObject(late);
    const third = queue.put('3');
    const item = await zoo.settle(new Queue(bob, '/jobs').take());
    expect(await zoo.settle(queue.size())).toBe(2);
    await zoo.settle(item.done());
    await zoo.settle(third);
    expect(await zoo.settle(queue.size())).toBe(2);
  });

  test('says so when it is longer than the client can read', async () => {
    const { zoo, alice } = await start();
    const queue = new Queue(alice, '/jobs');
    await zoo.settle(Promise.all(Array.from({ length: 50 }, () => queue.put('x'))));
    const reader = new Queue(await zoo.settle(zoo.connect('reader', { maxFrameBytes: 1000 })), '/jobs');
    await expect(zoo.settle(reader.take())).rejects.toThrow(
      /^ConnectionLoss for \/jobs\/entries: the reply is 1\d+ bytes/,
    );
  });

  test('says what can not be', async () => {
    const { alice } = await start();
    const queue = new Queue(alice, '/jobs');
    expect(() => new Queue(alice, '/jobs', { maxItems: 0 })).toThrow('maxItems must be an integer from 1');
    await expect(queue.put('x', { priority: 1000 })).rejects.toThrow('priority must be an integer from 0 to 999');
    await expect(queue.put({} as never)).rejects.toThrow('data must be a Uint8Array, a string or null');
    const forCurator = new Queue(alice, '/jobs', { format: 'curator' });
    await expect(forCurator.put('x', { priority: 1 })).rejects.toThrow('has no priorities');
    await expect(queue.take({ timeout: 1 } as never)).rejects.toThrow('unknown option "timeout"');
  });
});

describe('wherever the connection breaks,', () => {
  const breakConnection = ({ zoo }: Run): void => zoo.simulation.network.breakConnections('alice', 'server');

  test('an item is put once', async () => {
    const put = ({ alice }: Run) => new Queue(alice, '/jobs').put('x');
    const steps = await injectFaultAtEachStep(start, put, breakConnection, async ({ zoo, below }) => {
      await zoo.simulation.runFor(5000);
      expect([below('/jobs/entries'), below('/jobs')]).toEqual([1, 3]);
    });
    expect(steps).toBeGreaterThan(10);
  });

  const startWithItem = async () => {
    const run = await start();
    await run.zoo.settle(new Queue(run.bob, '/jobs').put('x'));
    return run;
  };

  test('an item is taken, and done', async () => {
    const work = async ({ alice }: Run) => (await new Queue(alice, '/jobs').take()).done();
    const steps = await injectFaultAtEachStep(startWithItem, work, breakConnection, async ({ zoo, below }) => {
      await zoo.simulation.runFor(5000);
      expect([below('/jobs/entries'), below('/jobs/taken')]).toEqual([0, 0]);
    });
    expect(steps).toBeGreaterThan(10);
  });

  test('an item is there for others when the one who wants it gives up', async () => {
    const controllers = new Map<Run, AbortController>();
    const take = (run: Run) => {
      const controller = new AbortController();
      controllers.set(run, controller);
      return new Queue(run.alice, '/jobs').take({ signal: controller.signal }).catch((error: Error) => error);
    };
    const giveUp = (run: Run): void => {
      breakConnection(run);
      controllers.get(run)?.abort();
    };
    await injectFaultAtEachStep(startWithItem, take, giveUp, async ({ zoo, bob }, result) => {
      expect(result).toMatchObject({ name: 'AbortError' });
      expect(textOf(await zoo.settle(new Queue(bob, '/jobs').take({ timeoutMs: 5000 })))).toBe('x');
    });
  });
});
