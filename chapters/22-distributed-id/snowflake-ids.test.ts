import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { composeSnowflake, formatSnowflake, IDS_PER_MS, parseSnowflake, tickAt } from '#22-distributed-id/snowflake.js';
import { SnowflakeIds } from '#22-distributed-id/snowflake-ids.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

const PATH = '/payout/ids';
const HOUR_MS = 3_600_000;

async function start({ renewSession = false } = {}) {
  const zoo = new SimulatedServer({ seed: 1 });
  await zoo.settle(zoo.start());
  const machine = zoo.simulation.machine('w1');
  const client = await zoo.settle(zoo.connect('w1', { retryDelayMs: 100, renewSession }));
  return {
    zoo,
    client,
    machine,
    ids: new SnowflakeIds(client, PATH, 'w1'),
    /** How far an ID's timestamp is ahead of the clock. */
    aheadMs: (id: bigint) => parseSnowflake(id).timestamp.getTime() - machine.world.clock.wallMs(),
    leases: () => zoo.nodes().filter(({ path }) => path.startsWith(`${PATH}/workers/`)),
  };
}

describe('a Snowflake ID', () => {
  test('encodes a timestamp, worker ID and counter, and sorts the same as a number and as a string', () => {
    const atMs = Date.UTC(2026, 11, 24, 9, 30);
    const id = composeSnowflake(tickAt(atMs) + 5, 17);
    expect([id, formatSnowflake(id)]).toEqual([261787484160069637n, '03a20e5470011005']);
    expect(parseSnowflake(id)).toEqual({ timestamp: new Date(atMs), worker: 17, count: 5 });
    const inOrder = [0n, 9n, 10n, 255n, id, composeSnowflake(tickAt(atMs + 1), 0), 2n ** 63n - 1n];
    expect(inOrder.map(formatSnowflake).sort()).toEqual(inOrder.map(formatSnowflake));
    expect(BigInt(`0x${formatSnowflake(id)}`)).toBe(id);
    expect(() => parseSnowflake(17 as never)).toThrow('id must be a bigint from 0 to 2^63 - 1');
    expect(() => formatSnowflake(-1n)).toThrow('id must be a bigint');
  });

  test('fits in 63 bits up to the last timestamp, and later times are rejected', () => {
    const lastMs = Date.UTC(2025, 0, 1) + 2 ** 41 - 1;
    expect(composeSnowflake(tickAt(lastMs) + IDS_PER_MS - 1, 1023)).toBe(2n ** 63n - 1n);
    expect(() => tickAt(lastMs + 1)).toThrow('timestamps end at 2094-09-07');
    expect(tickAt(0)).toBe(0);
  });
});

describe('SnowflakeIds', () => {
  test('sends no request after the first ID, and carries a counter overflow into the next millisecond', async () => {
    const { zoo, ids, aheadMs } = await start();
    await zoo.settle(ids.next());
    await zoo.simulation.runFor(5);
    const { eventCount } = zoo.simulation;
    const generated = await Promise.all(Array.from({ length: 2 * IDS_PER_MS }, () => ids.next()));
    expect(zoo.simulation.eventCount).toBe(eventCount);
    expect(generated.map(aheadMs)).toEqual(generated.map((_, index) => Math.floor(index / IDS_PER_MS)));
    expect(generated).toEqual([...new Set(generated)].sort((one, other) => (one < other ? -1 : 1)));
  });

  test('keeps generating IDs without a server until its reservation runs out', async () => {
    const { zoo, ids } = await start();
    await zoo.settle(ids.next());
    zoo.simulation.network.partition('w1', 'server');
    await zoo.simulation.runFor(15_000);
    await ids.next();
    await zoo.simulation.runFor(14_000);
    await ids.next();
    await zoo.simulation.runFor(2000);
    await expect(zoo.settle(ids.next({ timeoutMs: 100 }))).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
    await expect(zoo.settle(ids.next())).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
  });

  test('keeps IDs increasing when the clock is set back slightly', async () => {
    const { zoo, ids, machine, aheadMs } = await start();
    const before = await zoo.settle(ids.next());
    machine.jumpWallClock(-10_000);
    const after = await zoo.settle(ids.next());
    expect(after).toBe(before + 1n);
    expect(aheadMs(after)).toBeGreaterThan(9000);
  });

  test('switches to another worker ID after a clock that was an hour ahead is corrected', async () => {
    const { zoo, ids, machine, aheadMs, leases } = await start();
    const before = await zoo.settle(ids.next());
    machine.jumpWallClock(HOUR_MS);
    const wrong = await zoo.settle(ids.next());
    expect([aheadMs(wrong), wrong > before]).toEqual([0, true]);
    machine.jumpWallClock(-HOUR_MS);
    const right = await zoo.settle(ids.next());
    expect(aheadMs(right)).toBeLessThan(10);
    expect(parseSnowflake(right).worker).not.toBe(parseSnowflake(wrong).worker);
    expect(leases().map(({ path }) => path)).toEqual([`${PATH}/workers/${parseSnowflake(right).worker}`]);
  });
});

describe('a worker ID', () => {
  test('can be reused after release without repeating an ID', async () => {
    const { zoo, client, ids, leases } = await start();
    const first = await zoo.settle(ids.next());
    expect(leases().map(({ data }) => String(data))).toEqual(['w1']);
    await zoo.settle(ids.release());
    await zoo.settle(ids.release());
    expect(leases()).toEqual([]);
    // Occupy all other worker IDs.
    const { worker } = parseSnowflake(first);
    for (let number = 0; number < 1024; number++)
      if (number !== worker) await zoo.settle(client.create(`${PATH}/workers/${number}`));
    const second = await zoo.settle(ids.next());
    expect([parseSnowflake(second).worker, second > first]).toEqual([worker, true]);
  });

  test.each(['suspended', 'lost'] as const)(
    'is released when the session is lost, although a refill waits for the next session (called while %s)',
    async (status) => {
      const { zoo, client, ids, machine, leases } = await start({ renewSession: true });
      await zoo.settle(ids.next());
      zoo.simulation.network.partition('w1', 'server');
      await zoo.settle(client.until(status));
      machine.jumpWallClock(HOUR_MS);
      await expect(zoo.settle(ids.next({ timeoutMs: 1 }))).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
      await zoo.settle(ids.release({ timeoutMs: 60_000 }));
      expect(client.status).toBe('lost');
      // The refill leases a worker ID in the next session, which must not keep it.
      zoo.simulation.network.heal();
      await zoo.simulation.runFor(60_000);
      expect([client.status, leases()]).toEqual(['connected', []]);
      await zoo.settle(ids.next());
      expect(leases()).toHaveLength(1);
    },
  );

  test('is awaited when all are taken', async () => {
    const { zoo, client, ids } = await start();
    await zoo.settle(client.ensurePath(`${PATH}/workers`));
    for (let number = 0; number < 1024; number++) await zoo.settle(client.create(`${PATH}/workers/${number}`));
    await expect(zoo.settle(ids.next({ timeoutMs: 3000 }))).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
    await zoo.settle(client.delete(`${PATH}/workers/700`));
    expect(parseSnowflake(await zoo.settle(ids.next())).worker).toBe(700);
  });

  test('is kept despite timestamps ahead of the clock when no other is free', async () => {
    const { zoo, client, ids, machine, aheadMs } = await start();
    const { worker } = parseSnowflake(await zoo.settle(ids.next()));
    for (let number = 0; number < 1024; number++)
      if (number !== worker) await zoo.settle(client.create(`${PATH}/workers/${number}`));
    machine.jumpWallClock(-HOUR_MS);
    const late = await zoo.settle(ids.next());
    expect(parseSnowflake(late).worker).toBe(worker);
    expect(aheadMs(late)).toBeGreaterThan(HOUR_MS);
  });
});

test('invalid arguments are rejected', async () => {
  const { client, ids } = await start();
  expect(() => new SnowflakeIds(client, 'ids')).toThrow('is not a valid znode path');
  expect(() => new SnowflakeIds(client, PATH, 7 as never)).toThrow('holder must be a string, not 7');
  await expect(ids.next({ timeout: 5 } as never)).rejects.toThrow('unknown option "timeout"');
});
