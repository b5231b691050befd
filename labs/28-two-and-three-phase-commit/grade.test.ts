/**
 * The checks of lab 28, in the order of the lab text. Each unit check depends only on its own gap and earlier ones.
 * `MonitoredParticipant` asserts the contract after every step, so a unit check on it only has to supply the inputs.
 */

import { CommitFaultRun } from '#simulator/cluster/protocols/commit-fault-run.js';
import { budget, compared, explored, simulated, unit } from '../runner/checks/checks.js';
import { PARTICIPANT_COMPARISON } from './grade-calls.js';
import { commitTransactions } from './grade-cluster.js';
import { MEMBERS } from './grade-harness.js';
import { MonitoredParticipant } from './grade-monitor.js';
import { ASK_INTERVAL_MS } from './grade-rules.js';
import { CLUSTER_SEARCH, PARTICIPANT_SEARCH } from './grade-search.js';
import { MULTIPLE_TRANSACTION_SITUATIONS, NETWORK_SITUATIONS, SITUATIONS } from './grade-situations.js';

const PERSIST_FIRST =
  'A participant persists its state before it replies or applies a transaction, so a crash cannot undo it.';
const VOTE_IS_BINDING = 'A participant that has voted yes neither decides on its own nor forgets its vote.';
const ATOMICITY = 'A transaction is applied exactly once by every participant, or by none.';
const MATCHES_CONTRACT = 'Each method behaves as its doc comment specifies.';

const transaction = 'batch=7';
const PREPARE = { kind: 'prepare', transaction, members: MEMBERS } as const;
const COMMIT = { kind: 'commit', transaction } as const;
const HOUR_MS = 3_600_000;

unit(
  { gap: '28.1', name: 'a commit is logged, then applied, then acknowledged', invariant: PERSIST_FIRST },
  async (attempt) => {
    const participant = new MonitoredParticipant(attempt);
    await participant.assumeYesVote(transaction, MEMBERS);
    await participant.deliver('w1', COMMIT);
    await participant.completeWrites();
  },
);

unit(
  { gap: '28.1', name: 'a duplicate COMMIT is acknowledged but not applied again', invariant: ATOMICITY },
  async (attempt) => {
    const participant = new MonitoredParticipant(attempt);
    await participant.assumeYesVote(transaction, MEMBERS);
    await participant.deliver('w1', COMMIT);
    await participant.completeWrites();
    await participant.deliver('w1', COMMIT);
    await participant.completeWrites();
  },
);

unit(
  { gap: '28.2', name: 'an in-doubt participant periodically asks all other members', invariant: VOTE_IS_BINDING },
  async (attempt) => {
    const participant = new MonitoredParticipant(attempt);
    await participant.assumeYesVote(transaction, MEMBERS, { isWaiting: true });
    await participant.harness.advanceTime(ASK_INTERVAL_MS - 1);
    attempt.equal(participant.harness.drainEvents(), [], `what bank1 sends before ${ASK_INTERVAL_MS} ms have elapsed`);
    await participant.advanceTime(1);
    await participant.advanceTime(ASK_INTERVAL_MS);
    await participant.deliver('w1', { kind: 'abort', transaction });
    await participant.completeWrites();
    await participant.advanceTime(10 * ASK_INTERVAL_MS);
  },
);

unit(
  { gap: '28.3', name: 'a yes vote is sent only after the promise is durable', invariant: PERSIST_FIRST },
  async (attempt) => {
    const participant = new MonitoredParticipant(attempt);
    await participant.deliver('w1', PREPARE);
    await participant.completeWrites();
    await participant.advanceTime(ASK_INTERVAL_MS);
  },
);

unit(
  { gap: '28.3', name: 'a participant that cannot commit logs an abort and votes no', invariant: ATOMICITY },
  async (attempt) => {
    const participant = new MonitoredParticipant(attempt);
    participant.setResource(false);
    await participant.deliver('w1', PREPARE);
    await participant.completeWrites();
  },
);

unit(
  { gap: '28.4', name: 'a participant that knows the decision answers ASK', invariant: ATOMICITY },
  async (attempt) => {
    const participant = new MonitoredParticipant(attempt);
    await participant.deliver('w1', PREPARE);
    await participant.completeWrites();
    await participant.deliver('w1', COMMIT);
    await participant.completeWrites();
    await participant.deliver('bank2', { kind: 'ask', transaction });
    await participant.completeWrites();
  },
);

unit({ gap: '28.5', name: 'recovery reapplies committed transactions', invariant: ATOMICITY }, async (attempt) => {
  const participant = new MonitoredParticipant(attempt);
  await participant.deliver('w1', PREPARE);
  await participant.completeWrites();
  await participant.deliver('w1', COMMIT);
  await participant.completeWrites();
  await participant.crashAndRestart();
});

simulated(
  {
    gap: '28.4',
    name: 'transactions stay atomic under random crashes and partitions',
    invariant: ATOMICITY,
    points: 5,
    seeds: 40,
  },
  async (attempt) => {
    const faultRun = new CommitFaultRun(attempt.seed, (description) => attempt.record(description));
    const { nodes } = faultRun.cluster;
    attempt.observe({ simulation: nodes.simulation, transcript: nodes });
    const violation = await faultRun.run();
    if (violation === null) return;
    attempt
      .safety(violation.isUnsafe ? 'atomic-commit' : undefined)
      .fail(violation.invariant, violation.details, 'atomicity');
  },
);

simulated(
  { gap: '28.2', name: 'a participant is still asking after an hour in doubt', invariant: VOTE_IS_BINDING, seeds: 1 },
  async (attempt) => {
    const participant = new MonitoredParticipant(attempt);
    await participant.deliver('w1', PREPARE);
    await participant.completeWrites();
    await participant.advanceTime(HOUR_MS);
    await participant.deliver('ledger', COMMIT);
    await participant.completeWrites();
  },
);

compared(
  {
    gap: '28.5',
    name: 'random sequences of messages, disk delays and crashes follow the contract',
    invariant: MATCHES_CONTRACT,
    points: 5,
    situations: Object.values({ ...SITUATIONS, ...MULTIPLE_TRANSACTION_SITUATIONS }),
  },
  PARTICIPANT_COMPARISON,
);

explored(
  {
    gap: '28.4',
    name: 'no schedule of a coordinator and two participants splits the decision',
    invariant: 'No two nodes reach different decisions, and a transaction commits only if every participant can.',
    points: 3,
    situations: Object.values(NETWORK_SITUATIONS),
  },
  CLUSTER_SEARCH,
);

explored(
  {
    gap: '28.3',
    name: 'a participant stands by its replies in every order of messages, writes and crashes',
    invariant: PERSIST_FIRST,
    points: 2,
    situations: Object.values(SITUATIONS),
  },
  PARTICIPANT_SEARCH,
);

budget(
  {
    gap: '28.1',
    name: 'five transactions commit with few messages',
    invariant: 'Without faults, participants talk only to the coordinator.',
    unit: 'messages',
    reference: 60,
    limit: 75,
  },
  async (attempt) => (await commitTransactions(attempt)).messages,
);

budget(
  {
    gap: '28.1',
    name: 'five transactions commit with few log writes',
    invariant: 'Every write costs an fsync, during which the transaction keeps its locks.',
    unit: 'log writes',
    reference: 30,
    limit: 38,
  },
  async (attempt) => (await commitTransactions(attempt)).writes,
);
