/** A simulated ensemble behind a proxy that accepts every connection, whether or not the server behind it is listening. */
import { describe, expect, test } from 'vitest';
import type { Connection } from '#00-introduction/world.js';
import {
  ELECTION_PORT,
  QUORUM_PORT,
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#tests/harness/proves.js';

const INIT_LIMIT_MS = 20_000;
const SYNC_LIMIT_MS = 10_000;
const MASTER_PORT = 2191;

type Behavior = (connection: Connection, when: 'accepted' | 'data') => void;

const DROPS: Record<string, Behavior> = {
  'closes at once': (connection) => connection.end(),
  'resets at once': (connection) => connection.destroy(),
  'closes after the first packet': (connection, when) => when === 'data' && connection.end(),
  'resets after the first packet': (connection, when) => when === 'data' && connection.destroy(),
};
const staysSilent: Behavior = () => {};

/**
 * Sends the first connections of each server to each address with this port to the proxy instead.
 * @returns the times at which the proxy accepted them
 */
async function intercept(zoo: SimulatedEnsemble, port: number, count: number, behave: Behavior): Promise<number[]> {
  const acceptedMs: number[] = [];
  const accept = (connection: Connection): void => {
    acceptedMs.push(zoo.simulation.nowMs);
    connection.setHandler({ data: () => behave(connection, 'data'), closed: () => {} });
    behave(connection, 'accepted');
  };
  await zoo.settle(zoo.simulation.machine('proxy').world.network.listen({ host: '', port }, accept));
  for (const { machine } of zoo.members) {
    const { network } = machine.world;
    const connect = network.connect.bind(network);
    const attempts = new Map<string, number>();
    network.connect = (address, handler) => {
      if (address.port !== port) return connect(address, handler);
      const attempt = attempts.get(address.host) ?? 0;
      attempts.set(address.host, attempt + 1);
      return connect(attempt < count ? { host: 'proxy', port } : address, handler);
    };
  }
  return acceptedMs;
}

const ensemble = (options: Partial<SimulatedEnsembleOptions> = {}): SimulatedEnsemble =>
  new SimulatedEnsemble({ seed: 1, observers: 1, ...options });

/** @returns the simulated time at which every server serves clients */
async function startUntilServing(zoo: SimulatedEnsemble): Promise<number> {
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runUntil(() => zoo.members.every(({ peer }) => peer?.report.isServing));
  return zoo.simulation.nowMs;
}

const warningsOf = (zoo: SimulatedEnsemble): string[] =>
  zoo.members.flatMap(({ machine }) => machine.logEntries.map(({ message }) => message)).filter(endsRole);

const endsRole = (message: string): boolean => /^stopped (leading|following|observing):/.test(message);

describe.each(Object.entries(DROPS))('behind a proxy that %s', (_, behave) => {
  test('followers and observers retry, and need no second election', async () => {
    proves('ZB-16');
    const zoo = ensemble();
    const acceptedMs = await intercept(zoo, QUORUM_PORT, 3, behave);
    expect(await startUntilServing(zoo)).toBeLessThan(2000);
    expect([acceptedMs.length, warningsOf(zoo)]).toEqual([9, []]);
  });

  test('an observer retries the observer master port', async () => {
    const zoo = ensemble({ peer: { observerMasterPort: MASTER_PORT } });
    await intercept(zoo, MASTER_PORT, 2, behave);
    expect(await startUntilServing(zoo)).toBeLessThan(2000);
    expect(warningsOf(zoo)).toEqual([]);
  });

  test('a follower returns to the election after eight attempts', async () => {
    const zoo = ensemble({ participants: 2, observers: 0 });
    const acceptedMs = await intercept(zoo, QUORUM_PORT, Number.POSITIVE_INFINITY, behave);
    await zoo.settle(zoo.startAll());
    await zoo.simulation.runUntil(() => warningsOf(zoo).length > 0);
    expect([acceptedMs.length, warningsOf(zoo)]).toEqual([
      8,
      [expect.stringContaining('cannot be reached at zoo2:2888')],
    ]);
  });
});

describe('behind a proxy that stays silent', () => {
  test('a follower returns to the election after connectToLearnerMasterLimit', async () => {
    const zoo = ensemble({ participants: 2, observers: 0, peer: { connectToLearnerMasterLimitTicks: 2 } });
    const acceptedMs = await intercept(zoo, QUORUM_PORT, Number.POSITIVE_INFINITY, staysSilent);
    await zoo.settle(zoo.startAll());
    await zoo.simulation.runUntil(() => warningsOf(zoo).length > 0);
    expect(zoo.simulation.nowMs - (acceptedMs[0] as number)).toBeCloseTo(4000, -2);
    proves('CF-38');
  });

  test('learners reconnect before the leader reaches initLimit', async () => {
    const zoo = ensemble();
    await intercept(zoo, QUORUM_PORT, 1, staysSilent);
    expect(await startUntilServing(zoo)).toBeLessThan(SYNC_LIMIT_MS + 2000);
    expect(warningsOf(zoo)).toEqual([]);
  });

  test.each([1, 3, 5])('a follower keeps trying for exactly initLimit (syncLimit=%i)', async (syncLimitTicks) => {
    const zoo = ensemble({ participants: 2, observers: 0, peer: { syncLimitTicks } });
    const acceptedMs = await intercept(zoo, QUORUM_PORT, Number.POSITIVE_INFINITY, staysSilent);
    await zoo.settle(zoo.startAll());
    await zoo.simulation.runUntil(() => warningsOf(zoo).some((line) => line.startsWith('stopped following')));
    expect(Math.abs(zoo.simulation.nowMs - (acceptedMs[0] as number) - INIT_LIMIT_MS)).toBeLessThan(100);
  });

  test('an election replaces the connections on which nothing arrives', async () => {
    proves('ED-12');
    const zoo = ensemble();
    await zoo.settle(Promise.all([zoo.member(1).start(), zoo.member(2).start()]));
    await zoo.untilAgreed();
    // Server 3 has the larger id, so it keeps the connections that it opens, and the others have no reason to open any.
    await intercept(zoo, ELECTION_PORT, 1, staysSilent);
    await zoo.settle(zoo.member(3).start());
    await zoo.simulation.runFor(6000);
    expect(zoo.member(3).state).toBe('following');
  });
});

test('a server whose connections were refused for minutes rejoins within seconds', async () => {
  proves('ED-12');
  const zoo = ensemble({ observers: 0 });
  await zoo.settle(Promise.all([zoo.member(1).start(), zoo.member(2).start()]));
  await zoo.untilAgreed();
  const { network } = zoo.member(3).machine.world;
  const connect = network.connect.bind(network);
  network.connect = ({ host }, handler) => connect({ host, port: 1 }, handler);
  await zoo.settle(zoo.member(3).start());
  await zoo.simulation.runFor(120_000);
  network.connect = connect;
  await zoo.simulation.runFor(6000);
  expect(zoo.member(3).state).toBe('following');
});
