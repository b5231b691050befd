import * as learners from '#18-follower/learner-commit-processor.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, simulated, unit } from '../runner/checks/checks.node.js';
import { expectGuaranteesHoldInShortRun } from '../runner/checks/ensemble-checks.js';
import { FOLLOWER_COMPARISON } from './grade-calls.js';
import { FollowerUnderTest } from './grade-follower.js';

const CONTRACT = 'Each method meets the contract in its doc comment.';
const IN_ORDER = 'A client gets its replies in request order, and reads its own writes.';
const INDEPENDENT_READS = "A read does not wait for other clients' writes.";
const MATCHING_REPLY = 'A reply goes only to the request that caused it.';
const LEADER_OWNS_SESSIONS = 'Only the leader decides whether a session is open.';
const ALIVE = 'A session stays open as long as its client contacts any server.';

function followerOf(attempt: Attempt, ...names: readonly string[]): FollowerUnderTest {
  const follower = new FollowerUnderTest(attempt, learners);
  for (const name of names) follower.openSession(name);
  return follower;
}

// ------------------------------------------------------------------------------------------- 18.1 submit a request

unit({ gap: '18.1', name: 'a read is answered locally and immediately', invariant: INDEPENDENT_READS }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  follower.submit('alice', 'reads');
  follower.expectEffects('alice gets the reply to request 1: version 0');
});

unit({ gap: '18.1', name: 'writes and syncs are forwarded to the leader', invariant: MATCHING_REPLY }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  follower.submit('alice', 'writes');
  follower.expectEffects('forwards setData, request 1 of alice');
  follower.submit('alice', 'syncs');
  follower.expectEffects('forwards sync, request 2 of alice');
});

unit({ gap: '18.1', name: "a read waits for its own client's earlier requests", invariant: IN_ORDER }, (attempt) => {
  const follower = followerOf(attempt, 'alice', 'bob', 'carol');
  follower.submit('alice', 'writes');
  follower.submit('bob', 'syncs');
  follower.drainEffects();
  for (const name of ['alice', 'bob']) follower.submit(name, 'reads');
  follower.expectEffects();
  follower.submit('carol', 'reads');
  follower.expectEffects('carol gets the reply to request 1: version 0');
});

// --------------------------------------------------------------------------- 18.2 apply a commit

unit(
  { gap: '18.2', name: 'a commit answers its write, then the reads queued behind it', invariant: IN_ORDER },
  (attempt) => {
    const follower = followerOf(attempt, 'alice');
    for (const action of ['writes', 'reads', 'writes', 'reads'] as const) follower.submit('alice', action);
    follower.drainEffects();
    follower.answerOldest();
    const has = (xid: number, version: number) => `alice gets the reply to request ${xid}: version ${version}`;
    follower.expectEffects(has(1, 1), has(2, 1));
    follower.answerOldest();
    follower.expectEffects(has(3, 2), has(4, 2));
  },
);

unit(
  { gap: '18.2', name: 'a write from another server is applied without a reply', invariant: MATCHING_REPLY },
  (attempt) => {
    const follower = followerOf(attempt, 'alice', 'bob');
    follower.submit('alice', 'writes');
    follower.drainEffects();
    follower.commitRemoteWrite(1);
    follower.expectEffects();
    follower.submit('bob', 'reads');
    follower.expectEffects('bob gets the reply to request 1: version 1');
  },
);

unit({ gap: '18.2', name: 'a sync completes when the leader replies to it', invariant: IN_ORDER }, (attempt) => {
  const follower = followerOf(attempt, 'alice');
  for (const action of ['syncs', 'reads'] as const) follower.submit('alice', action);
  follower.drainEffects();
  follower.commitRemoteWrite(7);
  follower.answerOldest();
  follower.expectEffects('alice gets the reply to request 1', 'alice gets the reply to request 2: version 1');
});

unit(
  { gap: '18.2', name: 'the client of an expired session is disconnected', invariant: LEADER_OWNS_SESSIONS },
  (attempt) => {
    const follower = followerOf(attempt, 'alice');
    follower.expire('alice');
    follower.expectEffects('the connection of alice is closed');
  },
);

// ------------------------------------------------------------------- 18.3 revalidate a session

unit(
  { gap: '18.3', name: 'the leader decides whether a session is open', invariant: LEADER_OWNS_SESSIONS },
  (attempt) => {
    const follower = followerOf(attempt);
    for (const name of ['carol', 'dave']) follower.resume(name, 6000);
    const asked = (name: string) => `revalidates the session of ${name}, 6000 ms`;
    follower.expectEffects(asked('carol'), asked('dave'));
    follower.revalidateOldest(true);
    follower.expectEffects('carol resumes its session');
    follower.revalidateOldest(false);
    follower.expectEffects('dave learns that its session has expired');
  },
);

// ------------------------------------------------------------------------------------------ 18.4 report active sessions

unit({ gap: '18.4', name: 'an active session is reported to the leader once', invariant: ALIVE }, (attempt) => {
  const follower = followerOf(attempt, 'alice', 'bob');
  for (const name of ['alice', 'bob']) follower.touch(name);
  attempt.equal(follower.drainTouchedSessions(), ['alice, 4000 ms', 'bob, 4000 ms']);
  follower.touch('bob');
  attempt.equal(follower.drainTouchedSessions(), ['bob, 4000 ms']);
  attempt.equal(follower.drainTouchedSessions(), []);
});

// ----------------------------------------------------------------------------------- simulated ensembles

simulated(
  { gap: '18.2', name: 'clients of followers read committed data', invariant: IN_ORDER, points: 2, seeds: 4 },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, { participants: 3, observers: 1, clients: 3, script: [] }),
);

simulated(
  { gap: '18.3', name: 'sessions move between servers', invariant: LEADER_OWNS_SESSIONS, points: 2, seeds: 8 },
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
  { gap: '18.4', name: 'any interleaving of clients and leader', invariant: CONTRACT, points: 2 },
  FOLLOWER_COMPARISON,
);
