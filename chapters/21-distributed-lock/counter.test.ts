import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { Counter } from '#21-distributed-lock/counter.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { costInWrites } from '#tests/workloads/cost-in-writes.js';
import { injectFaultAtEachStep } from '#tests/workloads/fault-at-each-step.js';

async function start() {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const [alice, bob] = await zoo.settle(Promise.all([zoo.connect('alice'), zoo.connect('bob')]));
  return { zoo, alice, bob };
}

test('applies concurrent updates from several clients and leaves no child nodes behind', async () => {
  const { zoo, alice, bob } = await start();
  const counters = [new Counter(alice, '/a/count'), new Counter(bob, '/a/count')];
  expect(await zoo.settle(counters[0]?.value() ?? Promise.reject())).toBe(0);
  const added = await zoo.settle(
    Promise.all(counters.flatMap((counter) => [1, 2, 3, 4, 5].map((n) => counter.add(n)))),
  );
  expect(Math.max(...added)).toBe(30);
  expect(new Set(added).size).toBe(10);
  const [first] = counters as [Counter];
  expect(await zoo.settle(first.add(-40))).toBe(-10);
  expect(await zoo.settle(first.compareAndSet(0, 1))).toBe(false);
  expect(await zoo.settle(first.compareAndSet(-10, 7))).toBe(true);
  await zoo.settle(first.set(8));
  expect(await zoo.settle(first.value())).toBe(8);
  expect((await zoo.settle(alice.getChildren('/a/count'))).children).toEqual([]);
});

test.each(['the connection breaks', 'the server is killed'])(
  'adds exactly once if %s at any step while another client also adds',
  async (fault) => {
    const steps = await injectFaultAtEachStep(
      async () => {
        const run = await start();
        await run.zoo.settle(new Counter(run.bob, '/count').add(1));
        return run;
      },
      ({ alice }) => new Counter(alice, '/count').add(1),
      async ({ zoo, bob }) => {
        if (fault === 'the connection breaks') zoo.simulation.network.breakConnections('alice', 'server');
        else {
          zoo.kill();
          await zoo.settle(zoo.restart());
        }
        await zoo.settle(new Counter(bob, '/count').add(1));
      },
      async ({ zoo, bob }, added) => {
        expect([2, 3]).toContain(added);
        await zoo.simulation.runFor(5000);
        expect(await zoo.settle(new Counter(bob, '/count').value())).toBe(3);
        expect(zoo.nodes().filter(({ path }) => path.startsWith('/count/'))).toEqual([]);
      },
    );
    expect(steps).toBeGreaterThan(3);
  },
);

test('an update in a loop takes as long as one write', async () => {
  const { zoo, alice } = await start();
  const counter = new Counter(alice, '/count');
  expect(await zoo.settle(costInWrites(alice, () => counter.add(1)))).toBeLessThan(1.25);
});

test('a later update does not rely on an old read, whose version a new node may have too', async () => {
  const { zoo, alice, bob } = await start();
  const counter = new Counter(alice, '/count');
  await zoo.settle(counter.add(1));
  await zoo.simulation.runFor(100);
  await zoo.settle(bob.delete('/count'));
  await zoo.settle(new Counter(bob, '/count').add(50));
  expect(await zoo.settle(counter.add(1))).toBe(51);
});

test.each(['the connection breaks', 'the server is killed'])(
  'a loop adds exactly once each if %s at any step',
  async (fault) => {
    await injectFaultAtEachStep(
      start,
      async ({ alice }) => {
        const counter = new Counter(alice, '/count');
        for (const delta of [1, 10, 100]) await counter.add(delta);
      },
      async ({ zoo, bob }) => {
        if (fault === 'the connection breaks') zoo.simulation.network.breakConnections('alice', 'server');
        else {
          zoo.kill();
          await zoo.settle(zoo.restart());
        }
        await zoo.settle(new Counter(bob, '/count').add(1000));
      },
      async ({ zoo, bob }) => expect(await zoo.settle(new Counter(bob, '/count').value())).toBe(1111),
    );
  },
);

test('reports the outcome of an update that times out', async () => {
  const { zoo, alice } = await start();
  const counter = new Counter(alice, '/count');
  zoo.simulation.network.partition('alice', 'server');
  const first = counter.add(1, { timeoutMs: 100 });
  const second = counter.add(1, { timeoutMs: 50 });
  const timedOut = { code: ErrorCode.RequestTimeout, operation: 'add', outcome: 'notDone' };
  const rejections = Promise.all([first, second].map((added) => expect(added).rejects.toMatchObject(timedOut)));
  await zoo.settle(rejections);
  zoo.simulation.network.heal();
  expect(await zoo.settle(counter.add(1))).toBe(1);
});

test('rejects out-of-range values and data in another format', async () => {
  const { zoo, alice } = await start();
  const small = new Counter(alice, '/small', { format: 'int32' });
  await zoo.settle(small.add(2 ** 31 - 1));
  await expect(zoo.settle(small.add(1))).rejects.toThrow('cannot set /small to 2147483648: out of range for int32');
  await expect(zoo.settle(new Counter(alice, '/small').value())).rejects.toThrow(
    'the data of /small is not a valid int64 up to 9007199254740991; check the format option',
  );
  await zoo.settle(alice.create('/large', Buffer.from('7fffffffffffffff', 'hex')));
  await expect(zoo.settle(new Counter(alice, '/large').add(1))).rejects.toThrow(
    'the data of /large is not a valid int64',
  );
  await expect(small.add(0.5)).rejects.toThrow('delta must be an integer from -2147483647 to 2147483647, not 0.5');
  expect(() => new Counter(alice, '/a', { format: 'long' as never })).toThrow('format must be int64, int32 or text');
});
