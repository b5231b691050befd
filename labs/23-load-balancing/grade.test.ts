/** The checks of lab 23, in the order of the text. Each unit check needs only gaps up to its own. */
import * as learners from '#23-load-balancing/instance-pool.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { MEMBERS_GAME } from './grade-calls.js';
import { instance, MembersUnderTest, REST_MS } from './grade-members.js';
import { anEmptyListIsNoReason, whoHasFailedIsLeftAlone } from './grade-payout.js';

const THE_LIST_DECIDES = 'The list decides who may be asked; an empty one is not believed.';
const SOMEBODY_IS_ASKED = 'As long as somebody may be there, somebody is asked.';
const LEFT_ALONE = 'Who has failed is left alone for a while, and then tried by one call.';
const AS_PROMISED = 'Each method does what the comment above it says.';

const w1 = instance('w1');
const w2 = instance('w2');

const membersOf = (attempt: Attempt): MembersUnderTest => new MembersUnderTest(attempt, learners);

// ------------------------------------------------------------------------------------------ 23.1 a new list

unit({ gap: '23.1', name: 'who is in the list is there, and nobody else', invariant: THE_LIST_DECIDES }, (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, w2);
  attempt.equal(members.ids, ['w1', 'w2'], 'the members');
  members.update(w2);
  attempt.equal(members.ids, ['w2'], 'the members');
});

unit({ gap: '23.1', name: 'an empty list is not believed', invariant: THE_LIST_DECIDES }, (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, w2);
  members.update();
  attempt.equal(members.ids, ['w1', 'w2'], 'the members');
});

unit({ gap: '23.1', name: 'who does not want to be asked is not there', invariant: THE_LIST_DECIDES }, (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, instance('w2', { enabled: false }));
  attempt.equal(members.ids, ['w1'], 'the members');
});

// ------------------------------------------------------------------------------------------ 23.2 who is next

unit({ gap: '23.2', name: 'choose has the choice among all, and the key', invariant: SOMEBODY_IS_ASKED }, (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, w2);
  attempt.equal(members.candidates('seller 17'), 'w1 (0), w2 (0), for seller 17', 'what choose is given');
});

unit({ gap: '23.2', name: 'without members there is an error', invariant: SOMEBODY_IS_ASKED }, (attempt) => {
  const members = membersOf(attempt);
  attempt.throws(() => members.candidates(), learners.NoInstanceError);
});

// ---------------------------------------------------------------------------------- 23.3 a call, and what it says

unit({ gap: '23.3', name: 'a call is under way until it ends', invariant: SOMEBODY_IS_ASKED }, async (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, w2);
  await members.ask('w1');
  attempt.equal(members.candidates(), 'w1 (1), w2 (0)', 'what choose is given');
  attempt.equal(await members.end('answers'), 'the answer of w1', 'what the caller is told');
  attempt.equal(members.candidates(), 'w1 (0), w2 (0)', 'what choose is given');
});

unit({ gap: '23.3', name: 'who has failed rests', invariant: LEFT_ALONE }, async (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, w2);
  await members.ask('w1');
  attempt.equal(await members.end('fails'), 'w1 does not answer', 'what the caller is told');
  attempt.equal(members.candidates(), 'w2 (0)', 'what choose is given');
  members.wait(REST_MS);
  attempt.equal(members.candidates(), 'w1 (0), w2 (0)', 'what choose is given');
});

unit({ gap: '23.3', name: 'an error of the caller’s own is no failure', invariant: LEFT_ALONE }, async (attempt) => {
  const members = membersOf(attempt);
  members.update(w1, w2);
  await members.ask('w1');
  await members.end('is given up');
  attempt.equal(members.candidates(), 'w1 (0), w2 (0)', 'what choose is given');
});

// ------------------------------------------------------------------------------------------ a payout, simulated

simulated(
  { gap: '23.3', name: 'workers crash and pause, and are left alone', invariant: LEFT_ALONE, points: 4, seeds: 8 },
  whoHasFailedIsLeftAlone,
);

simulated(
  { gap: '23.1', name: 'ZooKeeper comes back without its data', invariant: SOMEBODY_IS_ASKED, points: 4, seeds: 4 },
  anEmptyListIsNoReason,
);

compared({ gap: '23.3', name: 'whatever happens, in whatever order', invariant: AS_PROMISED, points: 4 }, MEMBERS_GAME);
