import { expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { Semaphore } from '#21-distributed-lock/semaphore.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

test('grants at most `count` leases at a time, in FIFO order', async () => {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const holders: string[] = [];
  const acquisitions = [];
  for (const name of ['alice', 'bob', 'carol', 'dave']) {
    const semaphore = new Semaphore(await zoo.settle(zoo.connect(name)), '/printers', 2, name);
    const lease = semaphore.acquire();
    acquisitions.push(lease);
    void lease.then(() => holders.push(name));
    await zoo.simulation.runFor(100);
  }
  expect(holders).toEqual(['alice', 'bob']);
  const late = new Semaphore(await zoo.settle(zoo.connect('erin')), '/printers', 2);
  await expect(zoo.settle(late.acquire({ timeoutMs: 500 }))).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
  // Release the second lease, to show that any free lease will do.
  await zoo.settle(acquisitions[1]?.then((lease) => lease.release()) ?? Promise.reject());
  await zoo.simulation.runFor(100);
  expect(holders).toEqual(['alice', 'bob', 'carol']);
  zoo.simulation.machine('alice').kill();
  await zoo.settle(acquisitions[3] ?? Promise.reject());
  expect(holders).toEqual(['alice', 'bob', 'carol', 'dave']);
  await zoo.simulation.runFor(100);
  const inUse = zoo.nodes().filter(({ path }) => /^\/printers\/\w+\/./.test(path));
  expect(inUse.map(({ data }) => String(data)).sort()).toEqual(['carol', 'dave']);
});

test('rejects invalid arguments', async () => {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const client = await zoo.settle(zoo.connect('alice'));
  expect(() => new Semaphore(client, '/printers', 0)).toThrow('count must be an integer from 1');
  expect(() => new Semaphore(client, 'printers', 1)).toThrow('is not a valid znode path');
  await expect(new Semaphore(client, '/printers', 1).acquire({ timeout: 1 } as never)).rejects.toThrow(
    'unknown option',
  );
});
