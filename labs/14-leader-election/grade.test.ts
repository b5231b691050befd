/** The checks of lab 14, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */

import {
  effectiveWeight,
  failuresTolerated,
  findGroupConfigError,
  hasGroupMajority,
  hasGroupQuorum,
  hasMajority,
} from '#14-leader-election/quorums.js';
import { compared, simulated, unit } from '../runner/checks/checks.js';
import { QUORUM_COMPARISON } from './grade-calls.js';
import { crash, expectLeaderAmong, partition, partitionRepeatedly, settle, startEnsemble } from './grade-ensemble.js';
import { configOf, type GroupSpec, ids, sid, withLookupLimit } from './grade-groups.js';
import { SITUATIONS } from './grade-situations.js';

const QUORUM_INTERSECTION = 'Any two quorums intersect, so there are never two leaders.';
const AVAILABILITY = 'One quorum is enough: the ensemble stays available without the other servers.';
const BY_WEIGHT = 'Votes are weighted, and only participants have a vote.';
const MATCHES_CONTRACT = 'Each function behaves as its doc comment specifies.';
const VALID_CONFIG = 'A configuration that could elect two leaders, or none, is rejected.';

const THREE_BY_THREE = [
  [1, 2, 3],
  [4, 5, 6],
  [7, 8, 9],
];

// ------------------------------------------------------------------------------------------ 14.1 hasMajority

unit(
  { gap: '14.1', name: 'a majority is two of three, or three of five', invariant: QUORUM_INTERSECTION },
  (attempt) => {
    const majority = attempt.function('hasMajority', hasMajority);
    attempt.equal(majority(ids(1, 3), ids(1, 2, 3)), true);
    attempt.equal(majority(ids(2), ids(1, 2, 3)), false);
    attempt.equal(majority(ids(1, 2), ids(1, 2, 3, 4, 5)), false);
    attempt.equal(majority(ids(1, 4, 5), ids(1, 2, 3, 4, 5)), true);
  },
);

// -------------------------------------------------------------------------------------- 14.2 effectiveWeight

unit(
  { gap: '14.2', name: 'a participant has its configured weight, or 1 by default', invariant: BY_WEIGHT },
  (attempt) => {
    const weight = attempt.function('effectiveWeight', effectiveWeight);
    const config = configOf({ voters: [1, 2, 4], observers: [3], groups: [[1, 2, 3, 4]], weights: { 2: 5, 4: 0 } });
    attempt.equal(weight(config, sid(2)), 5);
    attempt.equal(weight(config, sid(1)), 1);
    attempt.equal(weight(config, sid(3)), 0);
    attempt.equal(weight(config, sid(4)), 0);
  },
);

// --------------------------------------------------------------------------------- 14.3 findGroupConfigError

/** @param key the expected key of the error; null if the configuration is valid */
function configCheck(name: string, key: string | RegExp | null, spec: GroupSpec): void {
  unit({ gap: '14.3', name, invariant: VALID_CONFIG }, (attempt) => {
    const error = attempt.function('findGroupConfigError', findGroupConfigError)(configOf(spec));
    if (key === null) attempt.equal(error, null);
    else if (error === null) attempt.fail(`an error in ${key}`, 'none');
    else if (typeof key === 'string') attempt.equal(error.key, key, 'the key of the error');
    else attempt.assert(key.test(error.key), `the key of a weight`, error.key);
  });
}

configCheck('a valid configuration has no error', null, {
  voters: [1, 2, 3, 4],
  observers: [5, 6],
  groups: [[1, 2, 6], [3, 4], []],
  weights: { 1: 2, 2: 0, 5: 0 },
});
configCheck('a participant in no group is an error', 'server.3', { voters: [1, 2, 3], groups: [[1, 2]] });
configCheck('an unknown server in a group is an error', 'group.2', { voters: [1, 2], groups: [[1, 2], [7]] });
configCheck('a weight for an unknown server is an error', 'weight.7', {
  voters: [1],
  groups: [[1]],
  weights: { 7: 1 },
});
configCheck('a negative weight is an error', 'weight.2', { voters: [1, 2], groups: [[1, 2]], weights: { 2: -1 } });
configCheck('an observer with a nonzero weight is an error', 'weight.2', {
  voters: [1],
  observers: [2],
  groups: [[1]],
  weights: { 2: 3 },
});
configCheck('a total weight of 0 is an error', /^weight/, {
  voters: [1, 2],
  groups: [[1, 2]],
  weights: { 1: 0, 2: 0 },
});
configCheck('a server in two groups is an error', 'group.2', {
  voters: [1, 2],
  observers: [3],
  groups: [
    [1, 3],
    [2, 3],
  ],
});

// --------------------------------------------------------------------------------------- 14.4 hasGroupQuorum

unit({ gap: '14.4', name: 'a group quorum needs more than half of the weight', invariant: BY_WEIGHT }, (attempt) => {
  const hasQuorumInGroup = attempt.function('hasGroupQuorum', hasGroupQuorum);
  const equal = configOf({ voters: [1, 2, 3], groups: [[1, 2, 3]] });
  attempt.equal(hasQuorumInGroup(ids(1, 3), [...ids(1, 2, 3)], equal), true);
  attempt.equal(hasQuorumInGroup(ids(3), [...ids(1, 2, 3)], equal), false);
  const heavy = configOf({ voters: [1, 2, 3], groups: [[1, 2, 3]], weights: { 1: 3 } });
  attempt.equal(hasQuorumInGroup(ids(1), [...ids(1, 2, 3)], heavy), true);
  attempt.equal(hasQuorumInGroup(ids(2, 3), [...ids(1, 2, 3)], heavy), false);
  const weightless = configOf({ voters: [1, 2, 3], groups: [[1], [2, 3]], weights: { 2: 0, 3: 0 } });
  attempt.equal(hasQuorumInGroup(ids(2, 3), [...ids(2, 3)], weightless), false);
  attempt.equal(hasQuorumInGroup(ids(1), [], configOf({ voters: [1], groups: [[1], []] })), false);
});

unit({ gap: '14.4', name: 'servers of other groups do not count', invariant: BY_WEIGHT }, (attempt) => {
  const hasQuorumInGroup = attempt.function('hasGroupQuorum', hasGroupQuorum);
  const config = configOf({ voters: [1, 2, 3, 4, 5, 6], groups: THREE_BY_THREE.slice(0, 2) });
  attempt.equal(hasQuorumInGroup(ids(1, 4, 5, 6), [...ids(1, 2, 3)], config), false);
});

// ------------------------------------------------------------------------------------- 14.5 hasGroupMajority

unit({ gap: '14.5', name: 'two of three groups are a quorum, but one is not', invariant: AVAILABILITY }, (attempt) => {
  const isQuorum = attempt.function('hasGroupMajority', hasGroupMajority);
  const config = configOf({ voters: [1, 2, 3, 4, 5, 6, 7, 8, 9], groups: THREE_BY_THREE });
  attempt.equal(isQuorum(ids(1, 2, 4, 5, 7), config), true);
  attempt.equal(isQuorum(ids(1, 4, 7), config), false);
  attempt.equal(isQuorum(ids(), config), false);
  const withObservers = configOf({
    voters: [1, 2, 3],
    observers: [4, 5],
    groups: [[1, 2, 3], [4, 5], []],
  });
  attempt.equal(isQuorum(ids(1, 2), withObservers), true);
});

// ------------------------------------------------------------------------------------ 14.6 failuresTolerated

unit(
  { gap: '14.6', name: 'one or two groups tolerate the failure of a minority of a group', invariant: AVAILABILITY },
  (attempt) => {
    const tolerated = attempt.function('failuresTolerated', failuresTolerated);
    attempt.equal(tolerated(configOf({ voters: [1, 2, 3], groups: [[1, 2, 3]] })), 1);
    attempt.equal(tolerated(configOf({ voters: [1, 2, 3, 4, 5], groups: [[1, 2, 3, 4, 5]] })), 2);
    attempt.equal(tolerated(configOf({ voters: [1], groups: [[1], []] })), 0);
    const two = configOf({ voters: [1, 2, 3, 4, 5, 6], groups: THREE_BY_THREE.slice(0, 2) });
    attempt.equal(tolerated(two), 1);
  },
);

unit({ gap: '14.6', name: 'an ensemble can have dozens of servers', invariant: AVAILABILITY }, (attempt) => {
  const voters = Array.from({ length: 45 }, (_, index) => index + 1);
  const tolerated = (groups: readonly number[][]): number =>
    attempt.function('failuresTolerated', failuresTolerated)(withLookupLimit(attempt, configOf({ voters, groups })));
  attempt.equal(tolerated([voters.slice(0, 7), voters.slice(7)]), 3);
  attempt.equal(tolerated([voters]), 22);
  attempt.equal(tolerated(voters.map((id) => [id])), 22);
});

// ---------------------------------------------------------------------------------------- simulated ensembles

simulated(
  {
    gap: '14.1',
    name: 'four servers split in half have no leader',
    invariant: QUORUM_INTERSECTION,
    points: 2,
    seeds: 4,
  },
  async (attempt) => {
    const zoo = await startEnsemble(attempt, { participants: 4 });
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [1, 2, 3, 4]);
    partition(attempt, zoo, [1, 2]);
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, []);
    attempt.record('the partition heals');
    zoo.simulation.network.heal();
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [1, 2, 3, 4]);
  },
);

simulated(
  {
    gap: '14.1',
    name: 'a leader with only observers left steps down',
    invariant: QUORUM_INTERSECTION,
    points: 2,
    seeds: 4,
  },
  async (attempt) => {
    const zoo = await startEnsemble(attempt, { participants: 3, observers: 3 });
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [1, 2, 3]);
    const followers = [1, 2, 3].filter((id) => zoo.member(id) !== zoo.leader);
    crash(attempt, zoo, followers.slice(0, 1));
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [1, 2, 3]);
    crash(attempt, zoo, followers.slice(1));
    await settle(zoo);
    // The two crashed voters are a quorum too.
    expectLeaderAmong(attempt, zoo, [], 'quorums-intersect');
  },
);

simulated(
  {
    gap: '14.4',
    name: 'half the weight of a group is not enough',
    invariant: QUORUM_INTERSECTION,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    const zoo = await startEnsemble(attempt, { participants: 3, lines: ['group.1=1:2:3', 'weight.3=2'] });
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [1, 2, 3]);
    partition(attempt, zoo, [3]);
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, []);
  },
);

simulated(
  { gap: '14.5', name: 'one of two groups is not a quorum', invariant: QUORUM_INTERSECTION, points: 2, seeds: 3 },
  async (attempt) => {
    const zoo = await startEnsemble(attempt, { participants: 6, lines: ['group.1=1:2:3', 'group.2=4:5:6'] });
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [1, 2, 3, 4, 5, 6]);
    partition(attempt, zoo, [1, 2, 3]);
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, []);
  },
);

simulated(
  {
    gap: '14.5',
    name: 'four servers in the right groups outvote the other five',
    invariant: QUORUM_INTERSECTION,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    const lines = THREE_BY_THREE.map((group, index) => `group.${index + 1}=${group.join(':')}`);
    const zoo = await startEnsemble(attempt, { participants: 9, lines });
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [1, 2, 3, 4, 5, 6, 7, 8, 9]);
    partition(attempt, zoo, [5, 6, 8, 9]);
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [5, 6, 8, 9]);
  },
);

simulated(
  {
    gap: '14.5',
    name: 'a group with zero weight does not block a quorum',
    invariant: AVAILABILITY,
    points: 2,
    seeds: 3,
  },
  async (attempt) => {
    const lines = ['group.1=1:2:3', 'group.2=4:5', 'weight.4=0', 'weight.5=0'];
    const zoo = await startEnsemble(attempt, { participants: 5, lines });
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [1, 2, 3]);
    crash(attempt, zoo, [3, 4, 5]);
    await settle(zoo);
    expectLeaderAmong(attempt, zoo, [1, 2]);
  },
);

simulated(
  {
    gap: '14.5',
    name: 'random groups survive repeated partitions',
    invariant: QUORUM_INTERSECTION,
    points: 2,
    seeds: 8,
  },
  async (attempt) => {
    const participants = 4 + (attempt.seed % 4);
    const groups = 1 + (attempt.seed % 3);
    const lines: string[] = [];
    for (let group = 1; group <= groups; group++) {
      const members = Array.from({ length: participants }, (_, index) => index + 1).filter(
        (id) => id % groups === group - 1,
      );
      lines.push(`group.${group}=${members.join(':')}`);
    }
    for (let id = 1; id <= participants; id++) lines.push(`weight.${id}=${1 + ((attempt.seed * id) % 3)}`);
    const zoo = await startEnsemble(attempt, { participants, lines });
    await partitionRepeatedly(attempt, zoo, 4);
  },
);

compared(
  {
    gap: '14.6',
    name: 'random configurations match the reference',
    invariant: MATCHES_CONTRACT,
    points: 2,
    situations: Object.values(SITUATIONS),
  },
  QUORUM_COMPARISON,
);
