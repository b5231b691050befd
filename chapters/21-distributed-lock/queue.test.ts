import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { ExistsResponse } from '#05-jute/records/proto.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { Queue, type QueueItem } from '#21-distributed-lock/queue.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { ClientFixture, stat } from '#tests/fixtures/client-fixture.js';
import { costInWrites } from '#tests/workloads/cost-in-writes.js';
import { injectFaultAtEachStep } from '#tests/workloads/fault-at-each-step.js';

async function start() {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const [alice, bob] = await zoo.settle(Promise.all([zoo.connect('alice'), zoo.connect('bob')]));
  const countDescendants = (path: string) => zoo.nodes().filter((node) => node.path.startsWith(`${path}/`)).length;
  return { zoo, alice, bob, countDescendants };
}

type Run = Awaited<ReturnType<typeof start>>;

const textOf = (item: QueueItem): string => String(item.data);

describe('Queue', () => {
  test('delivers each item to one consumer, in insertion order', async () => {
    const { zoo, alice, bob, countDescendants } = await start();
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
    // Two concurrent consumers may receive items out of order, but only by a few positions.
    expect(Math.max(...taken.map((job, index) => Math.abs(job - index - 1)))).toBeLessThan(3);
    await zoo.settle((await zoo.settle(waiting)).done());
    await zoo.simulation.runFor(1000);
    expect([countDescendants('/a/jobs/entries'), countDescendants('/a/jobs/taken')]).toEqual([0, 0]);
  });

  test('redelivers an unfinished item in its original position', async () => {
    const { zoo, alice, bob } = await start();
    const [ours, theirs] = [new Queue(alice, '/jobs'), new Queue(bob, '/jobs')];
    for (const job of ['1', '2', '3']) await zoo.settle(ours.put(job));
    const first = await zoo.settle(ours.take());
    const second = await zoo.settle(ours.take());
    expect([textOf(first), textOf(second), first.signal.aborted]).toEqual(['1', '2', false]);
    await zoo.settle(first.release());
    expect(first.signal.aborted).toBe(true);
    await expect(first.done()).rejects.toThrow('has already been released');
    const again = await zoo.settle(theirs.take());
    expect(textOf(again)).toBe('1');
    expect(again.token).toBeGreaterThan(first.token);
    expect(textOf(await zoo.settle(theirs.take()))).toBe('3');
    const last = theirs.take();
    await zoo.settle(alice.close());
    expect(textOf(await zoo.settle(last))).toBe('2');
    await expect(second.done()).rejects.toMatchObject({ code: ErrorCode.SessionExpired, outcome: 'notDone' });
  });

  test('delivers lower priority numbers first, and a Curator multi-item as one item', async () => {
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
    const [multiItem] = items.splice(3, 1);
    expect(items.map(textOf)).toEqual(['first', 'second', 'third', String(two.subarray(0, 12)), 'later']);
    expect(multiItem?.parts.map(String)).toEqual(['a', 'bb']);
    expect(() => multiItem?.data).toThrow('has 2 parts; read parts instead of data');
    await expect(zoo.settle(queue.take({ timeoutMs: 1000 }))).rejects.toMatchObject({ operation: 'take' });
  });

  test('blocks producers while it is full', async () => {
    const { zoo, alice, bob } = await start();
    const queue = new Queue(alice, '/jobs', { maxItems: 2 });
    await zoo.settle(queue.put('1'));
    await zoo.settle(queue.put('2'));
    const timedOut = { code: ErrorCode.RequestTimeout, operation: 'put', outcome: 'notDone' };
    await expect(zoo.settle(queue.put('3', { timeoutMs: 1000 }))).rejects.toMatchObject(timedOut);
    const third = queue.put('3');
    const item = await zoo.settle(new Queue(bob, '/jobs').take());
    expect(await zoo.settle(queue.size())).toBe(2);
    await zoo.settle(item.done());
    await zoo.settle(third);
    expect(await zoo.settle(queue.size())).toBe(2);
  });

  test('a put in a loop takes as long as one write', async () => {
    const { zoo, alice } = await start();
    const queue = new Queue(alice, '/jobs');
    expect(await zoo.settle(costInWrites(alice, () => queue.put('x')))).toBeLessThan(1.25);
  });

  test('a loop of puts stops at the limit', async () => {
    const { zoo, alice } = await start();
    const queue = new Queue(alice, '/jobs', { maxItems: 3 });
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 5; i++) await queue.put('x', { timeoutMs: 1000 });
    };
    await expect(zoo.settle(fill())).rejects.toMatchObject({ code: ErrorCode.RequestTimeout, outcome: 'notDone' });
    expect(await zoo.settle(queue.size())).toBe(3);
  });

  test("reports an error when the listing exceeds the client's frame limit", async () => {
    const { zoo, alice } = await start();
    const queue = new Queue(alice, '/jobs');
    await zoo.settle(Promise.all(Array.from({ length: 50 }, () => queue.put('x'))));
    const reader = new Queue(await zoo.settle(zoo.connect('reader', { maxFrameBytes: 1000 })), '/jobs');
    await expect(zoo.settle(reader.take())).rejects.toThrow(
      /^ConnectionLoss for \/jobs\/entries: the reply is 1\d+ bytes/,
    );
  });

  test('rejects invalid arguments', async () => {
    const { alice } = await start();
    const queue = new Queue(alice, '/jobs');
    expect(() => new Queue(alice, '/jobs', { maxItems: 0 })).toThrow('maxItems must be an integer from 1');
    await expect(queue.put('x', { priority: 1000 })).rejects.toThrow('priority must be an integer from 0 to 999');
    await expect(queue.put({} as never)).rejects.toThrow('data must be a Uint8Array, a string or null');
    const forCurator = new Queue(alice, '/jobs', { format: 'curator' });
    await expect(forCurator.put('x', { priority: 1 })).rejects.toThrow('not supported by the curator format');
    await expect(queue.take({ timeout: 1 } as never)).rejects.toThrow('unknown option "timeout"');
  });
});

describe('with a connection loss at any step,', () => {
  const breakConnection = ({ zoo }: Run): void => zoo.simulation.network.breakConnections('alice', 'server');

  test('put adds the item exactly once', async () => {
    const put = ({ alice }: Run) => new Queue(alice, '/jobs').put('x');
    const steps = await injectFaultAtEachStep(start, put, breakConnection, async ({ zoo, countDescendants }) => {
      await zoo.simulation.runFor(5000);
      expect([countDescendants('/jobs/entries'), countDescendants('/jobs')]).toEqual([1, 3]);
    });
    expect(steps).toBeGreaterThan(10);
  });

  test('a loop of puts adds each item exactly once', async () => {
    const fill = async ({ alice }: Run) => {
      const queue = new Queue(alice, '/jobs', { maxItems: 3 });
      for (const job of ['1', '2', '3']) await queue.put(job);
    };
    await injectFaultAtEachStep(start, fill, breakConnection, async ({ zoo, countDescendants }) => {
      await zoo.simulation.runFor(5000);
      expect([countDescendants('/jobs/entries'), countDescendants('/jobs')]).toEqual([3, 5]);
    });
  });

  const startWithItem = async () => {
    const run = await start();
    await run.zoo.settle(new Queue(run.bob, '/jobs').put('x'));
    return run;
  };

  test('take and done remove the item', async () => {
    const work = async ({ alice }: Run) => (await new Queue(alice, '/jobs').take()).done();
    const steps = await injectFaultAtEachStep(
      startWithItem,
      work,
      breakConnection,
      async ({ zoo, countDescendants }) => {
        await zoo.simulation.runFor(5000);
        expect([countDescendants('/jobs/entries'), countDescendants('/jobs/taken')]).toEqual([0, 0]);
      },
    );
    expect(steps).toBeGreaterThan(10);
  });

  test('an aborted take leaves the item available to other consumers', async () => {
    const controllers = new Map<Run, AbortController>();
    const take = (run: Run) => {
      const controller = new AbortController();
      controllers.set(run, controller);
      return new Queue(run.alice, '/jobs').take({ signal: controller.signal }).catch((error: Error) => error);
    };
    const disconnectAndAbort = (run: Run): void => {
      breakConnection(run);
      controllers.get(run)?.abort();
    };
    await injectFaultAtEachStep(startWithItem, take, disconnectAndAbort, async ({ zoo, bob }, result) => {
      expect(result).toMatchObject({ name: 'AbortError' });
      expect(textOf(await zoo.settle(new Queue(bob, '/jobs').take({ timeoutMs: 5000 })))).toBe('x');
    });
  });
});

test('a put that has failed as notDone is not written with the rest of its batch', async () => {
  const fixture = new ClientFixture();
  const batches: string[] = [];
  const { zk } = await fixture.connectedPair({
    onRequest: (connection, { xid, type, body }) => {
      if (type !== OpCode.multi) return connection.reply(xid, 5, ErrorCode.OK, ExistsResponse, { stat });
      batches.push(String(body.toString('latin1').match(/first|second/g)));
      connection.reply(xid, 5, ErrorCode.ThrottledOp);
    },
  });
  const queue = new Queue(zk, '/jobs');
  const first = queue.put('first', { timeoutMs: 10_000 });
  fixture.recordOutcome('second', queue.put('second'));
  await expect(fixture.simulation.settle(first)).rejects.toMatchObject({ outcome: 'notDone' });
  expect(batches.splice(0)).toContain('first,second');
  await fixture.runFor(10_000);
  expect(new Set(batches)).toEqual(new Set(['second']));
});
