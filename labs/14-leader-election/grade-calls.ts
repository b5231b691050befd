/** The differential check of lab 14: random calls with random configurations. */
import type { GroupConfig } from '#14-leader-election/quorums.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type ComparisonSpec, oneOf } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import { randomServers, type Server, toGroupConfig, withMistake } from './grade-configs.js';
import { offendingKeys, SITUATIONS } from './grade-situations.js';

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

interface Step {
  readonly call: keyof typeof GAPS;
  /** At least one is a participant. */
  readonly servers: readonly Server[];
  /** Selects the server or group that the call is about, and whether the voters are a set or a map. */
  readonly pick: number;
}

interface State {
  readonly module: QuorumsModule;
  readonly attempt: Attempt;
}

export const QUORUM_COMPARISON: ComparisonSpec<QuorumsModule, State, Step> = {
  setup: (module, attempt) => ({ module, attempt }),
  generate: (random) => {
    const call = oneOf(random, CALLS);
    let servers: readonly Server[] = randomServers(random);
    const mayBeInvalid = call === 'effectiveWeight' || call === 'findGroupConfigError';
    for (let left = mayBeInvalid ? oneOf(random, [0, 1, 1, 1, 2]) : 0; left > 0; left--)
      servers = withMistake(random, servers);
    return { call, servers, pick: random.integer(60) };
  },
  gapOf: ({ call }) => GAPS[call],
  apply: (state, step) => {
    const config = toGroupConfig(step.servers);
    const agreed = agreedOf(step.servers);
    const result = invoke(state, step, config, agreed);
    // The server keeps using the arguments after the call.
    state.attempt.equal(agreed, agreedOf(step.servers), 'the set of IDs after the call');
    const original = toGroupConfig(step.servers);
    for (const part of ['roles', 'groups', 'weights'] as const)
      state.attempt.equal(config[part], original[part], `the ${part} after the call`);
    return result;
  },
  simplify: (step) =>
    step.servers
      .flatMap((server, index) => [
        step.servers.toSpliced(index, 1),
        ...(server.weight === null ? [] : [step.servers.with(index, { ...server, weight: null })]),
      ])
      .filter((servers) => servers.some((server) => weightOf(server) > 0))
      .map((servers) => ({ ...step, servers })),
};

function invoke({ module, attempt }: State, step: Step, config: GroupConfig, agreed: Set<ServerId>): unknown {
  const { call, servers, pick } = step;
  const membersOf = (group: bigint): Server[] => servers.filter(({ groups }) => groups.includes(group));
  const groupIds = [...config.groups.keys()];
  switch (call) {
    case 'hasMajority': {
      const voters = new Map(servers.filter(({ role }) => role === 'participant').map(({ id }) => [id, 'voter']));
      const votes = [...agreed].filter((id) => voters.has(id)).length;
      if (2 * votes === voters.size) reach(SITUATIONS.halfOfVoters);
      if (2 * votes <= voters.size && 2 * agreed.size > voters.size) reach(SITUATIONS.nonVotersTip);
      return attempt.function(call, module.hasMajority)(agreed, pick % 2 === 0 ? new Set(voters.keys()) : voters);
    }
    case 'effectiveWeight': {
      const { id, role, weight } = servers[pick % servers.length] as Server;
      if (role !== 'participant' && weight) reach(SITUATIONS.weightedNonVoter);
      if (role === 'participant' && weight === 0) reach(SITUATIONS.zeroWeight);
      return attempt.function(call, module.effectiveWeight)(config, id);
    }
    case 'findGroupConfigError': {
      const error = attempt.function(call, module.findGroupConfigError)(config);
      const keys = offendingKeys(config);
      if (error !== null && keys.length > 0 && !keys.includes(error.key))
        attempt.fail(keys.join(' or '), error.key, 'the key of the error');
      return error === null ? 'no error' : 'an error';
    }
    case 'hasGroupQuorum': {
      const group = groupIds[pick % groupIds.length] as bigint;
      const members = membersOf(group);
      if (!hasWeight(members)) reach(SITUATIONS.weightlessGroup);
      else if (marginOf(members) === 0) reach(SITUATIONS.halfOfWeight);
      return attempt.function(call, module.hasGroupQuorum)(agreed, config.groups.get(group) ?? [], config);
    }
    case 'hasGroupMajority': {
      const groups = groupIds.map(membersOf).filter(hasWeight);
      if (2 * groups.filter((members) => marginOf(members) > 0).length === groups.length)
        reach(SITUATIONS.halfOfGroups);
      return attempt.function(call, module.hasGroupMajority)(agreed, config);
    }
    case 'failuresTolerated': {
      const weights = groupIds.map((group) => membersOf(group).map(weightOf));
      if (weights.some((group) => group.includes(9) && group.includes(10))) reach(SITUATIONS.twoDigitWeights);
      return attempt.function(call, module.failuresTolerated)(config);
    }
  }
}

const agreedOf = (servers: readonly Server[]): Set<ServerId> =>
  new Set(servers.filter(({ hasAgreed }) => hasAgreed).map(({ id }) => id));

const weightOf = ({ role, weight }: Server): number => (role === 'participant' ? (weight ?? 1) : 0);

const hasWeight = (members: readonly Server[]): boolean => members.some((server) => weightOf(server) > 0);

/** The weight that has agreed, minus the weight that has not. */
const marginOf = (members: readonly Server[]): number =>
  members.reduce((sum, server) => sum + (server.hasAgreed ? 1 : -1) * weightOf(server), 0);
