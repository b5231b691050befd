/**
 * The checks of lab 30, in the order of the lab text. Each unit check depends only on its own gap and earlier ones.
 * `MonitoredServer` asserts the contract after every step, so a unit check on it only has to supply the inputs.
 */

import { PaxosFaultRun } from '#simulator/cluster/protocols/paxos-fault-run.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { budget, compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { EVEN_RUNS, evenVotersOf } from '../runner/checks/even-ensembles.js';
import { PAXOS_COMPARISON } from './grade-calls.js';
import { chooseOneValue, expectOneWritePerPrepare } from './grade-costs.js';
import { MonitoredServer } from './grade-monitor.js';
import { MIN_RETRY_MS } from './grade-proposer-rules.js';
import { ACCEPTOR_SEARCH, ENSEMBLE_SEARCH, PROPOSER_SEARCH } from './grade-search.js';
import { ACCEPTOR_SITUATIONS, NETWORK_SITUATIONS, PROPOSER_SITUATIONS, RARE_SITUATIONS } from './grade-situations.js';

const AGREEMENT = 'At most one value is ever chosen, regardless of who proposes and when.';
const PERSIST_FIRST = 'An acceptor persists a promise or an accepted value before it replies.';
const REFUSES_LOWER_BALLOTS = 'An acceptor refuses every ballot lower than the highest that it has promised.';
const UNIQUE_BALLOTS = 'Each attempt has a new ballot that no other server can use.';
const PROGRESS = 'A proposer retries until a value is chosen, and competing proposers do not retry in lockstep.';
const ONE_VALUE_PER_BALLOT = 'A ballot has one value, which a majority of promises for that ballot determines.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';

const RETRIES = 50;

unit({ gap: '30.1', name: 'a promise is persisted once, then sent', invariant: PERSIST_FIRST }, async (attempt) => {
  const server = new MonitoredServer(attempt);
  await server.deliver('zoo1', { kind: 'prepare', ballot: 201 });
  await server.completeWrites();
  await expectOneWritePerPrepare(attempt);
});

unit(
  { gap: '30.1', name: 'a PREPARE with a lower ballot is refused', invariant: REFUSES_LOWER_BALLOTS },
  async (attempt) => {
    const server = new MonitoredServer(attempt);
    await server.deliver('zoo1', { kind: 'prepare', ballot: 201 });
    await server.completeWrites();
    await server.deliver('zoo3', { kind: 'prepare', ballot: 103 });
    await server.completeWrites();
  },
);

unit(
  { gap: '30.2', name: 'an ACCEPT in the promised ballot is accepted', invariant: REFUSES_LOWER_BALLOTS },
  async (attempt) => {
    const server = new MonitoredServer(attempt);
    await server.deliver('zoo1', { kind: 'prepare', ballot: 201 });
    await server.completeWrites();
    await server.deliver('zoo1', { kind: 'accept', ballot: 201, value: 'w1 leads' });
    await server.completeWrites();
  },
);

unit(
  { gap: '30.3', name: 'a proposer sends PREPARE with its own ballot to all servers', invariant: UNIQUE_BALLOTS },
  (attempt) => new MonitoredServer(attempt).propose('w2 leads'),
);

/** @returns the delay before each retry of a proposer that gets no replies */
async function retryDelaysMs(attempt: Attempt, randomFraction: number): Promise<number[]> {
  const server = new MonitoredServer(attempt);
  server.harness.randomFraction = randomFraction;
  await server.propose('w2 leads');
  const startedMs = (): number => server.proposer.round?.startedMs ?? 0;
  const delaysMs: number[] = [];
  while (delaysMs.length < RETRIES) {
    const previousMs = startedMs();
    await server.advanceTime(MIN_RETRY_MS);
    if (startedMs() > previousMs) delaysMs.push(startedMs() - previousMs);
  }
  return delaysMs;
}

unit({ gap: '30.3', name: 'a stalled proposer retries after a random delay', invariant: PROGRESS }, async (attempt) => {
  const runs: number[][] = [];
  for (const randomFraction of [0, 0, 0.3, 0.7, 1]) runs.push(await retryDelaysMs(attempt, randomFraction));
  for (let retry = 0; retry < RETRIES; retry++) {
    const [first, repeated, ...others] = runs.map((delaysMs) => delaysMs[retry]);
    const subject = `the delay before retry ${retry + 1}`;
    if (repeated !== first) attempt.fail('it depends only on this.random', `${first} or ${repeated} ms`, subject);
    if (others.every((ms) => ms === first)) attempt.fail('it depends on this.random', `always ${first} ms`, subject);
  }
});

unit(
  { gap: '30.4', name: 'a proposer uses its own value if no acceptor reports one', invariant: AGREEMENT },
  async (attempt) => {
    const server = new MonitoredServer(attempt);
    await server.propose('w2 leads');
    const { ballot } = server;
    for (const from of ['zoo1', 'zoo3']) await server.deliver(from, { kind: 'promise', ballot, accepted: null });
  },
);

unit(
  { gap: '30.5', name: 'a value is chosen once a majority has accepted it', invariant: AGREEMENT },
  async (attempt) => {
    const server = new MonitoredServer(attempt);
    await server.propose('w2 leads');
    const { ballot } = server;
    for (const from of ['zoo1', 'zoo3']) await server.deliver(from, { kind: 'promise', ballot, accepted: null });
    for (const from of ['zoo1', 'zoo1', 'zoo3']) await server.deliver(from, { kind: 'accepted', ballot });
  },
);

simulated(
  {
    gap: '30.4',
    name: 'competing proposers agree under random crashes and partitions',
    invariant: AGREEMENT,
    points: 5,
    seeds: 60 + EVEN_RUNS,
  },
  async (attempt) => {
    const faultRun = new PaxosFaultRun(
      attempt.seed,
      (description) => attempt.record(description),
      evenVotersOf(attempt.seed, 60),
    );
    const { nodes } = faultRun.cluster;
    attempt.observe({ simulation: nodes.simulation, transcript: nodes });
    const violation = await faultRun.run();
    if (violation === null) return;
    attempt
      .safety(faultRun.hasConflict ? 'one-value-is-chosen' : undefined)
      .fail('one value is chosen and every server learns it', violation, 'the servers');
  },
);

compared(
  {
    gap: '30.5',
    name: 'random sequences of messages, disk delays, timeouts and crashes follow the contract',
    invariant: MATCHES_CONTRACT,
    points: 4,
    situations: Object.values({ ...ACCEPTOR_SITUATIONS, ...PROPOSER_SITUATIONS, ...RARE_SITUATIONS }),
  },
  PAXOS_COMPARISON,
);

explored(
  {
    gap: '30.4',
    name: 'no schedule of two competing proposers chooses two values',
    invariant: AGREEMENT,
    points: 3,
    situations: Object.values(NETWORK_SITUATIONS),
  },
  ENSEMBLE_SEARCH,
);

explored(
  {
    gap: '30.2',
    name: 'an acceptor keeps its promises in every order of requests, writes and crashes',
    invariant: REFUSES_LOWER_BALLOTS,
    points: 2,
    situations: Object.values(ACCEPTOR_SITUATIONS),
  },
  ACCEPTOR_SEARCH,
);

explored(
  {
    gap: '30.4',
    name: 'a proposer follows its majority in every order of replies',
    invariant: ONE_VALUE_PER_BALLOT,
    points: 2,
    situations: Object.values(PROPOSER_SITUATIONS),
  },
  PROPOSER_SEARCH,
);

budget(
  {
    gap: '30.4',
    name: 'five servers choose a value with few messages',
    invariant: 'An uncontested ballot takes one round trip for each phase.',
    unit: 'messages',
    reference: 35,
    limit: 45,
  },
  async (attempt) => (await chooseOneValue(attempt)).messages,
);

budget(
  {
    gap: '30.2',
    name: 'five servers choose a value with few log writes',
    invariant: 'Every write costs an fsync, which delays the reply.',
    unit: 'log writes',
    reference: 10,
    limit: 13,
  },
  async (attempt) => (await chooseOneValue(attempt)).writes,
);
