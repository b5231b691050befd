/** The checks of lab 25, in the order of the chapter. Each unit check depends only on its own gap and earlier ones. */
import * as learners from '#25-production-ensemble/membership.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { expectGuaranteesHoldInShortRun } from '../runner/checks/ensemble-checks.js';
import { MEMBERSHIP_GAME } from './grade-calls.js';
import { configuration, MembershipUnderTest, outcomeOf, placesOf, server, sid } from './grade-membership.js';

const AS_PROMISED = 'Each method behaves as its doc comment specifies.';
const BOTH = 'Any two quorums intersect, whichever configurations their servers use.';
const KEPT = 'A configuration is durable before it takes effect.';
const ONE_AT_A_TIME = 'Only one reconfiguration is in progress at a time, and its quorum is available from the start.';
const GOES_ON = 'After a reconfiguration, the leader has every committed transaction.';
const EVERYBODY = 'Every member is reachable at an address of its own.';

const THREE = configuration(1, [1, 2, 3]);
const OTHERS = configuration(2, [3, 4, 5]);

const known = (attempt: Attempt, proposed: typeof THREE | null = null, inForce = THREE) =>
  new MembershipUnderTest(attempt, learners, inForce, proposed);

// --------------------------------------------------------------------------------------- 25.1 containsQuorum

unit({ gap: '25.1', name: 'without a proposal, the committed configuration decides', invariant: BOTH }, (attempt) => {
  const server = known(attempt);
  attempt.equal(server.containsQuorum(1, 2), true);
  attempt.equal(server.containsQuorum(1, 4, 5), false);
});

unit({ gap: '25.1', name: 'a reconfiguration requires a joint quorum', invariant: BOTH }, (attempt) => {
  const server = known(attempt, OTHERS);
  attempt.equal(server.containsQuorum(1, 2), false);
  attempt.equal(server.containsQuorum(4, 5), false);
  attempt.equal(server.containsQuorum(1, 2, 4, 5), true);
});

// ---------------------------------------------------------------------------------------------- 25.2 propose

unit({ gap: '25.2', name: 'a proposed configuration is saved before it takes effect', invariant: KEPT }, (attempt) => {
  const server = known(attempt);
  server.propose(OTHERS);
  attempt.equal(server.take(), ['saves 2:345 as proposed (state: committed 1:123, proposed none)'], 'the side effects');
  attempt.equal(server.known, 'committed 1:123, proposed 2:345', 'the configurations');
});

unit({ gap: '25.2', name: 'a known configuration is not saved again', invariant: KEPT }, (attempt) => {
  const server = known(attempt, OTHERS);
  server.propose(configuration(2, [3, 4, 5]));
  attempt.equal(server.take(), [], 'the side effects');
});

// --------------------------------------------------------------------------------------------- 25.3 activate

unit({ gap: '25.3', name: 'activate saves, switches and then calls onChange', invariant: KEPT }, (attempt) => {
  const server = known(attempt, OTHERS);
  server.activate(OTHERS);
  attempt.equal(
    server.take(),
    [
      'saves 2:345 as committed (state: committed 1:123, proposed 2:345)',
      'calls onChange(1:123) (state: committed 2:345, proposed none)',
    ],
    'the side effects',
  );
});

unit({ gap: '25.3', name: 'an older configuration is ignored', invariant: BOTH }, (attempt) => {
  const server = known(attempt, null, configuration(3, [1, 2, 3]));
  server.activate(OTHERS);
  attempt.equal(server.take(), [], 'the side effects');
  attempt.equal(server.known, 'committed 3:123, proposed none', 'the configurations');
});

// ------------------------------------------------------------------------------------- 25.4 validateReconfig

unit(
  { gap: '25.4', name: 'a concurrent change or a version mismatch is rejected', invariant: ONE_AT_A_TIME },
  (attempt) => {
    attempt.equal(known(attempt).decide(-1, [1, 2, 3], configuration(2, [1, 2])), '2:12');
    attempt.equal(known(attempt).decide(7, [1, 2, 3], configuration(2, [1, 2])), 'BadVersion');
    attempt.equal(known(attempt, OTHERS).decide(1, [1, 2, 3], configuration(3, [1, 2])), 'ReconfigInProgress');
  },
);

unit({ gap: '25.4', name: 'the new configuration needs a synced quorum', invariant: ONE_AT_A_TIME }, (attempt) => {
  attempt.equal(known(attempt).decide(1, [1, 2, 3], OTHERS), 'NewConfigNoQuorum');
  attempt.equal(known(attempt).decide(1, [1, 2, 3, 4], OTHERS), '2:345');
});

// ------------------------------------------------------------------------------------- 25.5 designatedLeader

unit({ gap: '25.5', name: 'the leader stays if it can', invariant: GOES_ON }, (attempt) => {
  attempt.equal(
    known(attempt, OTHERS).nextLeader(3, [
      [4, 9],
      [5, 9],
    ]),
    3,
  );
  attempt.equal(known(attempt).nextLeader(1, [[2, 9]]), 1);
});

unit({ gap: '25.5', name: 'the most up-to-date voter succeeds a removed leader', invariant: GOES_ON }, (attempt) => {
  attempt.equal(
    known(attempt, OTHERS).nextLeader(1, [
      [2, 9],
      [3, 7],
      [4, 8],
      [5, 6],
    ]),
    4,
  );
});

// -------------------------------------------------------------------------------- 25.6 applyMembershipChange

unit({ gap: '25.6', name: 'servers are removed, added and replaced', invariant: EVERYBODY }, (attempt) => {
  const serversAfter = attempt.function('applyMembershipChange', learners.applyMembershipChange);
  const after = serversAfter(
    [1, 2, 3].map((id) => server(id)),
    [sid(1)],
    [server(4), server(3, 'zoo3:2999')],
  );
  attempt.equal(
    placesOf(after),
    '2 at zoo2:2888 (participant), 3 at zoo3:2999 (participant), 4 at zoo4:2888 (participant)',
    'the resulting servers',
  );
});

unit({ gap: '25.6', name: 'a joining server cannot use another’s address', invariant: EVERYBODY }, (attempt) => {
  const servers = [1, 2, 3].map((id) => server(id));
  const join = (place: string): string =>
    outcomeOf(() => learners.applyMembershipChange(servers, [], [server(4, place)]).length);
  attempt.equal(join('zoo2'), 'BadArguments', 'the result if server 4 has the address of server 2');
  attempt.equal(join('zoo9'), '4', 'the number of servers if server 4 has its own address');
});

// ---------------------------------------------------------------------------------------- simulated ensembles

simulated(
  { gap: '25.3', name: 'all servers converge on the new configuration', invariant: BOTH, points: 3, seeds: 2 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { participants: 3, observers: 1, reconfig: true, script: [] }),
);

simulated(
  { gap: '25.1', name: 'a reconfiguration survives leader failures', invariant: BOTH, points: 4, seeds: 3 },
  (attempt) =>
    expectGuaranteesHoldInShortRun(attempt, {
      reconfig: true,
      faults: ['crash the leader', 'isolate the leader', 'partition'],
    }),
);

simulated(
  { gap: '25.2', name: 'a reconfiguration survives power losses', invariant: KEPT, points: 4, seeds: 3 },
  (attempt) =>
    expectGuaranteesHoldInShortRun(attempt, { reconfig: true, faults: ['power loss', 'crash', 'interrupted start'] }),
);

compared(
  { gap: '25.6', name: 'random sequences of calls match the reference', invariant: AS_PROMISED, points: 8 },
  MEMBERSHIP_GAME,
);
