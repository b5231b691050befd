/** The checks of lab 25, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */
import { zxid } from '#06-network-protocol/ids.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import * as learners from '#25-production-ensemble/membership.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { budget, compared, explored, simulated, USE_BIGINTS, unit } from '../runner/checks/checks.js';
import { withSteps } from '../runner/checks/comparison.js';
import { expectGuaranteesHoldInShortRun } from '../runner/checks/ensemble-checks.js';
import { EVEN_RUNS, withEvenEnsembles } from '../runner/checks/even-ensembles.js';
import { COMPARISON_SITUATIONS, LARGE_ZXIDS, MEMBERSHIP_COMPARISON, withoutLateEpoch } from './grade-calls.js';
import { configuration, formatServers, server, sid } from './grade-configurations.js';
import { MembershipUnderTest, outcomeOf } from './grade-membership.js';
import { RECONFIGURATION_SEARCH, SEARCH_SITUATIONS } from './grade-search.js';

const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';
const QUORUM_INTERSECTION = 'Any two quorums intersect, whichever configurations their servers use.';
const DURABILITY = 'A configuration is durable before it takes effect.';
const ONE_AT_A_TIME = 'Only one reconfiguration is in progress at a time, and its quorum is available from the start.';
const LEADER_COMPLETENESS = 'After a reconfiguration, the leader has every committed transaction.';
const UNIQUE_ADDRESSES = 'Every member is reachable at an address of its own.';

const THREE = configuration(1, [1, 2, 3]);
const OTHERS = configuration(2, [3, 4, 5]);

const createMembership = (attempt: Attempt, proposed: typeof THREE | null = null, committed = THREE) =>
  new MembershipUnderTest(attempt, learners, committed, proposed);

// --------------------------------------------------------------------------------------- 25.1 containsQuorum

unit(
  { gap: '25.1', name: 'without a proposal, the committed configuration decides', invariant: QUORUM_INTERSECTION },
  (attempt) => {
    const server = createMembership(attempt);
    attempt.equal(server.containsQuorum(1, 2), true);
    attempt.equal(server.containsQuorum(1, 4, 5), false);
  },
);

unit({ gap: '25.1', name: 'a reconfiguration requires a joint quorum', invariant: QUORUM_INTERSECTION }, (attempt) => {
  const server = createMembership(attempt, OTHERS);
  attempt.equal(server.containsQuorum(1, 2), false);
  attempt.equal(server.containsQuorum(4, 5), false);
  attempt.equal(server.containsQuorum(1, 2, 4, 5), true);
});

// ---------------------------------------------------------------------------------------------- 25.2 propose

unit(
  { gap: '25.2', name: 'a proposed configuration is saved before it takes effect', invariant: DURABILITY },
  (attempt) => {
    const server = createMembership(attempt);
    server.propose(OTHERS);
    attempt.equal(server.state, 'committed v1 {1 2 3}, proposed v2 {3 4 5}', 'the configurations');
  },
);

unit({ gap: '25.2', name: 'a proposal that cannot be saved has no effect', invariant: DURABILITY }, (attempt) => {
  const server = createMembership(attempt);
  server.store.isFull = true;
  server.propose(OTHERS);
  attempt.equal(server.state, 'committed v1 {1 2 3}, proposed none', 'the configurations');
});

// --------------------------------------------------------------------------------------------- 25.3 activate

unit({ gap: '25.3', name: 'activate saves, switches and then calls onChange', invariant: DURABILITY }, (attempt) => {
  const server = createMembership(attempt, OTHERS);
  server.activate(OTHERS);
  attempt.equal(
    server.drainNotifications(),
    ['onChange(v1 {1 2 3}), with committed v2 {3 4 5}, proposed none'],
    'the calls of onChange',
  );
});

unit({ gap: '25.3', name: 'an older configuration is ignored', invariant: QUORUM_INTERSECTION }, (attempt) => {
  const server = createMembership(attempt, null, configuration(3, [1, 2, 3]));
  server.activate(OTHERS);
  attempt.equal(server.drainNotifications(), [], 'the calls of onChange');
  attempt.equal(server.state, 'committed v3 {1 2 3}, proposed none', 'the configurations');
});

// ------------------------------------------------------------------------------------- 25.4 validateReconfig

unit(
  { gap: '25.4', name: 'a concurrent change or a version mismatch is rejected', invariant: ONE_AT_A_TIME },
  (attempt) => {
    attempt.equal(createMembership(attempt).validateReconfig(-1, [1, 2, 3], configuration(2, [1, 2])), 'v2 {1 2}');
    attempt.equal(createMembership(attempt).validateReconfig(7, [1, 2, 3], configuration(2, [1, 2])), 'BadVersion');
    attempt.equal(
      createMembership(attempt, OTHERS).validateReconfig(1, [1, 2, 3], configuration(3, [1, 2])),
      'ReconfigInProgress',
    );
  },
);

unit({ gap: '25.4', name: 'the new configuration needs a synced quorum', invariant: ONE_AT_A_TIME }, (attempt) => {
  attempt.equal(createMembership(attempt).validateReconfig(1, [1, 2, 3], OTHERS), 'NewConfigNoQuorum');
  attempt.equal(createMembership(attempt).validateReconfig(1, [1, 2, 3, 4], OTHERS), 'v2 {3 4 5}');
});

// ------------------------------------------------------------------------------------- 25.5 designatedLeader

unit({ gap: '25.5', name: 'the leader stays if it can', invariant: LEADER_COMPLETENESS }, (attempt) => {
  attempt.equal(
    createMembership(attempt, OTHERS).designatedLeader(3, [
      [4, 9],
      [5, 9],
    ]),
    3,
  );
  attempt.equal(createMembership(attempt).designatedLeader(1, [[2, 9]]), 1);
});

unit(
  { gap: '25.5', name: 'the most up-to-date voter succeeds a removed leader', invariant: LEADER_COMPLETENESS },
  (attempt) => {
    attempt.equal(
      createMembership(attempt, OTHERS).designatedLeader(1, [
        [2, 9],
        [3, 7],
        [4, 8],
        [5, 6],
      ]),
      4,
    );
  },
);

// -------------------------------------------------------------------------------- 25.6 applyMembershipChange

unit({ gap: '25.6', name: 'servers are removed, added and replaced', invariant: UNIQUE_ADDRESSES }, (attempt) => {
  const applyChange = attempt.function('applyMembershipChange', learners.applyMembershipChange);
  const after = applyChange(
    [1, 2, 3].map((id) => server(id)),
    [sid(1)],
    [server(4), server(3, 'zoo3:2999')],
  );
  attempt.equal(
    formatServers(after),
    '2 at zoo2:2888:3888, 3 at zoo3:2999:3999, 4 at zoo4:2888:3888',
    'the resulting servers',
  );
});

unit({ gap: '25.6', name: 'a joining server cannot use another’s address', invariant: UNIQUE_ADDRESSES }, (attempt) => {
  const servers = [1, 2, 3].map((id) => server(id));
  const join = (address: string): string =>
    outcomeOf(() => learners.applyMembershipChange(servers, [], [server(4, address)]).length);
  attempt.equal(join('zoo2'), 'BadArguments', 'the result if server 4 has the address of server 2');
  attempt.equal(join('zoo9'), '4', 'the number of servers if server 4 has its own address');
  attempt.equal(join('zoo9|zoo9:2999:3888'), '4', 'the number of servers if server 4 lists an address twice');
});

// ---------------------------------------------------------------------------------------- simulated ensembles

simulated(
  {
    gap: '25.3',
    name: 'all servers converge on the new configuration',
    invariant: QUORUM_INTERSECTION,
    points: 3,
    seeds: 2,
  },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { participants: 3, observers: 1, reconfig: true, script: [] }),
);

simulated(
  {
    gap: '25.1',
    name: 'a reconfiguration survives leader failures',
    invariant: QUORUM_INTERSECTION,
    points: 4,
    seeds: 3 + EVEN_RUNS,
  },
  (attempt) =>
    expectGuaranteesHoldInShortRun(
      attempt,
      withEvenEnsembles(attempt.seed, 3, {
        reconfig: true,
        faults: ['crash the leader', 'isolate the leader', 'partition'],
      }),
    ),
);

simulated(
  { gap: '25.2', name: 'a reconfiguration survives power losses', invariant: DURABILITY, points: 4, seeds: 3 },
  (attempt) =>
    expectGuaranteesHoldInShortRun(attempt, { reconfig: true, faults: ['power loss', 'crash', 'interrupted start'] }),
);

compared(
  {
    gap: '25.6',
    name: 'random sequences of calls match the reference',
    invariant: MATCHES_CONTRACT,
    points: 6,
    situations: COMPARISON_SITUATIONS,
  },
  withSteps(MEMBERSHIP_COMPARISON, withoutLateEpoch),
);

explored(
  {
    gap: '25.1',
    name: 'no schedule of a reconfiguration elects two leaders or loses a change',
    invariant: `${QUORUM_INTERSECTION} ${LEADER_COMPLETENESS} ${DURABILITY}`,
    points: 3,
    situations: Object.values(SEARCH_SITUATIONS),
  },
  RECONFIGURATION_SEARCH,
);

budget(
  {
    gap: '25.2',
    name: 'a follower that keeps reconnecting saves only what has changed',
    invariant: 'A configuration that is already durable is not saved again.',
    unit: 'saves per reconfiguration',
    reference: 2,
    limit: 3,
  },
  (attempt) => {
    const reconfigurations = 10;
    const follower = createMembership(attempt);
    for (let version = 2; version < 2 + reconfigurations; version++) {
      const received = (): typeof THREE => configuration(version, [1, 2, 2 + version]);
      // After each reconnection, the leader sends its newest configuration again.
      for (let connection = 0; connection < 3; connection++) follower.propose(received());
      for (let connection = 0; connection < 3; connection++) {
        follower.activate(received());
        follower.propose(received());
      }
      attempt.equal(follower.state, `committed v${version} {1 2 ${2 + version}}, proposed none`, 'the configurations');
    }
    return follower.store.saves / reconfigurations;
  },
);

// ---------------------------------------------------------------------------------------------------- corner cases

unit(
  {
    gap: '25.5',
    name: 'the successor can have the ID 0, or one beyond 53 bits',
    invariant: LEADER_COMPLETENESS,
    cornerCase:
      'The ID 0n is falsy, so use `??` instead of `||`. Compare IDs as bigints, because a number is exact only up to 2^53.',
  },
  (attempt) => {
    attempt.equal(createMembership(attempt, configuration(2, [0, 2])).designatedLeader(1, [[0, 0]]), 0);
    // These IDs are the same as a `number`.
    const tied = [2n ** 53n, 2n ** 53n + 1n].map((id, index) => ({ ...server(4 + index), id: serverId(id) }));
    const { membership } = createMembership(attempt, new QuorumMaj(tied, 2n));
    for (const followers of [tied, tied.toReversed()]) {
      const successor = membership.designatedLeader(sid(1), new Map(followers.map(({ id }) => [id, zxid(9n)])));
      attempt.equal(successor, tied[1]?.id, 'the successor if both new servers have the same zxid');
    }
  },
);

compared(
  {
    gap: '25.6',
    name: 'random calls with zxids and versions beyond 53 bits',
    invariant: MATCHES_CONTRACT,
    situations: [LARGE_ZXIDS],
    cornerCase: USE_BIGINTS,
  },
  MEMBERSHIP_COMPARISON,
);
