import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

const PATH = '/locks/orders';

async function start() {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const connect = async (name: string) => {
    const client = await zoo.settle(zoo.connect(name, { retryDelayMs: 100 }));
    return { client, mutex: new Mutex(client, PATH, name) };
  };
  return {
    zoo,
    connect,
    alice: await connect('alice'),
    bob: await connect('bob'),
    /** The contenders in queue order. */
    contenders: () =>
      zoo
        .nodes()
        .filter(({ path }) => path.startsWith(`${PATH}/`))
        .sort((a, b) => Number(a.stat.czxid - b.stat.czxid))
        .map(({ data }) => String(data)),
  };
}

/** Appends `name` to the list once the lock is acquired. */
function recordAcquisition(name: string, seen: string[], lock: Promise<HeldLock>): Promise<HeldLock> {
  return lock.then((held) => {
    seen.push(name);
    return held;
  });
}

describe('Mutex', () => {
  test('grants the lock in FIFO order with increasing tokens', async () => {
    const { zoo, alice, bob, connect, contenders } = await start();
    const carol = await connect('carol');
    const seen: string[] = [];
    const first = await zoo.settle(recordAcquisition('alice', seen, alice.mutex.acquire()));
    const second = recordAcquisition('bob', seen, bob.mutex.acquire());
    await zoo.simulation.runFor(100);
    const third = recordAcquisition('carol', seen, carol.mutex.acquire());
    await zoo.simulation.runFor(100);
    expect([seen, contenders()]).toEqual([['alice'], ['alice', 'bob', 'carol']]);
    await zoo.settle(first.release());
    const [held] = [await zoo.settle(second)];
    await zoo.simulation.runFor(100);
    expect([seen, contenders()]).toEqual([
      ['alice', 'bob'],
      ['bob', 'carol'],
    ]);
    expect(held.token).toBeGreaterThan(first.token);
    await zoo.settle(held.release());
    expect((await zoo.settle(third)).token).toBeGreaterThan(held.token);
  });

  test('a waiter sets the watch on its own node once, and still notices the deletion as a holder', async () => {
    const { zoo, alice, bob } = await start();
    const first = await zoo.settle(alice.mutex.acquire());
    const exists = vi.spyOn(bob.client, 'exists');
    const second = bob.mutex.acquire();
    await zoo.simulation.runFor(100);
    await zoo.settle(first.release());
    const { path, signal } = await zoo.settle(second);
    expect([exists.mock.calls.length, signal.aborted]).toEqual([1, false]);
    await zoo.settle(alice.client.delete(path));
    await zoo.simulation.runFor(100);
    expect(signal.aborted).toBe(true);
  });

  test('wakes only the next waiter on release', async () => {
    const { zoo, alice, connect } = await start();
    const lock = await zoo.settle(alice.mutex.acquire());
    const listings: string[] = [];
    for (const name of ['bob', 'carol', 'dave', 'erin']) {
      const { client, mutex } = await connect(name);
      const getChildren = vi.spyOn(client, 'getChildren');
      onTestFinished(() => getChildren.mockRestore());
      void mutex.acquire();
      await zoo.simulation.runFor(100);
      getChildren.mockImplementation((path, options) => {
        listings.push(name);
        return Object.getPrototypeOf(client).getChildren.call(client, path, options);
      });
    }
    await zoo.settle(lock.release());
    await zoo.simulation.runFor(1000);
    expect(listings).toEqual(['bob']);
  });

  test('removes a waiter from the queue when it times out or is aborted', async () => {
    const { zoo, alice, bob, connect, contenders } = await start();
    const carol = await connect('carol');
    const lock = await zoo.settle(alice.mutex.acquire());
    const controller = new AbortController();
    const waiting = bob.mutex.acquire({ timeoutMs: 500 });
    await zoo.simulation.runFor(100);
    const next = carol.mutex.acquire();
    const aborted = bob.mutex.acquire({ signal: controller.signal });
    aborted.catch(() => {});
    await expect(zoo.settle(waiting)).rejects.toMatchObject({ code: ErrorCode.RequestTimeout, operation: 'acquire' });
    controller.abort('enough');
    await expect(zoo.settle(aborted)).rejects.toMatchObject({ name: 'AbortError', cause: 'enough' });
    await zoo.simulation.runFor(100);
    expect(contenders()).toEqual(['alice', 'carol']);
    await zoo.settle(lock.release());
    await zoo.settle(next);
  });

  test('is reentrant, and is released with the last handle', async () => {
    const { zoo, alice, bob, contenders } = await start();
    const outer = await zoo.settle(alice.mutex.acquire({ within: undefined }));
    const inner = await zoo.settle(alice.mutex.acquire({ within: outer }));
    expect([inner.token, contenders()]).toEqual([outer.token, ['alice']]);
    await zoo.settle(outer.release());
    await zoo.settle(outer.release());
    expect([inner.signal.aborted, contenders()]).toEqual([false, ['alice']]);
    await zoo.settle(inner.release());
    expect([inner.signal.aborted, contenders()]).toEqual([true, []]);
    const reacquired = await zoo.settle(alice.mutex.acquire({ within: outer }));
    expect(reacquired.token).toBeGreaterThan(outer.token);
    const other = new Mutex(bob.client, '/locks/others');
    await expect(other.acquire({ within: reacquired })).rejects.toThrow(
      'the within option must be a lock held on /locks/others',
    );
  });

  test('can be released while its client is closing', async () => {
    const { zoo, alice, contenders } = await start();
    const lock = await zoo.settle(alice.mutex.acquire());
    await zoo.settle(Promise.all([alice.client.close(), lock.release()]));
    expect(contenders()).toEqual([]);
  });

  test('rejects invalid arguments', async () => {
    const { alice } = await start();
    expect(() => new Mutex(alice.client, 'orders')).toThrow('is not a valid znode path');
    expect(() => new Mutex(alice.client, PATH, 7 as never)).toThrow('holder must be a string, not 7');
    await expect(alice.mutex.acquire({ timeout: 5 } as never)).rejects.toThrow('unknown option "timeout"');
  });
});

describe('HeldLock.signal', () => {
  test('is aborted on connection loss, after which reentrant acquisition fails', async () => {
    const { zoo, alice, contenders } = await start();
    const lock = await zoo.settle(alice.mutex.acquire());
    zoo.simulation.network.breakConnections('alice', 'server');
    await zoo.simulation.runUntil(() => lock.signal.aborted);
    expect(lock.signal.reason).toMatchObject({ code: ErrorCode.ConnectionLoss, path: lock.path });
    await expect(alice.mutex.acquire({ within: lock })).rejects.toBe(lock.signal.reason);
    await zoo.settle(lock.release());
    expect(contenders()).toEqual([]);
  });

  test('is already aborted when it is first read after a long process pause', async () => {
    const { zoo, alice } = await start();
    const lock = await zoo.settle(alice.mutex.acquire());
    zoo.simulation.machine('alice').freeze(60_000);
    const seen = new Promise<boolean>((resolve) => {
      alice.client.world.clock.schedule(1, () => resolve(lock.signal.aborted));
    });
    expect(await zoo.settle(seen)).toBe(true);
  });

  test('is aborted when another client deletes the node', async () => {
    const { zoo, alice, bob } = await start();
    const lock = await zoo.settle(alice.mutex.acquire());
    await zoo.settle(bob.client.delete(lock.path));
    await zoo.simulation.runUntil(() => lock.signal.aborted);
    expect(lock.signal.reason).toMatchObject({ code: ErrorCode.NoNode });
    await zoo.settle(lock.release());
  });

  test.each([0, 100])(
    'is aborted when another client writes to the node and deletes it %i ms later',
    async (laterMs) => {
      const { zoo, alice, bob } = await start();
      const lock = await zoo.settle(alice.mutex.acquire());
      const revoked = bob.client.setData(lock.path, '__REVOKE__');
      await zoo.simulation.runFor(laterMs);
      expect(lock.signal.aborted).toBe(false);
      await zoo.settle(Promise.all([revoked, bob.client.delete(lock.path)]));
      await zoo.simulation.runFor(100);
      expect(lock.signal.reason).toMatchObject({ code: ErrorCode.NoNode });
    },
  );

  test('is not aborted by a connection loss that happened while waiting', async () => {
    const { zoo, alice, bob, contenders } = await start();
    const lock = await zoo.settle(alice.mutex.acquire());
    const waiting = bob.mutex.acquire();
    await zoo.simulation.runFor(100);
    zoo.simulation.network.breakConnections('bob', 'server');
    await zoo.simulation.runFor(1000);
    expect(contenders()).toEqual(['alice', 'bob']);
    const { length } = zoo.transcript.entries;
    await zoo.simulation.runFor(1000);
    expect(zoo.transcript.text(zoo.transcript.entries.slice(length))).toBe('');
    await zoo.settle(lock.release());
    expect((await zoo.settle(waiting)).signal.aborted).toBe(false);
  });

  test('is not aborted for a waiter that rejoined the queue after its node was deleted', async () => {
    const { zoo, alice, bob, connect, contenders } = await start();
    const carol = await connect('carol');
    const lock = await zoo.settle(alice.mutex.acquire());
    const waiting = bob.mutex.acquire();
    await zoo.simulation.runFor(100);
    const third = carol.mutex.acquire();
    await zoo.simulation.runFor(100);
    await zoo.settle(alice.client.delete(zoo.nodes().find(({ data }) => String(data) === 'bob')?.path ?? ''));
    await zoo.simulation.runFor(100);
    expect(contenders()).toEqual(['alice', 'carol', 'bob']);
    await zoo.settle(lock.release());
    await zoo.settle(third.then((held) => held.release()));
    expect((await zoo.settle(waiting)).signal.aborted).toBe(false);
  });

  test("is aborted when the client is closed, and that client's waiters are rejected", async () => {
    const { zoo, alice, bob } = await start();
    const lock = await zoo.settle(alice.mutex.acquire());
    const second = alice.mutex.acquire();
    const third = bob.mutex.acquire();
    second.catch(() => {});
    await zoo.simulation.runFor(100);
    await zoo.settle(alice.client.close());
    await expect(zoo.settle(second)).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
    expect(lock.signal.aborted).toBe(true);
    await zoo.settle(lock.release());
    await zoo.settle(third);
  });
});
