import { expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { DoubleBarrier, type Participation } from '#21-distributed-lock/double-barrier.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

async function start() {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const connect = (names: readonly string[]) => zoo.settle(Promise.all(names.map((name) => zoo.connect(name))));
  return { zoo, connect };
}

const barrierOf = (client: ZooKeeper | undefined): DoubleBarrier =>
  new DoubleBarrier(client as ZooKeeper, '/a/step', 3);

test('in every round, no member starts before all have entered or finishes before all are leaving', async () => {
  const { zoo, connect } = await start();
  const names = ['alice', 'bob', 'carol'];
  const barriers = (await connect(names)).map(barrierOf);
  const leftovers: string[] = [];
  for (const round of [1, 2, 3]) {
    const inside: Participation[] = [];
    for (const [index, barrier] of barriers.entries()) {
      expect(inside).toEqual([]);
      void barrier.enter().then((participation) => (inside[index] = participation));
      await zoo.simulation.runFor(1000);
    }
    expect(inside.filter(Boolean)).toHaveLength(3);
    const left: number[] = [];
    for (const [index, participation] of inside.entries()) {
      expect(left).toEqual([]);
      expect(participation.signal.aborted).toBe(false);
      void participation.leave().then(() => left.push(index));
      await zoo.simulation.runFor(1000);
    }
    expect(left).toHaveLength(3);
    leftovers.push(`${round}: ${zoo.nodes().filter(({ path }) => path.startsWith('/a/step/')).length}`);
  }
  expect(leftovers).toEqual(['1: 0', '2: 0', '3: 0']);
});

test('lets a fast member enter the next round without blocking the current one', async () => {
  const { zoo, connect } = await start();
  const rounds = [0, 0, 0];
  const work = (await connect(['alice', 'bob', 'carol'])).map(async (client, index) => {
    for (let round = 0; round < 20; round++) {
      const together = await barrierOf(client).enter();
      expect(rounds).toEqual(expect.arrayContaining([round]));
      expect(Math.min(...rounds)).toBe(round);
      await together.leave();
      rounds[index] = round + 1;
    }
  });
  await zoo.settle(Promise.all(work));
});

test('does not count members that terminated without leaving', async () => {
  const { zoo, connect } = await start();
  const first = await connect(['alice', 'bob', 'carol']);
  await zoo.settle(Promise.all(first.map((client) => barrierOf(client).enter())));
  for (const client of first) await zoo.settle(client.close());
  expect(zoo.nodes().map(({ path }) => path)).toContain('/a/step/ready');
  const next = await connect(['dave', 'eve', 'frank']);
  const enterTimeout = { code: ErrorCode.RequestTimeout, operation: 'enter' };
  await expect(zoo.settle(barrierOf(next[0]).enter({ timeoutMs: 1000 }))).rejects.toMatchObject(enterTimeout);
  const together = await zoo.settle(Promise.all(next.map((client) => barrierOf(client).enter())));
  await zoo.settle(next[0]?.close() ?? Promise.reject());
  await zoo.simulation.runUntil(() => together[0]?.signal.aborted === true);
  const leaveTimeout = { code: ErrorCode.RequestTimeout, operation: 'leave' };
  await expect(zoo.settle(together[1]?.leave({ timeoutMs: 1000 }) ?? Promise.reject())).rejects.toMatchObject(
    leaveTimeout,
  );
  await zoo.settle(Promise.all(together.slice(1).map((participation) => participation.leave())));
});

test('rejects invalid arguments', async () => {
  const { connect } = await start();
  const [client] = (await connect(['alice'])) as [ZooKeeper];
  expect(() => new DoubleBarrier(client, '/a', 0)).toThrow('count must be an integer from 1');
  await expect(barrierOf(client).enter({ timeout: 1 } as never)).rejects.toThrow('unknown option "timeout"');
});
