import * as learners from '#18-follower/learner-request-chain.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { expectGuaranteesHoldInShortRun, expectSessionKept } from '../runner/checks/ensemble-checks.js';
import { EVEN_RUNS, withEvenEnsembles } from '../runner/checks/even-ensembles.js';
import { COMPARISON_SITUATIONS, FOLLOWER_COMPARISON } from './grade-calls.js';
import { type Client, ScriptedEnsemble } from './grade-ensemble.js';
import { followUnderLoad, LOAD_CASES } from './grade-load.js';
import { FOLLOWER_SEARCH, SEARCH_SITUATIONS } from './grade-search.js';

const CONTRACT = 'Each method meets the contract in its doc comment.';
const IN_ORDER = 'A client gets its replies in request order, and reads its own writes.';
const INDEPENDENT_READS = "A read does not wait for other clients' writes.";
const MATCHING_REPLY = 'A reply goes only to the request that caused it.';
const LEADER_OWNS_SESSIONS = 'Only the leader decides whether a session is open.';
const ALIVE = 'A session stays open as long as its client contacts any server.';

function ensembleWith(attempt: Attempt, ...names: readonly string[]): ScriptedEnsemble {
  const ensemble = new ScriptedEnsemble(attempt, learners);
  for (const name of names) ensemble.addClient(name);
  return ensemble;
}

// ------------------------------------------------------------------------------------------- 18.1 submit a request

unit({ gap: '18.1', name: 'a read is answered locally and immediately', invariant: INDEPENDENT_READS }, (attempt) => {
  const ensemble = ensembleWith(attempt, 'alice');
  ensemble.submit('alice', 'reads');
  ensemble.expectEffects('alice gets the reply to request 1: version 0');
});

unit({ gap: '18.1', name: 'writes and syncs are forwarded to the leader', invariant: MATCHING_REPLY }, (attempt) => {
  const ensemble = ensembleWith(attempt, 'alice');
  ensemble.submit('alice', 'writes');
  ensemble.expectEffects('sends setData, request 1 of alice');
  ensemble.submit('alice', 'syncs');
  ensemble.expectEffects('sends sync, request 2 of alice');
});

unit({ gap: '18.1', name: "a read waits for its own client's earlier requests", invariant: IN_ORDER }, (attempt) => {
  const ensemble = ensembleWith(attempt, 'alice', 'bob', 'carol');
  ensemble.submit('alice', 'writes');
  ensemble.submit('bob', 'syncs');
  ensemble.drainEffects();
  for (const name of ['alice', 'bob']) ensemble.submit(name, 'reads');
  ensemble.expectEffects();
  ensemble.submit('carol', 'reads');
  ensemble.expectEffects('carol gets the reply to request 1: version 0');
});

// --------------------------------------------------------------------------- 18.2 apply a commit

unit(
  { gap: '18.2', name: 'a commit answers its write, then the reads queued behind it', invariant: IN_ORDER },
  (attempt) => {
    const ensemble = ensembleWith(attempt, 'alice');
    for (const action of ['writes', 'reads', 'writes', 'reads'] as const) ensemble.submit('alice', action);
    ensemble.drainEffects();
    ensemble.roundTrip();
    const reply = (xid: number, version: number): string =>
      `alice gets the reply to request ${xid}: version ${version}`;
    ensemble.expectEffects(reply(1, 1), reply(2, 1));
    ensemble.roundTrip();
    ensemble.expectEffects(reply(3, 2), reply(4, 2));
  },
);

unit(
  { gap: '18.2', name: 'a write from another server is applied without a reply', invariant: MATCHING_REPLY },
  (attempt) => {
    const ensemble = ensembleWith(attempt, 'alice', 'bob');
    ensemble.submit('alice', 'writes');
    ensemble.drainEffects();
    ensemble.writeOnLeader(1);
    ensemble.deliver();
    ensemble.expectEffects();
    ensemble.submit('bob', 'reads');
    ensemble.expectEffects('bob gets the reply to request 1: version 1');
  },
);

unit({ gap: '18.2', name: 'a sync completes when the leader replies to it', invariant: IN_ORDER }, (attempt) => {
  const ensemble = ensembleWith(attempt, 'alice');
  for (const action of ['syncs', 'reads'] as const) ensemble.submit('alice', action);
  ensemble.drainEffects();
  ensemble.writeOnLeader(7);
  ensemble.deliver();
  ensemble.roundTrip();
  ensemble.expectEffects('alice gets the reply to request 1', 'alice gets the reply to request 2: version 1');
});

unit(
  { gap: '18.2', name: 'the client of an expired session is disconnected', invariant: LEADER_OWNS_SESSIONS },
  (attempt) => {
    const ensemble = ensembleWith(attempt, 'alice');
    ensemble.expire('alice');
    ensemble.deliver();
    ensemble.expectEffects('alice is disconnected');
  },
);

// ------------------------------------------------------------------- 18.3 revalidate a session

unit(
  { gap: '18.3', name: 'the leader decides whether a session is open', invariant: LEADER_OWNS_SESSIONS },
  (attempt) => {
    const ensemble = ensembleWith(attempt);
    for (const name of ['carol', 'dave']) ensemble.resume(name, 6000);
    const revalidation = (name: string): string => `sends REVALIDATE for ${name}, 6000 ms`;
    ensemble.expectEffects(revalidation('carol'), revalidation('dave'));
    attempt.record('a reply arrives that is not about the oldest request');
    ensemble.deliverRevalidation(ensemble.first, (ensemble.clients.get('dave') as Client).id, false);
    ensemble.expectEffects();
    ensemble.roundTrip();
    ensemble.expectEffects('carol resumes its session');
    ensemble.expire('dave');
    ensemble.roundTrip();
    ensemble.expectEffects('dave learns that its session has expired');
  },
);

// ------------------------------------------------------------------------------------------ 18.4 report active sessions

unit({ gap: '18.4', name: 'an active session is reported to the leader once', invariant: ALIVE }, (attempt) => {
  const ensemble = ensembleWith(attempt, 'alice', 'bob');
  for (const name of ['alice', 'bob']) ensemble.touch(name);
  attempt.equal(ensemble.drainTouchedSessions(), [
    ['alice', 4000],
    ['bob', 4000],
  ]);
  ensemble.touch('bob');
  attempt.equal(ensemble.drainTouchedSessions(), [['bob', 4000]]);
  attempt.equal(ensemble.drainTouchedSessions(), []);
  for (const timeoutMs of [6000, 2000]) ensemble.touchForObserver(timeoutMs);
  attempt.equal(ensemble.drainTouchedSessions(), [['a client of an observer', 2000]]);
  attempt.record('alice moves to an observer, with another timeout');
  ensemble.touchForObserver(6000, ensemble.clients.get('alice')?.id);
  attempt.equal(ensemble.drainTouchedSessions(), [['alice', 6000]]);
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
    expectSessionKept(attempt, zoo, client);
  },
);

simulated(
  {
    gap: '18.2',
    name: 'all guarantees hold under random faults',
    invariant:
      'Despite crashes, partitions and disk faults, each client sees one history, and its reads are monotonic.',
    points: 2,
    seeds: 10 + EVEN_RUNS,
  },
  (attempt) => expectGuaranteesHoldInShortRun(attempt, withEvenEnsembles(attempt.seed, 10, { clients: 3 })),
);

simulated(
  {
    gap: '18.1',
    name: 'no request starves while others are always in flight',
    invariant: 'A request waits only for the leader and for its own client, however many others are in flight.',
    seeds: LOAD_CASES,
  },
  followUnderLoad,
);

compared(
  {
    gap: '18.4',
    name: 'any interleaving of clients and leader',
    invariant: CONTRACT,
    points: 2,
    situations: Object.values(COMPARISON_SITUATIONS),
  },
  FOLLOWER_COMPARISON,
);

explored(
  {
    gap: '18.2',
    name: 'every schedule gives each client its own replies, in order',
    invariant: `${IN_ORDER} ${MATCHING_REPLY} Every request is completed, even on a closed connection.`,
    points: 3,
    situations: Object.values(SEARCH_SITUATIONS),
  },
  FOLLOWER_SEARCH,
);
