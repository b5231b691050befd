import * as learners from '#18-follower/learner-commit-processor.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { expectGuaranteesHoldInShortRun } from '../runner/checks/ensemble-checks.js';
import { FOLLOWER_GAME } from './grade-calls.js';
import { FollowerUnderTest } from './grade-follower.js';

const AS_PROMISED = 'Each method meets the contract in its doc comment.';
const IN_ORDER = 'A client gets its replies in request order, and reads its own writes.';
const NOBODY_ELSE = "A read does not wait for other clients' writes.";
const ITS_OWN = 'A reply goes only to the request that caused it.';
const ONE_JUDGE = 'Only the leader decides whether a session is open.';
const ALIVE = 'A session stays open as long as its client contacts any server.';

function followerOf(attempt: Attempt, ...names: readonly string[]): FollowerUnderTest {
  const follower = new FollowerUnderTest(attempt, learners);
  for (const name of names) follower.begins(name);
  return follower;
}

// ------------------------------------------------------------------------------------------- 18.1 submit a request

unit({ gap: '18.1', name: 'a read is answered locally and immediately', invariant: NOBODY_ELSE }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  follower.asks('alice', 'reads');
  follower.expectDone('alice gets the reply to request 1: version 0');
});

unit({ gap: '18.1', name: 'writes and syncs are forwarded to the leader', invariant: ITS_OWN }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  follower.asks('alice', 'writes');
  follower.expectDone('forwards setData, request 1 of alice');
  follower.asks('alice', 'syncs');
  follower.expectDone('forwards sync, request 2 of alice');
});

unit({ gap: '18.1', name: "a read waits for its own client's earlier requests", invariant: IN_ORDER }, (attempt) => {
  const follower = followerOf(attempt, 'alice', 'bob', 'carol');
  follower.asks('alice', 'writes');
  follower.asks('bob', 'syncs');
  follower.take();
  for (const name of ['alice', 'bob']) follower.asks(name, 'reads');
  follower.expectDone();
  follower.asks('carol', 'reads');
  follower.expectDone('carol gets the reply to request 1: version 0');
});

// --------------------------------------------------------------------------- 18.2 apply a commit

unit(
  { gap: '18.2', name: 'a commit answers its write, then the reads queued behind it', invariant: IN_ORDER },
  (attempt) => {
    const follower = followerOf(attempt, 'alice');
    for (const wish of ['writes', 'reads', 'writes', 'reads'] as const) follower.asks('alice', wish);
    follower.take();
    follower.answers();
    const has = (xid: number, version: number) => `alice gets the reply to request ${xid}: version ${version}`;
    follower.expectDone(has(1, 1), has(2, 1));
    follower.answers();
    follower.expectDone(has(3, 2), has(4, 2));
  },
);

unit({ gap: '18.2', name: 'a write from another server is applied without a reply', invariant: ITS_OWN }, (attempt) => {
  const follower = followerOf(attempt, 'alice', 'bob');
  follower.asks('alice', 'writes');
  follower.take();
  follower.othersWrite(1);
  follower.expectDone();
  follower.asks('bob', 'reads');
  follower.expectDone('bob gets the reply to request 1: version 1');
});

unit({ gap: '18.2', name: 'a sync completes when the leader replies to it', invariant: IN_ORDER }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  for (const wish of ['syncs', 'reads'] as const) follower.asks('alice', wish);
  follower.take();
  follower.othersWrite(7);
  follower.answers();
  follower.expectDone('alice gets the reply to request 1', 'alice gets the reply to request 2: version 1');
});

unit({ gap: '18.2', name: 'the client of an expired session is disconnected', invariant: ONE_JUDGE }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  follower.expires('alice');
  follower.expectDone('the connection of alice is closed');
});

// ------------------------------------------------------------------- 18.3 revalidate a session

unit({ gap: '18.3', name: 'the leader decides whether a session is open', invariant: ONE_JUDGE }, (attempt) => {
  const follower = followerOf(attempt);
  for (const name of ['carol', 'dave']) follower.comesBack(name, 6000);
  const asked = (name: string) => `revalidates the session of ${name}, 6000 ms`;
  follower.expectDone(asked('carol'), asked('dave'));
  follower.revalidates(true);
  follower.expectDone('carol resumes its session');
  follower.revalidates(false);
  follower.expectDone('dave learns that its session has expired');
});

// ------------------------------------------------------------------------------------------ 18.4 report active sessions

unit({ gap: '18.4', name: 'an active session is reported to the leader once', invariant: ALIVE }, (attempt) => {
  const follower = followerOf(attempt, 'alice', 'bob');
  for (const name of ['alice', 'bob']) follower.touch(name);
  attempt.equal(follower.takeTouched(), ['alice, 4000 ms', 'bob, 4000 ms']);
  follower.touch('bob');
  attempt.equal(follower.takeTouched(), ['bob, 4000 ms']);
  attempt.equal(follower.takeTouched(), []);
});

// ----------------------------------------------------------------------------------- simulated ensembles

simulated(
  { gap: '18.2', name: 'clients of followers read committed data', invariant: IN_ORDER, points: 2, seeds: 4 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { participants: 3, observers: 1, clients: 3, script: [] }),
);

simulated(
  { gap: '18.3', name: 'sessions move between servers', invariant: ONE_JUDGE, points: 2, seeds: 8 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { clients: 3, faults: ['lost connections', 'crash', 'freeze'] }),
);

simulated(
  { gap: '18.4', name: 'a client that only pings keeps its session', invariant: ALIVE, points: 2, seeds: 3 },
  async (attempt) => {
    const zoo = attempt.observe(new SimulatedEnsemble({ seed: attempt.seed }));
    await zoo.settle(zoo.startAll());
    await zoo.untilAgreed();
    const follower = zoo.members.find(({ state }) => state === 'following');
    const client = await zoo.settle(zoo.connect('alice', { to: Number(follower?.id), sessionTimeoutMs: 6000 }));
    attempt.record(`alice is connected to zoo${follower?.id}, and is idle for a minute`);
    await zoo.simulation.runFor(60_000);
    attempt.equal(client.state, 'SyncConnected', 'the state of alice');
  },
);

simulated(
  {
    gap: '18.2',
    name: 'all guarantees hold under random faults',
    invariant:
      'Despite crashes, partitions and disk faults, each client sees one history, and its reads are monotonic.',
    points: 3,
    seeds: 10,
  },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { clients: 3 }),
);

compared(
  { gap: '18.4', name: 'any interleaving of clients and leader', invariant: AS_PROMISED, points: 2 },
  FOLLOWER_GAME,
);
