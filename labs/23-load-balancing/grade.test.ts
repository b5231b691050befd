/** The checks of lab 23, in the order of the lab text. Each unit check depends only on its own gap and earlier ones. */
import * as learners from '#23-load-balancing/instance-pool.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { MEMBERS_GAME } from './grade-calls.js';
import { instance, MembersUnderTest, REST_MS } from './grade-members.js';
import { anEmptyListIsNoReason, whoHasFailedIsLeftAlone } from './grade-payout.js';

const THE_LIST_DECIDES = 'The instance list determines the members, except that an empty list is not trusted.';
const SOMEBODY_IS_ASKED = 'As long as some instance may be alive, a call is attempted.';
const LEFT_ALONE = 'A member that has failed is skipped during its cooldown and then probed with one call.';
const AS_PROMISED = 'Each method behaves as its doc comment specifies.';

const w1 = instance('w1');
const w2 = instance('w2');

const membersOf = (attempt: Attempt): MembersUnderTest => new MembersUnderTest(attempt, learners);

// ------------------------------------------------------------------------------------------ 23.1 updating the list

unit({ gap: '23.1', name: 'the members are exactly the listed instances', invariant: THE_LIST_DECIDES }, (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, w2);
  attempt.equal(members.ids, ['w1', 'w2'], 'the members');
  members.update(w2);
  attempt.equal(members.ids, ['w2'], 'the members');
});

unit({ gap: '23.1', name: 'an empty list does not remove the members', invariant: THE_LIST_DECIDES }, (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, w2);
  members.update();
  attempt.equal(members.ids, ['w1', 'w2'], 'the members');
});

unit({ gap: '23.1', name: 'a disabled instance is not a member', invariant: THE_LIST_DECIDES }, (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, instance('w2', { enabled: false }));
  attempt.equal(members.ids, ['w1'], 'the members');
});

// ------------------------------------------------------------------------------------------ 23.2 picking a member

unit({ gap: '23.2', name: 'choose receives all members and the key', invariant: SOMEBODY_IS_ASKED }, (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, w2);
  attempt.equal(members.candidates('seller 17'), 'w1 (0), w2 (0), for seller 17', 'the arguments of choose');
});

unit({ gap: '23.2', name: 'an empty pool throws NoInstanceError', invariant: SOMEBODY_IS_ASKED }, (attempt) => {
  const members = membersOf(attempt);
  attempt.throws(() => members.candidates(), learners.NoInstanceError);
});

// ---------------------------------------------------------------------------------- 23.3 tracking calls and failures

unit(
  { gap: '23.3', name: 'a call counts as in flight until it settles', invariant: SOMEBODY_IS_ASKED },
  async (attempt) => {
    const members = membersOf(attempt);
    members.update(w1, w2);
    await members.ask('w1');
    attempt.equal(members.candidates(), 'w1 (1), w2 (0)', 'the arguments of choose');
    attempt.equal(await members.end('succeeds'), 'the reply from w1', 'the result of the call');
    attempt.equal(members.candidates(), 'w1 (0), w2 (0)', 'the arguments of choose');
  },
);

unit(
  { gap: '23.3', name: 'a failed member is skipped until its cooldown ends', invariant: LEFT_ALONE },
  async (attempt) => {
    const members = membersOf(attempt);
    members.update(w1, w2);
    await members.ask('w1');
    attempt.equal(await members.end('fails'), 'w1 timed out', 'the result of the call');
    attempt.equal(members.candidates(), 'w2 (0)', 'the arguments of choose');
    members.wait(REST_MS);
    attempt.equal(members.candidates(), 'w1 (0), w2 (0)', 'the arguments of choose');
  },
);

unit(
  { gap: '23.3', name: 'an error caused by the caller starts no cooldown', invariant: LEFT_ALONE },
  async (attempt) => {
    const members = membersOf(attempt);
    members.update(w1, w2);
    await members.ask('w1');
    await members.end('is aborted');
    attempt.equal(members.candidates(), 'w1 (0), w2 (0)', 'the arguments of choose');
  },
);

// ------------------------------------------------------------------------------------------ simulated checks

simulated(
  {
    gap: '23.3',
    name: 'crashed and paused workers are skipped and then probed',
    invariant: LEFT_ALONE,
    points: 4,
    seeds: 8,
  },
  whoHasFailedIsLeftAlone,
);

simulated(
  {
    gap: '23.1',
    name: 'calls succeed after ZooKeeper loses its data',
    invariant: SOMEBODY_IS_ASKED,
    points: 4,
    seeds: 4,
  },
  anEmptyListIsNoReason,
);

compared(
  { gap: '23.3', name: 'random sequences of updates and calls match the reference', invariant: AS_PROMISED, points: 4 },
  MEMBERS_GAME,
);
