import { expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { HeldLock } from '#21-distributed-lock/held-lock.js';
import { ReadWriteLock } from '#21-distributed-lock/read-write-lock.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

async function start() {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice'));
  return { zoo, lock: new ReadWriteLock(client, '/locks/catalogue', 'alice') };
}

test('admits many readers or one writer, in FIFO order', async () => {
  const { zoo, lock } = await start();
  const holders: string[] = [];
  const request = async (name: string, mode: 'read' | 'write'): Promise<() => Promise<void>> => {
    const acquisition = lock[mode]().then((held) => {
      holders.push(name);
      return held;
    });
    await zoo.simulation.runFor(100);
    return () =>
      zoo.settle(acquisition.then((held: HeldLock) => held.release())).then(() => zoo.simulation.runFor(100));
  };
  const releases = [
    await request('reader 1', 'read'),
    await request('reader 2', 'read'),
    await request('writer 1', 'write'),
    await request('reader 3', 'read'),
    await request('reader 4', 'read'),
    await request('writer 2', 'write'),
  ];
  const seen = [holders.splice(0)];
  for (const release of releases) {
    await release();
    seen.push(holders.splice(0));
  }
  expect(seen).toEqual([['reader 1', 'reader 2'], [], ['writer 1'], ['reader 3', 'reader 4'], [], ['writer 2'], []]);
});

test('is reentrant, and a write lock can be downgraded but a read lock not upgraded', async () => {
  const { zoo, lock } = await start();
  const writing = await zoo.settle(lock.write());
  const holders: string[] = [];
  const others = [lock.write().then(() => holders.push('writer')), lock.read().then(() => holders.push('reader'))];
  await zoo.simulation.runFor(1000);
  const again = await zoo.settle(lock.write({ within: writing }));
  const reading = await zoo.settle(lock.read({ within: again }));
  const readingAgain = await zoo.settle(lock.read({ within: reading }));
  await zoo.settle(writing.release());
  await zoo.settle(again.release());
  await zoo.simulation.runFor(1000);
  expect([holders, reading.signal.aborted, writing.signal.aborted]).toEqual([[], false, true]);
  await expect(lock.write({ within: reading })).rejects.toThrow(
    'cannot upgrade a read lock: release it before acquiring the write lock',
  );
  await zoo.settle(reading.release());
  await zoo.simulation.runFor(1000);
  expect(holders).toEqual([]);
  await zoo.settle(readingAgain.release());
  await zoo.settle(others[0] ?? Promise.reject());
  expect(holders).toEqual(['writer']);
});

test('gives the next writer a higher token than a downgraded lock', async () => {
  const { zoo, lock } = await start();
  const writing = await zoo.settle(lock.write());
  const next = lock.write();
  await zoo.simulation.runFor(1000);
  const reading = await zoo.settle(lock.read({ within: writing }));
  await zoo.settle(Promise.all([writing.release(), reading.release()]));
  expect((await zoo.settle(next)).token).toBeGreaterThan(reading.token);
});

test('admits waiting readers when the writer downgrades', async () => {
  const { zoo, lock } = await start();
  const writing = await zoo.settle(lock.write());
  const other = lock.read();
  await zoo.settle(lock.read({ within: writing }));
  await zoo.settle(writing.release());
  await zoo.settle(other);
  await expect(lock.read({ within: {} as never })).rejects.toThrow(
    'the within option must be a lock held on /locks/catalogue',
  );
});

test('times out, and rejects unknown options', async () => {
  const { zoo, lock } = await start();
  await zoo.settle(lock.write());
  const timedOut = { code: ErrorCode.RequestTimeout };
  await expect(zoo.settle(lock.read({ timeoutMs: 100 }))).rejects.toMatchObject({ ...timedOut, operation: 'read' });
  await expect(zoo.settle(lock.write({ timeoutMs: 100 }))).rejects.toMatchObject({ ...timedOut, operation: 'write' });
  await expect(lock.read({ timeout: 1 } as never)).rejects.toThrow('unknown option "timeout"');
  await expect(lock.write({ timeout: 1 } as never)).rejects.toThrow('unknown option "timeout"');
});
