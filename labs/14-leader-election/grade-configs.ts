/** Random group configurations for the differential check of lab 14. */
import type { GroupConfig } from '#14-leader-election/quorums.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import { oneOf } from '../runner/checks/comparison.js';
import { withDisplayName } from '../runner/report/format-value.js';

export interface Server {
  readonly id: ServerId;
  /** An unknown server has no server line, but may still have a group or a weight, or agree. */
  readonly role: 'participant' | 'observer' | 'unknown';
  readonly groups: readonly bigint[];
  /** Null if no weight is configured. */
  readonly weight: number | null;
  readonly hasAgreed: boolean;
}

const MAX_SERVERS = 10;
const MAX_GROUPS = 5;
/** Zero is falsy, 9 and 10 sort differently as text, and the last two are the same as a `number`. */
const UNUSUAL_IDS = [0n, 1n, 2n, 3n, 5n, 9n, 10n, 11n, 2n ** 53n, 2n ** 53n + 1n];
const WEIGHT_SETS: readonly (readonly (number | null)[])[] = [
  [null],
  [null, null, 0, 0, 1, 2, 3],
  [null, null, 0, 0, 1, 2, 3],
  [null, 0, 2, 3, 9, 10, 12, 100],
  [null, 1_999_999_999, 2_000_000_000],
];

/** Half of the configurations count from 1. The others have unusual IDs in random order. */
function randomIds(random: SeededRandom, count: number, isUnusual: boolean): bigint[] {
  const pool = [...UNUSUAL_IDS];
  return Array.from({ length: count }, (_, index) =>
    isUnusual ? (pool.splice(random.integer(pool.length), 1)[0] as bigint) : BigInt(index + 1),
  );
}

/** The servers of a valid configuration. */
export function randomServers(random: SeededRandom): Server[] {
  const isUnusual = random.withProbability(1 / 2);
  const groupIds = randomIds(random, 1 + random.integer(MAX_GROUPS), isUnusual);
  const weights = oneOf(random, WEIGHT_SETS);
  const serverIds = randomIds(random, 1 + random.integer(MAX_SERVERS), isUnusual).map(serverId);
  const weightedVoter = oneOf(random, serverIds);
  return serverIds.map((id): Server => {
    const groups = [oneOf(random, groupIds)];
    const hasAgreed = random.withProbability(0.55);
    const weight = oneOf(random, weights);
    if (id === weightedVoter) return { id, role: 'participant', groups, weight: weight || null, hasAgreed };
    const roll = random.integer(10);
    if (roll < 7) return { id, role: 'participant', groups, weight, hasAgreed };
    if (roll === 7) return { id, role: 'unknown', groups: [], weight: null, hasAgreed };
    return { id, role: 'observer', groups: oneOf(random, [[], groups]), weight: oneOf(random, [null, 0]), hasAgreed };
  });
}

/** Makes a change that may invalidate the configuration. */
export function withMistake(random: SeededRandom, servers: readonly Server[]): readonly Server[] {
  if (random.integer(8) === 0)
    return servers.map((server) => (server.role === 'participant' ? { ...server, weight: 0 } : server));
  const index = random.integer(servers.length);
  const server = servers[index] as Server;
  const group = oneOf(random, [7n, ...servers.flatMap(({ groups }) => groups)]);
  const change = oneOf<Partial<Server>>(random, [
    { weight: oneOf(random, [-1, 0, 1, 2]) },
    { groups: oneOf(random, [[], [group], [...server.groups, group]]) },
  ]);
  return servers.with(index, { ...server, ...change });
}

/** Reports display the result in zoo.cfg syntax. */
export function toGroupConfig(servers: readonly Server[]): GroupConfig {
  const roles = new Map(servers.flatMap(({ id, role }) => (role === 'unknown' ? [] : [[id, role] as const])));
  const weights = new Map(servers.flatMap(({ id, weight }) => (weight === null ? [] : [[id, weight] as const])));
  const groups = new Map<bigint, ServerId[]>();
  for (const { id, groups: memberships } of servers)
    for (const group of memberships) groups.set(group, [...(groups.get(group) ?? []), id]);
  const inRole = (wanted: Server['role']): string =>
    servers.flatMap(({ id, role }) => (role === wanted ? [id] : [])).join(', ');
  const parts = [
    `voters ${inRole('participant')}`,
    ...(inRole('observer') === '' ? [] : [`observers ${inRole('observer')}`]),
    ...[...groups].map(([group, members]) => `group.${group}=${members.join(':')}`),
    ...[...weights].map(([id, weight]) => `weight.${id}=${weight}`),
  ];
  return withDisplayName({ roles, groups, weights }, `<${parts.join('; ')}>`);
}
