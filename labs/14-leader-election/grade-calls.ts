/** The differential check of lab 14: random calls with random configurations. */
import type { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { configOf, ids, sid } from './grade-groups.js';

type QuorumsModule = typeof import('#14-leader-election/quorums.js');

const GAPS = {
  hasMajority: '14.1',
  effectiveWeight: '14.2',
  findGroupConfigError: '14.3',
  hasGroupQuorum: '14.4',
  hasGroupMajority: '14.5',
  failuresTolerated: '14.6',
} as const;
const CALLS = Object.keys(GAPS) as (keyof typeof GAPS)[];

interface Server {
  readonly id: number;
  /** An unknown server has no server line, but may still appear in a group. */
  readonly role: 'voter' | 'observer' | 'unknown';
  readonly groups: readonly number[];
  /** Null if no weight is configured. */
  readonly weight: number | null;
  readonly hasAgreed: boolean;
}

interface Step {
  readonly call: keyof typeof GAPS;
  /** The first server is a voter with nonzero weight, unless the step tests an invalid configuration. */
  readonly servers: readonly Server[];
  /** The ID of the server or group that the call is about. */
  readonly subjectId: number;
}

const MAX_SERVERS = 8;
const MAX_GROUPS = 4;

export const QUORUM_COMPARISON: ComparisonSpec<QuorumsModule, { module: QuorumsModule; attempt: Attempt }, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    const call = oneOf(random, CALLS);
    const groups = 1 + random.integer(MAX_GROUPS);
    const servers = Array.from({ length: 1 + random.integer(MAX_SERVERS) }, (_, index) =>
      randomServer(random, index + 1, groups),
    );
    const subjectId = 1 + random.integer(call === 'hasGroupQuorum' ? groups : servers.length);
    const mayBeInvalid = call === 'effectiveWeight' || call === 'findGroupConfigError';
    return { call, servers: mayBeInvalid ? withMutation(random, servers, subjectId) : servers, subjectId };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: ({ module, attempt }, { call, servers, subjectId }) => {
    const config = toGroupConfig(servers);
    const agreed = ids(...servers.filter(({ hasAgreed }) => hasAgreed).map(({ id }) => id));
    switch (call) {
      case 'hasMajority': {
        const voters = servers.filter(({ role }) => role === 'voter').map(({ id }) => id);
        return attempt.function(call, module.hasMajority)(agreed, ids(...voters));
      }
      case 'effectiveWeight':
        return attempt.function(call, module.effectiveWeight)(config, sid(subjectId));
      case 'findGroupConfigError':
        // If there are several errors, any of them may be reported.
        return attempt.function(call, module.findGroupConfigError)(config) === null ? 'no error' : 'an error';
      case 'hasGroupQuorum':
        return attempt.function(call, module.hasGroupQuorum)(
          agreed,
          config.groups.get(BigInt(subjectId)) ?? [],
          config,
        );
      case 'hasGroupMajority':
        return attempt.function(call, module.hasGroupMajority)(agreed, config);
      case 'failuresTolerated':
        return attempt.function(call, module.failuresTolerated)(config);
    }
  },
  simplify: (step) =>
    step.servers.flatMap((server, index) => [
      ...(index === 0 ? [] : [{ ...step, servers: step.servers.toSpliced(index, 1) }]),
      ...(server.weight === null ? [] : [{ ...step, servers: step.servers.with(index, { ...server, weight: null }) }]),
    ]),
};

function randomServer(random: SeededRandom, id: number, groups: number): Server {
  const group = 1 + random.integer(groups);
  const hasAgreed = random.withProbability(1 / 2);
  if (id === 1) return { id, role: 'voter', groups: [group], weight: oneOf(random, [null, 1, 2, 3]), hasAgreed };
  const role = oneOf(random, ['voter', 'voter', 'voter', 'observer'] as const);
  return role === 'voter'
    ? { id, role, groups: [group], weight: oneOf(random, [null, null, 0, 0, 1, 2, 3]), hasAgreed }
    : { id, role, groups: oneOf(random, [[], [group]]), weight: oneOf(random, [null, 0]), hasAgreed };
}

/** Mutates one server in a way that may make the configuration invalid. */
function withMutation(random: SeededRandom, servers: readonly Server[], id: number): readonly Server[] {
  const server = servers[id - 1] as Server;
  const group = 1 + random.integer(MAX_GROUPS);
  const changes: readonly Partial<Server>[] = [
    {},
    { weight: oneOf(random, [-1, 0, 2]) },
    { groups: oneOf(random, [[], [group], [...server.groups, group]]) },
    // The first server stays a participant, so that there is always one.
    id === 1 ? { weight: 0 } : { role: 'unknown', groups: oneOf(random, [[], [group]]) },
  ];
  return servers.with(id - 1, { ...server, ...oneOf(random, changes) });
}

function toGroupConfig(servers: readonly Server[]): ReturnType<typeof configOf> {
  const inRole = (wanted: Server['role']): number[] =>
    servers.filter(({ role }) => role === wanted).map(({ id }) => id);
  const groupCount = Math.max(0, ...servers.flatMap(({ groups }) => groups));
  const groups = Array.from({ length: groupCount }, (_, index) =>
    servers.flatMap(({ id, groups }) => groups.filter((group) => group === index + 1).map(() => id)),
  ).filter((group) => group.length > 0);
  const weights = servers.flatMap(({ id, weight }) => (weight === null ? [] : [[id, weight] as const]));
  return configOf({
    voters: inRole('voter'),
    observers: inRole('observer'),
    groups,
    weights: Object.fromEntries(weights),
  });
}
