import { describe, expect, test } from 'vitest';
import { HostProvider } from '#10-client-cnxn/host-provider.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { proves } from '#tests/harness/proves.js';

const addresses = ['a', 'b', 'c'].map((host) => ({ host, port: 2181 }));

function provider(seed = 1): HostProvider {
  return new HostProvider(addresses, new SeededRandom(seed));
}

const nextAttempts = (hosts: HostProvider, count: number) => Array.from({ length: count }, () => hosts.next());
const names = (hosts: HostProvider, count: number) => nextAttempts(hosts, count).map(({ address }) => address.host);
const backoffFlags = (hosts: HostProvider, count: number) =>
  nextAttempts(hosts, count).map(({ startsNewRound }) => startsNewRound);

describe('HostProvider', () => {
  test('returns each server once per round, in the same order', () => {
    const [first, second] = [provider(), provider()];
    const round = names(first, 3);
    expect([...round].sort()).toEqual(['a', 'b', 'c']);
    expect(names(first, 6)).toEqual([...round, ...round]);
    expect(names(second, 3)).toEqual(round);
  });

  test('shuffles the list uniformly', () => {
    const orders = new Map<string, number>();
    for (let seed = 0; seed < 600; seed++) {
      const order = names(provider(seed), 3).join('');
      orders.set(order, (orders.get(order) ?? 0) + 1);
    }
    expect(orders.size).toBe(6);
    for (const count of orders.values()) expect(count).toBeGreaterThan(60);
    proves('CL-17');
  });

  test('requests a backoff after each full round, but not before the first', () => {
    expect(backoffFlags(provider(), 7)).toEqual([false, false, false, true, false, false, true]);
    proves('CL-07');
  });

  test('starts a round at the last successful connection', () => {
    const hosts = provider();
    hosts.next();
    hosts.next();
    hosts.onConnected();
    expect(backoffFlags(hosts, 6)).toEqual([false, false, true, false, false, true]);
  });

  test('with a single server, requests a backoff before every attempt but the first', () => {
    const hosts = new HostProvider([{ host: 'a', port: 1 }], new SeededRandom(1));
    expect(backoffFlags(hosts, 3)).toEqual([false, true, true]);
    expect(hosts.size).toBe(1);
  });
});

describe('updating the server list', () => {
  const list = (text: string) => text.split(' ').map((host) => ({ host, port: 2181 }));

  /** Rebalances evenly spread clients. Returns each server's fraction of the clients, and the fraction that moved. */
  function rebalance(before: string, after: string): { loads: Record<string, number>; moved: number } {
    const count = 6000;
    const clients: Record<string, number> = {};
    let moved = 0;
    for (let seed = 0; seed < count; seed++) {
      const hosts = new HostProvider(list(before), new SeededRandom(seed));
      let server = hosts.next().address;
      hosts.onConnected();
      if (hosts.update(list(after), server)) {
        server = hosts.next().address;
        moved++;
      }
      clients[server.host] = (clients[server.host] ?? 0) + 1;
    }
    const loads = Object.entries(clients).map(([host, number]) => [host, number / count]);
    return { loads: Object.fromEntries(loads), moved: moved / count };
  }

  test.each([
    ['a b c', 'a b c d e', 2 / 5],
    ['a b c d e', 'a b c', 2 / 5],
    ['a b c', 'a b d', 1 / 3],
    ['a b c', 'b c d e', 1 / 2],
    ['a b c d', 'a b e', 1 / 2],
    ['a b c', 'd e', 1],
    ['a b c', 'c b a', 0],
  ])('from %s to %s balances the load with the fewest moves', (before, after, expectedMoves) => {
    const { loads, moved } = rebalance(before, after);
    const hosts = after.split(' ');
    expect(Object.keys(loads).sort()).toEqual([...hosts].sort());
    for (const load of Object.values(loads)) expect(Math.abs(load - 1 / hosts.length)).toBeLessThan(0.03);
    expect(Math.abs(moved - expectedMoves)).toBeLessThan(0.03);
    proves('CL-16');
  });

  test('falls back to round-robin if the rebalancing targets do not respond', () => {
    const hosts = provider();
    hosts.next();
    hosts.onConnected();
    expect(hosts.update(list('d e'), { host: 'a', port: 2181 })).toBe(true);
    expect(names(hosts, 2).sort()).toEqual(['d', 'e']);
    expect(hosts.next().startsNewRound).toBe(true);
    expect(names(hosts, 4).sort()).toEqual(['d', 'd', 'e', 'e']);
  });

  test('handles a second update before the client has moved', () => {
    const hosts = provider();
    hosts.update(list('d e'), { host: 'a', port: 2181 });
    expect(hosts.update(list('e d'), { host: 'a', port: 2181 })).toBe(true);
    expect(names(hosts, 2).sort()).toEqual(['d', 'e']);
  });
});
