import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  effectiveWeight,
  failuresTolerated,
  findGroupConfigError,
  type GroupConfig,
  hasGroupMajority,
  hasGroupQuorum,
  hasMajority,
} from '#14-leader-election/quorums.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { proves } from '#tests/harness/proves.js';

const ids = (...numbers: number[]): Set<ServerId> => new Set(numbers.map((number) => serverId(BigInt(number))));
const oneTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

interface GroupSpec {
  /** The IDs of the participants and of the observers. */
  readonly voters: readonly number[];
  readonly observers?: readonly number[];
  readonly groups: readonly (readonly number[])[];
  readonly weights?: Readonly<Record<number, number>>;
}

function configOf({ voters, observers = [], groups, weights = {} }: GroupSpec): GroupConfig {
  return {
    roles: new Map([
      ...[...ids(...voters)].map((id) => [id, 'participant'] as const),
      ...[...ids(...observers)].map((id) => [id, 'observer'] as const),
    ]),
    groups: new Map(groups.map((group, index) => [BigInt(index + 1), group.map((id) => serverId(BigInt(id)))])),
    weights: new Map(Object.entries(weights).map(([id, weight]) => [serverId(BigInt(id)), weight])),
  };
}

describe('a majority', () => {
  test.each([
    [1, 1],
    [2, 2],
    [3, 2],
    [4, 3],
    [5, 3],
    [6, 4],
    [7, 4],
  ])('of %i voters needs exactly %i', (voters, needed) => {
    const all = ids(...oneTo(voters));
    expect(hasMajority(ids(...oneTo(needed)), all)).toBe(true);
    expect(hasMajority(ids(...oneTo(needed - 1)), all)).toBe(false);
  });

  test('counts voters only', () => {
    expect(hasMajority(ids(1, 8, 9, 10), ids(1, 2, 3))).toBe(false);
    expect(hasMajority(ids(1, 2, 9), ids(1, 2, 3))).toBe(true);
  });
});

describe('groups', () => {
  test('with two groups, a quorum needs more than half of the weight of both', () => {
    const config = configOf({
      voters: [1, 2, 3, 4, 5],
      groups: [
        [1, 2, 3],
        [4, 5],
      ],
      weights: { 1: 2 },
    });
    expect(hasGroupMajority(ids(1, 4, 5), config)).toBe(false); // 2 of 4 is not more than half
    expect(hasGroupMajority(ids(1, 2, 4), config)).toBe(false); // nor is 1 of 2
    expect(hasGroupMajority(ids(1, 2, 4, 5), config)).toBe(true);
  });

  test('with zero weight are ignored', () => {
    const config = configOf({
      voters: oneTo(5),
      groups: [
        [1, 2, 3],
        [4, 5],
      ],
      weights: { 4: 0, 5: 0 },
    });
    expect(hasGroupQuorum(ids(4, 5), [...ids(4, 5)], config)).toBe(false);
    expect(hasGroupMajority(ids(1, 2), config)).toBe(true);
    expect(hasGroupMajority(ids(1, 4, 5), config)).toBe(false);
    proves('EL-19');
  });

  test('observers and unknown servers do not count', () => {
    const config = configOf({ voters: [1, 2, 3], observers: [4], groups: [[1, 2, 3, 4]] });
    expect(hasGroupMajority(ids(1, 4, 9), config)).toBe(false);
    expect(hasGroupMajority(ids(1, 2), config)).toBe(true);
  });

  test('a weight defaults to 1 for a voter and is 0 for a non-voter', () => {
    const config = configOf({ voters: [1, 2], observers: [3], groups: [[1, 2]], weights: { 2: 5 } });
    expect([1, 2, 3, 4].map((id) => effectiveWeight(config, serverId(BigInt(id))))).toEqual([1, 5, 0, 0]);
    proves('EL-19');
  });
});

describe('failures tolerated', () => {
  test.each([
    [1, 0],
    [2, 0],
    [3, 1],
    [4, 1],
    [5, 2],
    [6, 2],
    [7, 3],
  ])('by a majority quorum of %i voters: %i', (voters, tolerated) => {
    expect(failuresTolerated(configOf({ voters: oneTo(voters), groups: [oneTo(voters)] }))).toBe(tolerated);
  });

  test.each<[string, GroupSpec, number]>([
    [
      'three groups of three',
      {
        voters: oneTo(9),
        groups: [
          [1, 2, 3],
          [4, 5, 6],
          [7, 8, 9],
        ],
      },
      3,
    ],
    [
      'two groups of three',
      {
        voters: oneTo(6),
        groups: [
          [1, 2, 3],
          [4, 5, 6],
        ],
      },
      1,
    ],
    ['one server with most of the weight', { voters: oneTo(3), groups: [[1, 2, 3]], weights: { 1: 3 } }, 0],
    [
      'one group with zero weight',
      {
        voters: oneTo(5),
        groups: [
          [1, 2, 3],
          [4, 5],
        ],
        weights: { 4: 0, 5: 0 },
      },
      1,
    ],
  ])('%s', (_, spec, tolerated) => {
    expect(failuresTolerated(configOf(spec))).toBe(tolerated);
  });

  test('is one less than the fewest failures that leave no quorum', async () => {
    await fc.assert(
      fc.property(anyGroups, (config) => {
        const servers = [...config.roles.keys()];
        let fewest = servers.length;
        for (let bits = 0; bits < 1 << servers.length; bits++) {
          const survivors = servers.filter((_, index) => !(bits & (1 << index)));
          if (!hasGroupMajority(new Set(survivors), config))
            fewest = Math.min(fewest, servers.length - survivors.length);
        }
        expect(failuresTolerated(config)).toBe(fewest - 1);
      }),
    );
  });
});

describe('invalid groups and weights', () => {
  test.each<[GroupSpec, string]>([
    [{ voters: [1, 2], groups: [[1]] }, 'server.2 is in no group'],
    [{ voters: [1, 2], groups: [[1, 2], [2]] }, 'group.2 contains server 2, which is already in group.1'],
    [{ voters: [1], groups: [[1, 1]] }, 'group.1 contains server 1, which is already in group.1'],
    [{ voters: [1], groups: [[1, 7]] }, 'group.1 contains server 7, but there is no server.7'],
    [{ voters: [1], groups: [[1]], weights: { 7: 1 } }, 'weight.7 is set, but there is no server.7'],
    [{ voters: [1], groups: [[1]], weights: { 1: -1 } }, 'weight.1 is -1, but a weight must not be negative'],
    [
      { voters: [1], observers: [2], groups: [[1]], weights: { 2: 1 } },
      'weight.2 is 1, but server.2 is an observer, whose vote does not count',
    ],
    [
      { voters: [1, 2], groups: [[1, 2]], weights: { 1: 0, 2: 0 } },
      'weight.1 is 0, like all other weights, so no quorum is possible',
    ],
  ])('%j', (spec, expected) => {
    const error = findGroupConfigError(configOf(spec));
    expect(`${error?.key} ${error?.problem}`).toBe(expected);
    proves('EL-19');
  });

  test('valid edge cases are accepted', () => {
    expect(findGroupConfigError(configOf({ voters: [1, 2], groups: [[1], [2]], weights: { 1: 0 } }))).toBeNull();
    expect(
      findGroupConfigError(configOf({ voters: [1], observers: [2], groups: [[1, 2]], weights: { 2: 0 } })),
    ).toBeNull();
    expect(findGroupConfigError(configOf({ voters: [1], observers: [2], groups: [[1]] }))).toBeNull();
  });
});

/** Valid configurations of up to nine servers in up to four groups, with weights from 0 to 3. */
const anyGroups: fc.Arbitrary<GroupConfig> = fc
  .array(fc.record({ group: fc.integer({ min: 0, max: 3 }), weight: fc.integer({ min: 0, max: 3 }) }), {
    minLength: 1,
    maxLength: 9,
  })
  .map((servers) => {
    const groups = new Map<number, number[]>();
    servers.forEach(({ group }, index) => {
      groups.set(group, [...(groups.get(group) ?? []), index + 1]);
    });
    return configOf({
      voters: oneTo(servers.length),
      groups: [...groups.values()],
      weights: Object.fromEntries(servers.map(({ weight }, index) => [index + 1, weight])),
    });
  })
  .filter((config) => findGroupConfigError(config) === null);

const subsetOf = (config: GroupConfig): fc.Arbitrary<Set<ServerId>> =>
  fc.subarray([...config.roles.keys()]).map((chosen) => new Set(chosen));

describe('quorum properties', () => {
  test('any two majorities share a voter', async () => {
    const sets = fc.tuple(fc.integer({ min: 1, max: 9 }), fc.nat(511), fc.nat(511));
    await fc.assert(
      fc.property(sets, ([size, one, other]) => {
        const chosen = (bits: number) => ids(...oneTo(9).filter((id) => bits & (1 << (id - 1))));
        const voters = ids(...oneTo(size));
        const [a, b] = [chosen(one), chosen(other)];
        fc.pre(hasMajority(a, voters) && hasMajority(b, voters));
        expect([...a].some((id) => b.has(id) && voters.has(id))).toBe(true);
      }),
    );
  });

  test('any two hierarchical quorums share a server with nonzero weight', async () => {
    const cases = anyGroups.chain((config) => fc.tuple(fc.constant(config), subsetOf(config), subsetOf(config)));
    await fc.assert(
      fc.property(cases, ([config, a, b]) => {
        fc.pre(hasGroupMajority(a, config) && hasGroupMajority(b, config));
        expect([...a].some((id) => b.has(id) && effectiveWeight(config, id) > 0)).toBe(true);
      }),
      { numRuns: 500 },
    );
  });

  test('the full ensemble is a quorum, and so is any superset of a quorum', async () => {
    const cases = anyGroups.chain((config) => fc.tuple(fc.constant(config), subsetOf(config), subsetOf(config)));
    await fc.assert(
      fc.property(cases, ([config, a, b]) => {
        expect(hasGroupMajority(new Set(config.roles.keys()), config)).toBe(true);
        if (hasGroupMajority(a, config)) expect(hasGroupMajority(new Set([...a, ...b]), config)).toBe(true);
      }),
    );
  });

  test("the result matches Apache's integer arithmetic", async () => {
    const cases = anyGroups.chain((config) => fc.tuple(fc.constant(config), subsetOf(config)));
    await fc.assert(
      fc.property(cases, ([config, set]) => {
        const sum = (group: Iterable<ServerId>) =>
          [...group].reduce((total, id) => total + effectiveWeight(config, id), 0);
        const groups = [...config.groups.values()];
        const weightedCount = groups.filter((group) => sum(group) > 0).length;
        const wonCount = groups.filter((group) => {
          const agreed = group.filter((id) => set.has(id));
          return agreed.length > 0 && sum(agreed) > Math.trunc(sum(group) / 2);
        }).length;
        expect(hasGroupMajority(set, config)).toBe(wonCount > Math.trunc(weightedCount / 2));
        proves('EL-19');
      }),
    );
  });
});
