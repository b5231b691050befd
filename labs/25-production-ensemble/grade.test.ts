/** The checks of lab 25, in the order of the text. Each unit check needs only gaps up to its own. */
import * as learners from '#25-production-ensemble/membership.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { expectGuaranteesHoldInShortRun } from '../runner/checks/ensemble-checks.js';
import { MEMBERSHIP_GAME } from './grade-calls.js';
import { configuration, MembershipUnderTest, outcomeOf, placesOf, server, sid } from './grade-membership.js';

const AS_PROMISED = 'Each method does what the comment above it says.';
const BOTH = 'Of any two sets that may decide, one server is in both, whichever configurations they go by.';
const KEPT = 'Nothing counts that a power cut can make forgotten.';
const ONE_AT_A_TIME = 'There is one change at a time, and it can be agreed to at once.';
const GOES_ON = 'After a change somebody leads who has all that was acknowledged.';
const EVERYBODY = 'Whoever is in the ensemble can be reached by the others.';

const THREE = configuration(1, [1, 2, 3]);
const OTHERS = configuration(2, [3, 4, 5]);

const known = (attempt: Attempt, proposed: typeof THREE | null = null, inForce = THREE) =>
  new MembershipUnderTest(attempt, learners, inForce, proposed);

// --------------------------------------------------------------------------------- 25.1 who decides meanwhile

unit({ gap: '25.1', name: 'without a change, the configuration in force decides', invariant: BOTH }, (attempt) => {
  const server = known(attempt);
  attempt.equal(server.containsQuorum(1, 2), true);
  attempt.equal(server.containsQuorum(1, 4, 5), false);
});

unit({ gap: '25.1', name: 'during a change, neither decides alone', invariant: BOTH }, (attempt) => {
  const server = known(attempt, OTHERS);
  attempt.equal(server.containsQuorum(1, 2), false);
  attempt.equal(server.containsQuorum(4, 5), false);
  attempt.equal(server.containsQuorum(1, 2, 4, 5), true);
});

// ------------------------------------------------------------------------- 25.2 a configuration is proposed

unit({ gap: '25.2', name: 'it is kept, and then it counts', invariant: KEPT }, (attempt) => {
  const server = known(attempt);
  server.propose(OTHERS);
  attempt.equal(server.take(), ['keeps 2:345 as proposed, while in force 1:123, proposed none'], 'what it has done');
  attempt.equal(server.known, 'in force 1:123, proposed 2:345', 'what it goes by');
});

unit({ gap: '25.2', name: 'what is known is not written again', invariant: KEPT }, (attempt) => {
  const server = known(attempt, OTHERS);
  server.propose(configuration(2, [3, 4, 5]));
  attempt.equal(server.take(), [], 'what it has done');
});

// ------------------------------------------------------------------------------------- 25.3 it is in force

unit({ gap: '25.3', name: 'it is kept, takes effect, and others are told', invariant: KEPT }, (attempt) => {
  const server = known(attempt, OTHERS);
  server.activate(OTHERS);
  attempt.equal(
    server.take(),
    [
      'keeps 2:345 as in force, while in force 1:123, proposed 2:345',
      'tells that it was 1:123, while in force 2:345, proposed none',
    ],
    'what it has done',
  );
});

unit({ gap: '25.3', name: 'what is older changes nothing', invariant: BOTH }, (attempt) => {
  const server = known(attempt, null, configuration(3, [1, 2, 3]));
  server.activate(OTHERS);
  attempt.equal(server.take(), [], 'what it has done');
  attempt.equal(server.known, 'in force 3:123, proposed none', 'what it goes by');
});

// -------------------------------------------------------------------------------- 25.4 may it be changed now?

unit(
  { gap: '25.4', name: 'one change at a time, and from the version that is meant', invariant: ONE_AT_A_TIME },
  (attempt) => {
    attempt.equal(known(attempt).decide(-1, [1, 2, 3], configuration(2, [1, 2])), '2:12');
    attempt.equal(known(attempt).decide(7, [1, 2, 3], configuration(2, [1, 2])), 'BadVersion');
    attempt.equal(known(attempt, OTHERS).decide(1, [1, 2, 3], configuration(3, [1, 2])), 'ReconfigInProgress');
  },
);

unit({ gap: '25.4', name: 'the new servers have to be there', invariant: ONE_AT_A_TIME }, (attempt) => {
  attempt.equal(known(attempt).decide(1, [1, 2, 3], OTHERS), 'NewConfigNoQuorum');
  attempt.equal(known(attempt).decide(1, [1, 2, 3, 4], OTHERS), '2:345');
});

// ------------------------------------------------------------------------------------- 25.5 who leads then

unit({ gap: '25.5', name: 'the leader stays, if it can', invariant: GOES_ON }, (attempt) => {
  attempt.equal(
    known(attempt, OTHERS).nextLeader(3, [
      [4, 9],
      [5, 9],
    ]),
    3,
  );
  attempt.equal(known(attempt).nextLeader(1, [[2, 9]]), 1);
});

unit({ gap: '25.5', name: 'if it goes, the one with the longest log follows', invariant: GOES_ON }, (attempt) => {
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

// ------------------------------------------------------------------------------ 25.6 who is there in the end

unit({ gap: '25.6', name: 'some leave, others join', invariant: EVERYBODY }, (attempt) => {
  const serversAfter = attempt.function('applyMembershipChange', learners.applyMembershipChange);
  const after = serversAfter(
    [1, 2, 3].map((id) => server(id)),
    [sid(1)],
    [server(4), server(3, 'zoo3:2999')],
  );
  attempt.equal(
    placesOf(after),
    '2 at zoo2:2888 (participant), 3 at zoo3:2999 (participant), 4 at zoo4:2888 (participant)',
    'who is there',
  );
});

unit({ gap: '25.6', name: 'nobody joins where somebody is', invariant: EVERYBODY }, (attempt) => {
  const servers = [1, 2, 3].map((id) => server(id));
  const join = (place: string): string =>
    outcomeOf(() => learners.applyMembershipChange(servers, [], [server(4, place)]).length);
  attempt.equal(join('zoo2'), 'BadArguments', 'what becomes of server 4 in the place of server 2');
  attempt.equal(join('zoo9'), '4', 'how many there are with server 4 in a place of its own');
});

// ------------------------------------------------------------------------------------ an ensemble, simulated

simulated(
  { gap: '25.3', name: 'an ensemble changes, and all go by the same', invariant: BOTH, points: 3, seeds: 2 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { participants: 3, observers: 1, reconfig: true, script: [] }),
);

simulated(
  { gap: '25.1', name: 'leaders are lost in the middle of a change', invariant: BOTH, points: 4, seeds: 3 },
  (attempt) =>
    expectGuaranteesHoldInShortRun(attempt, {
      reconfig: true,
      faults: ['crash the leader', 'isolate the leader', 'partition'],
    }),
);

simulated(
  { gap: '25.2', name: 'the power fails in the middle of a change', invariant: KEPT, points: 4, seeds: 3 },
  (attempt) =>
    expectGuaranteesHoldInShortRun(attempt, { reconfig: true, faults: ['power cut', 'crash', 'interrupted start'] }),
);

compared(
  { gap: '25.6', name: 'whatever a server hears, in whatever order', invariant: AS_PROMISED, points: 8 },
  MEMBERSHIP_GAME,
);
