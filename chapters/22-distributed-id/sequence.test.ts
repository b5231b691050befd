import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

const PATH = '/payout/orders';

async function start() {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const connect = (name: string) => zoo.settle(zoo.connect(name, { retryDelayMs: 100 }));
  return { zoo, connect, w1: await connect('w1'), w2: await connect('w2') };
}

describe('Sequence', () => {
  test('gives each client distinct numbers', async () => {
    const { zoo, w1, w2 } = await start();
    const [first, second] = [w1, w2].map((client) => new Sequence(client, PATH, { blockSize: 3 })) as [
      Sequence,
      Sequence,
    ];
    const seen: number[] = [];
    for (let turn = 0; turn < 5; turn++)
      for (const sequence of [first, second]) seen.push(await zoo.settle(sequence.next()));
    expect(seen.slice(0, 6)).toEqual([1, 4, 2, 5, 3, 6]);
    expect(new Set(seen).size).toBe(10);
  });

  test('allocates from memory and prefetches, so only the first call waits', async () => {
    const { zoo, w1 } = await start();
    const orders = new Sequence(w1, PATH);
    await zoo.settle(orders.next());
    const { eventCount } = zoo.simulation;
    const seen = await Promise.all(Array.from({ length: 49 }, () => orders.next()));
    expect([seen.at(-1), zoo.simulation.eventCount]).toEqual([50, eventCount]);
    // This call uses up more than half of the block, which starts a prefetch.
    await orders.next();
    await zoo.simulation.runFor(100);
    const others = await Promise.all(Array.from({ length: 149 }, () => orders.next()));
    expect(others.at(-1)).toBe(200);
  });

  test('a call that times out or is aborted does not consume a number', async () => {
    const { zoo, w1 } = await start();
    const orders = new Sequence(w1, PATH, { blockSize: 1 });
    zoo.simulation.network.partition('w1', 'server');
    const controller = new AbortController();
    const timedOut = orders.next({ timeoutMs: 50 });
    const aborted = orders.next({ signal: controller.signal });
    const unlimited = orders.next();
    aborted.catch(() => {});
    await expect(zoo.settle(timedOut)).rejects.toMatchObject({ code: ErrorCode.RequestTimeout, path: PATH });
    controller.abort('enough');
    await expect(aborted).rejects.toMatchObject({ name: 'AbortError', cause: 'enough' });
    await expect(orders.next({ signal: controller.signal })).rejects.toMatchObject({ name: 'AbortError' });
    zoo.simulation.network.heal('w1', 'server');
    expect(await zoo.settle(unlimited)).toBe(1);
  });

  test('uses up its reserved numbers after the session ends, and then fails', async () => {
    const { zoo, w1 } = await start();
    const orders = new Sequence(w1, PATH, { blockSize: 2 });
    await zoo.settle(orders.next());
    await zoo.settle(w1.close());
    expect(await orders.next()).toBe(2);
    await expect(zoo.settle(orders.next())).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
  });

  test('rejects a node with other data, and invalid arguments', async () => {
    const { zoo, w1 } = await start();
    await zoo.settle(w1.create('/payout', 'batch=7'));
    await expect(zoo.settle(new Sequence(w1, '/payout').next())).rejects.toThrow('/payout holds 7 bytes');
    await zoo.settle(w1.setData('/payout', Buffer.alloc(8, 0xff)));
    await expect(zoo.settle(new Sequence(w1, '/payout').next())).rejects.toThrow('not a non-negative 64-bit counter');
    await zoo.settle(w1.setData('/payout', Buffer.from('001fffffffffffff', 'hex')));
    await expect(zoo.settle(new Sequence(w1, '/payout').next())).rejects.toThrow('no IDs left');
    expect(() => new Sequence(w1, 'orders')).toThrow('is not a valid znode path');
    expect(() => new Sequence(w1, PATH, { blockSize: 0 })).toThrow('blockSize must be');
    await expect(new Sequence(w1, PATH).next({ timeout: 5 } as never)).rejects.toThrow('unknown option "timeout"');
  });
});
