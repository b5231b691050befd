import * as learners from '#18-follower/learner-commit-processor.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { expectGuaranteesHoldInShortRun } from '../runner/checks/ensemble-checks.js';
import { FOLLOWER_GAME } from './grade-calls.js';
import { FollowerUnderTest } from './grade-follower.js';

const AS_PROMISED = 'Each method does what the comment above it says.';
const IN_ORDER = 'A client has its answers in the order of its requests, and sees its own writes.';
const NOBODY_ELSE = 'Nobody waits for the writes of somebody else.';
const ITS_OWN = 'Who is answered has asked for just that.';
const ONE_JUDGE = 'Whether a session is open the leader says, and nobody else.';
const ALIVE = 'A session lasts as long as its client is heard, wherever that is.';

function followerOf(attempt: Attempt, ...names: readonly string[]): FollowerUnderTest {
  const follower = new FollowerUnderTest(attempt, learners);
  for (const name of names) follower.begins(name);
  return follower;
}

// ------------------------------------------------------------------------------------------- 18.1 a request

unit({ gap: '18.1', name: 'a read is answered here, and at once', invariant: NOBODY_ELSE }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  follower.asks('alice', 'reads');
  follower.expectDone('alice has the answer to request 1: version 0');
});

unit({ gap: '18.1', name: 'the leader is asked for writes, and for sync', invariant: ITS_OWN }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  follower.asks('alice', 'writes');
  follower.expectDone('the leader is asked for setData, request 1 of alice');
  follower.asks('alice', 'syncs');
  follower.expectDone('the leader is asked for sync, request 2 of alice');
});

unit({ gap: '18.1', name: 'a read waits for what its own client has asked for', invariant: IN_ORDER }, (attempt) => {
  const follower = followerOf(attempt, 'alice', 'bob', 'carol');
  follower.asks('alice', 'writes');
  follower.asks('bob', 'syncs');
  follower.take();
  for (const name of ['alice', 'bob']) follower.asks(name, 'reads');
  follower.expectDone();
  follower.asks('carol', 'reads');
  follower.expectDone('carol has the answer to request 1: version 0');
});

// --------------------------------------------------------------------------- 18.2 what the leader has committed

unit({ gap: '18.2', name: 'who has written is answered, then the reads behind it', invariant: IN_ORDER }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  for (const wish of ['writes', 'reads', 'writes', 'reads'] as const) follower.asks('alice', wish);
  follower.take();
  follower.answers();
  const has = (xid: number, version: number) => `alice has the answer to request ${xid}: version ${version}`;
  follower.expectDone(has(1, 1), has(2, 1));
  follower.answers();
  follower.expectDone(has(3, 2), has(4, 2));
});

unit(
  { gap: '18.2', name: 'what others write takes effect, and answers nobody here', invariant: ITS_OWN },
  (attempt) => {
    const follower = followerOf(attempt, 'alice', 'bob');
    follower.asks('alice', 'writes');
    follower.take();
    follower.othersWrite(1);
    follower.expectDone();
    follower.asks('bob', 'reads');
    follower.expectDone('bob has the answer to request 1: version 1');
  },
);

unit({ gap: '18.2', name: 'a sync is answered when the leader has answered it', invariant: IN_ORDER }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  for (const wish of ['syncs', 'reads'] as const) follower.asks('alice', wish);
  follower.take();
  follower.othersWrite(7);
  follower.answers();
  follower.expectDone('alice has the answer to request 1', 'alice has the answer to request 2: version 1');
});

unit({ gap: '18.2', name: 'who is silent for too long is disconnected', invariant: ONE_JUDGE }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  follower.expires('alice');
  follower.expectDone('the connection of alice is closed');
});

// ------------------------------------------------------------------- 18.3 a session comes from another server

unit({ gap: '18.3', name: 'the leader says whether a session is open', invariant: ONE_JUDGE }, (attempt) => {
  const follower = followerOf(attempt);
  for (const name of ['carol', 'dave']) follower.comesBack(name, 6000);
  const asked = (name: string) => `the leader is asked whether the session of ${name} is open, 6000 ms`;
  follower.expectDone(asked('carol'), asked('dave'));
  follower.revalidates(true);
  follower.expectDone('carol has its session back');
  follower.revalidates(false);
  follower.expectDone('dave hears that its session is over');
});

// ------------------------------------------------------------------------------------------ 18.4 signs of life

unit({ gap: '18.4', name: 'the leader is told who was heard, and not again', invariant: ALIVE }, (attempt) => {
  const follower = followerOf(attempt, 'alice', 'bob');
  for (const name of ['alice', 'bob']) follower.touch(name);
  attempt.equal(follower.takeTouched(), ['alice, 4000 ms', 'bob, 4000 ms']);
  follower.touch('bob');
  attempt.equal(follower.takeTouched(), ['bob, 4000 ms']);
  attempt.equal(follower.takeTouched(), []);
});

// ----------------------------------------------------------------------------------- an ensemble, simulated

simulated(
  { gap: '18.2', name: 'clients of followers see what is committed', invariant: IN_ORDER, points: 2, seeds: 4 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { participants: 3, observers: 1, clients: 3, script: [] }),
);

simulated(
  { gap: '18.3', name: 'clients change servers, and go on', invariant: ONE_JUDGE, points: 2, seeds: 8 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { clients: 3, faults: ['lost connections', 'crash', 'freeze'] }),
);

simulated(
  { gap: '18.4', name: 'who only says that it lives keeps its session', invariant: ALIVE, points: 2, seeds: 3 },
  async (attempt) => {
    const zoo = attempt.observe(new SimulatedEnsemble({ seed: attempt.seed }));
    await zoo.settle(zoo.startAll());
    await zoo.untilAgreed();
    const follower = zoo.members.find(({ state }) => state === 'following');
    const client = await zoo.settle(zoo.connect('alice', { to: Number(follower?.id), sessionTimeoutMs: 6000 }));
    attempt.record(`alice is connected to zoo${follower?.id}, and wants nothing for a minute`);
    await zoo.simulation.runFor(60_000);
    attempt.equal(client.state, 'SyncConnected', 'what alice is');
  },
);

simulated(
  {
    gap: '18.2',
    name: 'whatever goes wrong, no promise is broken',
    invariant: 'Crashes, partitions, broken disks: each client sees one history, and never goes back in it.',
    points: 3,
    seeds: 10,
  },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { clients: 3 }),
);

compared(
  { gap: '18.4', name: 'whatever clients and leader do, in whatever order', invariant: AS_PROMISED, points: 2 },
  FOLLOWER_GAME,
);
