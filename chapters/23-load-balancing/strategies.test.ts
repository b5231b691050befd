import { expect, test } from 'vitest';
import { HashRing } from '#23-load-balancing/hash-ring.js';
import { type Candidate, type StrategyName, strategies } from '#23-load-balancing/strategies.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

const candidate = (id: string, underWay = 0): Candidate => ({ instance: { id } as Candidate['instance'], underWay });

/** Counts how often each candidate is picked. */
function countPicks(name: StrategyName, candidates: readonly Candidate[], times: number): Record<string, number> {
  const strategy = strategies[name](new SeededRandom(7));
  const counts: Record<string, number> = {};
  for (let time = 0; time < times; time++) {
    const { id } = strategy(candidates, `key ${time}`).instance;
    counts[id] = (counts[id] ?? 0) + 1;
  }
  return counts;
}

test('every strategy spreads calls evenly over equal instances', () => {
  const members = ['a', 'b', 'c', 'd'].map((id) => candidate(id));
  for (const name of Object.keys(strategies) as StrategyName[]) {
    const counts = Object.values(countPicks(name, members, 4000));
    expect(counts).toHaveLength(4);
    expect(Math.min(...counts)).toBeGreaterThan(700);
  }
  expect(countPicks('roundRobin', members, 400)).toEqual({ a: 100, b: 100, c: 100, d: 100 });
});

test('leastLoaded picks the least busy instance, and twoChoices never picks the busiest', () => {
  const members = [candidate('a', 5), candidate('b', 1), candidate('c', 3)];
  expect(countPicks('leastLoaded', members, 100)).toEqual({ b: 100 });
  expect(Object.keys(countPicks('twoChoices', members, 100)).sort()).toEqual(['b', 'c']);
  expect(countPicks('twoChoices', members.slice(0, 1), 3)).toEqual({ a: 3 });
});

test('consistent hashing moves only the keys of a member that leaves or joins', () => {
  const keys = Array.from({ length: 10_000 }, (_, index) => `/payout/order-${index}`);
  const members = Array.from({ length: 10 }, (_, index) => `10.0.0.${index}:8080`);
  const ownersOf = (ids: readonly string[]) => {
    const ring = new HashRing(ids);
    return keys.map((key) => ring.find(key));
  };
  const ten = ownersOf(members);
  const nine = ownersOf(members.filter((id) => id !== '10.0.0.3:8080'));
  for (const [index, owner] of ten.entries()) {
    if (owner !== '10.0.0.3:8080') expect(nine[index]).toBe(owner);
  }
  // The mapping does not depend on the order of the members.
  expect(ownersOf([...members].reverse())).toEqual(ten);
});

test("a key returns to its member after that member's cooldown", () => {
  const members = ['a', 'b', 'c', 'd'].map((id) => candidate(id));
  const strategy = strategies.consistentHash();
  const ownersAmong = (available: readonly Candidate[]) =>
    Array.from({ length: 1000 }, (_, key) => strategy(available, `${key}`).instance.id);
  const all = ownersAmong(members);
  const without = ownersAmong(members.slice(1));
  expect(without).not.toContain('a');
  expect(without.filter((id, key) => id !== all[key])).toHaveLength(all.filter((id) => id === 'a').length);
  expect(ownersAmong(members)).toEqual(all);
  // Replace the whole list.
  const others = ['x', 'y'].map((id) => candidate(id));
  expect(new Set(ownersAmong(others))).toEqual(new Set(['x', 'y']));
  expect(ownersAmong(members)).toEqual(all);
});

test('consistent hashing requires a key', () => {
  const strategy = strategies.consistentHash();
  expect(() => strategy([candidate('a')], undefined)).toThrow('requires the key option');
});
